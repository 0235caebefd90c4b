import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import type { NetworkClient } from '../../../../sim/network-client.ts';
import { create, read, remove, setData } from '../../../../support/vectors/requests.ts';

const MINUTE_MS = 60_000;
const CONFIG = { juteMaxBufferBytes: 1000, maxSessionTimeoutMs: 1e9 };

function start(config: object = {}): Promise<InProcessServer> {
  return InProcessServer.start({ config: { ...CONFIG, ...config } });
}

function warnings(server: InProcessServer): string[] {
  return server.log
    .matching('than Java clients accept')
    .map(
      ({ fields }) => `${fields['path']} ${fields['children'] ?? 'data'} ${fields['replyBytes']}`,
    );
}

function gauges(server: InProcessServer): number[] {
  const values = new Map<string, number>();
  server.peer.metrics.dump((name, value) => values.set(name, value));
  return ['long_data_count', 'long_child_list_count'].map((name) => values.get(name) ?? -1);
}

function fill(client: NetworkClient, parent: string, count: number): void {
  client.request(create(parent));
  for (let i = 0; i < count; i++) {
    assert.equal(client.request(create(`${parent}/${1000 + i}`)).err, 0);
  }
}

test('znodes that are too long for Java clients are accepted, served, logged once and counted', async () => {
  const server = await start();
  const client = server.session({ timeOutMs: 1e9 });
  fill(client, '/list', 200);
  client.request(create('/data'));
  assert.equal(client.request(setData('/data', 'x'.repeat(950))).err, 0);
  assert.equal(client.request(read(OpCode.getData, '/data')).body.readBuffer()?.length, 950);
  assert.equal(client.request(read(OpCode.getChildren2, '/list')).body.remaining, 4 + 200 * 8 + 68);
  assert.deepEqual(gauges(server), [1, 1]);

  server.advance(60 * MINUTE_MS);
  assert.deepEqual(warnings(server), ['/data data 1038', '/list 200 1688']);
  for (const { message } of server.log.matching('than Java clients accept')) {
    assert.match(message, /jute\.maxbuffer/);
  }

  client.request(setData('/data', 'short'));
  for (let i = 0; i < 100; i++) client.request(remove(`/list/${1000 + i}`));
  assert.deepEqual(gauges(server), [0, 0]);
});

test('a server warns of existing long lists and data when it starts, and accepts creates below them', async () => {
  const before = await start();
  const client = before.session();
  fill(client, '/list', 200);
  client.request(create('/data', { data: 'x'.repeat(925) }));
  await before.stop();
  const server = await before.restart();
  assert.deepEqual(warnings(server), ['/data data 1013', '/list 200 1688']);
  assert.deepEqual(gauges(server), [1, 1]);
  assert.equal(server.session().request(create('/list/new')).err, 0);
});

test('the warning names only a few znodes when many are too long', async () => {
  const server = await start();
  const client = server.session({ timeOutMs: 1e9 });
  for (let i = 0; i < 25; i++) client.request(create(`/${10 + i}`, { data: 'x'.repeat(930) }));
  server.advance(MINUTE_MS);
  assert.equal(warnings(server).length, 11);
  assert.deepEqual(server.log.matching('further znodes')[0]?.fields, { count: 15 });
});
