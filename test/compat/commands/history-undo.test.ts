/** `okapi history`, `--at` and `okapi undo` with Apache ZooKeeper. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hexText } from '../../../cli/output/value-text.ts';
import { adminHeaders } from '../../support/admin-token.ts';
import {
  findDebianApache,
  skipWithout,
  skipWithoutApache,
  startApache,
} from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { runInProcess } from '../../support/in-process-cli.ts';
import {
  assertRun,
  BOB,
  createApp,
  deleteTree,
  session,
  treeOf,
} from '../../unit/cli/data/history/history-fixtures.ts';

test('with --from, they work on a running Apache ZooKeeper', {
  skip: skipWithoutApache(),
}, async (t) => {
  const server = await startApache({});
  const servers = `127.0.0.1:${server.port}`;
  const client = await session(t, servers, 'bob:pw');
  t.after(() => server.stop());
  await createApp(client, '/app');
  const then = await treeOf(client, '/app');
  const zxid = hexText(client.lastZxidSeen);
  await client.setData('/app/config', 'a=1\nb=3\n');
  const later = await treeOf(client, '/app');
  await deleteTree(client, '/app');
  const from = ['--from', server.dataDir];
  const options = ['-s', servers, ...BOB, '--yes'];
  assertRun(await runInProcess(['undo', '/app', ...options]), 1, /Apache ZooKeeper.*--from/);
  const history = await runInProcess(['history', '/app/config', ...from]);
  assertRun(history, 0, /deleted 5 znodes.*client unknown[\s\S]*-b=2\n +\+b=3/);
  assert.equal(
    (await runInProcess(['get', '/app/config', '--at', zxid, ...from])).bytes.toString(),
    'a=1\nb=2\n',
  );
  assertRun(await runInProcess(['undo', '/app', ...from, ...options]), 0, /Not atomic/);
  assert.deepEqual(await treeOf(client, '/app'), later);
  assertRun(
    await runInProcess(['undo', '/app', '--to', zxid, ...from, ...options]),
    0,
    /changed 1 znode/,
  );
  assert.deepEqual(await treeOf(client, '/app'), then);
});

test('a member of Apache 3.8.0 applies what the console puts back', {
  skip: skipWithout(findDebianApache()),
}, async (t) => {
  const ensemble = await Ensemble.make({ 1: { kind: 'apache 3.8' }, 2: { kind: 'okapi' } });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const { address } = ensemble.member(2);
  const client = await session(t, address, 'bob:pw');
  await createApp(client, '/app');
  await client.setData('/app', 'has a version');
  const [then, to] = [await treeOf(client, '/app'), hexText(client.lastZxidSeen)];
  await deleteTree(client, '/app');
  const login = await adminHeaders(ensemble.member(2).ports.client, 'bob:pw');
  const headers = { 'content-type': 'application/json', ...login };
  const post = async (route: string, body: object): Promise<string> => {
    const init = { method: 'POST', headers, body: JSON.stringify(body) };
    return (await fetch(`http://${address}/api/v1/${route}`, init)).text();
  };
  const { target, fingerprint } = JSON.parse(await post('undo/plan', { path: '/app', to }));
  assert.match(await post('undo', { ...target, fingerprint }), /"kind":"done"/);
  const ofApache = await session(t, ensemble.member(1).address, 'bob:pw');
  assert.deepEqual(await treeOf(ofApache, '/app'), then);
});
