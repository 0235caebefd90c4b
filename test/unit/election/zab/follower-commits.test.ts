/** Followers that commit before their leader, and the watermarks DURABLE, COMMITTED and ACK. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  HierarchicalVerifier,
  MajorityVerifier,
  type QuorumVerifier,
} from '../../../../election/membership/quorum-verifier.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { PacketType } from '../../../../protocol/packet-type.ts';
import { encodeInt } from '../../../../protocol/quorum-bodies.ts';
import { LeaderScript, type LeaderScriptOptions } from './leader-script.ts';
import { LearnerScript } from './learner-script.ts';
import { zxid } from './packet-text.ts';

const { COMMIT, COMMITTED, DIFF, DURABLE, HANDOVER, LEADERINFO, NEWLEADER } = PacketType;
const { FOLLOWERINFO, OBSERVERINFO, PING, PROPOSAL, UPTODATE } = PacketType;

// -- the leader -----------------------------------------------------------------------------------

type Kind = 'follower' | 'follower of 0.5.0' | 'observer' | 'witness';

/** Connects a learner, up to its ACKEPOCH. */
function connects(script: LeaderScript, sid: number, last: string, kind: Kind = 'follower'): void {
  script.greets(sid, 1, kind === 'observer' ? OBSERVERINFO : FOLLOWERINFO);
  script.acksEpoch(sid, 1, last, true, kind === 'witness', kind !== 'follower of 0.5.0');
}

/** Server 1 leads in epoch 2. The learners have the sids from 2 on. */
function leading(
  kinds: readonly Kind[] = ['follower', 'follower'],
  options: LeaderScriptOptions = {},
): LeaderScript {
  const script = new LeaderScript({ history: '1:1', hasWatermarks: true, ...options });
  const sids = kinds.map((_, i) => i + 2);
  for (const [i, kind] of kinds.entries()) {
    script.greets(i + 2, 1, kind === 'observer' ? OBSERVERINFO : FOLLOWERINFO);
  }
  script.leader.onAcceptedEpochWritten();
  for (const [i, kind] of kinds.entries()) {
    script.acksEpoch(i + 2, 1, '1:1', true, kind === 'witness', kind !== 'follower of 0.5.0');
  }
  script.leader.onCurrentEpochWritten();
  for (const sid of sids) script.acks(sid, '2:0');
  assert.ok(sids.every((sid) => script.learner(sid).state === 'active'));
  script.take();
  return script;
}

/** Proposes the transactions, and puts them on the leader's disk. */
function logs(script: LeaderScript, ...ids: readonly string[]): void {
  for (const id of ids) script.proposes(id);
  script.leader.onDurable(zxid(ids.at(-1)!));
}

/** Returns the actions since the last call that match, without the data of packets. */
function taken(script: LeaderScript, pattern: RegExp): string[] {
  return script
    .take()
    .filter((line) => pattern.test(line))
    .map((line) => line.replace(/^(to \d: \w+ \S+) .*/, '$1'));
}

function majority(...sids: readonly number[]): QuorumVerifier {
  return new MajorityVerifier(sids.map(toServerId));
}

/** Each group maps sids to weights. */
function hierarchy(...groups: readonly Readonly<Record<number, number>>[]): QuorumVerifier {
  const maps = groups.map(
    (group) => new Map(Object.entries(group).map(([sid, it]) => [toServerId(Number(sid)), it])),
  );
  return new HierarchicalVerifier(
    maps,
    maps.flatMap((it) => [...it.keys()]),
  );
}

