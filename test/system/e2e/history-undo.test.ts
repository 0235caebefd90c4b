/** `okapi history` and `okapi undo` with real servers, their files and their backups. */

import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { hexText } from '../../../cli/output/value-text.ts';
import { remotePort } from '../../support/admin-token.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { type CliResult, runInProcess, withServer } from '../../support/in-process-cli.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { okapiOutput } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import {
  assertRun,
  BOB,
  createApp,
  ofBob,
  session,
  treeOf,
} from '../../unit/cli/data/history/history-fixtures.ts';

test('after a restart of three members, history names the author, and undo restores', async (t) => {
  const temp = await makeTempDir('history');
  const token = path.join(temp.path, 'token');
  await writeFile(token, 'token-of-this-test\n', { mode: 0o600 });
  const plan = { kind: 'okapi' } as const;
  const config = { 'http.tokenFile': token };
  const ensemble = await Ensemble.make({ 1: plan, 2: plan, 3: plan }, { config });
  t.after(() => Promise.all([ensemble.remove(), temp.remove()]));
  await ensemble.startAll();
  const leader = await ensemble.leader();
  const [used, asked] = ensemble.running.filter((member) => member !== leader);
  const client = await session(t, used!.address, 'bob:pw');
  await createApp(client, '/app');
  const then = await treeOf(client, '/app');
  await client.close();
  const removal = ['rm', '-r', '/app', '--yes', '-s', used!.address, ...BOB];
  await okapiOutput(removal);
  await ensemble.endAll();
  await ensemble.startAll();

  const options = ['-s', asked!.address, ...BOB];
  assert.match(
    await okapiOutput([
      'history',
      '/app/config',
      '--author',
      'bob',
      '--token-file',
      token,
      ...options,
    ]),
    /^\S+ \S+ {2}0x\w+ {2}deleted 5 znodes: \/app and 4 below it {2}by digest:bob \(claimed\) at 127\.0\.0\.1:\d+, session 0x/,
  );
  assert.match(await okapiOutput(['undo', '/app/config', '--yes', ...options]), /created 5 znodes/);
  assert.deepEqual(await treeOf(await session(t, leader.address, 'bob:pw'), '/app'), then);
});

test('a backup has the past, and an undo reads it', async (t) => {
  const server = await startOkapi();
  const servers = `127.0.0.1:${server.port}`;
  const client = await session(t, servers);
  t.after(() => server.stop());
  const run = (line: string) => runInProcess(withServer(line, servers));
  const temp = await makeTempDir('history');
  t.after(() => temp.remove());
  const backup = path.join(temp.path, 'backup');
  await client.create('/b', 'saved');
  const zxid = hexText(client.lastZxidSeen);
  assertRun(await runInProcess(['backup', server.dataDir, backup]), 0, /^/);
  await client.setData('/b', 'later');
  assertRun(
    await runInProcess(['history', '/b', '--from', backup]),
    0,
    /created \/b[\s\S]*ends at/,
  );
  assertRun(await run(`undo /b --from ${backup} --yes`), 1, /changed later/);
  assertRun(await run(`undo /b --to ${zxid} --from ${backup} --yes`), 0, /-later\n +\+saved/);
  assert.equal(String((await client.getData('/b')).data), 'saved');
  await client.delete('/b');
  assertRun(
    await run(`undo /b --missing-since ${zxid} --from ${backup} --yes`),
    0,
    /after the end of the files {2}\/b.*Done: created 1 znode; more can be missing: the files lack/s,
  );
  const { data, stat } = await client.getData('/b');
  assert.deepEqual([String(data), stat.version], ['saved', 3]);
});

