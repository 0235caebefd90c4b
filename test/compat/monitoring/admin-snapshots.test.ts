/** The commands `snapshot` and `restore`, between Okapi and Apache ZooKeeper. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestId } from '../../../client/digest-id.ts';
import { connect } from '../../../client/io/connect.ts';
import { Permission } from '../../../protocol/permission.ts';
import { skipWithoutAdminServer, startApache } from '../../support/apache-server.ts';
import { freePort } from '../../support/free-port.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import type { TestServer } from '../../support/test-server.ts';
import { comparableLines } from '../clients/comparable-reply.ts';

const AUTHORIZED = { authorization: 'digest admin:secret' };
/** An ACL that everybody may change authorizes nobody on Okapi. */
const ROOT_ACL = [
  { perms: Permission.ALL, id: { scheme: 'digest', id: digestId('admin', 'secret') } },
  { perms: Permission.ALL & ~Permission.ADMIN, id: { scheme: 'world', id: 'anyone' } },
];

type Running = { readonly server: TestServer; readonly url: string };

async function start(kind: typeof startApache | typeof startOkapi): Promise<Running> {
  const port = await freePort();
  const admin = { 'admin.serverAddress': '127.0.0.1', 'admin.serverPort': `${port}` };
  const server = await kind({ config: { ...admin, 'admin.enableServer': 'true' } });
  const client = await connect(`127.0.0.1:${server.port}`);
  await client.setACL('/', ROOT_ACL);
  await client.close();
  return { server, url: `http://127.0.0.1:${port}/commands` };
}

/** Returns the data of a node; null if it does not exist. */
async function dataOf({ server }: Running, path: string): Promise<string | null> {
  const client = await connect(`127.0.0.1:${server.port}`);
  try {
    if ((await client.exists(path)) === null) return null;
    const { data } = await client.getData(path);
    return Buffer.from(data ?? []).toString();
  } finally {
    await client.close();
  }
}

async function write({ server }: Running, path: string, data: string): Promise<void> {
  const client = await connect(`127.0.0.1:${server.port}`);
  await client.create(path, Buffer.from(data));
  await client.close();
}

/** Returns status and JSON of a reply. */
async function shapeOf(response: Response): Promise<readonly unknown[]> {
  const text = (await response.text()).replace(/"error" : ".*"/, '"error" : <text>');
  const lines = comparableLines(text.replace(/"last_zxid" : \d+/, '"last_zxid" : <integer>'));
  return [response.status, response.headers.get('content-type'), ...lines];
}

test('a snapshot of one server can be restored on the other', {
  skip: skipWithoutAdminServer(),
}, async (t) => {
  const apache = await start(startApache);
  t.after(() => apache.server.stop());
  const okapi = await start(startOkapi);
  t.after(() => okapi.server.stop());
  const both = [apache, okapi] as const;

  const refused = await Promise.all(
    both.map(async ({ url }) => shapeOf(await fetch(`${url}/snap`))),
  );
  assert.deepEqual(refused[1], refused[0]);
  assert.equal(refused[0]![0], 401);

  const files = new Map<Running, ArrayBuffer>();
  for (const [index, running] of both.entries()) {
    await write(running, `/of-${index}`, `data of ${index}`);
    const response = await fetch(`${running.url}/snapshot`, { headers: AUTHORIZED });
    assert.equal(response.status, 200, await response.clone().text());
    assert.equal(response.headers.get('content-type'), 'application/octet-stream');
    assert.match(response.headers.get('last_zxid') ?? '', /^0x[1-9a-f]$/);
    const file = await response.arrayBuffer();
    assert.equal(response.headers.get('snapshot_size'), `${file.byteLength}`);
    files.set(running, file);
  }
  const restored: unknown[] = [];
  for (const [running, other] of [
    [apache, okapi],
    [okapi, apache],
  ] as const) {
    const headers = { ...AUTHORIZED, 'content-type': 'application/octet-stream' };
    const body = files.get(other)!;
    const response = await fetch(`${running.url}/restore?clients_stopped=true`, {
      method: 'POST',
      headers,
      body,
    });
    restored.push(await shapeOf(response));
  }
  assert.deepEqual(restored[1], restored[0]);
  assert.deepEqual(await Promise.all(both.map((it) => dataOf(it, '/of-0'))), [null, 'data of 0']);
  assert.deepEqual(await Promise.all(both.map((it) => dataOf(it, '/of-1'))), ['data of 1', null]);
});
