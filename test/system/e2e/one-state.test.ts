/** Exports, downloads and copies of a subtree that a client keeps changing. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { CreateMode, connect, type OkapiClient, Permission } from '../../../client/index.ts';
import { speaksHttp } from '../../../server/ops/http/first-bytes.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { APACHE, OKAPI, type Target } from '../../support/targets.ts';

const WALKED = /the znodes were read one by one, so they can mix several states/;
const READ_ONLY = [{ perms: Permission.READ, id: { scheme: 'world', id: 'anyone' } }];
/** Enough for a walk of several rounds. */
const FILLERS = 1500;

/** Starts a server on which `/app/a` and `/app/z` are always equal, and a child keeps moving. */
async function startBusy(t: TestContext, config: Record<string, string> = {}, target = OKAPI) {
  const { port } = await target.start(t, { config });
  const client = await connect(`127.0.0.1:${port}`);
  for (const path of ['/app', '/app/a', '/app/n', '/app/z', '/app/z/0'])
    await client.create(path, '0');
  const names = Array.from({ length: FILLERS }, (_, i) => `/app/n/${i}`);
  await client.multi(names.map((path) => ({ kind: 'create', path, data: 'x', acl: READ_ONLY })));
  let isRunning = true;
  const writing = (async () => {
    for (let n = 1; isRunning; n++) {
      await client.multi([
        { kind: 'setData', path: '/app/a', data: `${n}` },
        { kind: 'setData', path: '/app/z', data: `${n}` },
        { kind: 'delete', path: `/app/z/${n - 1}` },
        { kind: 'create', path: `/app/z/${n}`, data: `${n}` },
      ]);
    }
  })();
  const stop = async (): Promise<void> => {
    isRunning = false;
    await writing.finally(() => client.close());
  };
  return { port, client, stop };
}

async function whileBusy(
  t: TestContext,
  { config, target }: { config?: Record<string, string>; target?: Target },
  work: (port: number, client: OkapiClient) => Promise<void>,
): Promise<void> {
  const { port, client, stop } = await startBusy(t, config, target);
  await work(port, client).finally(stop);
}

function okapi(port: number | string, line: string, env: Record<string, string> = {}) {
  return runOkapi([...line.split(' '), '-s', `127.0.0.1:${port}`], { env });
}

function assertOneState(file: string, top = '/app'): void {
  const lines = file.match(/.+/g)!.map((it) => JSON.parse(it));
  const values = new Map(lines.map((it) => [it.path, it.value?.text]));
  const n = values.get(`${top}/a`);
  assert(Number(n) > 0, n);
  assert.deepEqual([values.get(`${top}/z`), values.get(`${top}/z/${n}`)], [n, n]);
  assert.deepEqual(lines.at(-1), { end: true, count: FILLERS + 5, denied: 0 });
}

/** Starts a proxy that passes sessions, and leaves each HTTP connection to `onHttp`. */
async function startProxy(
  t: TestContext,
  port: number,
  onHttp: (front: Socket, back: Socket) => void,
): Promise<number> {
  const proxy = createServer((front) => {
    const back = createConnection(port, '127.0.0.1');
    for (const it of [front, back]) it.on('error', () => {}).on('close', () => front.end());
    t.after(() => [front, back].map((it) => it.destroy()));
    front.once('data', (first: Buffer) => {
      back.write(first);
      front.pipe(back);
      if (speaksHttp(first) === true) onHttp(front, back);
      else back.pipe(front);
    });
  });
  t.after(() => proxy.close());
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return (proxy.address() as AddressInfo).port;
}

for (const config of [{}, { 'http.history': 'false', 'http.console': 'false' }]) {
  test(`export and cp read one state, with ${JSON.stringify(config)}`, (t) =>
    whileBusy(t, { config }, async (port) => {
      const exported = await okapi(port, 'export /app');
      assert.deepEqual([exported.exitCode, exported.stderr], [0, '']);
      assertOneState(exported.stdout);
      assertOneState((await okapi(`${port}/app`, 'export /')).stdout, '');

      const copied = await okapi(port, 'cp -r /app /copy');
      assert.equal(copied.exitCode, 0, copied.stderr);
      assert.match(copied.stderr, /clients wrote to the source during the copy/);
      assert.doesNotMatch(copied.stderr, WALKED);
      assertOneState((await okapi(port, 'export /copy')).stdout, '/copy');

      const moved = await okapi(port, 'mv /app /moved');
      assert.equal(moved.exitCode, 1);
      assert.match(moved.stderr, /it has changed meanwhile/);
    }));
}