for (const [ensemble, verifier, released] of [
  ['two voters', majority(1, 2), [2]],
  ['three voters', majority(1, 2, 3), [2, 3]],
  ['four voters', majority(1, 2, 3, 4), []],
  ['five voters', majority(1, 2, 3, 4, 5), []],
  [
    'five voters, of which the leader has weight 3',
    hierarchy({ 1: 3, 2: 1, 3: 1, 4: 1, 5: 1 }),
    [2, 3, 4, 5],
  ],
  ['three voters, of which a follower has weight 3', hierarchy({ 1: 1, 2: 1, 3: 3 }), [3]],
  ['three voters, of which a follower has weight 0', hierarchy({ 1: 1, 2: 1, 3: 0 }), [2]],
  ['groups of one, one and three voters', hierarchy({ 1: 1 }, { 2: 1 }, { 3: 1, 4: 1, 5: 1 }), [2]],
] as const) {
  test(`the leader releases only to followers with which it is a quorum: ${ensemble}`, () => {
    const script = leading(['follower', 'follower', 'follower', 'follower'], { verifier });
    logs(script, '2:1');
    assert.deepEqual(
      taken(script, /DURABLE/),
      released.map((sid) => `to ${sid}: DURABLE 2:1`),
    );
  });
}

test('the leader releases what is on its own disk, once, and not what it has committed', () => {
  const script = leading();
  for (const id of ['2:1', '2:2', '2:3']) script.proposes(id);
  assert.deepEqual(taken(script, /DURABLE/), []);
  script.leader.onDurable(zxid('2:2'));
  assert.deepEqual(script.take(), ['to 2: DURABLE 2:2', 'to 3: DURABLE 2:2']);
  script.acks(2, '2:1');
  assert.deepEqual(taken(script, /DURABLE/), []);
  script.acks(2, '2:3');
  script.take();
  script.leader.onDurable(zxid('2:3'));
  assert.deepEqual(script.take(), ['commit 2:3', 'to 2: COMMITTED 2:3', 'to 3: COMMITTED 2:3']);
});

for (const [kind, voters, commits] of [
  ['follower of 0.5.0', 3, ['to 3: COMMIT 2:1', 'to 3: COMMIT 2:2']],
  ['observer', 2, ['to 3: INFORM 2:1', 'to 3: INFORM 2:2']],
  ['witness', 3, []],
] as const) {
  test(`no watermarks are sent to: ${kind}`, () => {
    const script = leading(['follower', kind], { voters });
    logs(script, '2:1', '2:2');
    assert.deepEqual(taken(script, /DURABLE/), ['to 2: DURABLE 2:2']);
    script.acks(2, '2:2');
    assert.deepEqual(taken(script, /^to /), commits);
  });
}

test('with five voters, one ACK acknowledges a batch, and one COMMITTED commits it', () => {
  const script = leading(['follower', 'follower'], { voters: 5 });
  logs(script, '2:1', '2:2', '2:3');
  script.acks(2, '2:3');
  assert.deepEqual(taken(script, /commit/i), []);
  script.acks(3, '2:3');
  assert.deepEqual(script.take(), [
    ...['commit 2:1', 'commit 2:2', 'commit 2:3'],
    ...['to 2: COMMITTED 2:3', 'to 3: COMMITTED 2:3'],
  ]);
});

test('a follower gets no COMMITTED for what was released to it and is on its disk', () => {
  const script = leading();
  logs(script, '2:1', '2:2');
  script.take();
  script.acks(2, '2:2');
  assert.deepEqual(script.take(), ['commit 2:1', 'commit 2:2', 'to 3: COMMITTED 2:2']);
});

test('nothing from a barrier on is released until the leader has committed it', () => {
  const script = leading(['follower']);
  script.proposes('2:1');
  script.proposesBarrier('2:2');
  script.proposes('2:3');
  script.proposesBarrier('2:4');
  logs(script, '2:5');
  assert.deepEqual(taken(script, /DURABLE/), ['to 2: DURABLE 2:1']);
  script.acks(2, '2:1');
  assert.deepEqual(script.take(), ['commit 2:1']);
  script.acks(2, '2:2');
  assert.deepEqual(script.take(), ['commit 2:2', 'to 2: COMMITTED 2:2', 'to 2: DURABLE 2:3']);
  script.acks(2, '2:4');
  assert.deepEqual(taken(script, /^to /), ['to 2: COMMITTED 2:4', 'to 2: DURABLE 2:5']);
});

