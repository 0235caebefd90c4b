import dns, { type LookupAddress } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { recordResolver } from '../../lib/io/dns/system-lookup.ts';
import {
  type Endpoint,
  isSrvName,
  isUnresolved,
  SRV_PREFIX,
  serversAt,
} from '../connect-string.ts';
import { clearTimeout, setTimeout } from './real-timers.ts';

type Answer = LookupAddress[] | NodeJS.ErrnoException;

/** After this time without an answer of DNS, a socket gets the last addresses of its name. */
const PATIENCE_MS = 200;
const MAX_KNOWN_COUNT = 1000;

/** A lookup that hangs blocks a thread of Node.js, so all clients share one for each name. */
const PENDING = new Map<string, Promise<Answer>>();
/** The last addresses of each name, until DNS says that it does not exist. */
const KNOWN = new Map<string, LookupAddress[]>();

/** Resolves with all addresses of a name, as the system orders them; null if that has failed. */
export async function lookUp(host: string): Promise<readonly string[] | null> {
  if (isSrvName(host)) return lookUpTargets(host.slice(SRV_PREFIX.length)).catch(() => null);
  const answer = await ask(host);
  return Array.isArray(answer) ? answer.map(({ address }) => address) : null;
}

/** As in Apache's client, priority and weight are ignored. */
async function lookUpTargets(name: string): Promise<readonly string[] | null> {
  const records = await recordResolver().resolveSrv(name);
  const usable = records.filter((it) => /^\w[\w.-]*$/.test(it.name) && it.port > 0);
  return usable.length === 0 ? null : usable.map((it) => `${it.name}:${it.port}`).sort();
}

/** The option `lookup` of a socket. It uses the last addresses while DNS is slow or fails. */
export const lookUpOrRecall: LookupFunction = (host, { all }, done) => {
  if (isSrvName(host)) {
    // A socket gets such a name only if its records were not found.
    const text = 'DNS has returned no SRV record; check DNS, and write the fully qualified name';
    process.nextTick(done, Object.assign(new Error(text), { syscall: 'querySrv' }), []);
    return;
  }
  const known = KNOWN.get(host);
  let timer: NodeJS.Timeout | undefined;
  const recalled = new Promise<Answer>((resolve) => {
    if (known !== undefined) timer = setTimeout(resolve, PATIENCE_MS, known);
  });
  void Promise.race([ask(host), recalled]).then((first) => {
    clearTimeout(timer);
    const answer = KNOWN.get(host) ?? first;
    if (!Array.isArray(answer)) done(answer, []);
    else if (all === true) done(null, answer);
    else done(null, answer[0]!.address, answer[0]!.family);
  });
};

function ask(host: string): Promise<Answer> {
  const pending = PENDING.get(host) ?? askSystem(host).finally(() => PENDING.delete(host));
  PENDING.set(host, pending);
  return pending;
}

async function askSystem(host: string): Promise<Answer> {
  const answer = await new Promise<Answer>((resolve) => {
    // The hints are those of `net.connect`.
    const hints = process.platform === 'win32' ? 0 : dns.ADDRCONFIG;
    dns.lookup(host, { all: true, hints }, (error, found) => resolve(error ?? found));
  }).catch((error: NodeJS.ErrnoException) => error);
  if (KNOWN.size >= MAX_KNOWN_COUNT) KNOWN.clear();
  if (Array.isArray(answer)) KNOWN.set(host, answer);
  else if (answer.code === 'ENOTFOUND') KNOWN.delete(host);
  return answer;
}

/** Resolves with the servers that an endpoint stands for; null if its name is unknown now. */
export async function resolveServers(endpoint: Endpoint): Promise<readonly Endpoint[] | null> {
  if (!isUnresolved(endpoint)) return [endpoint];
  const addresses = await lookUp(endpoint.host);
  return addresses && serversAt(endpoint, addresses);
}
