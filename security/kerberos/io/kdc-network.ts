import { createSocket } from 'node:dgram';
import { connect, isIPv6 } from 'node:net';
import { recordResolver } from '../../../lib/io/dns/system-lookup.ts';
import { applicationTag } from '../../der.ts';
import { type KdcAddress, parseKdcAddress } from '../kdc-address.ts';
import { MAX_KDC_REPLY_BYTES } from '../kdc-messages.ts';
import type { Krb5Conf } from '../krb5-conf.ts';
import { LoginError } from '../login-error.ts';

export type KdcNetworkOptions = {
  readonly conf: Pick<Krb5Conf, 'kdcs' | 'looksUpKdcs'>;
  /** Ends all requests, also later ones. */
  readonly signal: AbortSignal;
  /** Time that each KDC has for its reply. Default 10 s. */
  readonly timeoutMs?: number;
  /** Time after which the next KDC is asked as well. Default 1 s. */
  readonly staggerMs?: number;
};

/** Limit of the KDCs that are asked for one request. Active Directory can list hundreds. */
const MAX_KDCS = 16;
/** Time for a reply over UDP, which is tried only if the TCP port is closed. */
const UDP_TIMEOUT_MS = 1000;
/** First bytes of AS-REP, TGS-REP and KRB-ERROR. */
const REPLY_TAGS: readonly number[] = [11, 13, 30].map(applicationTag);

/** Sends requests to the KDCs of realms. The KDC that has replied last is asked first. */
export class KdcNetwork {
  readonly #options: Required<KdcNetworkOptions>;
  readonly #preferred = new Map<string, string>();
  /** A function for each open socket or query that ends it. */
  readonly #cancels = new Set<() => void>();

  constructor(options: KdcNetworkOptions) {
    this.#options = { timeoutMs: 10_000, staggerMs: 1000, ...options };
    options.signal.addEventListener('abort', () => {
      for (const cancel of this.#cancels) cancel();
    });
  }

  /** Resolves with the first reply of any KDC of a realm. @throws LoginError */
  async ask(realm: string, request: Buffer): Promise<Buffer> {
    const all = await this.#addressesOf(realm);
    const first = all.filter((address) => nameOf(address) === this.#preferred.get(realm));
    const waiting = [...new Set([...first, ...all])].slice(0, MAX_KDCS);
    const { timeoutMs, staggerMs, signal } = this.#options;
    const failures: string[] = [];
    const cancels: (() => void)[] = [];
    let timer: NodeJS.Timeout | undefined;
    let cancelAll = (): void => {};
    try {
      return await new Promise<Buffer>((resolve, reject) => {
        cancelAll = () => reject(unreachable(realm, 'the login was closed'));
        if (signal.aborted) return cancelAll();
        this.#cancels.add(cancelAll);
        const askNext = (): void => {
          clearTimeout(timer);
          const address = waiting.shift();
          if (address === undefined) {
            if (failures.length === cancels.length) reject(unreachable(realm, failures.join(', ')));
            return;
          }
          const onReply = (reply: Buffer): void => {
            this.#preferred.set(realm, nameOf(address));
            resolve(reply);
          };
          const onFailed = (reason: string): void => {
            failures.push(`${nameOf(address)}: ${reason}`);
            askNext();
          };
          cancels.push(exchange({ address, request, timeoutMs }, { onReply, onFailed }));
          timer = setTimeout(askNext, staggerMs);
        };
        askNext();
      });
    } finally {
      this.#cancels.delete(cancelAll);
      clearTimeout(timer);
      for (const cancel of cancels) cancel();
    }
  }

  async #addressesOf(realm: string): Promise<readonly KdcAddress[]> {
    const { kdcs, looksUpKdcs } = this.#options.conf;
    const remedy = `add a line kdc = HOST to the block ${realm} of [realms] in krb5.conf`;
    const listed = kdcs.get(realm) ?? [];
    const addresses = listed.flatMap((text) => parseKdcAddress(text) ?? []);
    if (addresses.length > 0) return addresses;
    const what = `no KDC of the realm ${realm} is known`;
    if (listed.length > 0) {
      const why = `kdc = ${listed[0]} is not host:port, and proxies are not supported`;
      throw new LoginError('CONFIGURATION', `${what}: ${why}; ${remedy}`);
    }
    if (!looksUpKdcs) throw new LoginError('CONFIGURATION', `${what}; ${remedy}`);
    const name = `_kerberos._tcp.${realm}`;
    const found = await this.#lookUp(name).catch((cause: NodeJS.ErrnoException) => {
      const isAbsent = cause.code === 'ENOTFOUND' || cause.code === 'ENODATA';
      const text = `${what}: DNS has returned no SRV record ${name} (${cause.code}); ${remedy}`;
      throw new LoginError(isAbsent ? 'CONFIGURATION' : 'KDC_UNREACHABLE', text, { cause });
    });
    if (found.length > 0) return found;
    throw new LoginError('CONFIGURATION', `${what}: the SRV record ${name} is empty; ${remedy}`);
  }

  async #lookUp(name: string): Promise<readonly KdcAddress[]> {
    if (this.#options.signal.aborted) return [];
    const resolver = recordResolver();
    const cancel = (): void => resolver.cancel();
    this.#cancels.add(cancel);
    const records = await resolver.resolveSrv(name).finally(() => this.#cancels.delete(cancel));
    return records
      .filter((record) => record.name !== '' && record.port > 0)
      .sort((a, b) => a.priority - b.priority || b.weight - a.weight)
      .map(({ name: host, port }) => ({ host, port }));
  }
}

