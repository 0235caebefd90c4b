import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PacketType } from '../../../../protocol/packet-type.ts';
import {
  encodeInt,
  encodeLeaderInfo,
  encodeRevalidate,
  encodeRevalidated,
} from '../../../../protocol/quorum-bodies.ts';
import { LearnerScript } from './learner-script.ts';

const {
  ACK,
  COMMIT,
  COMMITANDACTIVATE,
  DIFF,
  INFORM,
  INFORMANDACTIVATE,
  LEADERINFO,
  NEWLEADER,
  PING,
  PROPOSAL,
  REVALIDATE,
  SNAP,
  SYNC,
  TRUNC,
  UPTODATE,
} = PacketType;

/** Returns a learner that has accepted epoch 2 and waits for its history. */
function accepted(options: ConstructorParameters<typeof LearnerScript>[0] = {}): LearnerScript {
  const script = new LearnerScript(options);
  script.hears(LEADERINFO, '2:0', encodeInt(0x10000));
  script.learner.onAcceptedEpochWritten();
  script.take();
  return script;
}

/** Returns a learner that serves in epoch 2. */
function serving(options: ConstructorParameters<typeof LearnerScript>[0] = {}): LearnerScript {
  const script = accepted(options);
  script.hears(DIFF, '1:5');
  script.hears(NEWLEADER, '2:0');
  script.learner.onCurrentEpochWritten();
  script.hears(UPTODATE, '-1');
  script.take();
  return script;
}

test('DIFF: epochs and history are acknowledged when they are on disk, and applied from UPTODATE on', () => {
  const script = new LearnerScript();
  const { learner } = script;
  assert.deepEqual(script.take(), ['FOLLOWERINFO 1:0 0000000000000003000100000000000000000007']);
  script.hears(LEADERINFO, '2:0', encodeInt(0x10000));
  assert.deepEqual(script.take(), ['write acceptedEpoch 2']);
  assert.equal(learner.wants, 'nothing');
  learner.onAcceptedEpochWritten();
  assert.deepEqual(script.take(), ['ACKEPOCH 1:5 00000001000071b5']);
  script.hears(DIFF, '1:7');
  script.hears(PROPOSAL, '1:6', 'six');
  script.hears(COMMIT, '1:6');
  script.hears(PROPOSAL, '1:7', 'seven');
  script.hears(COMMIT, '1:7');
  script.hears(PROPOSAL, '2:1', 'one');
  assert.deepEqual(script.take(), ['append 1:6 six', 'append 1:7 seven', 'append 2:1 one']);
  script.hears(NEWLEADER, '2:0', 'version=0');
  assert.equal(learner.wants, 'nothing');
  script.durable('1:7');
  assert.deepEqual(script.take(), ['configure version=0']);
  script.durable('2:1');
  assert.deepEqual(script.take(), ['write currentEpoch 2']);
  learner.onCurrentEpochWritten();
  assert.deepEqual(script.take(), ['ACK 2:0', 'ACK 2:1']);
  script.hears(PROPOSAL, '2:2', 'two');
  script.hears(COMMIT, '2:1');
  script.durable('2:2');
  assert.deepEqual(script.take(), ['append 2:2 two', 'ACK 2:2']);
  assert.equal(learner.isServing, false);
  script.hears(UPTODATE, '-1');
  assert.deepEqual(script.take(), ['ACK 2:0', 'commit 2:1', 'serve']);
  assert.equal(learner.isServing, true);
  script.hears(COMMIT, '2:2');
  assert.deepEqual(script.take(), ['commit 2:2']);
});

test('an empty DIFF commits the whole own history', () => {
  const script = accepted();
  script.hears(DIFF, '1:5');
  script.hears(NEWLEADER, '2:0');
  assert.deepEqual(script.take(), ['configure nothing', 'write currentEpoch 2']);
  script.learner.onCurrentEpochWritten();
  script.hears(UPTODATE, '-1');
  assert.deepEqual(script.take(), ['ACK 2:0', 'ACK 2:0', 'commit 1:5', 'serve']);
});

