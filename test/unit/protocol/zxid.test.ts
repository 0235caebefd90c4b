import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  epochOf,
  firstZxidOf,
  isBeyondEpoch,
  mayFollow,
  type Zxid,
} from '../../../protocol/zxid.ts';

function zxid(hi: number, lo: number): Zxid {
  return { hi, lo: lo | 0 };
}

test('a zxid consists of an epoch and a counter', () => {
  assert.equal(epochOf(zxid(7, 0x80000001)), 7);
  assert.deepEqual(firstZxidOf(7), zxid(7, 0));
});

test('the last counter of an epoch is never assigned', () => {
  assert.equal(isBeyondEpoch(zxid(7, 0xffffffff)), true);
  assert.equal(isBeyondEpoch(zxid(7, 0xfffffffe)), false);
  assert.equal(isBeyondEpoch(zxid(7, 0)), false);
});

/** Pairs of zxids, and whether the second may follow the first in a history. */
const NEIGHBOURS: readonly (readonly [last: Zxid, next: Zxid, may: boolean])[] = [
  [zxid(0, 0), zxid(0, 1), true],
  [zxid(0, 0), zxid(1, 1), true],
  [zxid(1, 0), zxid(1, 1), true],
  [zxid(1, 5), zxid(1, 6), true],
  [zxid(1, 0x7fffffff), zxid(1, 0x80000000), true],
  [zxid(1, 5), zxid(3, 1), true],
  [zxid(1, 5), zxid(1, 5), false],
  [zxid(1, 5), zxid(1, 7), false],
  [zxid(1, 5), zxid(2, 2), false],
  [zxid(1, 5), zxid(2, 0), false],
  [zxid(2, 1), zxid(1, 1), false],
  [zxid(1, 0xffffffff), zxid(1, 0), false],
  [zxid(0, 0xffffffff), zxid(1, 0), true],
  [zxid(70_000, 0xffffffff), zxid(70_001, 0), true],
  [zxid(0, 0xfffffffe), zxid(1, 0), false],
  [zxid(0, 0xffffffff), zxid(2, 0), false],
];

for (const [last, next, may] of NEIGHBOURS) {
  const show = ({ hi, lo }: Zxid): string => `${hi}:${(lo >>> 0).toString(16)}`;
  test(`${show(next)} ${may ? 'may' : 'must not'} follow ${show(last)}`, () => {
    assert.equal(mayFollow(last, next), may);
  });
}
