/**
 * Valid and invalid packets of a leader to a follower. An invalid packet ends the connection and
 * changes nothing.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../../../client/io/connect.ts';
import { INT64_MINUS_ONE, INT64_ZERO } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { PacketType } from '../../../../protocol/packet-type.ts';
import { OPEN_ACL_UNSAFE } from '../../../../protocol/permission.ts';
import {
  encodeInt,
  encodeLeaseAnswer,
  encodeRevalidated,
  type LearnerRequest,
} from '../../../../protocol/quorum-bodies.ts';
import { firstZxidOf, type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import { bytesOfTxn } from '../../../support/encode-txn.ts';
import { skipWithoutOkapi } from '../../../support/okapi-server.ts';
import { peerPorts, startMember } from './member.ts';
import { type PeerSocket, ScriptedLeaderPort } from './peer-socket.ts';
import { ScriptedElection } from './scripted-election.ts';

const { COMMIT, DIFF, LEADERINFO, NEWLEADER, PROPOSAL, REVALIDATE, SNAP, TRUNC, UPTODATE } =
  PacketType;
const skip = skipWithoutOkapi();
const PROTOCOL = encodeInt(0x10000);

function createTxn(path: string, zxid: Zxid): Buffer {
  const body = {
    path,
    data: Buffer.from('by the leader'),
    acl: OPEN_ACL_UNSAFE,
    ephemeral: false,
    parentCVersion: 1,
  };
  const header = { clientId: INT64_ZERO, cxid: 1, zxid, time: INT64_ZERO, type: OpCode.create };
  return bytesOfTxn({ header, type: OpCode.create, body });
}

/** Returns the txn that creates the session that a client of the follower has requested. */
function sessionTxn({ sessionId, cxid, type, body }: LearnerRequest, zxid: Zxid): Buffer {
  assert.equal(type, OpCode.createSession);
  const header = { clientId: sessionId, cxid, zxid, time: INT64_ZERO, type };
  return bytesOfTxn({ header, type, body: { timeOut: body.readInt32BE(0) } });
}

/** Answers the question with which a follower begins to serve. */
async function answerLeaseQuestion(follower: PeerSocket): Promise<void> {
  assert.match(await follower.next(), /^REVALIDATE/);
  follower.say(REVALIDATE, INT64_MINUS_ONE, encodeLeaseAnswer(0));
}

test('a follower with a leader that the test simulates', { skip }, async (t) => {
  const [leaderPorts, ownPorts] = [await peerPorts(), await peerPorts()];
  const port = new ScriptedLeaderPort();
  await port.listen(leaderPorts.quorum);
  let epoch = 5;
  const election = new ScriptedElection({
    sid: 1,
    zxid: () => firstZxidOf(epoch),
    epoch: () => epoch,
    isLeading: () => false,
  });
  await election.listen(leaderPorts.election);
  t.after(() => {
    port.close();
    election.close();
  });
  const server = await startMember(t, [leaderPorts, ownPorts]);

  /** Returns the follower after it has received the epoch. */
  const informed = async (): Promise<PeerSocket> => {
    const follower = await port.learner();
    assert.match(await follower.next(), /^FOLLOWERINFO/);
    follower.say(LEADERINFO, firstZxidOf(epoch), PROTOCOL);
    return follower;
  };
  /** Returns the follower with its history up to `last`. */
  const accepted = async (last: Zxid): Promise<PeerSocket> => {
    const follower = await informed();
    assert.equal(await follower.next(), `ACKEPOCH ${zxidToString(last)}`);
    follower.say(DIFF, last);
    return follower;
  };

  await t.test('takes part in an epoch, and applies what a quorum has', async () => {
    const follower = await accepted(INT64_ZERO);
    follower.say(NEWLEADER, firstZxidOf(epoch));
    assert.equal(await follower.next(), 'ACK 0x500000000');
    follower.say(UPTODATE, INT64_MINUS_ONE);
    assert.equal(await follower.next(), 'ACK 0x500000000');
    await answerLeaseQuestion(follower);
    const zxid = { hi: epoch, lo: 1 };
    follower.say(PROPOSAL, zxid, createTxn('/proposed', zxid));
    assert.equal(await follower.next(), 'ACK 0x500000001');
    follower.say(COMMIT, zxid);
    // A reply without a request has no effect.
    follower.say(REVALIDATE, INT64_MINUS_ONE, encodeRevalidated({ hi: 1, lo: 1 }, true));
    follower.close();
  });

  const last = { hi: epoch, lo: 1 };
  const wrong: readonly [name: string, say: (follower: PeerSocket) => void][] = [
    ['bytes that are no packet', (it) => it.sayBytes(Buffer.alloc(64, 0x7f))],
    ['a NEWLEADER of another epoch', (it) => it.say(NEWLEADER, firstZxidOf(epoch + 1))],
    [
      'a proposal that leaves one out',
      (it) => it.say(PROPOSAL, { hi: epoch, lo: 3 }, createTxn('/gap', { hi: epoch, lo: 3 })),
    ],
    ['a COMMIT of what was not proposed', (it) => it.say(COMMIT, { hi: epoch, lo: 2 })],
  ];
  for (const [name, say] of wrong) {
    await t.test(`${name} ends the connection`, async () => {
      epoch += 1;
      const follower = await accepted(last);
      say(follower);
      assert.equal(await follower.next(), 'closed');
    });
  }

  await t.test('an epoch below the accepted one ends the connection', async () => {
    const follower = await port.learner();
    assert.match(await follower.next(), /^FOLLOWERINFO/);
    follower.say(LEADERINFO, firstZxidOf(epoch - 1), PROTOCOL);
    assert.equal(await follower.next(), 'closed');
  });

  await t.test('TRUNC to a zxid after the history ends the connection', async () => {
    epoch += 1;
    const follower = await informed();
    assert.match(await follower.next(), /^ACKEPOCH/);
    follower.say(TRUNC, { hi: epoch, lo: 9 });
    assert.equal(await follower.next(), 'closed');
  });

  await t.test('an invalid snapshot ends the connection and changes nothing', async () => {
    epoch += 1;
    const follower = await informed();
    assert.match(await follower.next(), /^ACKEPOCH/);
    follower.say(SNAP, firstZxidOf(epoch));
    follower.sayBytes(Buffer.alloc(1024, 0xff));
    assert.equal(await follower.next(), 'closed');
  });

  await t.test('the follower serves nothing of the rejected packets', async () => {
    epoch += 1;
    const follower = await accepted(last);
    follower.say(NEWLEADER, firstZxidOf(epoch));
    await follower.next();
    follower.say(UPTODATE, INT64_MINUS_ONE);
    await follower.next();
    await answerLeaseQuestion(follower);
    const connected = connect(`127.0.0.1:${server.port}`);
    assert.match(await follower.next(), /^REQUEST/);
    const zxid = { hi: epoch, lo: 1 };
    follower.say(PROPOSAL, zxid, sessionTxn(follower.requests[0]!, zxid));
    assert.match(await follower.next(), /^ACK/);
    follower.say(COMMIT, zxid);
    const client = await connected;
    assert.equal((await client.getData('/proposed')).data?.toString(), 'by the leader');
    assert.deepEqual([...(await client.getChildren('/'))].sort(), ['proposed', 'zookeeper']);
    const closed = client.close();
    assert.match(await follower.next(), /^REQUEST/);
    follower.close();
    await closed;
  });
});