test('TRUNC: later packets are processed when the history is truncated on disk', () => {
  const script = accepted();
  script.hears(TRUNC, '1:3');
  assert.deepEqual(script.take(), ['truncate 1:3']);
  assert.equal(script.learner.wants, 'nothing');
  script.learner.onTruncated();
  assert.equal(script.learner.wants, 'packets');
  script.hears(PROPOSAL, '2:1', 'one');
  script.hears(NEWLEADER, '2:0');
  script.durable('2:1');
  script.learner.onCurrentEpochWritten();
  script.hears(UPTODATE, '-1');
  assert.deepEqual(script.take(), [
    'append 2:1 one',
    'configure nothing',
    'write currentEpoch 2',
    'ACK 2:0',
    'ACK 2:1',
    'ACK 2:0',
    'commit 1:3',
    'serve',
  ]);
});

test('SNAP: later packets are processed when the snapshot is stored', () => {
  const script = accepted({ last: '9:9' });
  script.hears(SNAP, '1:8');
  assert.deepEqual(script.take(), ['receive snapshot 1:8']);
  assert.equal(script.learner.wants, 'snapshot');
  script.learner.onSnapshotReceived();
  script.learner.onSnapshotStored();
  script.hears(PROPOSAL, '1:9', 'nine');
  script.hears(COMMIT, '1:9');
  script.hears(NEWLEADER, '2:0');
  script.durable('1:9');
  script.learner.onCurrentEpochWritten();
  script.hears(UPTODATE, '-1');
  assert.deepEqual(script.take(), [
    'append 1:9 nine',
    'configure nothing',
    'write currentEpoch 2',
    'ACK 2:0',
    'ACK 2:0',
    'commit 1:9',
    'serve',
  ]);
});

for (const kind of ['follower', 'observer'] as const) {
  test(`SNAP: a ${kind} skips txns that the snapshot already has`, () => {
    const script = accepted({ kind });
    script.hears(SNAP, '1:8');
    script.learner.onSnapshotReceived();
    script.learner.onSnapshotStored();
    script.take();
    for (const id of ['1:7', '1:8']) {
      if (kind === 'observer') {
        script.hears(INFORM, id, 'again');
        continue;
      }
      script.hears(PROPOSAL, id, 'again');
      script.hears(COMMIT, id);
    }
    assert.deepEqual(script.take(), []);
    if (kind === 'observer') script.hears(INFORM, '1:9', 'nine');
    else script.hears(PROPOSAL, '1:9', 'nine');
    assert.deepEqual(script.take(), ['append 1:9 nine']);
  });
}

test('an epoch that was accepted before does not count for the leader, and is not written again', () => {
  const script = new LearnerScript({ acceptedEpoch: 2 });
  script.take();
  script.hears(LEADERINFO, '2:0', encodeInt(0x10000));
  assert.deepEqual(script.take(), ['ACKEPOCH 1:5 ffffffff000071b5']);
});

test('a follower acknowledges each txn when it is on its disk, even if it is already committed', () => {
  const script = serving();
  for (const counter of [1, 2, 3]) script.hears(PROPOSAL, `2:${counter}`, 'txn');
  script.hears(COMMIT, '2:1');
  script.take();
  script.durable('2:2');
  assert.deepEqual(script.take(), ['ACK 2:1', 'ACK 2:2']);
  script.durable('2:3');
  assert.deepEqual(script.take(), ['ACK 2:3']);
});

test('an observer applies INFORM, and acknowledges only NEWLEADER', () => {
  const script = new LearnerScript({ kind: 'observer' });
  assert.match(script.take()[0] ?? '', /^OBSERVERINFO 1:0/);
  script.hears(LEADERINFO, '2:0', encodeInt(0x10000));
  script.learner.onAcceptedEpochWritten();
  script.hears(DIFF, '1:6');
  script.hears(PROPOSAL, '1:6', 'six');
  script.hears(COMMIT, '1:6');
  script.hears(INFORM, '2:1', 'one');
  script.hears(NEWLEADER, '2:0');
  script.durable('2:1');
  script.learner.onCurrentEpochWritten();
  script.hears(UPTODATE, '-1');
  assert.deepEqual(script.take(), [
    'write acceptedEpoch 2',
    'ACKEPOCH 1:5 00000001000071b5',
    'append 1:6 six',
    'append 2:1 one',
    'configure nothing',
    'write currentEpoch 2',
    'ACK 2:0',
    'ACK 2:0',
    'commit 2:1',
    'serve',
  ]);
  script.hears(INFORM, '2:2', 'two');
  script.durable('2:2');
  assert.deepEqual(script.take(), ['append 2:2 two', 'commit 2:2']);
});

