/**
 * Invalid bytes of clients. The server reacts like Apache ZooKeeper, and other clients are not
 * affected.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { OpCode } from '../../../protocol/op-code.ts';
import { connectRequest, frame, handshakeFrame, request } from '../../support/frames.ts';
import { TARGETS } from '../../support/targets.ts';
import { WireClient } from '../../support/wire-client.ts';
import { type BadInput, BEFORE_THE_HANDSHAKE, WITH_A_SESSION } from './bad-input-cases.ts';
import { startWitness } from './bad-input-witness.ts';

const PING_XID = -2;

/** ConnectResponse for an unavailable session: version, timeout, id, password, readOnly. */
const NO_SESSION = ['00000000', '00000000', '0'.repeat(16), '00000010', '0'.repeat(32), '00'].join(
  '',
);

async function answerTo(client: WireClient, input: BadInput): Promise<string> {
  client.send(input.bytes);
  client.send(frame(request(PING_XID, OpCode.ping)));
  // A reply may arrive before the close that belongs to it, so the test waits for the expected
  // result.
  const mustClose = input.answer.endsWith('closed');
  const isPing = (reply: Buffer): boolean => reply.readInt32BE(0) === PING_XID;
  await client.expect(() => !mustClose && client.peek().some(isPing));
  const { frames, closed } = client.take();
  client.disconnect('fin');
  // ReplyHeader = xid, zxid, err
  const replies = frames
    .filter((it) => !isPing(it))
    .map((it) => `${it.readInt32BE(0)}:${it.readInt32BE(12)}`);
  return [...replies, closed ? 'closed' : 'open'].join(' ');
}

async function eachInputIsAnswered(
  t: TestContext,
  inputs: readonly BadInput[],
  open: () => Promise<WireClient>,
): Promise<void> {
  for (const input of inputs) {
    await t.test(input.name, async () => {
      assert.equal(await answerTo(await open(), input), input.answer);
    });
  }
}

for (const target of TARGETS) {
  test(`${target.name} answers invalid bytes before the handshake`, {
    skip: target.skip,
  }, async (t) => {
    const { port } = await target.start(t);
    const witness = await startWitness(port);
    await eachInputIsAnswered(t, BEFORE_THE_HANDSHAKE, () => WireClient.open({ port }));
    await witness.stop();
  });

  test(`${target.name} answers invalid bytes of a client with a session`, {
    skip: target.skip,
  }, async (t) => {
    const { port } = await target.start(t);
    const witness = await startWitness(port, '/node');
    await eachInputIsAnswered(t, WITH_A_SESSION, () => WireClient.withSession({ port }));
    await witness.stop();
  });

  test(`${target.name} closes connections that do not finish their handshake`, {
    skip: target.skip,
  }, async (t) => {
    const { port } = await target.start(t, {
      properties: { 'zookeeper.nio.sessionlessCnxnTimeout': '1000' },
    });
    const witness = await startWitness(port);
    const whole = handshakeFrame();
    const halves = [0, 1, 3, 4, 5, 20, whole.length - 1].map((length) => whole.subarray(0, length));
    const clients = await Promise.all(halves.map(() => WireClient.open({ port })));
    clients.forEach((client, i) => {
      client.send(halves[i] as Buffer);
    });
    await Promise.all(clients.map((client) => client.expect(() => false)));
    assert.deepEqual(
      clients.map(({ totalBytes }) => totalBytes),
      halves.map(() => 0),
    );
    await witness.stop();
  });

  test(`${target.name} accepts unusual but valid handshakes`, { skip: target.skip }, async (t) => {
    const { port } = await target.start(t);
    const inPieces = await WireClient.open({ port });
    for (const byte of handshakeFrame({ timeOutMs: 5_000 })) inPieces.send(Buffer.of(byte));
    const odd = [
      // Any version is accepted, and the timeout is limited to the range of the server (1 to 10 s
      // here).
      { bytes: connectRequest({ timeOutMs: -5 }), timeoutMs: 1_000, closes: false },
      { bytes: connectRequest({ timeOutMs: 0x7fffffff }), timeoutMs: 10_000, closes: false },
      {
        bytes: Buffer.concat([connectRequest(), Buffer.alloc(100)]),
        timeoutMs: 10_000,
        closes: false,
      },
      { bytes: connectRequest({ passwd: null }), timeoutMs: 10_000, closes: false },
      { bytes: connectRequest({ passwd: Buffer.alloc(500) }), timeoutMs: 10_000, closes: false },
      // A session that never existed, an id that is never assigned, and a password of the wrong
      // length.
      {
        bytes: connectRequest({ sessionId: { hi: 0x1000000, lo: 5 } }),
        timeoutMs: 0,
        closes: true,
      },
      { bytes: connectRequest({ sessionId: { hi: -1, lo: -1 } }), timeoutMs: 0, closes: true },
      {
        bytes: connectRequest({ sessionId: { hi: 0x1000000, lo: 5 }, passwd: Buffer.alloc(3) }),
        timeoutMs: 0,
        closes: true,
      },
    ];
    for (const { bytes, timeoutMs, closes } of odd) {
      const client = await WireClient.open({ port });
      client.send(frame(bytes));
      await client.expect(() => !closes && client.peek().length > 0);
      const answer = client.peek()[0];
      assert.ok(answer !== undefined);
      assert.equal(answer.readInt32BE(0), 0, 'the protocol version');
      assert.equal(answer.readInt32BE(4), timeoutMs);
      assert.equal(client.closed, closes);
      if (closes) assert.equal(answer.toString('hex'), NO_SESSION);
      client.disconnect('fin');
    }
    await inPieces.expect(() => inPieces.peek().length > 0);
    assert.equal(inPieces.peek()[0]?.readInt32BE(4), 5_000);
    inPieces.disconnect('fin');
  });
}
