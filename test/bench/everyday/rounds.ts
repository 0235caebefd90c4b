import { execFileSync } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { readThreadTimes } from '../../../cli/bench/io/thread-times.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { Load, type LoadOptions, type LoadResult } from '../at-size/open-loop.ts';
import { cpuMs, deviceWrittenBytes } from '../at-size/process-facts.ts';
import type { RawConnection } from '../at-size/raw-connection.ts';
import { quantile } from '../at-size/report.ts';
import { dataOf, nodePath, RequestEncoder } from '../at-size/tree.ts';
import type { Deployment } from './deployment.ts';
import type { Figure } from './figures.ts';

export const DATA_BYTES = 200;
const SESSIONS = 200;
/** A process has settled when it needs no more CPU time than this in a second. */
const SETTLED_CPU_MS = 30;
/** Less than the timeout of the sessions, which send nothing meanwhile. */
const MAX_SETTLE_SECONDS = 20;

export type RoundOptions = {
  readonly nodes: number;
  readonly seconds: number;
  readonly rate: number;
  /** On the device of the servers' data. */
  readonly directory: string;
};

/** Sends the load in a closed loop, so that a server with cold code builds up no backlog. */
export async function warmUp(deployment: Deployment, options: RoundOptions): Promise<void> {
  await withSessions(deployment, (sessions) => sendLoad(sessions, { ...options, rate: null }));
  await settle(deployment, options.directory);
}

/** Sends the load in an open loop. The costs of opening and closing the sessions do not count. */
export function measureLoad(
  deployment: Deployment,
  options: RoundOptions,
): Promise<Partial<Record<Figure, number>>> {
  const { directory, seconds } = options;
  return withSessions(deployment, async (sessions) => {
    const [startCpuMs, startBytes] = [totalCpuMs(deployment), deviceWrittenBytes(directory)];
    const { latencyMs } = await sendLoad(sessions, options);
    await settle(deployment, directory);
    latencyMs.sort();
    return {
      cpu: (1000 * (totalCpuMs(deployment) - startCpuMs)) / latencyMs.length,
      device: (deviceWrittenBytes(directory) - startBytes) / 1e6 / seconds,
      p50: quantile(latencyMs, 0.5),
      p99: quantile(latencyMs, 0.99),
      'p99.9': quantile(latencyMs, 0.999),
    };
  });
}

/** Returns the CPU use in percent of a core. The 10 ms steps of `cpuMs` are too coarse for it. */
export async function measureIdle(deployment: Deployment, seconds: number): Promise<number> {
  const read = (): [thread: number, ms: number][] =>
    deployment.servers().flatMap(({ pid }) => {
      const times = readThreadTimes(`/proc/${pid}`);
      if (times.kind !== 'times') throw new Error(times.why);
      return [...times.threadMs];
    });
  const before = new Map(read());
  await delay(1000 * seconds);
  const usedMs = read().reduce((sum, [thread, ms]) => sum + ms - (before.get(thread) ?? 0), 0);
  return (100 * usedMs) / (1000 * seconds);
}

async function withSessions<T>(
  deployment: Deployment,
  use: (sessions: readonly RawConnection[]) => Promise<T>,
): Promise<T> {
  const sessions: RawConnection[] = [];
  while (sessions.length < SESSIONS) {
    const some = Array.from({ length: 10 }, (_, i) => deployment.open(sessions.length + i));
    sessions.push(...(await Promise.all(some)));
  }
  const result = await use(sessions);
  // Otherwise they would expire during the round of another server.
  const close = new RequestEncoder().frame(1, OpCode.closeSession);
  await Promise.allSettled(sessions.map((session) => session.request(close)));
  await Promise.all(sessions.map((session) => session.close()));
  return result;
}

async function sendLoad(
  connections: readonly RawConnection[],
  options: LoadOptions & { readonly nodes: number },
): Promise<LoadResult> {
  const encoder = new RequestEncoder();
  const result = await Load.run(options, {
    connections,
    connectionOf: (index) => connections[index % connections.length]!,
    frameOf: (index) => {
      const node = Math.floor(Math.random() * options.nodes);
      return Math.random() < 0.5
        ? encoder.getData(index + 1, nodePath(node))
        : encoder.setData(index + 1, nodePath(node), dataOf(node, index, DATA_BYTES));
    },
  });
  const failedCount = result.errorCount + result.latencyMs.filter(Number.isNaN).length;
  if (failedCount > 0) throw new Error(`${failedCount} requests got an error or no reply`);
  return result;
}

/** Waits for background work, such as a checkpoint, and until its data is on the device. */
async function settle(deployment: Deployment, directory: string): Promise<void> {
  for (let second = 0; second < MAX_SETTLE_SECONDS; second++) {
    const startMs = totalCpuMs(deployment);
    await delay(1000);
    if (totalCpuMs(deployment) - startMs <= SETTLED_CPU_MS * deployment.servers().length) break;
  }
  execFileSync('sync', ['--file-system', directory]);
}

function totalCpuMs(deployment: Deployment): number {
  return deployment.servers().reduce((sum, { pid }) => sum + cpuMs(pid), 0);
}