test('an observer without a log does not wait for one', () => {
  const script = accepted({ kind: 'observer', isLogging: false });
  script.hears(DIFF, '1:6');
  script.hears(PROPOSAL, '1:6', 'six');
  script.hears(COMMIT, '1:6');
  script.hears(NEWLEADER, '2:0');
  assert.equal(script.take().at(-1), 'write currentEpoch 2');
});

test('a reconfiguration is committed, and then activated', () => {
  const follower = serving();
  const leads = Buffer.from('0000000000000002', 'hex');
  follower.hears(PROPOSAL, '2:1', 'reconfig');
  follower.hears(COMMITANDACTIVATE, '2:1', leads);
  assert.deepEqual(follower.take(), ['append 2:1 reconfig', 'commit 2:1', 'activate, 2 leads']);
  const observer = serving({ kind: 'observer' });
  observer.hears(INFORMANDACTIVATE, '2:1', Buffer.concat([leads, Buffer.from('reconfig')]));
  assert.deepEqual(observer.take(), ['append 2:1 reconfig', 'commit 2:1', 'activate, 2 leads']);
});

test('a learner forwards requests, sessions and syncs', () => {
  const script = serving();
  const sessionId = { hi: 0, lo: 4 };
  script.learner.request({ sessionId, cxid: 1, type: 9, body: Buffer.alloc(0) }, []);
  script.learner.tell('REVALIDATE', encodeRevalidate(sessionId, 400));
  assert.deepEqual(script.take(), [
    'REQUEST -1 00000000000000040000000100000009',
    'REVALIDATE -1 000000000000000400000190',
  ]);
  script.hears(REVALIDATE, '-1', encodeRevalidated(sessionId, true));
  script.hears(SYNC, '0:0');
  script.hears(PING, '2:0');
  assert.deepEqual(script.take(), [
    'revalidated 4 true',
    'synced',
    'PING 2:0 000000000000000400000190',
  ]);
});

test('a ping is not answered before this server serves, but counts as activity of the leader', () => {
  const script = accepted();
  script.hears(PING, '1:5');
  script.hears(DIFF, '1:5');
  script.halfTicks(9);
  script.hears(PING, '1:5');
  script.halfTicks(9);
  script.hears(77 as PacketType, '1:5');
  assert.deepEqual(script.take(), []);
});

test('a learner leaves a silent leader after initLimit before it serves, and after syncLimit later', () => {
  const script = accepted();
  script.halfTicks(10);
  assert.deepEqual(script.take(), []);
  script.halfTicks(1);
  assert.deepEqual(script.take(), ['ended: nothing was received from the leader in time']);
  const second = serving();
  second.halfTicks(4);
  assert.deepEqual(second.take(), []);
  second.halfTicks(1);
  assert.deepEqual(second.take(), ['ended: nothing was received from the leader in time']);
});

test('a learner leaves a silent leader after the limit in the last PING', () => {
  const pinged = (script: LearnerScript, limitMs: number | null): void => {
    script.hears(PING, '2:0', limitMs === null ? null : encodeInt(limitMs));
    script.steps(1);
    script.take();
  };
  const script = serving();
  pinged(script, 80);
  assert.equal(script.steps(7), 70);
  assert.deepEqual(script.take(), []);
  script.steps(1);
  assert.deepEqual(script.take(), ['ended: nothing was received from the leader in time']);
  const second = serving();
  pinged(second, 80);
  pinged(second, null);
  assert.equal(second.steps(3), 150);
  assert.deepEqual(second.take(), []);
});

test('a learner does not leave the leader when it has itself stood still for longer than the limit', () => {
  const script = serving();
  script.hears(PING, '2:0', encodeInt(80));
  script.take();
  // Each of these is a pause of five times the limit.
  for (let i = 0; i < 8; i++) script.learner.onTimeout(10_000 + i * 400);
  assert.deepEqual(script.take(), []);
});

test('a learner does not count the silence of the leader while its own disk is busy', () => {
  const script = accepted();
  script.hears(TRUNC, '1:3');
  script.take();
  script.halfTicks(100);
  assert.deepEqual(script.take(), []);
  script.learner.onTruncated();
  script.halfTicks(11);
  assert.equal(script.take().length, 1);
});

