import { TICK_MS } from '../../lib/cpu-time.ts';

/** Result in place of figures that cannot be measured. */
export type Unavailable = { readonly kind: 'unavailable'; readonly why: string };

/** CPU times of a process at one moment, in ms since its start. */
export type ThreadTimes = {
  readonly kind: 'times';
  readonly nowMs: number;
  /** Of the whole process, with the threads that have ended. */
  readonly processMs: number;
  /** By the id of the thread. */
  readonly threadMs: ReadonlyMap<number, number>;
};

export type ThreadShare = {
  readonly id: number;
  readonly name: string;
  /** Whether the process began with this thread. */
  readonly isMain: boolean;
  /** CPU time for each ms. */
  readonly share: number;
};

/** How busy the threads of a server were during a sample. */
export type ThreadUsage =
  { readonly kind: 'measured'; readonly threads: readonly ThreadShare[] } | Unavailable;

/** The kernel rounds the user time and the system time of a process down to ticks. */
const ROUNDING_MS = 2 * TICK_MS;

/**
 * Returns the CPU time of each thread between two readings. A thread that started meanwhile counts
 * with all of its time. The time of one that ended is lost, so the result is unavailable if such a
 * thread may have been the busiest.
 *
 * @param process its id, and a function that returns the kernel's name of a thread
 */
export function threadUsageBetween(
  first: ThreadTimes,
  last: ThreadTimes,
  { pid, nameOf }: { readonly pid: number; readonly nameOf: (id: number) => string },
): ThreadUsage {
  const elapsedMs = last.nowMs - first.nowMs;
  const used = [...last.threadMs].map(([id, ms]) => ({
    id,
    ms: ms - (first.threadMs.get(id) ?? 0),
  }));
  const busiestMs = Math.max(0, ...used.map(({ ms }) => ms));
  const lostMs = last.processMs - first.processMs - used.reduce((sum, { ms }) => sum + ms, 0);
  const hasEnded = [...first.threadMs.keys()].some((id) => !last.threadMs.has(id));
  // A thread that both started and ended shows only in the time of the process.
  const mayBeBusiest = lostMs + (hasEnded ? ROUNDING_MS : -ROUNDING_MS) > busiestMs;
  // A time decreases if a new thread has the id of one that ended.
  if (mayBeBusiest || used.some(({ ms }) => ms < 0)) {
    return unavailable('a thread that ended may have been the busiest; run the case again');
  }
  if (busiestMs === 0 || elapsedMs <= 0) {
    return unavailable('the kernel counted no CPU time; raise --seconds or --rate');
  }
  const threads = used
    .filter(({ id, ms }) => ms > 0 || id === pid)
    .map(({ id, ms }) => {
      const isMain = id === pid;
      return { id, name: isMain ? 'main' : nameOf(id), isMain, share: ms / elapsedMs };
    });
  return { kind: 'measured', threads };
}

export function unavailable(why: string): Unavailable {
  return { kind: 'unavailable', why };
}
