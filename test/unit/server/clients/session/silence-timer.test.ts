import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silenceTimer } from '../../../../../server/clients/session/silence-timer.ts';
import { SimClock } from '../../../../sim/clock.ts';

test('a suspension does not count as silence when it begins while the input is awaited', () => {
  const waiting: (() => void)[] = [];
  const clock = Object.assign(new SimClock(), {
    afterInput: (run: () => void) => waiting.push(run),
  });
  const deadlineMs = clock.monotonicMs() + 100;
  const times: number[] = [];
  silenceTimer(
    clock,
    () => deadlineMs,
    (ms) => times.push(ms),
  ).start();
  clock.pass(100);
  clock.fireTimers();
  clock.endTurn();
  assert.deepEqual(times, []);
  clock.pass(60_000);
  waiting.shift()?.();
  assert.deepEqual(times, [deadlineMs]);
});
