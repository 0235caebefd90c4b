/** What a leader asks of witnesses while the members are being changed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  JointVerifier,
  MajorityVerifier,
} from '../../../../election/membership/quorum-verifier.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import type { EnsembleChange } from '../../../../election/zab/quorum-in-force.ts';
import { LeaderScript } from './leader-script.ts';
import { zxid } from './packet-text.ts';

const WITNESS = 3;
/** Gives server 2 a vote. */
const CHANGE: EnsembleChange = { verifier: majorityOf([1, 2, WITNESS]), keepsLeader: true };

function majorityOf(sids: readonly number[]): MajorityVerifier {
  return new MajorityVerifier(sids.map(toServerId));
}

function toWitness(script: LeaderScript, type: string): string[] {
  return script.take().filter((line) => line.startsWith(`to ${WITNESS}: ${type}`));
}

test('a witness acknowledges nothing that only a joining server stores', () => {
  const script = new LeaderScript({ history: '1:1', verifier: majorityOf([1, WITNESS]) });
  script.greets(WITNESS, 1);
  script.leader.onAcceptedEpochWritten();
  script.acksEpoch(WITNESS, 1, '1:1', true, true);
  script.leader.onCurrentEpochWritten();
  script.acks(WITNESS, '2:0');
  script.joins(2, '1:1');
  script.proposes('2:1', CHANGE);
  script.acks(2, '2:1');
  script.take();
  script.proposes('2:2');
  script.steps(3);
  script.acks(2, '2:2');
  assert.deepEqual(toWitness(script, 'PROPOSAL'), [], 'the only old voter with data lacks it');
  script.leader.onDurable(zxid('2:1'));
  assert.deepEqual(toWitness(script, 'PROPOSAL'), [`to ${WITNESS}: PROPOSAL 2:1`]);
  script.acks(WITNESS, '2:1');
  assert.deepEqual(
    toWitness(script, 'PROPOSAL'),
    [`to ${WITNESS}: PROPOSAL 2:2`],
    'the change holds',
  );
});

test('a witness accepts no history that only a joining server has', () => {
  const verifier = new JointVerifier([majorityOf([2, WITNESS]), CHANGE.verifier]);
  const script = new LeaderScript({ history: '1:1', verifier, unfinished: CHANGE });
  for (const sid of [2, WITNESS]) script.greets(sid, 1);
  script.leader.onAcceptedEpochWritten();
  for (const sid of [2, WITNESS]) script.acksEpoch(sid, 1, '1:1', true, sid === WITNESS);
  script.leader.onCurrentEpochWritten();
  script.steps(3);
  assert.deepEqual(toWitness(script, 'NEWLEADER'), [], 'server 1 has no vote without the change');
  script.acks(2, '2:0');
  script.steps(1);
  assert.equal(toWitness(script, 'NEWLEADER').length, 1);
});
