import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AttemptCounter } from '../../../../../vip/balancer/checks/check-loop.ts';

test('a check is bad after its retries, and the first result counts at once', () => {
  // Results of the attempts (+ and -), state after each, and delay before the next one.
  const cases = [
    { retry: 2, results: '+---+', states: '+++-+', delays: 'lrrll' },
    { retry: 0, results: '+-+', states: '+-+', delays: 'lll' },
    { retry: 1, results: '---+-+', states: '---+++', delays: 'rlllrl' },
    { retry: 2, results: '-+--+', states: '-++++', delays: 'rlrrl' },
  ];
  for (const { retry, results, states, delays } of cases) {
    const counter = new AttemptCounter({ retry, intervalMs: 6000, delayBeforeRetryMs: 2000 });
    assert.equal(counter.isGood, null);
    const found = [...results].map((result) => {
      const delay = counter.add(result === '+') === 6000 ? 'l' : 'r';
      return { state: counter.isGood === true ? '+' : '-', delay };
    });
    assert.equal(found.map(({ state }) => state).join(''), states, results);
    assert.equal(found.map(({ delay }) => delay).join(''), delays, results);
  }
});