test('the start of an epoch is not released, so no sync on the leader waits for it', () => {
  const script = leading(['follower']);
  script.proposesBarrier('2:1');
  script.leader.onDurable(zxid('2:1'));
  assert.deepEqual(taken(script, /DURABLE/), []);
  let isConfirmed = false;
  script.leader.confirm(() => {
    isConfirmed = true;
  });
  script.says(2, PING, '2:1');
  assert.equal(isConfirmed, true);
});

for (const [outcome, sids, after] of [
  ['the new quorum decides', [1, 2, 4], ['to 2: DURABLE 2:3', 'to 4: DURABLE 2:3']],
  ['no pair is a quorum', [1, 2, 3, 4], []],
  ['another server leads', [2, 4], []],
] as const) {
  test(`a change of the ensemble is a barrier, after which ${outcome}`, () => {
    const script = leading(['follower', 'follower', 'follower']);
    script.proposes('2:1');
    script.leader.onDurable(zxid('2:1'));
    script.take();
    script.proposes('2:2', { verifier: majority(...sids), keepsLeader: sids[0] === 1 });
    logs(script, '2:3');
    assert.deepEqual(taken(script, /DURABLE/), []);
    script.acks(4, '2:2');
    script.acks(2, '2:2');
    const lines = taken(script, /^to /);
    assert.deepEqual(
      lines.filter((line) => /^to 3: COMMIT/.test(line)),
      ['to 3: COMMITTED 2:1', 'to 3: COMMITANDACTIVATE 2:2'],
    );
    assert.deepEqual(
      lines.filter((line) => /DURABLE/.test(line)),
      after,
    );
  });
}

test("a proposal after a follower's sync is released to it only after the answer", () => {
  const script = leading();
  script.leader.sync(script.learner(2));
  logs(script, '2:1');
  assert.deepEqual(taken(script, /DURABLE|SYNC/), ['to 3: DURABLE 2:1']);
  script.says(3, PING, '2:0');
  assert.deepEqual(script.take(), ['to 2: SYNC 0:0', 'to 2: DURABLE 2:1']);
});

test('SYNC follows the COMMITTED of earlier proposals, and precedes that of later ones', () => {
  const script = leading();
  script.proposes('2:1');
  script.proposes('2:2');
  script.leader.sync(script.learner(2));
  logs(script, '2:3');
  assert.deepEqual(taken(script, /2: DURABLE/), ['to 2: DURABLE 2:2']);
  script.acks(3, '2:3');
  const lines = taken(script, /^to 2/);
  assert.deepEqual(lines, ['to 2: COMMITTED 2:2', 'to 2: SYNC 0:0', 'to 2: COMMITTED 2:3']);
});

test('a sync on the leader waits for what was released, also to a follower that has left', () => {
  const script = leading();
  logs(script, '2:1');
  script.proposes('2:2');
  script.leader.disconnected(script.learner(2));
  let isConfirmed = false;
  script.leader.confirm(() => {
    isConfirmed = true;
  });
  script.says(3, PING, '2:2');
  assert.equal(isConfirmed, false);
  script.acks(3, '2:1');
  assert.equal(isConfirmed, true, '2:2 was not released');
});

test('COMMITTED precedes the HANDOVER that names the next leader', () => {
  const script = leading();
  logs(script, '2:1');
  script.leader.handOver.start(toServerId(2));
  for (const sid of [2, 3]) script.says(sid, HANDOVER, '0:0', encodeInt(3));
  script.take();
  script.acks(2, '2:1');
  assert.deepEqual(taken(script, /^to 3|handed/), [
    'handed over to 2',
    'to 3: COMMITTED 2:1',
    'to 3: HANDOVER 0:0',
  ]);
});

test('nothing is released to a follower before UPTODATE', () => {
  const script = leading(['follower']);
  connects(script, 3, '1:1');
  logs(script, '2:1');
  assert.deepEqual(taken(script, /DURABLE/), ['to 2: DURABLE 2:1']);
});

