import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EventRounds } from '../../../../../../server/ops/http/api/tree/event-rounds.ts';
import { WorkBudget } from '../../../../../../server/ops/http/api/work-budget.ts';

/** Returns a clock whose time passes only by work, and by timers, which fire at once. */
function newClock() {
  const clock = {
    nowMs: 0,
    monotonicMs: () => clock.nowMs,
    setTimer: (ms: number, onDue: () => void) => {
      const dueMs = clock.nowMs + ms;
      queueMicrotask(() => {
        clock.nowMs = Math.max(clock.nowMs, dueMs);
        onDue();
      });
      return { cancel: () => {} };
    },
    work: (ms: number) => async () => {
      clock.nowMs += ms;
    },
  };
  return clock;
}

test('a burst is free, further work causes a pause, and a quiet time saves only a burst', async () => {
  const clock = newClock();
  const budget = new WorkBudget({ share: 0.01, burstMs: 100, maxPauseMs: 60_000 }, clock);
  for (let round = 0; round < 2; round++) {
    await budget.count(clock.work(99));
    assert.equal(budget.pauseMs, 0);
    await budget.count(clock.work(50));
    assert.equal(budget.pauseMs, 4950);
    clock.nowMs += 3_600_000;
  }
  const fail = () =>
    clock
      .work(5000)()
      .then(() => Promise.reject(new Error('failed')));
  await assert.rejects(budget.count(fail), /failed/);
  assert.equal(budget.pauseMs, 60_000);
});

/** Returns the rounds that each of ten streams has in 100 s, if a round costs it `costMs`. */
async function countRounds(costMs: number): Promise<number[]> {
  const clock = newClock();
  const rounds = new EventRounds(clock);
  const { signal } = new AbortController();
  const counts = new Array<number>(10).fill(0);
  while (clock.nowMs < 100_000) {
    for (const [at, isDue] of (
      await Promise.all(counts.map(() => rounds.nextTick(signal)))
    ).entries()) {
      if (!isDue) continue;
      counts[at]! += 1;
      await rounds.budget.count(clock.work(costMs));
    }
  }
  return counts;
}

test('rounds of events take a hundredth of the time, and have a longest pause', async () => {
  for (const count of await countRounds(1.5)) assert.ok(count >= 50 && count <= 60, `${count}`);
  assert.deepEqual(new Set(await countRounds(20)), new Set([34]));
});
