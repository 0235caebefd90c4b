import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LogRateLimiter } from '../../../lib/log-rate-limiter.ts';

test('a key passes once per interval, whatever other keys do', () => {
  const limit = new LogRateLimiter({ intervalMs: 100 });
  assert.deepEqual(
    [0, 1, 99, 100, 150, 200].map((nowMs) => limit.passes('a', nowMs)),
    [true, false, false, true, false, true],
  );
  assert.equal(limit.passes('b', 150), true);
});

test('a key passes again when the clock was set back', () => {
  const limit = new LogRateLimiter({ intervalMs: 100 });
  assert.deepEqual(
    [1000, 1050, 10, 50].map((nowMs) => limit.passes('a', nowMs)),
    [true, false, true, false],
  );
});

test('no more keys are remembered than told, the latest ones', () => {
  const limit = new LogRateLimiter({ intervalMs: 100, maxKeys: 2 });
  for (const key of ['a', 'b', 'c']) limit.passes(key, 0);
  assert.deepEqual(
    ['b', 'c', 'a'].map((key) => limit.passes(key, 1)),
    [false, false, true],
  );
});

test('LogRateLimiter passes each variant once, up to maxCount, and counts the skipped ones', () => {
  const limit = new LogRateLimiter({ intervalMs: 100, maxCount: 2 });
  for (const [nowMs, variant, result] of [
    [0, 'a', 0],
    [1, 'a', null],
    [2, 'b', 1],
    [3, 'c', null],
    [99, 'd', null],
    [100, 'a', 2],
    [101, 'c', 0],
  ] as const) {
    assert.equal(limit.admit('key', nowMs, variant), result, `at ${nowMs} ms`);
  }
});
