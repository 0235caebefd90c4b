import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { GarbageSchedule } from '../../../../server/memory/garbage-schedule.ts';

const MIB = 1 << 20;

/** Returns the seconds of two minutes in which garbage is collected. */
function collections(freedBytes: number, slackAt: (second: number) => number): number[] {
  const seconds: number[] = [];
  let second = 0;
  const heap = { slackBytes: 0, collectInSteps: () => seconds.push(second) > 0 };
  const schedule = new GarbageSchedule(heap);
  schedule.onFreed(freedBytes);
  for (second = 1; second <= 120; second++) {
    heap.slackBytes = slackAt(second);
    schedule.onTick(1000 * second);
  }
  return seconds;
}

test('freed buffers are collected twice, and many of them at once', () => {
  deepEqual(
    collections(5 * MIB, () => 0),
    [1, 17],
  );
  deepEqual(
    collections(40 * MIB, () => 0),
    [0, 16],
  );
});

test('little garbage is left to V8', () => {
  equal(collections(MIB, (second) => (second % 20) * MIB).length, 0);
});

test('the slack after a burst is collected until that has no effect', () => {
  deepEqual(
    collections(0, (second) => (second <= 16 ? 100 : 40) * MIB),
    [16, 31],
  );
});