test('a learner does not leave the leader while it receives a snapshot', () => {
  const script = accepted();
  script.hears(SNAP, '1:8');
  script.take();
  for (let i = 0; i < 5; i++) {
    script.halfTicks(9);
    script.learner.onBytes(1);
  }
  assert.deepEqual(script.take(), []);
});

test('a learner reports a history of another ensemble when its history is later than the leader’s', () => {
  for (const [options, ofHistory] of [
    [{ acceptedEpoch: 9, currentEpoch: 8 }, 8],
    [{ acceptedEpoch: 9, currentEpoch: 1, last: '7:1' }, 7],
  ] as const) {
    const script = new LearnerScript(options);
    script.take();
    script.hears(LEADERINFO, '2:0', encodeInt(0x10000));
    assert.deepEqual(script.take(), [
      `rejected: later epoch, leader at 2, history at ${ofHistory}`,
      "ended: the leader's epoch is 2, but this server has accepted 9",
    ]);
  }
});

const OWN_ORIGIN = { hasZnodes: true, epochIds: new Map([[1, 'aaaaaaaa']]) };

test('a learner with znodes does not accept the history of a leader of another ensemble', () => {
  for (const [lineage, conflict] of [
    ['data 1:bbbbbbbb 2:cccccccc', 'another ensemble'],
    ['empty 2:cccccccc', 'no data'],
  ] as const) {
    const script = new LearnerScript({ lineage: OWN_ORIGIN });
    script.take();
    script.hears(LEADERINFO, '2:0', encodeLeaderInfo(lineage));
    assert.deepEqual(script.take(), ['write acceptedEpoch 2, ids 1:aaaaaaaa']);
    script.learner.onAcceptedEpochWritten();
    assert.deepEqual(
      script.take(),
      ['ACKEPOCH 1:5 00000001000071b5'],
      'a leader with less hears of it',
    );
    script.hears(SNAP, '1:9');
    assert.deepEqual(script.take(), [
      `rejected: ${conflict}, leader at 2, history at 1`,
      'ended: the leader has the history of another ensemble',
    ]);
  }
});

test('a leader without ids may remove committed writes only of its own epoch, which it resends', () => {
  for (const [type, epoch, zxid, isRejected] of [
    [TRUNC, '2:0', '1:3', true],
    [SNAP, '2:0', '1:3', true],
    [TRUNC, '2:0', '1:4', false],
    [TRUNC, '1:0', '1:3', false],
  ] as const) {
    const committed = { zxid: { hi: 1, lo: 4 }, byEpoch: 1 };
    const script = new LearnerScript({ lineage: { ...OWN_ORIGIN, committed } });
    script.hears(LEADERINFO, epoch, encodeInt(0x10000));
    if (epoch === '2:0') script.learner.onAcceptedEpochWritten();
    script.take();
    script.hears(type, zxid);
    assert.match(script.take()[0]!, isRejected ? /^rejected: lost writes/ : /^truncate/);
  }
});

test('a learner keeps the id of its epoch when a leader without that epoch may still fail', () => {
  const lineage = { hasZnodes: false, epochIds: new Map([[1, 'aaaaaaaa']]) };
  for (const [leader, stored] of [
    ['empty 2:cccccccc', '1:aaaaaaaa'],
    ['data 1:aaaaaaaa 2:cccccccc', '1:aaaaaaaa 2:cccccccc'],
  ] as const) {
    const script = new LearnerScript({ lineage });
    script.take();
    script.hears(LEADERINFO, '2:0', encodeLeaderInfo(leader));
    assert.deepEqual(script.take(), [`write acceptedEpoch 2, ids ${stored}`]);
  }
});

test('an empty learner stores the ids of its leader, also in an epoch that it has accepted', () => {
  const lineage = { hasZnodes: false, epochIds: new Map() };
  const script = new LearnerScript({ lineage, acceptedEpoch: 1, currentEpoch: 0, last: '0:0' });
  script.take();
  script.hears(LEADERINFO, '1:0', encodeLeaderInfo('data 1:bbbbbbbb'));
  assert.deepEqual(script.take(), ['write acceptedEpoch 1, ids 1:bbbbbbbb']);
  script.learner.onAcceptedEpochWritten();
  assert.deepEqual(script.take(), ['ACKEPOCH 0:0 ffffffff000071b5']);
});

