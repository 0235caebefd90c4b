import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { createSecureContext, type SecureContext } from 'node:tls';
import { heapMib } from '../../../cli/run/container/heap-size.ts';
import { assertLoopbackOnly } from '../../compat/apps/loopback-only.ts';
import { freePort } from '../../support/free-port.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { MemoryCgroup } from '../../system/fault/memory-cgroup.ts';
import { OKAPI, type ServerKind } from '../at-size/servers.ts';
import { BenchEnsemble } from '../failover/bench-ensemble.ts';
import type { Figure } from '../failover/comparison.ts';
import { prepareTls } from '../throughput/security.ts';
import { Crowd } from './crowd.ts';
import type { Shape } from './shapes.ts';
import { type Cost, Stage } from './stage.ts';

export type RunOptions = {
  readonly kind: ServerKind;
  /** Further lines of zoo.cfg. */
  readonly config: Readonly<Record<string, string>>;
  readonly hasTls: boolean;
  /** Factor of the sizes of the shape. */
  readonly scale: number;
  /** Runs on the new ensemble, before the shape. */
  readonly before?: (stage: Stage) => Promise<void>;
  /** Runs after the shape, before the members are killed. */
  readonly after?: (ensemble: BenchEnsemble) => Promise<void>;
};

export type Outcome = Readonly<Cost> & {
  /** Why not every client was served correctly; null if all were. */
  readonly failure: Error | null;
  readonly oomKillCount: number;
  /** Without the one that the shape causes. */
  readonly electionCount: number;
  readonly failedBystanderCount: number;
  /** Connections that the clients of the load have lost. They reconnect and retry. */
  readonly disconnectCount: number;
  readonly figures: readonly Figure[];
  /** The logs of the members. */
  readonly log: string;
};

/** The memory limit of each member, which is the default of the Helm chart. */
const LIMIT_MIB = 1024;
const MEMBER_IDS = [1, 2, 3];
/** Some shapes need sessions that last for the whole run. */
const CONFIG = { maxSessionTimeout: '600000' };
/** Only turns a hang into a failure. */
const PATIENCE_MS = 600_000;

/** Okapi with the heap that the image gives it under the limit. */
export function okapiOfImage(nodeOptions: readonly string[] = []): ServerKind {
  const heap = `--max-old-space-size=${heapMib(new Map(), LIMIT_MIB << 20)}`;
  return { ...OKAPI, args: (directory) => [heap, ...nodeOptions, ...OKAPI.args(directory)] };
}

/**
 * Runs a shape on three new members, each in a cgroup with a memory limit. This process must be in
 * a network namespace of its own.
 */
export async function runShape(shape: Shape, options: RunOptions): Promise<Outcome> {
  assertLoopbackOnly();
  useEthernetMtu();
  const temp = await makeTempDir('herd');
  const cleanups: (() => Promise<void>)[] = [temp.remove];
  try {
    if (shape.sendBufferBytes) cleanups.push(limitSendBuffers(shape.sendBufferBytes));
    const owner = { after: (cleanup: () => Promise<void>) => cleanups.unshift(cleanup) };
    const groups = MEMBER_IDS.map((id) => MemoryCgroup.make(owner, `${id}`, LIMIT_MIB));
    const tls = options.hasTls ? await tlsIn(temp.path) : null;
    const ensemble = await BenchEnsemble.start(
      confined(options.kind, groups),
      temp.path,
      { ...CONFIG, ...tls?.config, ...options.config },
      tls?.ports.map((port) => ({ secureClientPort: `${port}` })),
    );
    await ensemble.whenWhole();
    const seen = await observe(shape, { ...options, ensemble, tls });
    const oomKillCount = groups.reduce((sum, group) => sum + group.killedCount, 0);
    await options.after?.(ensemble);
    await ensemble.endAll('SIGKILL');
    return { ...seen, oomKillCount, log: ensemble.log };
  } finally {
    for (const cleanup of cleanups) await cleanup();
  }
}

async function observe(
  shape: Shape,
  options: RunOptions & { readonly ensemble: BenchEnsemble; readonly tls: Tls | null },
): Promise<Omit<Outcome, 'oomKillCount' | 'log'>> {
  const { ensemble, tls, scale } = options;
  const abort = new AbortController();
  const fail = (error: unknown): void => abort.abort(error);
  const ports = tls?.ports ?? ensemble.ports;
  const crowd = new Crowd({ ports, tls: tls?.context ?? null, onViolation: fail });
  const stage = new Stage({ ensemble, crowd, scale, abort });
  const firstEpoch = newestEpoch(ensemble);
  const timer = setTimeout(fail, PATIENCE_MS, new Error(`not finished after ${PATIENCE_MS} ms`));
  const run = async (): Promise<void> => {
    await options.before?.(stage);
    await shape.run(stage);
  };
  await Promise.race([once(abort.signal, 'abort'), run().catch(fail)]);
  const failure = abort.signal.aborted ? (abort.signal.reason as Error) : null;
  const mayDisconnect = shape.killsLeader === true;
  const load = crowd.all.filter((client) => !stage.bystanders.includes(client));
  const seen = {
    ...stage.cost,
    failure,
    electionCount: Math.max(newestEpoch(ensemble) - firstEpoch - Number(mayDisconnect), 0),
    failedBystanderCount: stage.failedBystanderCount({ mayDisconnect }),
    disconnectCount: load.reduce((sum, client) => sum + client.disconnectCount, 0),
    figures: stage.figures,
  };
  clearTimeout(timer);
  abort.abort();
  crowd.close();
  return seen;
}

/** With the loopback's MTU of 64 KiB, each socket would start with megabytes of buffers. */
function useEthernetMtu(): void {
  const env = { PATH: `${process.env['PATH']}:/usr/sbin:/sbin` };
  execFileSync('ip', ['link', 'set', 'lo', 'mtu', '1500'], { env });
}

/** Applies to this network namespace only. Returns a function that restores the former limit. */
function limitSendBuffers(maxBytes: number): () => Promise<void> {
  const file = '/proc/sys/net/ipv4/tcp_wmem';
  const former = readFileSync(file, 'latin1');
  writeFileSync(file, former.replace(/\d+\s*$/, `${maxBytes}`));
  return async () => writeFileSync(file, former);
}

function confined(kind: ServerKind, groups: readonly MemoryCgroup[]): ServerKind {
  const args = (directory: string): readonly string[] => {
    const group = groups[MEMBER_IDS.indexOf(Number(path.basename(directory)))]!;
    return group.wrap(kind.program, kind.args(directory)).flat();
  };
  return { ...kind, program: 'env', args };
}

/** Reads the files, because `BenchEnsemble.epoch` needs all members alive. */
function newestEpoch({ all }: BenchEnsemble): number {
  const files = all.map(({ dataDir }) => path.join(dataDir, 'version-2/currentEpoch'));
  return Math.max(...files.filter(existsSync).map((file) => Number(readFileSync(file, 'utf8'))));
}

type Tls = {
  readonly config: Readonly<Record<string, string>>;
  readonly ports: readonly number[];
  /** Of the clients. */
  readonly context: SecureContext;
};

async function tlsIn(directory: string): Promise<Tls> {
  const { config, certificates } = await prepareTls(directory);
  const identity = readFileSync(certificates.client.pem);
  const ca = readFileSync(certificates.ca.pem);
  const ports = [await freePort(), await freePort(), await freePort()];
  return { config, ports, context: createSecureContext({ ca, cert: identity, key: identity }) };
}
