import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mixSlots, shareSlots } from '../../../../../vip/balancer/nft/nft-schedule.ts';

test('slots are divided by weight, in lowest terms', () => {
  assert.deepEqual(shareSlots([100, 0, 50]), {
    count: 3,
    shares: [
      { first: 0, last: 1, index: 0 },
      { first: 2, last: 2, index: 2 },
    ],
  });
  assert.deepEqual(shareSlots([0, 0]), { count: 0, shares: [] });
  assert.equal(shareSlots([65_535, 65_534]).count, 131_069);
});

test('mixed slots have the same shares, and no server has all of its own together', () => {
  const order = (weights: readonly number[]): string =>
    mixSlots(weights)
      .shares.map(({ index }) => 'abc'[index])
      .join('');
  assert.equal(order([1, 1, 1]), 'abc');
  assert.equal(order([50, 10, 10]), 'aabacaa');
  assert.equal(order([2, 0, 1]), 'aca');
  assert.equal(order([]), '');
});