/** The leader has committed 2:1 and released 2:2, and 2:3 is not on its disk. Follower 2 has left. */
function withLostAck(options: LeaderScriptOptions = {}): LeaderScript {
  const script = leading(['follower', 'follower'], options);
  logs(script, '2:1', '2:2');
  script.acks(2, '2:1');
  script.proposes('2:3');
  script.leader.disconnected(script.learner(2));
  script.take();
  return script;
}

const HISTORY = /^to [24]: (?!LEADERINFO)/;

test('a follower that returns keeps its proposals, and serves when they are committed', () => {
  const script = withLostAck();
  connects(script, 2, '2:2');
  assert.deepEqual(taken(script, HISTORY), [
    'to 2: DIFF 2:1',
    'to 2: PROPOSAL 2:3',
    'to 2: NEWLEADER 2:0',
  ]);
  script.acks(2, '2:0');
  assert.deepEqual(taken(script, /^commit|^to 2/), ['commit 2:2', 'to 2: COMMITTED 2:2']);
  script.acks(2, '2:3');
  assert.deepEqual(script.take(), []);
  script.leader.onDurable(zxid('2:3'));
  assert.deepEqual(taken(script, /^to 2/), ['to 2: COMMITTED 2:3', 'to 2: UPTODATE -1']);
});

test('a follower with a zxid that the leader has not proposed keeps nothing', () => {
  const script = withLostAck();
  script.acks(3, '2:2');
  connects(script, 2, '2:4');
  assert.equal(taken(script, HISTORY)[0], 'to 2: TRUNC 2:2');
});

for (const [who, sid, kind, last, options, first] of [
  ['a follower that needs a snapshot', 2, 'follower', '2:2', { forceSnapshotSync: true }, 'SNAP'],
  ['a follower that now runs 0.5.0', 2, 'follower of 0.5.0', '2:3', {}, 'DIFF'],
  ['an observer that comes from a follower', 4, 'observer', '2:2', {}, 'DIFF'],
] as const) {
  test(`synchronization waits for the commit of what was released: ${who}`, () => {
    const script = withLostAck(options);
    connects(script, sid, last, kind);
    assert.deepEqual(taken(script, HISTORY), []);
    script.leader.onDurable(zxid('2:3'));
    script.acks(3, '2:3');
    assert.equal(taken(script, HISTORY)[0], `to ${sid}: ${first} 2:3`);
  });
}

test('a learner that has nothing beyond the last commit does not wait', () => {
  const script = withLostAck({ forceSnapshotSync: true });
  connects(script, 2, '2:1');
  assert.equal(taken(script, HISTORY)[0], 'to 2: SNAP 2:1');
});

test('a learner whose proposals were not released is truncated at once', () => {
  const script = withLostAck();
  script.acks(3, '2:2');
  connects(script, 2, '2:3', 'follower of 0.5.0');
  assert.equal(taken(script, HISTORY)[0], 'to 2: TRUNC 2:2');
});

test('a learner that leaves while it waits is not synchronized', () => {
  const script = withLostAck({ forceSnapshotSync: true });
  connects(script, 2, '2:2');
  script.leader.disconnected(script.learner(2));
  script.leader.onDurable(zxid('2:3'));
  script.acks(3, '2:3');
  assert.deepEqual(taken(script, /^commit|snapshot|^to 2/), ['commit 2:2', 'commit 2:3']);
});

// -- the follower ---------------------------------------------------------------------------------

type LearnerScriptOptions = ConstructorParameters<typeof LearnerScript>[0];

/** Returns a learner whose history ends with 1:5, at a step of its synchronization in epoch 2. */
function learnerAfter(
  step: 'DIFF' | 'NEWLEADER' | 'UPTODATE',
  options: LearnerScriptOptions = {},
): LearnerScript {
  const script = new LearnerScript(options);
  script.hears(LEADERINFO, '2:0', encodeInt(0x10000));
  script.learner.onAcceptedEpochWritten();
  script.hears(DIFF, '1:5');
  if (step !== 'DIFF') {
    script.hears(NEWLEADER, '2:0');
    script.learner.onCurrentEpochWritten();
  }
  if (step === 'UPTODATE') script.hears(UPTODATE, '-1');
  script.take();
  return script;
}

