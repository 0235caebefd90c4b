import assert from 'node:assert/strict';
import { test } from 'node:test';
import { elapsedTime } from '../../../client/io/connect.ts';

/** Returns what the clock measures for each step of the monotonic clock, date and uptime. */
function measure(steps: readonly (readonly number[])[], uptimeMs = 9000): number[] {
  let now = [5, 1e12, uptimeMs];
  const read = elapsedTime({
    monotonicMs: () => now[0]!,
    wallMs: () => now[1]!,
    uptimeMs: () => now[2]!,
  });
  return steps.map((step) => {
    const beforeMs = read();
    now = now.map((ms, at) => ms + step[at]!);
    return read() - beforeMs;
  });
}

const RUN = [10, 10, 10];
const SUSPEND = [0, 60_000, 60_000];
const DATE_FORWARD = [0, 3_600_000, 0];
const DATE_BACK = [0, -7_200_000, 0];

test('a suspend counts, and setting the date does not', () => {
  const measured = measure([RUN, SUSPEND, DATE_FORWARD, DATE_BACK, SUSPEND, RUN]);
  assert.deepEqual(measured, [10, 60_000, 0, 0, 60_000, 10]);
});

test('without an uptime, each jump forward counts', () => {
  assert.deepEqual(measure([SUSPEND, DATE_BACK, RUN], Number.NaN), [60_000, 0, 10]);
});
