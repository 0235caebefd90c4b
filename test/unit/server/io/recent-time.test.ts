import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { RecentTime } from '../../../../server/io/system-clock.ts';

test('RecentTime reads the clock again after 32 uses, and in the next callback', async () => {
  let nowMs = 1;
  const time = new RecentTime({ monotonicMs: () => nowMs, wallMs: () => 1000 + nowMs });
  const times = Array.from({ length: 33 }, () => [time.monotonicMs(), nowMs++][0]);
  assert.deepEqual(times, [...Array(32).fill(1), 33]);
  await setImmediate();
  nowMs = 500.5;
  assert.deepEqual([time.monotonicMs(), time.wallMs()], [500.5, 1500]);
});
