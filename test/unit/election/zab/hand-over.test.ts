/** Steps with which an established leader hands over to a follower. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { PacketType } from '../../../../protocol/packet-type.ts';
import { encodeInt } from '../../../../protocol/quorum-bodies.ts';
import { LeaderScript } from './leader-script.ts';
import { zxid } from './packet-text.ts';

/** The reply of Okapi 0.5.0, which does not say whether it has room. */
const CAN_LEAD = encodeInt(1);
const IS_SHORT = encodeInt(2);
const HAS_ROOM = encodeInt(3);
const CANNOT_LEAD = encodeInt(0);

/** Server 1 leads 2 and 3. */
function leading(): LeaderScript {
  const script = new LeaderScript({ history: '1:1' });
  script.establish('1:1');
  script.joins(3, '1:1');
  return script;
}

function without(lines: readonly string[], pattern: RegExp): string[] {
  return lines.filter((line) => !pattern.test(line));
}

test('the next leader is told when all clients wait, and everything is committed', () => {
  const script = leading();
  script.proposes('2:1');
  script.take();
  assert.equal(script.leader.handOver.start(null), null);
  assert.deepEqual(script.take(), ['to 2: HANDOVER 0:0', 'to 3: HANDOVER 0:0']);
  script.isIdle = false;
  script.says(2, PacketType.HANDOVER, '0:0', CAN_LEAD);
  script.says(3, PacketType.HANDOVER, '0:0', CAN_LEAD);
  script.leader.onDurable(zxid('2:1'));
  script.acks(3, '2:1');
  const commits = ['commit 2:1', 'to 2: COMMIT 2:1', 'to 3: COMMIT 2:1'];
  assert.deepEqual(script.take(), commits, 'a client has no reply yet');
  script.isIdle = true;
  script.says(2, PacketType.PING, '2:1');
  assert.deepEqual(script.take(), [
    'handed over to 3',
    'to 2: HANDOVER 0:0 0000000000000003',
    'to 3: HANDOVER 0:0 0000000000000003',
  ]);
  assert.equal(script.leader.propose({ zxid: zxid('2:2'), packet: Buffer.alloc(0) }), false);
  script.leader.disconnected(script.learner(3));
  script.leader.disconnected(script.learner(2));
  assert.deepEqual(script.take(), ['ended: another server has taken over']);
});

test('only a server that can lead is chosen, and the operator may name it', () => {
  const script = leading();
  assert.equal(script.leader.handOver.start(toServerId(7)), 'NOT_A_FOLLOWER');
  assert.equal(script.leader.handOver.start(toServerId(2)), null);
  script.says(3, PacketType.HANDOVER, '0:0', CAN_LEAD);
  script.says(2, PacketType.HANDOVER, '0:0', CANNOT_LEAD);
  assert.deepEqual(without(script.take(), /HANDOVER 0:0$/), [
    'leads on: NO_CANDIDATE',
    'to 2: HANDOVER 0:0 ffffffffffffffff',
    'to 3: HANDOVER 0:0 ffffffffffffffff',
  ]);
  script.proposes('2:1');
  assert.deepEqual(script.take().slice(-2), [
    'to 2: PROPOSAL 2:1 txn 2:1',
    'to 3: PROPOSAL 2:1 txn 2:1',
  ]);
});

test('a server with room is chosen before one that may have room, and that before a short one', () => {
  for (const [second, third, wanted, outcome] of [
    [CAN_LEAD, HAS_ROOM, null, 'handed over to 3'],
    [CAN_LEAD, HAS_ROOM, 2, 'handed over to 2'],
    [IS_SHORT, CAN_LEAD, null, 'handed over to 3'],
    [IS_SHORT, CAN_LEAD, 2, 'leads on: NO_ROOM'],
    [IS_SHORT, IS_SHORT, null, 'leads on: NO_ROOM'],
  ] as const) {
    const script = leading();
    script.leader.handOver.start(wanted && toServerId(wanted));
    script.says(2, PacketType.HANDOVER, '0:0', second);
    script.says(3, PacketType.HANDOVER, '0:0', third);
    assert.deepEqual(without(script.take(), /HANDOVER/), [outcome]);
  }
});

test('a leader with followers of Apache’s does not hand over by itself', () => {
  const script = leading();
  script.leader.disconnected(script.learner(3));
  script.joins(3, '1:1', false);
  assert.equal(script.leader.handOver.start(null), 'UNSUPPORTED');
});

for (const halfTicksBefore of [0, 1]) {
  test(`learners have half a tick to learn of the next leader, in half ${halfTicksBefore + 1} of a tick`, () => {
    const script = leading();
    script.halfTicks(halfTicksBefore);
    assert.equal(script.leader.handOver.start(null), null);
    for (const sid of [2, 3]) script.says(sid, PacketType.HANDOVER, '0:0', CAN_LEAD);
    script.halfTicks(1);
    assert.equal(script.learner(2).state, 'active');
    script.halfTicks(1);
    assert.equal(script.take().at(-1), 'ended: another server has taken over');
  });
}