test('the download and the copy of the console read one state', (t) =>
  whileBusy(t, { config: { 'http.history': 'false' } }, async (port, client) => {
    const headers = { 'okapi-ticket': (await client.httpTicket())! };
    const api = `http://127.0.0.1:${port}/api/v1`;
    const download = async (path: string) =>
      (await fetch(`${api}/download?path=${path}`, { headers })).text();
    assertOneState(await download('/app'));
    const reply = await fetch(`${api}/copy`, {
      method: 'POST',
      headers: { ...headers, 'content-type': 'application/json' },
      body: JSON.stringify({ from: '/app', to: '/copy' }),
    });
    assert.equal(reply.status, 200, await reply.text());
    assertOneState(await download('/copy'), '/copy');
  }));

test('a transfer that is cut off begins again', (t) =>
  whileBusy(t, {}, async (port) => {
    let count = 0;
    const proxy = await startProxy(t, port, (front, back) => {
      if (count++ > 0) back.pipe(front);
      else back.once('data', (bytes: Buffer) => front.end(bytes.subarray(0, 2000)));
    });
    const { exitCode, stdout, stderr } = await okapi(proxy, 'export /app');
    assert.deepEqual([exitCode, stderr, count], [0, '', 2]);
    assertOneState(stdout);
  }));

test('a large state is also read without a temporary directory', (t) =>
  whileBusy(t, {}, async (port, client) => {
    for (let i = 0; i < 10; i++) {
      await client.delete(`/app/n/${i}`);
      await client.create(`/app/n/${i}`, 'x'.repeat(1_000_000));
    }
    for (const env of [{}, { TMPDIR: '/no/such/directory' }]) {
      const { exitCode, stdout, stderr } = await okapi(port, 'export /app', env);
      assert.deepEqual([exitCode, stderr], [0, '']);
      assertOneState(stdout);
    }
  }));

test('a state has the rights of its session, and needs a session', async (t) => {
  const { port } = await OKAPI.start(t);
  const owner = await connect(`127.0.0.1:${port}`);
  t.after(() => owner.close());
  await owner.addAuth('digest', 'ann:secret');
  const own = [{ perms: Permission.ALL, id: { scheme: 'auth', id: '' } }];
  await owner.create('/app');
  await owner.create('/app/own', 'SECRET', { acl: own });
  await owner.create('/app/shown', '', { acl: [...own, ...READ_ONLY], mode: CreateMode.CONTAINER });
  const ofOwner = await okapi(port, 'export /app --auth digest:ann:secret');
  assert.deepEqual([ofOwner.exitCode, ofOwner.stderr], [0, '']);
  assert.match(ofOwner.stdout, /SECRET.*"container":true/s);
  const ofOther = await okapi(port, 'export /app');
  assert.equal(ofOther.exitCode, 1);
  assert.match(ofOther.stdout, /"ann:x".*"count":2,"denied":1/s);
  assert.doesNotMatch(ofOther.stdout, /SECRET/);
  const headers = { authorization: 'digest ann:secret' };
  const reply = await fetch(`http://127.0.0.1:${port}/api/v1/subtree?path=/app`, { headers });
  assert.equal(reply.status, 401, await reply.text());
});

async function assertWalks(port: number, why: RegExp): Promise<void> {
  for (const line of ['export /app', 'cp -r /app/n /copy']) {
    const { exitCode, stdout, stderr } = await okapi(port, line);
    assert.equal(exitCode, 0, stderr);
    assert.match(stderr, WALKED);
    assert.match(stderr, why);
    assert.match(stdout, line.startsWith('export') ? /"consistent":false}\n$/ : /1,501 created/);
  }
}

test('without HTTP, export and cp walk, and say so', (t) =>
  whileBusy(t, { config: { 'http.enabled': 'false' } }, (port) =>
    assertWalks(port, /http\.enabled=false/),
  ));

test('behind a proxy that passes no HTTP, they walk, and say so', (t) =>
  whileBusy(t, {}, async (port) =>
    assertWalks(await startProxy(t, port, (front) => front.destroy()), /cannot ask/),
  ));

test('with Apache ZooKeeper, they walk, and say so', { skip: APACHE.skip }, (t) =>
  whileBusy(t, { target: APACHE }, (port) => assertWalks(port, /only Okapi after 0\.5\.0/)),
);
