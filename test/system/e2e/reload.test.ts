/** SIGHUP and `liveConfigFile` on real servers. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFile, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { get, request } from 'node:http';
import { type TestContext, test } from 'node:test';
import { adminHeaders, adminToken } from '../../support/admin-token.ts';
import { ApiCaller } from '../../support/api-caller.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { runInProcess } from '../../support/in-process-cli.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import type { Config, TestServer } from '../../support/test-server.ts';
import { until } from '../../support/until.ts';
import { create } from '../../support/vectors/requests.ts';
import { WireSession } from '../../support/wire-client.ts';

async function start(t: TestContext, config: Config = {}): Promise<TestServer> {
  const server = await startOkapi({ config });
  t.after(() => server.stop());
  return server;
}

/** Sets keys, or removes those with null, and returns what the server logs about the reload. */
async function reload(server: TestServer, keys: Record<string, string | null>): Promise<string> {
  const kept = (await readFile(server.configFile, 'utf8'))
    .split('\n')
    .filter((line) => !(line.split('=')[0]! in keys));
  const added = Object.entries(keys).flatMap(([key, it]) => (it === null ? [] : `${key}=${it}`));
  await writeFile(server.configFile, [...kept, ...added, ''].join('\n'));
  const from = server.log().length;
  await server.kill('SIGHUP');
  await until(() => /reload(ed)? the configuration/.test(server.log().slice(from)), server.log);
  return server.log().slice(from);
}

async function untilStatus(servers: string, wanted: RegExp | null): Promise<void> {
  let out = '';
  const isSo = async (): Promise<boolean> => {
    const result = await runInProcess(`status ${servers}`);
    out = result.out;
    return result.exitCode === 0 && (wanted?.test(out) ?? !/warning/.test(out));
  };
  await until(isSo, () => out);
}

test('an ensemble enforces a quota after a reload, with the same leader and connections', async (t) => {
  const kind = 'okapi';
  const config = { reconfigEnabled: 'true' };
  const ensemble = await Ensemble.make({ 1: { kind }, 2: { kind }, 3: { kind } }, { config });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const { leader, others } = await ensemble.whenWhole();
  const all = ensemble.connectString;
  const session = await WireSession.open({ port: others[0]!.ports.client });
  t.after(() => session.disconnect());
  await session.get(create('/team'));

  await appendFile(leader.server.configFile, 'enforceQuota=true\n');
  await untilStatus(all, /differs from what it runs in enforceQuota; reload it/);
  assert.match(await reload(leader.server, {}), /"changed":\["enforceQuota: default -> true"\]/);
  await untilStatus(all, /enforceQuota .* must be equal on all members/);
  for (const { server } of others) await reload(server, { enforceQuota: 'true' });
  await untilStatus(all, null);

  assert.equal((await runInProcess(`quota set /team --hard-count 2 -s ${all}`)).exitCode, 0);
  const errors = [await session.ask(create('/team/a')), await session.ask(create('/team/b'))];
  assert.deepEqual(
    errors.map(({ err }) => err),
    [0, -125],
  );
  assert.equal(await ensemble.leader(), leader);
});

test('a reload names what needs a restart, and an invalid file changes nothing', async (t) => {
  const server = await start(t, { '4lw.commands.whitelist': 'conf' });
  const address = `127.0.0.1:${server.port}`;
  const conf = () => fourLetterWord(server.port, 'conf');
  await reload(server, { maxClientCnxns: '70', tickTime: '1234' });
  assert.match(await conf(), /^tickTime=3000\nmaxClientCnxns=70\n/m);
  await until(() => /"needsRestart":\["tickTime: default -> 1234"\]/.test(server.log()));
  await untilStatus(address, /differs from what it runs in tickTime; restart it/);

  for (const [key, value, reason] of [
    ['http.anonymous', 'maybe', /zoo\.cfg:\d+: http\.anonymous=maybe/],
    ['http.tokenFile', '/no/such/file', /cannot use http\.tokenFile=.*does not exist/],
  ] as const) {
    assert.match(await reload(server, { maxClientCnxns: '80', [key]: value }), reason);
    assert.match(await conf(), /^maxClientCnxns=70$/m);
    await untilStatus(address, /is invalid, and the server would not start again/);
    const checked = await runOkapi(['server', server.configFile, '--check']);
    assert.deepEqual([checked.exitCode, reason.test(checked.stderr)], [2, true]);
    await reload(server, { maxClientCnxns: '70', [key]: null });
  }

  assert.equal((await runOkapi(['server', server.configFile, '--check'])).exitCode, 0);
  await reload(server, { maxClientCnxs: '10' });
  await untilStatus(address, /has an unknown key; run okapi server zoo\.cfg --check/);
  await reload(server, { maxClientCnxs: null, tickTime: null, '4lw.commands.whitelist': 'ruok' });
  await untilStatus(address, null);
  assert.match(await conf(), /not executed/);
});

/** Opens a stream of events. `isOpen` resolves with whether it delivers one more change. */
async function openStream(t: TestContext, server: TestServer, caller: ApiCaller) {
  const stop = new AbortController();
  t.after(() => stop.abort());
  const lines = caller.lines<{ kind: string }>('events', { path: '/' }, stop.signal);
  await lines.next();
  return async (): Promise<boolean> => {
    await runInProcess(`create /n- --sequential -s 127.0.0.1:${server.port}`);
    return lines.next().then(
      ({ done }) => !done,
      () => false,
    );
  };
}

