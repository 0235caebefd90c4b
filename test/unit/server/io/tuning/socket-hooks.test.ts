/** What `hookSocket` relies on in Node.js. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { hookSocket, pushToStream } from '../../../../../server/io/tuning/socket-hooks.ts';
import { WITH_INTERNALS } from '../../../../support/untested-node.ts';

/** Connects a client to a hooked socket. `next` returns the next call of a hook, or event. */
async function open(t: TestContext, { readsOn }: { readonly readsOn: boolean }) {
  const server = createServer({ allowHalfOpen: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [accepted] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
  const socket = accepted[0] as Socket;
  t.after(() => {
    for (const end of [client, socket]) end.destroy();
    server.close();
  });
  const calls: string[] = [];
  const destroys: (() => void)[] = [];
  hookSocket(socket, {
    onPush(chunk) {
      calls.push(`push ${chunk}`);
      return readsOn;
    },
    onLent(chunk) {
      calls.push(`lent ${chunk}`);
      return readsOn;
    },
    onReadError(destroy) {
      calls.push('read error');
      destroys.push(destroy);
    },
  });
  for (const event of ['data', 'end', 'error']) socket.on(event, () => calls.push(event));
  const next = async (): Promise<string | undefined> => {
    while (calls.length === 0) await nextTurn();
    return calls.shift();
  };
  return { client, socket, calls, destroys, next };
}

test(
  'Node.js passes received bytes and their end to push, and emits no event',
  WITH_INTERNALS,
  async (t) => {
    const { client, socket, next } = await open(t, { readsOn: true });
    client.end('a');
    assert.deepEqual([await next(), await next()], ['push a', 'push null']);
    assert.equal(socket.readableEnded, false);
    pushToStream(socket, null);
    assert.equal(await next(), 'end');
  },
);

test(
  'Node.js stops reading when push returns false, until the stream has input',
  WITH_INTERNALS,
  async (t) => {
    const { client, socket, calls, next } = await open(t, { readsOn: false });
    client.write('a');
    assert.equal(await next(), 'push a');
    await new Promise((resolve) => client.write('b', resolve));
    for (let turn = 0; turn < 10; turn++) await nextTurn();
    assert.deepEqual(calls, []);
    pushToStream(socket, Buffer.from('a'));
    assert.deepEqual([await next(), await next()], ['data', 'push b']);
  },
);

test('Node.js passes a reset to destroy, as an error of a read', WITH_INTERNALS, async (t) => {
  const { client, socket, destroys, next } = await open(t, { readsOn: true });
  client.resetAndDestroy();
  assert.equal(await next(), 'read error');
  assert.equal(socket.destroyed, false);
  destroys[0]?.();
  assert.equal(await next(), 'error');
});