test('a learner without znodes asks for a snapshot when its leader is of another ensemble', () => {
  const lineage = { ...OWN_ORIGIN, hasZnodes: false };
  for (const [acceptedEpoch, vote] of [
    [1, '00000000'],
    [2, 'ffffffff'],
  ] as const) {
    const script = new LearnerScript({ lineage, acceptedEpoch });
    script.take();
    script.hears(LEADERINFO, '2:0', encodeLeaderInfo('data 1:bbbbbbbb 2:cccccccc'));
    assert.deepEqual(script.take(), ['write acceptedEpoch 2, ids 1:bbbbbbbb 2:cccccccc']);
    script.learner.onAcceptedEpochWritten();
    assert.deepEqual(script.take(), [`ACKEPOCH 2147483647:0 ${vote}000071b5`]);
  }
});

test('a learner keeps the id of its epoch until a leader with another one has shown its quorum', () => {
  const script = new LearnerScript({ lineage: { ...OWN_ORIGIN, hasZnodes: false } });
  script.take();
  script.hears(LEADERINFO, '1:0', encodeLeaderInfo('empty 1:bbbbbbbb'));
  assert.deepEqual(script.take(), ['ACKEPOCH 2147483647:0 ffffffff000071b5']);
  script.hears(PacketType.SNAP, '1:7');
  assert.deepEqual(script.take(), ['write acceptedEpoch 1, ids 1:bbbbbbbb']);
  assert.equal(script.learner.wants, 'nothing');
  script.learner.onAcceptedEpochWritten();
  assert.equal(script.learner.wants, 'snapshot');
});

test('a learner stores the epoch ids of its leader with the current epoch', () => {
  const script = new LearnerScript({ lineage: OWN_ORIGIN });
  script.hears(LEADERINFO, '2:0', encodeLeaderInfo('data 1:aaaaaaaa 2:cccccccc'));
  script.learner.onAcceptedEpochWritten();
  script.hears(DIFF, '1:5');
  script.take();
  script.hears(NEWLEADER, '2:0');
  assert.equal(script.take().at(-1), 'write currentEpoch 2, ids 1:aaaaaaaa 2:cccccccc');
});

/** Invalid packets of a leader, and the expected reason. */
const REFUSALS: readonly {
  readonly what: string;
  readonly from: () => LearnerScript;
  readonly hears: Parameters<LearnerScript['hears']>;
  readonly ended: RegExp;
}[] = [
  {
    what: 'another packet in place of LEADERINFO',
    from: () => new LearnerScript(),
    hears: [NEWLEADER, '2:0'],
    ended: /NEWLEADER 0x200000000: expected LEADERINFO/,
  },
  {
    what: 'an epoch below the one that was accepted',
    from: () => new LearnerScript({ acceptedEpoch: 3 }),
    hears: [LEADERINFO, '2:0', encodeInt(0x10000)],
    ended: /the leader's epoch is 2, but this server has accepted 3/,
  },
  {
    what: 'another packet in place of DIFF, TRUNC, SNAP',
    from: accepted,
    hears: [PROPOSAL, '1:6', 'six'],
    ended: /PROPOSAL 0x100000006: expected DIFF, TRUNC or SNAP/,
  },
  {
    what: 'TRUNC to where the history does not reach',
    from: accepted,
    hears: [TRUNC, '1:6'],
    ended: /TRUNC 0x100000006: the history ends with 0x100000005/,
  },
  {
    what: 'a stale NEWLEADER',
    from: () => {
      const script = accepted();
      script.hears(DIFF, '1:5');
      return script;
    },
    hears: [NEWLEADER, '1:0'],
    ended: /NEWLEADER 0x100000000: the epoch of this leader is 2/,
  },
  {
    what: 'a gap in the history',
    from: () => {
      const script = accepted();
      script.hears(DIFF, '1:9');
      return script;
    },
    hears: [PROPOSAL, '1:7', 'seven'],
    ended: /PROPOSAL 0x100000007: the history ends with 0x100000005/,
  },
  {
    what: 'a proposal of a later epoch',
    from: serving,
    hears: [PROPOSAL, '3:1', 'one'],
    ended: /PROPOSAL 0x300000001: the history ends with 0x100000005/,
  },
  {
    what: 'a proposal that was made before',
    from: serving,
    hears: [PROPOSAL, '1:5', 'five'],
    ended: /PROPOSAL 0x100000005: the history ends/,
  },
  {
    what: 'a proposal without a txn',
    from: serving,
    hears: [PROPOSAL, '2:1'],
    ended: /PROPOSAL 0x200000001: the packet has no txn/,
  },
  {
    what: 'a commit out of order',
    from: () => {
      const script = serving();
      script.hears(PROPOSAL, '2:1', 'one');
      script.hears(PROPOSAL, '2:2', 'two');
      return script;
    },
    hears: [COMMIT, '2:2'],
    ended: /COMMIT 0x200000002: expected 0x200000001/,
  },
  {
    what: 'a commit of nothing',
    from: serving,
    hears: [COMMIT, '2:1'],
    ended: /COMMIT 0x200000001: no proposal is pending/,
  },
  {
    what: 'an INFORM to a follower',
    from: serving,
    hears: [INFORM, '2:1', 'one'],
    ended: /INFORM 0x200000001: only observers receive INFORM/,
  },
  {
    what: 'an INFORM to an observer, with proposals before it',
    from: () => {
      const script = serving({ kind: 'observer' });
      script.hears(PROPOSAL, '2:1', 'one');
      return script;
    },
    hears: [INFORM, '2:2', 'two'],
    ended: /INFORM 0x200000002: proposals are pending/,
  },
  {
    what: 'half an answer about a session',
    from: serving,
    hears: [REVALIDATE, '-1', Buffer.alloc(4)],
    ended: /REVALIDATE has no result/,
  },
];

