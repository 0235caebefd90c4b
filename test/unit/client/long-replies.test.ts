import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OkapiClient } from '../../../client/okapi-client.ts';
import { ScriptedWorld } from './scripted-ports.ts';
import { connectResponse } from './server-frames.ts';

/** Sends a request, and then only the length of its reply. */
function announce<T>(send: (client: OkapiClient) => Promise<T>, replyBytes: number) {
  const world = new ScriptedWorld();
  const client = new OkapiClient({ servers: 'a:1' }, world.ports);
  client.start();
  world.connection.events.onOpen();
  world.connection.send(connectResponse());
  const result = send(client);
  const length = Buffer.alloc(4);
  length.writeInt32BE(replyBytes);
  world.connection.send(length);
  return { client, result };
}

const LISTS: Readonly<Record<string, (client: OkapiClient) => Promise<unknown>>> = {
  getChildren: (client) => client.getChildren('/'),
  getChildrenWithStat: (client) => client.getChildrenWithStat('/'),
  getEphemerals: (client) => client.getEphemerals(),
  multi: (client) => client.multi([{ kind: 'setData', path: '/', data: '' }]),
  multiRead: (client) => client.multiRead([{ kind: 'getChildren', path: '/' }]),
};

for (const [name, send] of Object.entries(LISTS)) {
  test(`the reply to ${name} can exceed the limit, up to 128 MiB`, async () => {
    assert.equal(announce(send, 128 << 20).client.state, 'connected');
    const error = name === 'multiRead' ? 'MARSHALLINGERROR' : 'CONNECTIONLOSS';
    await assert.rejects(announce(send, (128 << 20) + 1).result, { name: error });
  });
}

test('the reply to getData cannot exceed the limit', async () => {
  const { result } = announce((client) => client.getData('/'), 2 << 20);
  await assert.rejects(result, { name: 'CONNECTIONLOSS', message: /raise maxReplyBytes/ });
});