/** Returns a follower that has received 2:1 to 2:4, of which none is on its disk. */
function withProposals(step: 'NEWLEADER' | 'UPTODATE' = 'UPTODATE'): LearnerScript {
  const script = learnerAfter(step);
  for (const id of ['2:1', '2:2', '2:3', '2:4']) script.hears(PROPOSAL, id, 'txn');
  script.take();
  return script;
}

test('a follower commits what is released and on its disk, after it has flushed its ACK', () => {
  const script = withProposals();
  script.hears(DURABLE, '2:3');
  assert.deepEqual(script.take(), []);
  script.durable('2:2');
  assert.deepEqual(script.take(), ['ACK 2:2', 'flush', 'commit 2:2']);
  script.durable('2:4');
  assert.deepEqual(script.take(), ['ACK 2:4', 'flush', 'commit 2:3']);
  script.hears(DURABLE, '2:4');
  assert.deepEqual(script.take(), ['flush', 'commit 2:4']);
});

test('a follower acknowledges each txn until the first watermark, and then each batch', () => {
  const script = withProposals();
  script.durable('2:2');
  assert.deepEqual(script.take(), ['ACK 2:1', 'ACK 2:2']);
  script.hears(COMMITTED, '2:2');
  assert.deepEqual(script.take(), ['commit 2:2']);
  script.durable('2:4');
  assert.deepEqual(script.take(), ['ACK 2:4']);
});

test('COMMITTED needs no fsync, and no commit is repeated or taken back', () => {
  const script = withProposals();
  script.hears(DURABLE, '2:2');
  script.hears(COMMITTED, '2:3');
  assert.deepEqual(script.take(), ['commit 2:3']);
  script.durable('2:4');
  script.hears(COMMITTED, '2:3');
  assert.deepEqual(script.take(), ['ACK 2:4']);
  script.hears(COMMIT, '2:4');
  assert.deepEqual(script.take(), ['commit 2:4']);
});

test('what COMMITTED names before UPTODATE is applied at UPTODATE', () => {
  const script = withProposals('NEWLEADER');
  script.hears(COMMITTED, '2:2');
  assert.deepEqual(script.take(), []);
  script.hears(UPTODATE, '-1');
  assert.deepEqual(script.take(), ['ACK 2:0', 'commit 2:2', 'serve']);
});

test('a follower applies the proposals that it has kept at UPTODATE', () => {
  const script = new LearnerScript({ acceptedEpoch: 2, currentEpoch: 2, last: '2:2' });
  script.hears(LEADERINFO, '2:0', encodeInt(0x10000));
  script.take();
  script.hears(DIFF, '2:1');
  script.hears(NEWLEADER, '2:0');
  script.learner.onCurrentEpochWritten();
  script.hears(COMMITTED, '2:2');
  assert.deepEqual(script.take(), ['configure nothing', 'write currentEpoch 2', 'ACK 2:0']);
  script.hears(UPTODATE, '-1');
  assert.deepEqual(script.take(), ['ACK 2:0', 'commit 2:2', 'serve']);
});

for (const [name, type] of Object.entries({ COMMITTED, DURABLE })) {
  for (const [when, begin, id, problem] of [
    ['beyond the history', () => withProposals(), '2:5', /the history ends with 0x200000004/],
    ['before NEWLEADER', () => learnerAfter('DIFF'), '1:5', /only synchronized followers/],
    [
      'on an observer',
      () => learnerAfter('UPTODATE', { kind: 'observer' }),
      '1:5',
      /only synchronized followers/,
    ],
  ] as const) {
    test(`${name} ends the connection ${when}`, () => {
      const script = begin();
      script.hears(type, id);
      const [line = '', ...others] = script.take();
      assert.match(line, /^ended: /);
      assert.match(line, problem);
      assert.deepEqual(others, []);
    });
  }
}
