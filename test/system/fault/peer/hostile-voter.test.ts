/**
 * Invalid bytes on the election port. The connection ends, or the bytes are ignored, and other
 * connections are not affected.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect as connectSocket } from 'node:net';
import { test } from 'node:test';
import { connect } from '../../../../client/io/connect.ts';
import { skipWithoutOkapi } from '../../../support/okapi-server.ts';
import { peerPorts, startMember } from './member.ts';

const V1 = 'ffffffffffff0000';
const SID_9 = '0000000000000009';
/** `a:1` with its length. */
const ADDRESS = '00000003613a31';

const CASES: readonly (readonly [name: string, hex: string])[] = [
  ['a version that does not exist', `fffffffffffe0000${SID_9}${ADDRESS}`],
  ['an address of a length that is hostile', `${V1}${SID_9}7fffffff`],
  ['an address that is none', `${V1}${SID_9}00000003616263`],
  ['a message of a length that is hostile', `${V1}${SID_9}${ADDRESS}7fffffff`],
  ['a message of negative length', `${V1}${SID_9}${ADDRESS}80000000`],
];

test('an election port with connections of non-members', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const ports = await peerPorts();
  const server = await startMember(t, [ports]);
  const client = await connect(`127.0.0.1:${server.port}`);
  await client.create('/served', Buffer.from('0'));
  let version = 0;

  for (const [name, hex] of CASES) {
    await t.test(`${name} ends the connection`, async () => {
      const socket = connectSocket(ports.election, '127.0.0.1');
      socket.on('error', () => {});
      await once(socket, 'connect');
      socket.write(Buffer.from(hex, 'hex'));
      socket.resume();
      await once(socket, 'close');
      assert.equal((await client.setData('/served', Buffer.from('x'))).version, ++version);
    });
  }

  await t.test('an invalid notification is ignored', async () => {
    const socket = connectSocket(ports.election, '127.0.0.1');
    await once(socket, 'connect');
    socket.write(Buffer.from(`${V1}${SID_9}${ADDRESS}00000004deadbeef`, 'hex'));
    assert.equal((await client.setData('/served', Buffer.from('x'))).version, ++version);
    socket.destroy();
  });
  await client.close();
});
