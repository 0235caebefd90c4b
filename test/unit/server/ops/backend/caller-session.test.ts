import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { CallerSession } from '../../../../../server/ops/backend/caller-session.ts';
import type { Transport } from '../../../../../server/ports.ts';
import { SimClock } from '../../../../sim/clock.ts';

const VISITOR = { address: '127.0.0.1', ids: [] };
const DELETE = { kind: 'delete', path: '/a', version: 0 } as const;

/** Opens a session of 9 s on a server that replies only when the test says so. */
async function open() {
  const clock = new SimClock();
  const frames: Buffer[] = [];
  const server = { transport: null as Transport | null, closeCount: 0 };
  const send = (...ints: readonly number[]): void => {
    const frame = Buffer.alloc(4 + 4 * ints.length);
    for (const [at, it] of [4 * ints.length, ...ints].entries()) frame.writeInt32BE(it, 4 * at);
    server.transport!.write(frame, () => {});
  };
  const opened = CallerSession.open({
    caller: VISITOR,
    maxRequestBytes: 1000,
    clock,
    accept: (transport) => {
      server.transport = transport;
      return {
        onData: (frame) => void frames.push(frame),
        onReads: () => {},
        onHandedOver: () => {},
        onClose: () => void server.closeCount++,
      };
    },
  });
  // Version, timeout, the halves of the session id, and an empty password.
  send(0, 9000, 0, 1, 0);
  return {
    session: (await opened)!,
    server,
    clock,
    types: () => frames.slice(1).map((it) => it.readInt32BE(8)),
    reply: (err: number) => send(frames.at(-1)!.readInt32BE(4), 0, 0, err),
    wait: (ms: number) => {
      clock.pass(ms);
      clock.fireTimers();
    },
  };
}

test('there is no session if the server refuses the connection', async () => {
  const parts = { caller: VISITOR, maxRequestBytes: 1000, clock: new SimClock() };
  assert.equal(await CallerSession.open({ ...parts, accept: () => undefined }), null);
});

test('a session pings while it is idle, but not while a request waits', async () => {
  const { session, types, reply, wait } = await open();
  wait(3000);
  reply(ErrorCode.OK);
  const outcome = session.multi([DELETE]);
  wait(3000);
  reply(ErrorCode.NONODE);
  assert.deepEqual(await outcome, { kind: 'refused', code: ErrorCode.NONODE, index: 0 });
  wait(3000);
  assert.deepEqual(types(), [OpCode.ping, OpCode.delete, OpCode.ping]);
});

test('a multi that is refused as a whole has the code of the reply', async () => {
  const { session, reply } = await open();
  const outcome = session.multi([DELETE, DELETE]);
  reply(ErrorCode.THROTTLEDOP);
  assert.deepEqual(await outcome, {
    kind: 'refused',
    code: ErrorCode.THROTTLEDOP,
    index: 0,
    isTooLong: false,
  });
});

test('a write without a reply has an unknown outcome, and the next is not sent', async () => {
  for (const cause of ['silence', 'closed connection']) {
    const { session, server, clock, types, wait } = await open();
    const outcome = session.multi([DELETE]);
    if (cause === 'silence') wait(30_000);
    else server.transport!.destroy();
    clock.endTurn();
    await assert.rejects(outcome, /may or may not have been made/);
    await assert.rejects(session.multi([DELETE]), /the server has closed the session/);
    await session.close();
    assert.deepEqual([types(), server.closeCount, clock.timerCount], [[OpCode.delete], 1, 0]);
  }
});
