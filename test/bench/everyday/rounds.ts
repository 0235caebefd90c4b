import { setTimeout as delay } from 'node:timers/promises';
import { readThreadTimes } from '../../../cli/bench/io/usage-meter.ts';
import type { WireSession } from '../../support/wire-client.ts';
import { Load, type LoadOptions, type LoadResult } from '../at-size/open-loop.ts';
import { deviceWrittenBytes } from '../at-size/process-facts.ts';
import { quantile } from '../at-size/report.ts';
import { dataOf, nodePath, RequestEncoder } from '../at-size/tree.ts';
import { levelOff } from '../levelling.ts';
import { settle, totalCpuMs } from '../settle.ts';
import type { Deployment } from './deployment.ts';
import type { Figure } from './figures.ts';

export const DATA_BYTES = 200;
const SESSIONS = 200;

export type RoundOptions = {
  readonly nodes: number;
  readonly seconds: number;
  readonly rate: number;
  /** On the device of the servers' data. */
  readonly directory: string;
};

/** Sends the load in a closed loop, so that a server with cold code builds up no backlog. */
export async function warmUp(
  deployments: readonly (Deployment & { readonly name: string })[],
  { nodes, directory, maxSeconds }: RoundOptions & { readonly maxSeconds: number },
): Promise<void> {
  const loaded = deployments.map((deployment) => ({
    name: deployment.name,
    pids: pidsOf(deployment),
    load: (seconds: number) =>
      withSessions(
        deployment,
        async (sessions) => (await sendLoad(sessions, { nodes, seconds, rate: null })).rate,
      ),
  }));
  await levelOff(loaded, maxSeconds);
  await settle(deployments.flatMap(pidsOf), directory);
}

/** Sends the load in an open loop. The costs of opening and closing the sessions do not count. */
export function measureLoad(
  deployment: Deployment,
  options: RoundOptions,
): Promise<Partial<Record<Figure, number>>> {
  const { directory, seconds } = options;
  return withSessions(deployment, async (sessions) => {
    const [startCpuMs, startBytes] = [
      totalCpuMs(pidsOf(deployment)),
      deviceWrittenBytes(directory),
    ];
    const { latencyMs } = await sendLoad(sessions, options);
    await settle(pidsOf(deployment), directory);
    latencyMs.sort();
    return {
      cpu: (1000 * (totalCpuMs(pidsOf(deployment)) - startCpuMs)) / latencyMs.length,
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
  use: (sessions: readonly WireSession[]) => Promise<T>,
): Promise<T> {
  const sessions: WireSession[] = [];
  while (sessions.length < SESSIONS) {
    const some = Array.from({ length: 10 }, (_, i) => deployment.open(sessions.length + i));
    sessions.push(...(await Promise.all(some)));
  }
  const result = await use(sessions);
  // Otherwise they would expire during the round of another server.
  await Promise.all(sessions.map((session) => session.close()));
  return result;
}

async function sendLoad(
  connections: readonly WireSession[],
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

function pidsOf(deployment: Deployment): readonly number[] {
  return deployment.servers().map(({ pid }) => pid);
}
