import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AcceptBursts } from '../../../../server/io/accept-bursts.ts';
import { SimClock } from '../../../sim/clock.ts';

/** Returns a socket in the turn after a connection was accepted. */
function inBurst() {
  const clock = new SimClock();
  const bursts = new AcceptBursts(clock);
  const received: (number | 'end')[] = [];
  const socket = {
    destroyed: false,
    errored: null as Error | null,
    push(chunk: Buffer | null): boolean {
      if (!bursts.defers(socket, chunk)) received.push(chunk?.length ?? 'end');
      return true;
    },
  };
  const acceptTurn = () => {
    bursts.onAccepted();
    clock.endTurn();
  };
  acceptTurn();
  const send = (bytes: number) => socket.push(Buffer.alloc(bytes));
  return { clock, bursts, socket, received, acceptTurn, send };
}

test('input and its end wait in order until a turn accepts no connection', () => {
  const { clock, socket, received, acceptTurn, send } = inBurst();
  send(1);
  acceptTurn();
  send(2);
  socket.push(null);
  acceptTurn();
  assert.deepEqual(received, []);
  clock.endTurn();
  assert.deepEqual(received, [1, 2, 'end']);
  assert.equal(clock.endTurn(), false, 'an idle server can sleep');
});

test('input is processed after every 32 connections when they never end', () => {
  const { received, acceptTurn, send } = inBurst();
  for (let accepted = 2; accepted <= 100; accepted++) {
    if (accepted % 32 === 2) send(1);
    acceptTurn();
    assert.equal(received.length, Math.floor(accepted / 32));
  }
});

test('input does not wait when the process was suspended during a burst', () => {
  const { clock, received, send } = inBurst();
  send(1);
  clock.pass(20);
  send(2);
  assert.deepEqual(received, [1, 2]);
});

test('input does not wait when 4 MiB do', () => {
  const { received, send } = inBurst();
  send(4 << 20);
  send(1);
  assert.deepEqual(received, [4 << 20, 1]);
});

test('input is dropped when the server has closed the socket, but not when it has failed', () => {
  for (const errored of [null, new Error('reset')]) {
    const { bursts, socket, received, send } = inBurst();
    send(1);
    Object.assign(socket, { destroyed: true, errored });
    bursts.release();
    assert.deepEqual(received, errored === null ? [] : [1]);
  }
});
