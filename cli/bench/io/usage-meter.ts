import { readdirSync, readFileSync } from 'node:fs';
import { performance } from 'node:perf_hooks';
import { cpuTimeMs } from '../../../lib/cpu-time.ts';
import { hasCode, unlessThrown } from '../../../lib/error-code.ts';
import { CommandError } from '../../command/exit.ts';
import type { ServerProcess } from '../../io/server-process.ts';
import type { Sample } from '../figures.ts';
import type { TimeWindow } from '../measurement.ts';
import {
  type ThreadTimes,
  type ThreadUsage,
  threadUsageBetween,
  type Unavailable,
  unavailable,
} from '../thread-usage.ts';

export type Usage = Pick<Sample, 'serverCpuShare' | 'threadUsage' | 'generatorShare'>;

/**
 * Measures how busy a server and this process are while `run` runs, as far as it is in `window`.
 *
 * @param server null to measure only this process
 */
export async function measureUsage(
  window: TimeWindow,
  server: ServerProcess | null,
  run: () => Promise<void>,
): Promise<Usage> {
  let first: Reading | null = null;
  let last: Reading | null = null;
  const delayTo = (ms: number): number => Math.max(0, ms - performance.now());
  const begin = setTimeout(() => (first = read(server)), delayTo(window.startMs));
  const end = setTimeout(() => (last = read(server)), delayTo(window.endMs));
  try {
    await run();
  } finally {
    clearTimeout(begin);
    clearTimeout(end);
  }
  return usageBetween(first, last ?? read(server), server);
}

/** @throws CommandError if the process does not exist */
export function readCpuTimeMs(pid: number): number {
  try {
    return cpuTimeMs(readFileSync(`/proc/${pid}/stat`, 'latin1'));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const why = code === 'ENOENT' ? `/proc/${pid} does not exist` : message;
    throw new CommandError(
      `the CPU time of process ${pid} is unavailable: ${why}; name a process of this machine (Linux only), or omit the option to find the server by its port`,
    );
  }
}

type Reading = {
  readonly nowMs: number;
  readonly cpuMs: number | null;
  /** Null if the threads are not measured. */
  readonly threads: ThreadTimes | Unavailable | null;
  readonly loop: ReturnType<typeof performance.eventLoopUtilization>;
};

function read(server: ServerProcess | null): Reading {
  const pid = server?.pid ?? null;
  const hasThreads = pid !== null && server?.whyNoThreads === null;
  return {
    nowMs: performance.now(),
    // The load reports the end of the process as a lost connection.
    cpuMs: pid === null ? null : unlessThrown(() => readCpuTimeMs(pid), null),
    threads: hasThreads ? readThreadTimes(`/proc/${pid}`) : null,
    loop: performance.eventLoopUtilization(),
  };
}

function usageBetween(first: Reading | null, last: Reading, server: ServerProcess | null): Usage {
  const threadUsage = server === null ? null : threadUsageOf(first, last, server);
  if (first === null) return { serverCpuShare: null, threadUsage, generatorShare: 0 };
  const { utilization } = performance.eventLoopUtilization(last.loop, first.loop);
  const hasCpu = first.cpuMs !== null && last.cpuMs !== null;
  return {
    serverCpuShare: hasCpu ? (last.cpuMs - first.cpuMs) / (last.nowMs - first.nowMs) : null,
    threadUsage,
    generatorShare: utilization,
  };
}

function threadUsageOf(
  first: Reading | null,
  last: Reading,
  { pid, whyNoThreads }: ServerProcess,
): ThreadUsage {
  const [before, after] = [first?.threads ?? null, last.threads];
  if (pid === null || before === null || after === null) {
    return unavailable(whyNoThreads ?? 'the case ended before the measurement; give it more work');
  }
  if (before.kind === 'unavailable') return before;
  if (after.kind === 'unavailable') return after;
  // The names are read after the load, because each file that is read during it delays replies.
  const nameOf = (id: number): string => readThreadName(`/proc/${pid}`, id);
  return threadUsageBetween(before, after, { pid, nameOf });
}

/**
 * Reads the CPU time of each thread of a process.
 *
 * @param directory of the process, as in `/proc/123`
 */
export function readThreadTimes(directory: string): ThreadTimes | Unavailable {
  try {
    const nowMs = performance.now();
    const processMs = cpuTimeMs(readFileSync(`${directory}/stat`, 'latin1'));
    const threadMs = new Map<number, number>();
    for (const id of readdirSync(`${directory}/task`)) {
      const schedstat = readIfExists(`${directory}/task/${id}/schedstat`);
      // The first field is the time on a processor in ns.
      if (schedstat !== null) threadMs.set(Number(id), Number.parseInt(schedstat, 10) / 1e6);
    }
    // Without these statistics, a kernel has no such files, or only zeros in them.
    if ([...threadMs.values()].some((ms) => ms > 0)) {
      return { kind: 'times', nowMs, processMs, threadMs };
    }
    return unavailable('the kernel has no schedstat of threads; use one with CONFIG_SCHED_INFO');
  } catch (error) {
    return unavailable(`${(error as Error).message}; check that the server runs`);
  }
}

/** Returns the kernel's name of a thread, which has at most 15 bytes; its id if it has ended. */
export function readThreadName(directory: string, id: number): string {
  const name = readIfExists(`${directory}/task/${id}/comm`) ?? `thread ${id}`;
  return name.trim().replace(/\p{Cc}/gu, '?');
}

/** Returns null for a file of a thread that has ended. */
function readIfExists(file: string): string | null {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    if (hasCode(error, 'ENOENT', 'ESRCH')) return null;
    throw error;
  }
}
