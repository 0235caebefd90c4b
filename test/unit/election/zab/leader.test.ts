import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatEpochIds, RECOVERY_EPOCH_STEP } from '../../../../election/membership/lineage.ts';
import { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import { MajorityVerifier } from '../../../../election/membership/quorum-verifier.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { PacketType } from '../../../../protocol/packet-type.ts';
import {
  decodeLeaderLineage,
  encodeRequestPacket,
  encodeRevalidate,
  encodeTouched,
} from '../../../../protocol/quorum-bodies.ts';
import { dataOfPacket, encodeIds } from '../../../../protocol/quorum-packet.ts';
import { QuorumPacketReader } from '../../../../protocol/quorum-packet-reader.ts';
import { LeaderScript } from './leader-script.ts';
import { zxid } from './packet-text.ts';

test('the only server of an ensemble leads as soon as its epochs are on disk', () => {
  const script = new LeaderScript({ voters: 1 });
  assert.deepEqual(script.take(), ['write acceptedEpoch 2']);
  script.leader.onAcceptedEpochWritten();
  assert.deepEqual(script.take(), ['write currentEpoch 2']);
  script.leader.onCurrentEpochWritten();
  assert.deepEqual(script.take(), ['established 2:0']);
  script.proposes('2:1');
  assert.deepEqual(script.take(), []);
  script.leader.onDurable({ hi: 2, lo: 1 });
  assert.deepEqual(script.take(), ['commit 2:1']);
});

test('the leader sends nothing before it is on disk in discovery, synchronization and broadcast', () => {
  const script = new LeaderScript({ history: '1:4 1:5 1:6' });
  assert.deepEqual(script.take(), []);
  script.greets(2, 3);
  assert.deepEqual(script.take(), ['write acceptedEpoch 4'], 'above all that was accepted');
  script.leader.onAcceptedEpochWritten();
  assert.deepEqual(script.take(), ['to 2: LEADERINFO 4:0 00010000']);
  script.acksEpoch(2, 1, '1:5');
  assert.deepEqual(script.take(), [
    'write currentEpoch 4',
    'to 2: DIFF 1:6',
    'to 2: PROPOSAL 1:6 txn 1:6',
    'to 2: COMMIT 1:6',
    'to 2: NEWLEADER 4:0',
  ]);
  script.acks(2, '4:0');
  assert.deepEqual(script.take(), [], 'its own epoch is not on disk');
  script.leader.onCurrentEpochWritten();
  assert.deepEqual(script.take(), ['established 4:0', 'to 2: UPTODATE -1 00000003']);
  script.acks(2, '4:0');
  script.proposes('4:1');
  script.proposes('4:2');
  assert.deepEqual(script.take(), ['to 2: PROPOSAL 4:1 txn 4:1', 'to 2: PROPOSAL 4:2 txn 4:2']);
  script.acks(2, '4:1');
  assert.deepEqual(script.take(), [], 'one of three');
  script.leader.onDurable({ hi: 4, lo: 2 });
  assert.deepEqual(script.take(), ['commit 4:1', 'to 2: COMMIT 4:1']);
  script.acks(2, '4:2');
  assert.deepEqual(script.take(), ['commit 4:2', 'to 2: COMMIT 4:2']);
});

test('a proposal can be committed before it is on the leader’s own disk', () => {
  const script = new LeaderScript({ history: '1:1', voters: 3 });
  script.establish('1:1');
  script.greets(3, 1);
  script.acksEpoch(3, 1, '1:1');
  script.acks(3, '2:0');
  script.take();
  script.proposes('2:1');
  script.acks(2, '2:1');
  script.acks(3, '2:1');
  assert.deepEqual(script.take(), [
    'commit 2:1',
    'to 2: PROPOSAL 2:1 txn 2:1',
    'to 2: COMMIT 2:1',
    'to 3: PROPOSAL 2:1 txn 2:1',
    'to 3: COMMIT 2:1',
  ]);
});

test('a follower that joins later receives pending proposals after its history', () => {
  const script = new LeaderScript({ history: '1:1' });
  script.establish('1:1');
  for (const id of ['2:1', '2:2', '2:3']) script.proposes(id);
  script.leader.onDurable({ hi: 2, lo: 3 });
  script.acks(2, '2:1');
  script.take();
  script.greets(3, 2);
  script.acksEpoch(3, -1, '1:1');
  assert.deepEqual(script.take(), [
    'to 3: LEADERINFO 2:0 00010000',
    'to 3: DIFF 2:1',
    'to 3: PROPOSAL 2:1 txn 2:1',
    'to 3: COMMIT 2:1',
    'to 3: PROPOSAL 2:2 txn 2:2',
    'to 3: PROPOSAL 2:3 txn 2:3',
    'to 3: NEWLEADER 2:0',
  ]);
  script.proposes('2:4');
  script.acks(2, '2:2');
  assert.deepEqual(script.take(), [
    'commit 2:2',
    'to 2: PROPOSAL 2:4 txn 2:4',
    'to 2: COMMIT 2:2',
    'to 3: PROPOSAL 2:4 txn 2:4',
    'to 3: COMMIT 2:2',
  ]);
  script.acks(3, '2:0');
  script.acks(3, '2:3');
  assert.deepEqual(script.take(), [
    'commit 2:3',
    'to 2: COMMIT 2:3',
    'to 3: UPTODATE -1 00000003',
    'to 3: COMMIT 2:3',
  ]);
});

test('an observer receives committed txns as INFORM, and its ACKs are not counted', () => {
  const script = new LeaderScript({ history: '1:1', voters: 3 });
  script.establish('1:1');
  script.greets(9, 1, PacketType.OBSERVERINFO);
  script.proposes('2:1');
  script.acksEpoch(9, 1, '1:1');
  script.acks(9, '2:0');
  assert.deepEqual(script.take(), [
    'to 2: PROPOSAL 2:1 txn 2:1',
    'to 9: LEADERINFO 2:0 00010000',
    'to 9: DIFF 1:1',
    'to 9: NEWLEADER 2:0',
    'to 9: UPTODATE -1 00000003',
  ]);
  script.acks(9, '2:1');
  script.acks(2, '2:1');
  assert.deepEqual(script.take(), []);
  script.leader.onDurable({ hi: 2, lo: 1 });
  assert.deepEqual(script.take(), ['commit 2:1', 'to 2: COMMIT 2:1', 'to 9: INFORM 2:1 txn 2:1']);
});

test('a new ensemble has no quorum without a follower that is about to become an observer', () => {
  const script = new LeaderScript({ history: '1:1', voters: 3 });
  script.establish('1:1');
  const both = new MajorityVerifier([1, 2].map(toServerId));
  assert.equal(
    script.leader.hasQuorumOf(both, () => false),
    true,
  );
  assert.equal(
    script.leader.hasQuorumOf(both, (sid) => sid === 2),
    false,
  );
});

test('ACKs of a truncated history do not count: 2 and 3 are a quorum of five only with the ACK of 1', () => {
  const script = new LeaderScript({ history: '1:1', voters: 5 });
  for (const sid of [2, 3]) script.greets(sid, 1);
  script.leader.onAcceptedEpochWritten();
  for (const sid of [2, 3]) script.acksEpoch(sid, 1, '1:1');
  script.leader.onCurrentEpochWritten();
  for (const sid of [2, 3]) script.acks(sid, '2:0');
  script.proposes('2:1');
  script.leader.onDurable({ hi: 2, lo: 1 });
  script.acks(2, '2:1');
  script.leader.disconnected(script.learner(2));
  script.take();
  script.greets(2, 2);
  script.acksEpoch(2, -1, '2:1');
  assert.deepEqual(script.take(), [
    'to 2: LEADERINFO 2:0 00010000',
    'to 2: TRUNC 1:1',
    'to 2: PROPOSAL 2:1 txn 2:1',
    'to 2: NEWLEADER 2:0',
  ]);
  script.acks(3, '2:1');
  assert.deepEqual(script.take(), [], '2 may not have it any more');
  script.acks(2, '2:0');
  script.acks(2, '2:1');
  assert.deepEqual(script.take().slice(0, 1), ['commit 2:1']);
});

test('a learner with a lost txn receives TRUNC when it truncates exactly, otherwise SNAP', () => {
  const script = new LeaderScript({ history: '1:8 1:9' });
  script.establish('1:9');
  for (const [truncatesExactly, packets] of [
    [true, ['to 3: TRUNC 1:9']],
    [false, ['to 3: SNAP 2:0', 'to 3: snapshot']],
  ] as const) {
    script.greets(3, 1);
    script.acksEpoch(3, 1, '1:10', truncatesExactly);
    const lines = script.take().filter((line) => /^to 3: (TRUNC|SNAP|snapshot)/.test(line));
    assert.deepEqual(lines, packets);
  }
});

test('the leader searches its log for the missing txns of a learner, and queues proposals after them', () => {
  const script = new LeaderScript({ history: '1:8 1:9' });
  script.establish('1:9');
  script.greets(3, 1);
  script.acksEpoch(3, 1, '1:2');
  assert.deepEqual(script.take(), ['look for 1:2 of 3', 'to 3: LEADERINFO 2:0 00010000']);
  script.proposes('2:1');
  assert.deepEqual(script.take(), ['to 2: PROPOSAL 2:1 txn 2:1']);
  const [previous, next] = [
    { hi: 1, lo: 1 },
    { hi: 1, lo: 3 },
  ];
  script.leader.onLogExamined(script.learner(3), { previous, hasZxid: true, next });
  assert.deepEqual(script.take(), [
    'to 3: DIFF 1:9',
    'to 3: log above 1:2 below 1:8',
    'to 3: PROPOSAL 1:8 txn 1:8',
    'to 3: COMMIT 1:8',
    'to 3: PROPOSAL 1:9 txn 1:9',
    'to 3: COMMIT 1:9',
    'to 3: PROPOSAL 2:1 txn 2:1',
    'to 3: NEWLEADER 2:0',
  ]);
  script.greets(3, 1);
  script.acksEpoch(3, 1, '1:2');
  script.leader.onLogExamined(script.learner(3), null);
  assert.deepEqual(script.take(), [
    'close 3: it has opened another connection',
    'look for 1:2 of 3',
    'snapshot 1:9 for 3',
    'to 3: LEADERINFO 2:0 00010000',
    'to 3: SNAP 1:9',
    'to 3: snapshot',
    'to 3: PROPOSAL 2:1 txn 2:1',
    'to 3: NEWLEADER 2:0',
  ]);
});

test('voters wait for a snapshot when too many are being sent, and observers are rejected', () => {
  const script = new LeaderScript({
    voters: 5,
    history: '1:8',
    maxConcurrentSnapSyncs: 1,
    forceSnapshotSync: true,
  });
  for (const sid of [2, 3, 4]) script.greets(sid, 1);
  script.greets(9, 1, PacketType.OBSERVERINFO);
  script.leader.onAcceptedEpochWritten();
  for (const sid of [2, 3, 4, 9]) script.acksEpoch(sid, 1, '1:8');
  const lines = script.take();
  assert.deepEqual(
    lines.filter((line) => /snapshot \d|close/.test(line)),
    ['snapshot 1:8 for 2', 'close 9: too many learners are being synchronized'],
  );
  script.leader.onSnapshotSent(script.learner(2));
  assert.equal(script.take()[0], 'snapshot 1:8 for 3');
  script.leader.disconnected(script.learner(4));
  script.leader.onSnapshotSent(script.learner(3));
  assert.deepEqual(script.take(), []);
});

test('the leader processes requests, sessions and syncs in order of arrival', () => {
  const script = new LeaderScript({ history: '1:1' });
  script.establish('1:1');
  const sessionId = { hi: 0, lo: 4 };
  const request = dataOfPacket(
    encodeRequestPacket({ sessionId, cxid: 1, type: 5, body: Buffer.from('set') }, encodeIds(null)),
  );
  script.says(2, PacketType.REQUEST, '-1', request);
  script.says(2, PacketType.PING, '2:0', encodeTouched([{ id: sessionId, timeoutMs: 400 }]));
  script.says(2, PacketType.REVALIDATE, '-1', encodeRevalidate(sessionId, 400));
  script.says(2, PacketType.REVALIDATE, '-1', encodeRevalidate({ hi: 0, lo: 5 }, 400));
  assert.deepEqual(script.take(), [
    'request 5 set of 2',
    'touched 4 400',
    'to 2: REVALIDATE -1 000000000000000401',
    'to 2: REVALIDATE -1 000000000000000500',
  ]);
  script.leader.sync(script.learner(2));
  assert.deepEqual(script.take(), ['to 2: PING 2:0'], 'nothing is under way, but does it lead?');
  script.says(2, PacketType.PING, '2:0');
  assert.deepEqual(script.take(), ['to 2: SYNC 0:0']);
  script.proposes('2:1');
  script.leader.sync(script.learner(2));
  script.proposes('2:2');
  script.says(2, PacketType.PING, '2:0');
  script.leader.onDurable({ hi: 2, lo: 2 });
  script.acks(2, '2:1');
  assert.deepEqual(script.take(), [
    'commit 2:1',
    'to 2: PROPOSAL 2:1 txn 2:1',
    'to 2: PING 2:1',
    'to 2: PROPOSAL 2:2 txn 2:2',
    'to 2: COMMIT 2:1',
    'to 2: SYNC 0:0',
  ]);
});

test('the leader resigns before the counter of its epoch overflows', () => {
  const script = new LeaderScript({ history: '1:1' });
  script.establish('1:1');
  assert.equal(script.leader.propose({ zxid: { hi: 2, lo: -1 }, packet: Buffer.alloc(20) }), false);
  assert.deepEqual(script.take(), [
    'close 2: the epoch has no more zxids',
    'ended: the epoch has no more zxids',
  ]);
});

test('the leader sends pings twice a tick, disconnects silent learners, and resigns without a quorum', () => {
  const script = new LeaderScript({ history: '1:1' });
  script.establish('1:1');
  script.proposes('2:1');
  script.take();
  script.halfTicks(1);
  assert.deepEqual(script.take(), ['to 2: PING 2:1']);
  script.halfTicks(3);
  script.take();
  script.halfTicks(2);
  assert.deepEqual(script.take(), [
    'close 2: nothing was received from it in time',
    'ended: the quorum is lost',
  ]);
});

/** A leader with followers 2 and 3, and a silence limit of 8 steps, each of 12.5 ms. */
function withSilenceLimit() {
  const script = new LeaderScript({ history: '1:1', silenceLimitMs: 100, syncLimitTicks: 20 });
  script.establish('1:1');
  script.joins(3, '1:1');
  const answers = (sid: number): void => script.says(sid, PacketType.PING, '2:0', Buffer.alloc(0));
  /** Takes a step whose PINGs these followers answer, and returns what the leader has sent. */
  const step = (...sids: number[]): string[] => {
    script.take();
    script.steps(1);
    const sent = script.take();
    for (const sid of sids) answers(sid);
    return sent;
  };
  return { script, answers, step };
}

test('the leader announces a silence limit only if all learners know it, and a negative one if the others are no quorum', () => {
  const { script, step } = withSilenceLimit();
  assert.deepEqual(step(2, 3), ['to 2: PING 2:0 00000064', 'to 3: PING 2:0 00000064']);
  script.greets(9, 1, PacketType.OBSERVERINFO);
  script.acksEpoch(9, 1, '1:1', false);
  assert.deepEqual(step(2, 3), ['to 2: PING 2:0', 'to 3: PING 2:0']);
  script.leader.disconnected(script.learner(9));
  assert.deepEqual(step(2, 3), ['to 2: PING 2:0 00000064', 'to 3: PING 2:0 00000064']);
  script.leader.disconnected(script.learner(3));
  assert.deepEqual(step(2), ['to 2: PING 2:0 ffffff9c']);
  script.leader.onVoterLooking(toServerId(3));
  assert.deepEqual(step(2), ['to 2: PING 2:0 00000064']);
});

for (const loses of [null, 3]) {
  test(`an announced silence limit binds the leader${loses === null ? '' : ', also after a connection has closed'}`, () => {
    const { script, step } = withSilenceLimit();
    step(2, 3);
    if (loses !== null) script.leader.disconnected(script.learner(loses));
    script.steps(8);
    assert.equal(script.leader.isEstablished, true);
    assert.equal(step().at(-1), 'ended: the quorum is lost');
  });
}

test('a silence limit ends for the leader when a quorum has answered PINGs without it', () => {
  const { script, step } = withSilenceLimit();
  step(2, 3);
  script.leader.disconnected(script.learner(3));
  step(2);
  script.steps(40);
  assert.equal(script.leader.isEstablished, true);
});

test('the silence limit grows to four times the longest delay of the quorum', () => {
  const { script, answers, step } = withSilenceLimit();
  step(2, 3);
  script.steps(5);
  for (let i = 0; i < 5; i++) answers(2);
  assert.equal(step(2)[0], `to 2: PING 2:0 ${(200).toString(16).padStart(8, '0')}`);
  script.steps(16);
  assert.equal(script.leader.isEstablished, true);
  assert.equal(step().at(-1), 'ended: the quorum is lost');
});

test('a leader is confirmed until the time of the last PINGs that a quorum has answered', () => {
  const { script, answers, step } = withSilenceLimit();
  const { leader } = script;
  const firstMs = leader.deadlineMs;
  step();
  const secondMs = leader.deadlineMs;
  script.steps(3);
  assert.ok(leader.confirmedMs(1000) < firstMs);
  answers(2);
  answers(3);
  assert.equal(leader.confirmedMs(1000), firstMs);
  answers(3);
  assert.equal(leader.confirmedMs(1000), secondMs);
});

test('a proposal that is not acknowledged in time ends the connection, however often the learner pings', () => {
  const script = new LeaderScript({ history: '1:1' });
  script.establish('1:1');
  script.proposes('2:1');
  for (let i = 0; i < 4; i++) {
    script.halfTicks(1);
    script.says(2, PacketType.PING, '2:1', Buffer.alloc(0));
  }
  script.take();
  script.halfTicks(1);
  assert.deepEqual(script.take(), ['close 2: it has not acknowledged 0x200000001 in time']);
});

test('a learner stays connected while it reads its history, however slowly', () => {
  const script = new LeaderScript({ history: '1:8', forceSnapshotSync: true, voters: 1 });
  script.leader.onAcceptedEpochWritten();
  script.leader.onCurrentEpochWritten();
  script.greets(9, 1, PacketType.OBSERVERINFO);
  script.acksEpoch(9, 1, '1:8');
  const { queue } = script.learner(9);
  for (let i = 0; i < 3; i++) {
    script.halfTicks(9);
    queue.shift();
  }
  assert.equal(script.learner(9).state, 'synchronizing');
  script.halfTicks(12);
  assert.equal(script.learner(9).state, 'closed');
});

test('the leader resigns when there is no quorum in time for the epoch or for the history', () => {
  const script = new LeaderScript();
  script.halfTicks(10);
  assert.deepEqual(script.take(), []);
  script.halfTicks(1);
  assert.deepEqual(script.take(), ['ended: no quorum connected in time']);
  const second = new LeaderScript({ history: '1:1' });
  second.halfTicks(9);
  second.greets(2, 1);
  second.leader.onAcceptedEpochWritten();
  second.acksEpoch(2, 1, '1:1');
  second.take();
  // The follower has read its history in the first of them.
  second.halfTicks(12);
  assert.deepEqual(second.take().at(-1), 'ended: no quorum connected in time');
});

test('after initLimit, a leader waits only for the followers that it was synchronizing then', () => {
  const script = new LeaderScript({ history: '1:1' });
  script.greets(2, 1);
  script.leader.onAcceptedEpochWritten();
  script.acksEpoch(2, 1, '1:1');
  script.leader.onCurrentEpochWritten();
  for (let i = 0; i < 5; i++) {
    script.halfTicks(9);
    script.says(2, PacketType.PROGRESS, '0:0', Buffer.from('x'.repeat(1000)));
  }
  assert.equal(script.learner(2).reportedProgress, 'x'.repeat(200));
  assert.equal(script.leader.isSynchronizing, true);
  script.greets(2, 2);
  script.acksEpoch(2, -1, '1:1');
  script.take();
  script.halfTicks(1);
  assert.equal(script.take().at(-1), 'ended: no quorum connected in time');
});

test('a follower counts as synchronizing only for two ticks after its last progress', () => {
  const script = new LeaderScript({ history: '1:1' });
  script.greets(2, 1);
  script.leader.onAcceptedEpochWritten();
  script.acksEpoch(2, 1, '1:1');
  script.halfTicks(6);
  assert.equal(script.leader.isSynchronizing, false);
  script.says(2, PacketType.PROGRESS, '0:0', Buffer.from('received 1 MB'));
  assert.equal(script.leader.isSynchronizing, true);
});

test('after initLimit, a leader does not wait for a follower that waits behind an observer', () => {
  const script = new LeaderScript({ history: '1:1', maxConcurrentDiffSyncs: 1 });
  for (const sid of [9, 2]) script.greets(sid, 1);
  script.leader.onAcceptedEpochWritten();
  for (const sid of [9, 2]) script.acksEpoch(sid, 1, '1:1');
  script.leader.onCurrentEpochWritten();
  script.halfTicks(9);
  assert.deepEqual(
    [script.learner(9).state, script.learner(2).state],
    ['synchronizing', 'accepted'],
  );
  script.says(9, PacketType.PROGRESS, '0:0', Buffer.from('received 1 MB'));
  script.halfTicks(2);
  assert.equal(script.take().at(-1), 'ended: no quorum connected in time');
});

test('learners that wait for another one get only packets that Apache ignores', () => {
  const script = new LeaderScript({ history: '1:1', voters: 5, maxConcurrentDiffSyncs: 1 });
  for (const sid of [2, 3, 4]) script.greets(sid, 1);
  script.leader.onAcceptedEpochWritten();
  for (const sid of [2, 3, 4]) script.acksEpoch(sid, 1, '1:1', false);
  script.acks(2, '2:0');
  script.take();
  script.halfTicks(1);
  assert.match(script.take().join(), /^to 2: PING[^,]*$/);
});

test('a learner gets each transaction once when a commit disconnects the learner that it has waited for', () => {
  const script = new LeaderScript({ history: '1:1', maxConcurrentDiffSyncs: 1, voters: 3 });
  script.establish('1:1');
  for (const sid of [3, 4]) {
    script.greets(sid, 1);
    script.acksEpoch(sid, 1, '1:1');
  }
  script.proposes('2:1');
  script.leader.onDurable(zxid('2:1'));
  const sent = script.take();
  assert.equal(sent.filter((line) => line.startsWith('to 4: DIFF')).length, 0, 'it waits');
  for (let i = 0; i < 2; i++) script.learner(3).queue.push(Buffer.alloc(20_000));
  script.acks(2, '2:1');
  const packets = script
    .take()
    .flatMap((line) => /^to 4: ((?:PROPOSAL|COMMIT) [\d:]+)/.exec(line)?.[1] ?? []);
  assert.deepEqual(packets, ['PROPOSAL 2:1', 'COMMIT 2:1']);
});

test('connect returns null when there are maxLearners', () => {
  const script = new LeaderScript({ maxLearners: 1 });
  script.connect(2);
  assert.equal(script.leader.connect(), null);
});

/**
 * Events that end a connection or the leader, and the expected reason. Before the event, learner 2
 * is brought to the given state.
 */
const REFUSALS: readonly {
  readonly what: string;
  readonly act: (script: LeaderScript) => void;
  readonly last: string;
}[] = [
  {
    what: 'another packet in place of a greeting',
    act: (script) => {
      script.connect(3);
      script.acks(3, '2:0');
    },
    last: 'close ?: it sent ACK 0x200000000: expected FOLLOWERINFO or OBSERVERINFO',
  },
  {
    what: 'a greeting that is too short',
    act: (script) => {
      script.connect(3);
      script.says(3, PacketType.FOLLOWERINFO, '1:0', Buffer.alloc(3));
    },
    last: 'close ?: LearnerInfo has 3 bytes; at least 8 are required',
  },
  {
    what: 'a server from before 3.4',
    act: (script) => {
      script.connect(3);
      script.says(3, PacketType.FOLLOWERINFO, '1:0', Buffer.alloc(8));
    },
    last: 'close ?: its protocol version is 0, from before ZooKeeper 3.4',
  },
  {
    what: 'a sid that is none',
    act: (script) => script.greets(-3, 1),
    last: 'close ?: its sid is out of range',
  },
  {
    what: 'a server with the sid of the leader',
    act: (script) => script.greets(1, 1),
    last: 'close ?: it has the sid of this server, 1',
  },
  {
    what: 'a server that has seen a later configuration',
    act: (script) => script.greets(3, 1, PacketType.FOLLOWERINFO, '0:8'),
    last: 'close ?: it has seen a later configuration of the ensemble',
  },
  {
    what: 'a voter that has promised to follow a later epoch, and has the history of none',
    act: (script) => {
      script.historyEpochs.set(3, 2);
      script.greets(3, 7);
    },
    last: 'ended: a voter has accepted a later epoch',
  },
  {
    what: 'a voter that has accepted a later epoch and has not told of its history',
    act: (script) => script.greets(3, 7),
    last: 'close 3: it has accepted a later epoch, and its history is unknown',
  },
  {
    what: 'another packet in place of ACKEPOCH',
    act: (script) => {
      script.greets(3, 1);
      script.acks(3, '2:0');
    },
    last: 'close 3: it sent ACK 0x200000000: expected ACKEPOCH',
  },
  {
    what: 'an ACK of an older NEWLEADER',
    act: (script) => {
      script.greets(3, 1);
      script.acksEpoch(3, 1, '1:1');
      script.acks(3, '1:0');
    },
    last: 'close 3: it sent ACK 0x100000000: expected the zxid of NEWLEADER, 0x200000000',
  },
  {
    what: 'another packet in place of the ACK of NEWLEADER',
    act: (script) => {
      script.greets(3, 1);
      script.acksEpoch(3, 1, '1:1');
      script.says(3, PacketType.PING, '2:0');
    },
    last: 'close 3: it sent PING 0x200000000: expected an ACK of NEWLEADER',
  },
  {
    what: 'an ACK of what was never proposed',
    act: (script) => script.acks(2, '2:9'),
    last: 'close 2: it acknowledges 0x200000009, which was not proposed',
  },
  {
    what: 'a request that is none',
    act: (script) => script.says(2, PacketType.REQUEST, '-1', Buffer.alloc(5)),
    last: 'close 2: REQUEST has only 5 bytes',
  },
  {
    what: 'half a table of sessions',
    act: (script) => script.says(2, PacketType.PING, '2:0', Buffer.alloc(13)),
    last: 'close 2: PING has 13 bytes, which is not a multiple of 12',
  },
];

for (const { what, act, last } of REFUSALS) {
  test(`a connection or the leader ends with: ${what}`, () => {
    const script = new LeaderScript({ history: '1:1', voters: 5 });
    script.greets(5, 1);
    script.greets(2, 1);
    script.leader.onAcceptedEpochWritten();
    for (const sid of [2, 5]) script.acksEpoch(sid, 1, '1:1');
    script.leader.onCurrentEpochWritten();
    for (const sid of [2, 5]) script.acks(sid, '2:0');
    script.take();
    act(script);
    assert.equal(
      script
        .take()
        .filter((line) => /^(close|ended)/.test(line))
        .at(-1),
      last,
    );
  });
}

test('the leader ignores packets of an unknown type', () => {
  const script = new LeaderScript({ history: '1:1' });
  script.establish('1:1');
  script.says(2, 77 as PacketType, '2:0');
  assert.deepEqual(script.take(), []);
});

test('a leader rejects a voter with the history of a later epoch when a quorum still follows', () => {
  const script = new LeaderScript({ history: '1:1' });
  script.establish('1:1');
  script.historyEpochs.set(3, 7);
  script.greets(3, 9);
  assert.deepEqual(script.take(), ['to 2: PING 2:0']);
  script.says(2, PacketType.PING, '2:0');
  assert.deepEqual(script.take(), [
    'reject 3: history of epoch 7',
    'to 3: LEADERINFO 2:0 00010000',
  ]);
  script.proposes('2:1');
  script.acks(2, '2:1');
  script.leader.onDurable({ hi: 2, lo: 1 });
  assert.equal(script.take()[0], 'commit 2:1', 'it leads still');
});

test('the leader sends the epoch ids of its history with a new one, and stores the same', () => {
  const epochIds = new Map([[1, '00000001']]);
  const script = new LeaderScript({ history: '1:1', epochIds, newEpochId: 'aaaaaaaa' });
  script.greets(2, 1);
  script.leader.onAcceptedEpochWritten();
  const packet = script.learner(2).queue.shift();
  const reader = new QuorumPacketReader({ maxDataBytes: 100 });
  reader.push(packet as Buffer);
  assert.ok(reader.next());
  assert.equal(
    decodeLeaderLineage(reader.data as Buffer),
    'data 1:00000001 2:00000001 2:00000001 2:aaaaaaaa',
  );
  assert.equal(formatEpochIds(script.storedIds), '1:00000001 2:00000001 2:00000001 2:aaaaaaaa');
});

test('the leader resigns when a voter has a later history', () => {
  for (const [currentEpoch, lastZxid] of [
    [1, '1:2'],
    [2, '1:1'],
  ] as const) {
    const script = new LeaderScript({ history: '1:1' });
    script.greets(2, 1);
    script.leader.onAcceptedEpochWritten();
    script.acksEpoch(2, currentEpoch, lastZxid);
    assert.equal(script.take().at(-1), 'ended: a voter has a later history');
  }
});

test('a voter of weight 0 with a later history is truncated, because it cannot be elected', () => {
  const lines = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888`);
  const { verifier } = QuorumConfig.parse([...lines, 'group.1=1:2:3', 'weight.3=0'].join('\n'));
  const script = new LeaderScript({ history: '1:1 1:2', verifier });
  for (const sid of [3, 2]) script.greets(sid, 1);
  script.leader.onAcceptedEpochWritten();
  script.take();
  script.acksEpoch(3, 1, '1:3');
  assert.deepEqual(script.take(), []);
  script.acksEpoch(2, 1, '1:2');
  assert.deepEqual(
    script.take().filter((line) => line.startsWith('to 3')),
    ['to 3: TRUNC 1:2', 'to 3: NEWLEADER 2:0'],
  );
});

test('a witness with a later history is not needed, if the other voters are a quorum', () => {
  const lead = (sids: readonly number[]): string[] => {
    const verifier = new MajorityVerifier(sids.map(toServerId));
    const script = new LeaderScript({ history: '1:1', verifier });
    for (const sid of [3, 2]) script.greets(sid, 1);
    script.leader.onAcceptedEpochWritten();
    script.take();
    script.acksEpoch(3, 1, '1:2', true, true);
    script.acksEpoch(2, 1, '1:1');
    return script.take().filter((line) => /^(write|ended)/.test(line));
  };
  assert.deepEqual(lead([1, 2, 3]), ['write currentEpoch 2']);
  assert.deepEqual(lead([1, 3]), ['ended: a voter has a later history']);
});

test('an observer with a later history waits, and is truncated to that of the leader', () => {
  const script = new LeaderScript({ history: '1:1 1:2' });
  script.greets(9, 1, PacketType.OBSERVERINFO);
  script.greets(2, 1);
  script.leader.onAcceptedEpochWritten();
  script.acksEpoch(9, 2, '1:3');
  script.acksEpoch(2, 1, '1:2');
  assert.deepEqual(
    script.take().filter((line) => line.startsWith('to 9')),
    ['to 9: LEADERINFO 2:0 00010000', 'to 9: TRUNC 1:2', 'to 9: NEWLEADER 2:0'],
  );
});

test('a server does not count for the epoch when it has accepted it before', () => {
  const script = new LeaderScript({ history: '1:1' });
  script.greets(2, 1);
  script.leader.onAcceptedEpochWritten();
  script.acksEpoch(2, -1, '1:1');
  script.greets(3, 1);
  script.acksEpoch(3, 1, '-1');
  assert.deepEqual(
    script.take().filter((line) => line.startsWith('write')),
    ['write acceptedEpoch 2'],
    'nor does a server that does not know what it should have',
  );
});

test('a server without a sid is assigned one', () => {
  const script = new LeaderScript({ voters: 1 });
  script.leader.onAcceptedEpochWritten();
  const learner = script.connect(0);
  script.says(0, PacketType.OBSERVERINFO, '0:0', null);
  assert.equal(learner.sid, toServerId(-1));
});

test('a learner is disconnected only once', () => {
  const script = new LeaderScript({ history: '1:1', voters: 5 });
  script.greets(3, 1);
  script.leader.refuse(script.learner(3), 'its log could not be read');
  script.leader.refuse(script.learner(3), 'again');
  script.leader.disconnected(script.learner(3));
  assert.deepEqual(script.take(), ['close 3: its log could not be read']);
});

test('completions have no effect after the leader has ended', () => {
  const script = new LeaderScript({ history: '1:1' });
  script.greets(2, 1);
  script.leader.end('stopped');
  script.leader.onAcceptedEpochWritten();
  script.leader.onCurrentEpochWritten();
  script.leader.onDurable({ hi: 1, lo: 1 });
  script.halfTicks(3);
  assert.equal(script.leader.connect(), null);
  assert.deepEqual(script.take(), ['write acceptedEpoch 2', 'close 2: stopped', 'ended: stopped']);
});

test('the epoch of a server from the other side of a recovery does not count', () => {
  const script = new LeaderScript({ history: '1:1' });
  script.greets(3, 1 + RECOVERY_EPOCH_STEP);
  assert.deepEqual(script.take(), [
    'close ?: okapi restore or okapi recover has separated its ensemble from this one',
  ]);
  script.greets(2, 1);
  assert.deepEqual(script.take(), ['write acceptedEpoch 2']);
});

test('a leader that is not established ends when a voter has accepted a later epoch', () => {
  const script = new LeaderScript({ history: '1:1' });
  script.greets(2, 1);
  script.leader.onAcceptedEpochWritten();
  script.take();
  script.greets(3, 7);
  assert.equal(script.take().at(-1), 'ended: a voter has accepted a later epoch');
});

test('a leader ends if it needs a voter whose vote for the epoch was lost with a connection', () => {
  for (const [others, ended] of [
    [[], ['ended: the vote for the epoch was lost']],
    [[3], []],
  ] as const) {
    const script = new LeaderScript({ history: '1:1' });
    for (const sid of [2, ...others]) script.greets(sid, 1);
    script.leader.onAcceptedEpochWritten();
    script.leader.disconnected(script.learner(2));
    script.greets(2, 2);
    script.acksEpoch(2, -1, '1:1');
    assert.deepEqual(
      script.take().filter((line) => line.startsWith('ended')),
      ended,
    );
  }
});
