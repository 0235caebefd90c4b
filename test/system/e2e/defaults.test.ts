/** What a server without any setup offers to the people on its machine, and to others. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { type TestContext, test } from 'node:test';
import { ChildHandle } from '../../support/child-handle.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { freePort } from '../../support/free-port.ts';
import { skipWithoutAddresses } from '../../support/loopback.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { needsPosix } from '../../support/platform.ts';
import { okapiOutput, runOkapi } from '../../support/run-okapi.ts';
import { makeFolder } from '../../support/temp-dir.ts';

const NOBODY = 65_534;

/** Starts `okapi server` without a file. */
async function quickStart(t: TestContext, ...options: string[]) {
  const [cwd, port] = [makeFolder('defaults'), await freePort()];
  const args = [OKAPI_MAIN, 'server', `-DclientPort=${port}`, ...options];
  const server = new ChildHandle(spawn(process.execPath, args, { cwd }));
  t.after(() => server.end());
  await server.untilLog(options.includes('--log=text') ? /Ctrl-C stops it/ : /"serving clients"/);
  const okapi = (...words: string[]): Promise<string> =>
    okapiOutput(words, { cwd, env: { OKAPI_SERVER: `localhost:${port}` } });
  const token = readFileSync(`${cwd}/data/admin.token`, 'utf8').trim();
  return { cwd, port, server, okapi, token };
}

test('the quick start serves only 127.0.0.1, without a warning, unless -D says otherwise', async (t) => {
  const skip = await skipWithoutAddresses('127.0.0.2');
  if (skip) return t.skip(skip);
  const local = await quickStart(t, '--log=text');
  assert.doesNotMatch(local.server.log, / warn /);
  await local.okapi('create', '/hello');
  await assert.rejects(once(connect(local.port, '127.0.0.2'), 'connect'), /ECONNREFUSED/);
  const other = await quickStart(t, '-DclientPortAddress=127.0.0.2');
  await other.okapi('create', '/hello', '-s', `127.0.0.2:${other.port}`);
});

test('only the text of the quick start has a login link, and no output has the token', async (t) => {
  const [text, json] = [await quickStart(t, '--log=text'), await quickStart(t)];
  assert.match(text.server.log, /^The console is at http:\/\/127\.0\.0\.1:\d+\/ui\/#ticket=\S+$/m);
  for (const { server, okapi, token } of [text, json]) {
    assert.equal(await okapi('token'), `${token}\n`);
    assert.equal(server.log.includes(token), false);
  }
  assert.doesNotMatch(json.server.log, /ticket=/);
  const headers = { 'okapi-ticket': /#ticket=(\S+)/.exec(text.server.log)![1]! };
  assert.equal((await fetch(`http://127.0.0.1:${text.port}/api/v1/me`, { headers })).status, 401);
  const port = String(await freePort());
  const args = [OKAPI_MAIN, 'server', '--log=text', '-DclientPortAddress=127.0.0.1', port];
  const configured = new ChildHandle(spawn(process.execPath, [...args, makeFolder('data')]));
  t.after(() => configured.end());
  await configured.untilLog(/Ctrl-C stops it/);
  assert.doesNotMatch(configured.log, /ticket=/);
});

test('a link is printed into the pipe of npm start, but not beyond loopback', {
  skip: needsPosix('the short form of an address'),
}, async (t) => {
  const printed = async (...options: string[]): Promise<string> => {
    const args = [OKAPI_MAIN, 'server', `-DclientPort=${await freePort()}`, ...options];
    const env = { ...process.env, npm_lifecycle_event: 'start' };
    const server = new ChildHandle(spawn(process.execPath, args, { cwd: makeFolder('link'), env }));
    t.after(() => server.end());
    await server.untilLog(/Ctrl-C stops it/);
    await server.end();
    return /^The console is at (\S+)$/m.exec(server.log)![1]!;
  };
  assert.match(await printed(), /\/ui\/#ticket=/);
  // The server does not resolve this short form, so it counts as reachable, but opens no port.
  assert.match(await printed('-DclientPortAddress=127.1'), /\/ui\/$/);
});

test('commands administer each member of an ensemble without credentials', async (t) => {
  const kind = 'okapi';
  const config = { '4lw.commands.whitelist': 'srvr', 'admin.snapshot.enabled': 'true' };
  const ensemble = await Ensemble.make({ 1: { kind }, 2: { kind }, 3: { kind } }, { config });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const okapi = (...words: string[]) => okapiOutput([...words, '-s', ensemble.connectString]);
  await okapi('create', '/a', 'gone');
  await okapi('rm', '/a');
  assert.match(await okapi('history', '/a'), / by 127\.0\.0\.1:.*\n *-gone/);
  await okapi('undo', '/a', '--yes');
  await okapi('backup', `${makeFolder('backup')}/b`);
  assert.doesNotMatch(await okapi('top'), /not shown/);
  await okapiOutput(['drain', '-s', ensemble.member(2).address]);
});

test('another user is told which file has the token', {
  skip: process.getuid?.() !== 0 && 'needs root',
}, async (t) => {
  const { cwd, port } = await quickStart(t);
  const backup = makeFolder('backup');
  chmodSync(backup, 0o777);
  const asNobody = (args: readonly string[]) =>
    spawnSync(process.execPath, [OKAPI_MAIN, ...args], { uid: NOBODY, gid: NOBODY, cwd: '/' });
  if (asNobody(['version']).status !== 0) return t.skip('other users cannot run this build');
  for (const words of [['token'], ['drain'], ['backup', backup], ['history', '/']]) {
    const { status, stderr } = asNobody([...words, '-s', `127.0.0.1:${port}`]);
    assert.equal(status, 1, words[0]);
    assert.ok(String(stderr).includes(`read ${cwd}/data/admin.token; use sudo`), String(stderr));
  }
});

test('under any umask, other users get no access to what servers and commands write', {
  skip: needsPosix('file modes'),
}, async (t) => {
  const umask = process.umask(0);
  t.after(() => void process.umask(umask));
  const { cwd, port, server, okapi } = await quickStart(t, '-Daudit.enable=true', '-Dlog.dir=log');
  await okapi('create', '/a');
  await okapi('backup', 'backups/one', '-s', `127.0.0.1:${port}`);
  await okapi('backup', 'data', 'backups/two');
  await okapi('snapshot', 'save', 'saved/one');
  await server.kill('SIGTERM');
  await okapi('snapshot', 'export', 'data', 'exported/one');
  await okapi('restore', 'backups/one', 'restored/one');
  const names = readdirSync(cwd, { recursive: true, encoding: 'utf8' });
  assert.ok(names.includes('data/version-2/checkpoint/lock.mdb'), names.join());
  assert.ok(names.includes('log/zookeeper_audit.log'), names.join());
  const open = names.filter((name) => {
    const stats = statSync(`${cwd}/${name}`);
    return (stats.mode & (stats.isDirectory() ? 0o027 : 0o137)) !== 0;
  });
  assert.deepEqual(open, []);

  const findings = async (): Promise<string> =>
    (await runOkapi(['doctor', 'data'], { cwd })).stdout;
  assert.doesNotMatch(await findings(), /every user/);
  for (const name of names.filter((it) => it.startsWith('data')))
    chmodSync(`${cwd}/${name}`, 0o755);
  assert.match(await findings(), /every user .* the data in \S*data; chmod -R o= \S*version-2/);
  assert.match(await findings(), /every user .*admin\.token; .*okapi token --rotate/);
  chmodSync(`${cwd}/data`, 0o750);
  assert.doesNotMatch(await findings(), /every user/);
});
