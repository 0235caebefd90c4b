import type { MonotonicClock, Timer } from './clock.ts';

/** Resolves with true when `done` has resolved, or with false after a finite `limitMs`. */
export async function settledInTime(
  done: Promise<void>,
  limitMs: number,
  clock: Pick<MonotonicClock, 'setTimer'>,
): Promise<boolean> {
  let timer: Timer | undefined;
  const isLate = new Promise<boolean>((resolve) => {
    if (limitMs !== Infinity) timer = clock.setTimer(limitMs, () => resolve(true));
  });
  const wasLate = await Promise.race([done, isLate]);
  timer?.cancel();
  return wasLate !== true;
}
