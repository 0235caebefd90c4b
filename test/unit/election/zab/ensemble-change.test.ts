/** Changes of the ensemble that an established leader proposes and commits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  JointVerifier,
  MajorityVerifier,
} from '../../../../election/membership/quorum-verifier.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import type { EnsembleChange } from '../../../../election/zab/quorum-in-force.ts';
import { PacketType } from '../../../../protocol/packet-type.ts';
import { LeaderScript } from './leader-script.ts';
import { zxid } from './packet-text.ts';

function changeTo(sids: readonly number[]): EnsembleChange {
  return { verifier: new MajorityVerifier(sids.map(toServerId)), keepsLeader: sids.includes(1) };
}

/** Server 1 leads 2 and 3. Servers 4 and 5 follow without a vote, and 6 observes. */
function leading(): LeaderScript {
  const script = new LeaderScript({ history: '1:1' });
  script.establish('1:1');
  for (const sid of [3, 4, 5, 6]) {
    script.greets(sid, 1, sid === 6 ? PacketType.OBSERVERINFO : PacketType.FOLLOWERINFO);
    script.acksEpoch(sid, 1, '1:1');
    script.acks(sid, '2:0');
  }
  script.take();
  return script;
}

function committed(script: LeaderScript): string[] {
  return script.take().filter((line) => /^(commit|activate|ended)/.test(line));
}

test('a change needs quorums of the old and the new ensemble, and later proposals only the new one', () => {
  const script = leading();
  script.proposes('2:1');
  script.proposes('2:2', changeTo([1, 4, 5]));
  script.proposes('2:3');
  script.leader.onDurable(zxid('2:3'));
  script.acks(2, '2:3');
  assert.deepEqual(committed(script), ['commit 2:1'], 'the old ensemble has everything');
  script.acks(4, '2:2');
  assert.deepEqual(committed(script), ['activate 2:2, 1 leads', 'commit 2:2']);
  script.acks(3, '2:3');
  assert.deepEqual(committed(script), [], '2 and 3 have no vote any more');
  script.acks(5, '2:3');
  assert.deepEqual(committed(script), ['commit 2:3']);
});

test('followers and observers are sent the change with the commit', () => {
  const script = leading();
  script.proposes('2:1', changeTo([1, 2]));
  script.leader.onDurable(zxid('2:1'));
  script.take();
  script.acks(2, '2:1');
  const leader = '0000000000000001';
  const lines = script.take();
  assert.ok(lines.includes(`to 4: COMMITANDACTIVATE 2:1 ${leader}`));
  const txn = Buffer.from('txn 2:1').toString('hex');
  assert.ok(lines.includes(`to 6: INFORMANDACTIVATE 2:1 ${leader}${txn}`), lines.join('\n'));
});

test('a removed leader designates the follower that has most, commits nothing more, and ends', () => {
  const script = leading();
  script.proposes('2:1', changeTo([3, 4, 5]));
  script.proposes('2:2');
  script.leader.onDurable(zxid('2:2'));
  script.acks(4, '2:2');
  script.acks(3, '2:1');
  assert.deepEqual(committed(script), ['activate 2:1, 4 leads', 'commit 2:1']);
  for (const sid of [3, 5]) script.acks(sid, '2:2');
  assert.deepEqual(committed(script), []);
  for (const sid of [2, 3, 4, 5]) script.leader.disconnected(script.learner(sid));
  assert.deepEqual(committed(script), [], 'an observer is still connected');
  script.leader.disconnected(script.learner(6));
  assert.deepEqual(committed(script), ['ended: another server leads the changed ensemble']);
});

test('a leader that nobody can replace ends at the next tick, to lead at its new address', () => {
  const script = leading();
  script.proposes('2:1', { ...changeTo([1]), keepsLeader: false });
  script.leader.onDurable(zxid('2:1'));
  script.acks(2, '2:1');
  assert.deepEqual(committed(script), ['activate 2:1, 1 leads', 'commit 2:1']);
  script.halfTicks(2);
  assert.deepEqual(committed(script), ['ended: another server leads the changed ensemble']);
});

test('a learner that joins during a change is synchronized when the change is committed', () => {
  const script = leading();
  script.proposes('2:1', changeTo([1, 2, 7]));
  script.greets(7, 1);
  script.acksEpoch(7, 1, '1:1');
  const isNewLeader = (line: string): boolean => line.startsWith('to 7: NEWLEADER');
  assert.equal(script.take().some(isNewLeader), false);
  script.leader.onDurable(zxid('2:1'));
  script.acks(2, '2:1');
  assert.equal(script.take().some(isNewLeader), true);
});

test('a leader with an unfinished change needs both quorums, and leaves if it has no vote', () => {
  const unfinished = changeTo([2, 4]);
  const verifier = new MajorityVerifier([1, 2, 4].map(toServerId));
  const script = new LeaderScript({ history: '1:1', verifier, unfinished });
  script.establish('1:1');
  assert.equal(script.leader.isLeaving, true);
  script.proposes('2:1');
  script.leader.onDurable(zxid('2:1'));
  script.acks(2, '2:1');
  assert.deepEqual(committed(script), []);
});

test('a joining server with a later history is not needed, if the others have both quorums', () => {
  const joining = new Set([toServerId(4)]);
  const lead = (sids: readonly number[]): string[] => {
    const unfinished = changeTo(sids);
    const verifier = new JointVerifier([
      new MajorityVerifier([toServerId(1)]),
      unfinished.verifier,
    ]);
    const script = new LeaderScript({ history: '1:1', verifier, unfinished, joining });
    script.leader.start();
    for (const sid of [4, 2]) script.greets(sid, 1);
    script.leader.onAcceptedEpochWritten();
    script.take();
    script.acksEpoch(4, 1, '1:2');
    script.acksEpoch(2, 1, '1:1');
    return script.take().filter((line) => /^(write|ended)/.test(line));
  };
  assert.deepEqual(lead([1, 2, 4]), ['write currentEpoch 2']);
  assert.deepEqual(lead([1, 4]), ['ended: a voter has a later history']);
});
