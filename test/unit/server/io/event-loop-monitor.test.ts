import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EventLoopMonitor } from '../../../../server/io/node-process-metrics.ts';

test('an idle loop is woken rarely, and closely watched again after a pause or under load', () => {
  let [nowMs, idleMs] = [0, 0];
  let timer = { delayMs: 0, fire: (): void => {} };
  const pauses: number[] = [];
  new EventLoopMonitor({
    clock: {
      monotonicMs: () => nowMs,
      setTimer: (delayMs, fire) => {
        timer = { delayMs, fire };
        return { cancel: () => {} };
      },
    },
    idleMs: () => idleMs,
    onPause: (ms) => pauses.push(ms),
  }).start();
  /** Fires the timer `count` times, and returns the interval after that. */
  const run = (count: number, { busyPart = 0, lateMs = 0 } = {}): number => {
    for (let i = 0; i < count; i++) {
      nowMs += timer.delayMs + lateMs;
      idleMs += timer.delayMs * (1 - busyPart);
      timer.fire();
    }
    return timer.delayMs;
  };
  assert.equal(run(10), 250);
  assert.equal(run(1, { lateMs: 2000 }), 25);
  assert.equal(run(10), 250);
  assert.equal(run(1, { busyPart: 0.05 }), 25);
  assert.equal(run(100, { busyPart: 0.05 }), 25);
  assert.equal(run(1, { lateMs: 12 }), 25);
  assert.deepEqual(pauses, [2000, 12]);
});