for (const { what, from, hears, ended } of REFUSALS) {
  test(`a learner ends with: ${what}`, () => {
    const script = from();
    script.take();
    script.hears(...hears);
    const last = script.take().at(-1) ?? '';
    assert.match(last, /^ended: /);
    assert.match(last, ended);
    assert.equal(script.learner.wants, 'nothing');
  });
}

test('a learner ignores an ACK, which is for leaders', () => {
  const script = serving();
  script.hears(ACK, '2:1');
  assert.deepEqual(script.take(), []);
});

test('completions have no effect after the learner has ended', () => {
  const script = accepted();
  script.hears(TRUNC, '1:3');
  script.learner.end('the connection is gone');
  script.learner.end('again');
  script.learner.onTruncated();
  script.learner.onAcceptedEpochWritten();
  script.learner.onCurrentEpochWritten();
  script.learner.onSnapshotReceived();
  script.learner.onSnapshotStored();
  script.durable('1:5');
  assert.deepEqual(script.take(), ['truncate 1:3', 'ended: the connection is gone']);
});

test('an observer leaves a leader that commits anything but the oldest proposal', () => {
  const idle = accepted({ kind: 'observer' });
  idle.hears(DIFF, '1:6');
  idle.hears(COMMIT, '1:6');
  assert.match(idle.take().join('\n'), /^ended: .*no proposal is pending$/);
  const script = accepted({ kind: 'observer' });
  script.hears(DIFF, '1:7');
  script.hears(PROPOSAL, '1:6', 'six');
  script.hears(PROPOSAL, '1:7', 'seven');
  script.take();
  script.hears(COMMIT, '1:7');
  assert.match(script.take().join('\n'), /^ended: .*expected 0x100000006$/);
});

test('a witness leaves a leader that sends it a history', () => {
  for (const type of [DIFF, TRUNC, SNAP]) {
    const script = accepted({ kind: 'witness' });
    script.hears(type, '1:5');
    assert.deepEqual(script.take(), [
      'ended: the leader does not support witnesses; only Okapi does',
    ]);
  }
});

test('a witness leaves a leader that takes it for an observer', () => {
  const script = accepted({ kind: 'witness' });
  script.hears(DIFF, '1:5', Buffer.alloc(0));
  script.hears(INFORM, '1:6', 'six');
  assert.match(script.take().join('\n'), /^ended: .*only observers receive INFORM$/);
});

test('each CAPABILITIES replaces what the leader has said before, whatever its length', () => {
  const script = serving();
  for (const [hex, keeper] of [
    ['00000601', 'announced'],
    [null, 'none'],
    ['00000200', 'withheld'],
    ['000006', 'none'],
    ['ffffffffff', 'announced'],
    ['', 'none'],
  ] as const) {
    script.hears(PacketType.CAPABILITIES, '-1', hex === null ? null : Buffer.from(hex, 'hex'));
    assert.deepEqual(script.take(), [`abilities: ${keeper}`]);
  }
});