test('from another machine, the history says what it needs, and a named user can undo', async (t) => {
  const server = await startOkapi();
  const client = await session(t, `127.0.0.1:${server.port}`, 'bob:pw');
  t.after(() => server.stop());
  const remote = `127.0.0.1:${await remotePort(t, server.port)}`;
  const run = (line: string, ...login: string[]): Promise<CliResult> =>
    runInProcess([...line.split(' '), '--server', remote, ...login]);
  await client.create('/open', 'SECRET');
  for (const path of ['/own', '/own/child']) await client.create(path, 'his', { acl: [ofBob(31)] });
  const [then, zxid] = [await treeOf(client, '/own'), hexText(client.lastZxidSeen)];
  for (const path of ['/open', '/own/child', '/own']) await client.delete(path);

  const remedy = /old values need an administrator.*member's machine, or pass --token-file/;
  for (const line of ['history /open', `get /open --at ${zxid}`, `undo /open --to ${zxid} --yes`]) {
    for (const login of [[], BOB]) {
      const { out, err } = await run(line, ...login);
      assert.match(out + err, remedy, `${line} ${login}`);
      assert.doesNotMatch(out + err, /SECRET/);
    }
  }
  assert.equal(await client.exists('/open'), null);
  assertRun(await run('history -r /', ...BOB), 0, /-his/);
  assertRun(await run(`undo /own --to ${zxid} --yes`, ...BOB), 0, /created 2 znodes/);
  assert.deepEqual(await treeOf(client, '/own'), then);
});

test('beyond history.retainHours, the past and its counters need the token', async (t) => {
  const temp = await makeTempDir('history');
  const [token, backup] = [path.join(temp.path, 'token'), path.join(temp.path, 'backup')];
  await writeFile(token, 'token-of-this-test\n', { mode: 0o600 });
  const config = { 'history.retainHours': '0', 'http.tokenFile': token };
  const server = await startOkapi({ config });
  const client = await session(t, `127.0.0.1:${server.port}`, 'bob:pw');
  t.after(() => Promise.all([server.stop(), temp.remove()]));
  const remote = `127.0.0.1:${await remotePort(t, server.port)}`;
  const run = (line: string): Promise<CliResult> =>
    runInProcess([...line.split(' '), '--server', remote, ...BOB]);
  await client.create('/old', 'SECRET', { acl: [ofBob(31)] });
  const zxid = hexText(client.lastZxidSeen);
  await client.delete('/old');
  assertRun(await runInProcess(['backup', server.dataDir, backup]), 0, /^/);
  assertRun(await run(`get /old --at ${zxid}`), 1, /only administrators see .*retainHours/);
  assertRun(await run(`get /old --at ${zxid} --token-file ${token}`), 0, /SECRET/);
  const undo = `undo /old --from ${backup} --dry-run`;
  assertRun(await run(undo), 0, /the history lacks or hides/);
  const whole = await run(`${undo} --token-file ${token}`);
  assert.deepEqual([whole.exitCode, /lacks or hides/.test(whole.out)], [0, false]);
});

test('after a timestamp from a wrong clock, a time lists zxids, and now stays exact', async (t) => {
  const temp = await makeTempDir('history');
  const [flag, clock] = [path.join(temp.path, 'wrong'), path.join(temp.path, 'clock.cjs')];
  const offset = `require('fs').existsSync(${JSON.stringify(flag)}) ? 1e11 : 0`;
  await writeFile(clock, `const { now } = Date; Date.now = () => now() + (${offset});`);
  const server = await startOkapi({ nodeOptions: ['--require', clock] });
  const address = `127.0.0.1:${server.port}`;
  const client = await session(t, address);
  t.after(() => Promise.all([server.stop(), temp.remove()]));
  const run = (line: string) => runInProcess(withServer(line, address));
  await client.create('/quiet', 'same');
  await writeFile(flag, '');
  await client.create('/unrelated', '');
  await rm(flag);
  await client.create('/app', 'good');
  const then = Date.now();
  // The change must have a later timestamp.
  while (Date.now() <= then) await client.sync('/');
  await client.setData('/app', 'bad');

  const refused = await run(`undo /app --to ${then} --yes`);
  assertRun(refused, 1, /clock was wrong/);
  assertRun(await run('get /app --at now'), 0, /^bad/);
  const headers = { 'okapi-ticket': (await client.httpTicket())! };
  const reply = await fetch(`http://${address}/api/v1/node?path=/app&at=now`, { headers });
  assert.match(await reply.text(), /"text":"bad"/);
  assertRun(await run(`get /quiet --at ${then}`), 0, /^same/);
  assertRun(await run(`history /app --since ${then}`), 0, /created .*clock was wrong/s);
  assertRun(await run(`undo /app --to ${/, or (0x\w+)/.exec(refused.err)![1]} --yes`), 0, /^/);
  assert.equal(String((await client.getData('/app')).data), 'good');
});
