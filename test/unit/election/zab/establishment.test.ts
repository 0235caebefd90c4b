import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MajorityVerifier } from '../../../../election/membership/quorum-verifier.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { Establishment } from '../../../../election/zab/establishment.ts';
import { zxid } from './packet-text.ts';

const [ONE, TWO, THREE] = [toServerId(1), toServerId(2), toServerId(3)];

function ofThree(): Establishment {
  return new Establishment({
    sid: ONE,
    verifier: new MajorityVerifier([ONE, TWO, THREE]),
    acceptedEpoch: 4,
    currentEpoch: 3,
    lastZxid: zxid('3:7'),
  });
}

test('each phase ends when a quorum is reached and the epoch is written', () => {
  const establishment = ofThree();
  assert.equal(establishment.connected(null), false);
  establishment.accepted(6);
  assert.equal(establishment.epoch, 0);
  assert.equal(establishment.connected(TWO), true);
  assert.deepEqual([establishment.phase, establishment.epoch], ['writing the accepted epoch', 7]);
  establishment.accepted(9);
  assert.equal(establishment.connected(THREE), false, 'it is known');
  assert.equal(establishment.epoch, 7);
  assert.equal(establishment.acceptedEpochWritten(), false);
  assert.equal(establishment.acceptsEpoch(ONE, zxid('3:7')), false, 'once is once');
  assert.equal(establishment.acceptsEpoch(TWO, zxid('3:5')), true);
  assert.equal(establishment.phase, 'synchronization');
  assert.equal(establishment.acceptsEpoch(THREE, zxid('3:5')), false, 'it is decided');
  assert.equal(establishment.hasHistory(TWO), false);
  assert.equal(establishment.currentEpochWritten(), true);
  assert.equal(establishment.phase, 'broadcast');
  assert.equal(establishment.hasHistory(THREE), false, 'it is decided');
});

test('a quorum without the leader itself is not enough for its history', () => {
  const establishment = ofThree();
  establishment.connected(TWO);
  establishment.acceptedEpochWritten();
  establishment.acceptsEpoch(TWO, zxid('3:5'));
  assert.equal(establishment.hasHistory(TWO), false);
  assert.equal(establishment.hasHistory(THREE), false);
  assert.equal(establishment.currentEpochWritten(), true);
});

test('a server that may have lost its data does not count for the epoch', () => {
  const establishment = ofThree();
  establishment.connected(TWO);
  establishment.acceptedEpochWritten();
  assert.equal(establishment.acceptsEpoch(TWO, zxid('-1')), false);
  assert.equal(establishment.acceptsEpoch(THREE, zxid('0:0')), true);
});

for (const [currentEpoch, lastZxid, isLater] of [
  [3, '3:7', false],
  [3, '3:8', true],
  [2, '3:8', false],
  [4, '3:1', true],
] as const) {
  test(`a history of epoch ${currentEpoch} up to ${lastZxid} is ${isLater ? '' : 'not '}later than 3 up to 3:7`, () => {
    assert.equal(ofThree().isLater(currentEpoch, zxid(lastZxid)), isLater);
  });
}

test('each phase has a separate time limit', () => {
  const establishment = ofThree();
  assert.deepEqual([establishment.onHalfTick(), establishment.onHalfTick()], [1, 2]);
  establishment.connected(TWO);
  assert.equal(establishment.onHalfTick(), 1);
});