type Request = {
  readonly address: KdcAddress;
  readonly request: Buffer;
  readonly timeoutMs: number;
};

type Outcome = { onReply(reply: Buffer): void; onFailed(reason: string): void };

/** Asks one KDC, and reports one outcome. Returns a function that closes the sockets silently. */
function exchange({ address, request, timeoutMs }: Request, outcome: Outcome): () => void {
  let isOver = false;
  let closeUdp = (): void => {};
  const cancel = (): void => {
    if (isOver) return;
    isOver = true;
    clearTimeout(timer);
    socket.destroy();
    closeUdp();
  };
  const end = (result: Buffer | string): void => {
    if (isOver) return;
    cancel();
    if (typeof result === 'string') outcome.onFailed(result);
    else if (REPLY_TAGS.includes(result[0] ?? 0)) outcome.onReply(result);
    else outcome.onFailed('its reply is not that of a KDC');
  };
  let timer = setTimeout(() => end(`no reply within ${timeoutMs} ms`), timeoutMs);
  const socket = connect({ ...address, noDelay: true });
  const length = Buffer.alloc(4);
  length.writeUInt32BE(request.length);
  socket.write(Buffer.concat([length, request]));
  let received = Buffer.alloc(0);
  socket.on('data', (chunk) => {
    received = Buffer.concat([received, chunk]);
    if (received.length < 4) return;
    const bytes = received.readUInt32BE();
    if (bytes > MAX_KDC_REPLY_BYTES) end(`its reply has more than ${MAX_KDC_REPLY_BYTES} bytes`);
    else if (received.length >= 4 + bytes) end(received.subarray(4, 4 + bytes));
  });
  socket.on('end', () => end('it has closed the connection'));
  socket.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'ECONNREFUSED' || isOver) return end(error.code ?? error.message);
    // MIT's KDC before 1.13 listens only for UDP by default.
    const refused = (): void => end('connection refused');
    const udp = createSocket(isIPv6(address.host) ? 'udp6' : 'udp4');
    closeUdp = () => udp.close();
    clearTimeout(timer);
    timer = setTimeout(refused, Math.min(timeoutMs, UDP_TIMEOUT_MS));
    udp.on('message', end).on('error', refused);
    udp.on('connect', () => udp.send(request)).connect(address.port, address.host);
  });
  return cancel;
}

function nameOf({ host, port }: KdcAddress): string {
  return `${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

function unreachable(realm: string, why: string): LoginError {
  const text = `no KDC of the realm ${realm} is reachable (${why}); check the KDC and krb5.conf`;
  return new LoginError('KDC_UNREACHABLE', text);
}