test('tightened access ends the streams and logins that it affects, and no others', async (t) => {
  const server = await start(t, { 'http.anonymous': 'true' });
  const { port } = server;
  const [ofNobody, ofUser, ofAdmin] = [
    await openStream(t, server, new ApiCaller(port, null, 'none')),
    await openStream(t, server, new ApiCaller(port, 'ann:secret', 'none')),
    await openStream(t, server, new ApiCaller(port)),
  ];
  const login = await adminHeaders(port, 'ann:secret');
  const statusOf = async (route: string, headers: Record<string, string>): Promise<number> =>
    (await fetch(`http://127.0.0.1:${port}/${route}`, { headers })).status;

  assert.doesNotMatch(await reload(server, { 'http.ipAcls': 'true' }), /endedRequests/);
  assert.match(await reload(server, { 'http.anonymous': null }), /"endedRequests":2/);
  assert.deepEqual([await ofNobody(), await ofUser(), await ofAdmin()], [false, false, true]);
  assert.equal(await statusOf('api/v1/me', login), 200);

  await reload(server, { 'http.history': 'false' });
  assert.equal(await statusOf('api/v1/history?path=/', login), 403);
  assert.match(await reload(server, { 'http.console': 'false' }), /"endedRequests":1/);
  assert.equal(await statusOf('ui/', {}), 404);
  await reload(server, { 'http.console': null });
  assert.deepEqual([await statusOf('ui/', {}), await statusOf('api/v1/me', login)], [200, 401]);
});

test('a reload changes the token file and the allowed host names', async (t) => {
  const server = await start(t);
  const { port } = server;
  const statusWith = (token: string, host = 'localhost'): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      const headers = { authorization: `Bearer ${token}`, host };
      get({ host: '127.0.0.1', port, path: '/settings', headers }, (reply) => {
        resolve(reply.resume().statusCode);
      }).on('error', reject);
    });
  const generated = await adminToken(port);
  const isOpen = await openStream(t, server, new ApiCaller(port, 'ann:secret'));
  const [file, own] = [`${makeFolder('token')}/token`, 'a'.repeat(64)];
  await writeFile(file, own);
  assert.equal(await statusWith(generated, 'zk.example.org'), 403);

  await reload(server, { 'http.tokenFile': file, 'http.allowedHosts': '.example.org' });
  assert.equal(await isOpen(), false);
  assert.equal(await adminToken(port), own);
  assert.deepEqual(
    [await statusWith(generated), await statusWith(own, 'zk.example.org')],
    [401, 200],
  );

  await reload(server, { 'http.tokenFile': null });
  assert.deepEqual([await statusWith(await adminToken(port)), await statusWith(own)], [200, 401]);
});

test('a reload cuts a request whose token was replaced in its file', async (t) => {
  const file = `${makeFolder('token')}/token`;
  await writeFile(file, 'a'.repeat(64));
  const server = await start(t, { 'http.tokenFile': file });
  // A body that never ends keeps the request running, and nothing else checks it meanwhile.
  const headers = {
    ...(await adminHeaders(server.port)),
    'content-type': 'application/json',
    expect: '100-continue',
  };
  const upload = request({
    host: '127.0.0.1',
    port: server.port,
    method: 'POST',
    path: '/api/v1/import',
    headers,
  });
  const ended = once(upload, 'error');
  await once(upload, 'continue');
  assert.doesNotMatch(await reload(server, {}), /endedRequests/);
  await writeFile(file, 'b'.repeat(64));
  assert.match(await reload(server, {}), /"endedRequests":1/);
  await ended;
});

test('the advice of the console drops a warning that a reload has settled', async (t) => {
  const server = await start(t, { '4lw.commands.whitelist': 'conff' });
  const advice = async () => JSON.stringify(await new ApiCaller(server.port).get('advice', {}));
  assert.match(await advice(), /conff/);
  await reload(server, { '4lw.commands.whitelist': 'conf' });
  await until(async () => !/conff/.test(await advice()));
});

test('members that give up http.tokenFile share a generated token', async (t) => {
  const file = `${makeFolder('token')}/token`;
  await writeFile(file, 'a'.repeat(64));
  const kind = 'okapi';
  const config = { 'http.tokenFile': file };
  const ensemble = await Ensemble.make({ 1: { kind }, 2: { kind }, 3: { kind } }, { config });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const { leader, others } = await ensemble.whenWhole();
  for (const { server } of [others[0]!, leader, others[1]!]) {
    await reload(server, { 'http.tokenFile': null });
  }
  const tokens = () => Promise.all(ensemble.all.map(({ ports }) => adminToken(ports.client)));
  await until(async () => new Set(await tokens()).size === 1);
  assert.match((await tokens())[0]!, /^okapi1\./);
});

test('a server applies liveConfigFile without a signal, and keeps its values if it disappears', async (t) => {
  const file = `${makeFolder('live')}/live.cfg`;
  await writeFile(file, 'maxClientCnxns=11\n');
  const server = await start(t, { liveConfigFile: file, maxClientCnxns: '60' });
  const limit = async () =>
    /^maxClientCnxns=(\d+)$/m.exec(await fourLetterWord(server.port, 'conf'))![1];
  assert.equal(await limit(), '11');
  await writeFile(`${file}.new`, 'maxClientCnxns=12\n');
  await rename(`${file}.new`, file);
  await until(async () => (await limit()) === '12');
  await rm(file);
  await until(() => /the configuration is invalid/.test(server.log()));
  assert.equal(await limit(), '12');
  await writeFile(file, '');
  await until(async () => (await limit()) === '60');
});
