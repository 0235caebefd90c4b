/**
 * Valid and invalid packets of learners to a leader. Each connection ends as expected, and the
 * leader continues to serve.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../../../client/io/connect.ts';
import { INT64_MINUS_ONE, INT64_ZERO, int64FromNumber } from '../../../../protocol/int64.ts';
import { PacketType } from '../../../../protocol/packet-type.ts';
import { encodeInt, encodeLearnerInfo } from '../../../../protocol/quorum-bodies.ts';
import { firstZxidOf, type Zxid } from '../../../../protocol/zxid.ts';
import { skipWithoutOkapi } from '../../../support/okapi-server.ts';
import { peerPorts, startMember } from './member.ts';
import { PeerSocket } from './peer-socket.ts';

const { ACK, ACKEPOCH, FOLLOWERINFO, NEWLEADER, OBSERVERINFO, PROPOSAL, REQUEST } = PacketType;
const skip = skipWithoutOkapi();

function info(sid: number, options: { protocol?: number; config?: number } = {}): Buffer {
  return encodeLearnerInfo({
    serverid: int64FromNumber(sid),
    protocolVersion: options.protocol ?? 0x10000,
    configVersion: int64FromNumber(options.config ?? 0),
  });
}

/** Returns a learner that has accepted the leader's epoch and waits for its synchronization. */
async function accepted(
  port: number,
  { sid, last }: { readonly sid: number; readonly last: Zxid },
): Promise<{ peer: PeerSocket; epoch: number }> {
  const peer = await PeerSocket.connect(port);
  peer.say(OBSERVERINFO, INT64_ZERO, info(sid));
  const leaderInfo = await peer.next();
  const epoch = Number.parseInt(/^LEADERINFO 0x([0-9a-f]+)0{8}$/.exec(leaderInfo)?.[1] ?? '', 16);
  assert.ok(epoch > 0, leaderInfo);
  peer.say(ACKEPOCH, last, encodeInt(0));
  return { peer, epoch };
}

test('a leader with learners that the test simulates', { skip }, async (t) => {
  const ports = await peerPorts();
  const { port: clientPort } = await startMember(t, [ports]);
  const client = await connect(`127.0.0.1:${clientPort}`);
  let writes = 0;
  await client.create('/served', Buffer.from('0'));
  /** The zxid of the last write. A learner with all txns receives a DIFF. */
  let last = (await client.exists('/served'))!.mzxid;

  /** Checks that the leader still serves. */
  const stillServes = async (): Promise<void> => {
    const stat = await client.setData('/served', Buffer.from('x'));
    assert.equal(stat.version, ++writes);
    last = stat.mzxid;
  };

  await t.test('an observer receives the history, and then committed txns', async () => {
    const { peer, epoch } = await accepted(ports.quorum, { sid: 7, last });
    const start = firstZxidOf(epoch);
    assert.match((await peer.until(NEWLEADER))[0]!, /^DIFF/);
    peer.say(ACK, start);
    assert.equal(await peer.next(), 'UPTODATE 0xffffffffffffffff');
    peer.say(ACK, start);
    await stillServes();
    assert.match(await peer.next(), /^INFORM 0x/);
    peer.close();
  });

  const cases: readonly [name: string, say: (peer: PeerSocket) => void][] = [
    ['bytes that are no packet', (peer) => peer.sayBytes(Buffer.from('GET / HTTP/1.1\r\n\r\n'))],
    [
      'a length that is hostile',
      (peer) => peer.sayBytes(Buffer.from('0000000b00000000000000007fffffff', 'hex')),
    ],
    ['an ACK in place of a greeting', (peer) => peer.say(ACK, firstZxidOf(1))],
    ['a proposal of its own', (peer) => peer.say(PROPOSAL, firstZxidOf(9), Buffer.from('txn'))],
    [
      'a protocol of before 3.4',
      (peer) => peer.say(FOLLOWERINFO, INT64_ZERO, info(7, { protocol: 1 })),
    ],
    ['a later configuration', (peer) => peer.say(FOLLOWERINFO, INT64_ZERO, info(7, { config: 9 }))],
    ['the sid of the leader', (peer) => peer.say(FOLLOWERINFO, INT64_ZERO, info(1))],
    [
      'a sid below zero',
      (peer) =>
        peer.say(
          FOLLOWERINFO,
          INT64_ZERO,
          encodeLearnerInfo({
            serverid: INT64_MINUS_ONE,
            protocolVersion: 0x10000,
            configVersion: INT64_ZERO,
          }),
        ),
    ],
  ];
  for (const [name, say] of cases) {
    await t.test(`${name} ends the connection`, async () => {
      const peer = await PeerSocket.connect(ports.quorum);
      say(peer);
      assert.equal(await peer.next(), 'closed');
      await stillServes();
    });
  }

  await t.test('an ACK of another epoch’s NEWLEADER ends the connection', async () => {
    const { peer, epoch } = await accepted(ports.quorum, { sid: 8, last });
    await peer.until(NEWLEADER);
    peer.say(ACK, firstZxidOf(epoch + 1));
    assert.equal(await peer.next(), 'closed');
    await stillServes();
  });

  await t.test('a malformed request ends the connection, and nothing is written', async () => {
    const { peer, epoch } = await accepted(ports.quorum, { sid: 9, last });
    await peer.until(NEWLEADER);
    peer.say(ACK, firstZxidOf(epoch));
    assert.match(await peer.next(), /^UPTODATE/);
    peer.say(REQUEST, INT64_MINUS_ONE, Buffer.from('short'));
    assert.equal(await peer.next(), 'closed');
    await stillServes();
  });

  await client.close();
});
