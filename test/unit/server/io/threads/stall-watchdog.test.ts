import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  CHECK_MS,
  StallWatchdog,
  type ThreadProgress,
} from '../../../../../server/io/threads/socket-threads.ts';

/** Returns the time of the first problem, and its text; null if there is none in five minutes. */
function firstProblem(progressAt: (ms: number) => ThreadProgress): [number, string] | null {
  const watch = new StallWatchdog();
  for (let ms = 0; ms < 300_000; ms += CHECK_MS) {
    const problem = watch.check(progressAt(ms));
    if (problem !== null) return [ms, problem];
  }
  return null;
}

test('a thread that stops has failed after 5 s', () => {
  const problem = firstProblem((ms) => {
    const count = Math.min(ms, 10_000);
    return { position: count, returnedMarkCount: count };
  });
  assert.deepEqual(problem, [15_000, 'it has done nothing for 5 s']);
});

test('a thread that moves records but returns no mark has failed after a minute', () => {
  const problem = firstProblem((ms) => ({ position: ms, returnedMarkCount: 0 }));
  assert.deepEqual(problem, [60_000, 'it is more than 60 s behind']);
});

test('a slow thread has not failed', () => {
  const problem = firstProblem((ms) => ({
    position: Math.floor(ms / 4500),
    returnedMarkCount: Math.floor(ms / 55_000),
  }));
  assert.equal(problem, null);
});
