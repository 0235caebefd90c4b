import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import http from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { startServer } from '../../../../cli/testing/index.ts';
import {
  type ConnectOptions,
  CreateMode,
  connect,
  type OkapiClient,
  type SessionState,
} from '../../../../client/index.ts';
import { NOT_SERVING } from '../../../../protocol/admin-words.ts';
import { moduleUrl } from '../../../support/repository.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';
import { until } from '../../../support/until.ts';

const ENTRY = moduleUrl('cli/testing/index').href;

async function open(t: TestContext, options: string | ConnectOptions): Promise<OkapiClient> {
  const client = await connect(options);
  t.after(() => client.close());
  return client;
}

test('a server grants short sessions, takes settings, restarts, and leaves nothing', async (t) => {
  await using server = await startServer({ config: ['extendedTypesEnabled = true'] });
  const [member] = server.members;
  assert.equal(await server.leader(), member);
  assert.equal(
    (await open(t, { servers: server.address, sessionTimeoutMs: 1000 })).sessionTimeoutMs,
    1000,
  );
  const client = await open(t, server.address);
  await client.create('/a', 'kept', { mode: CreateMode.PERSISTENT_WITH_TTL, ttlMs: 600_000 });
  await client.setACL('/a', [{ perms: 31, id: { scheme: 'digest', id: 'other:x' } }]);

  await member!.restart();
  const admin = await open(t, server.address);
  await admin.addAuth('digest', server.superUser);
  assert.equal((await admin.getData('/a')).data?.toString(), 'kept');

  const pid = member!.pid!;
  await Promise.all([server.stop(), server.stop()]);
  assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' });
  assert(!existsSync(path.join(member!.logFile, '../..')));
  await assert.rejects(member!.restart(), /restart failed: the server is stopped/);
  await assert.rejects(server.leader(), /leader failed: the server is stopped/);
});

test('three members lose their leader, connections and a session on demand', async (t) => {
  await using server = await startServer({ members: 3 });
  const client = await open(t, server.address);
  await client.create('/mine', null, { mode: CreateMode.EPHEMERAL });

  const states: SessionState[] = [];
  client.onState((state) => states.push(state));
  await server.dropConnections();
  assert.equal(states[0], 'disconnected');
  assert.notEqual(await client.exists('/mine'), null);

  const killed = await server.killLeader();
  assert.equal(killed.pid, null);
  assert.notEqual(await server.leader(), killed);
  await killed.restart();
  const observer = await open(t, killed.address);
  assert.notEqual(await observer.exists('/mine'), null);

  await server.expireSession(client);
  assert.equal(client.state, 'expired');
  await observer.sync('/');
  assert.equal(await observer.exists('/mine'), null);
  await assert.rejects(server.expireSession(client), /there is no session 0x/);

  const reopening = await open(t, { servers: server.address, reopenSession: true });
  await reopening.create('/mine', null, { mode: CreateMode.EPHEMERAL });
  await server.expireSession(reopening);
  assert.equal(await reopening.exists('/mine'), null);

  const first = await server.killLeader();
  const second = await server.killLeader();
  await assert.rejects(server.leader(), /no majority of the members runs/);
  await Promise.all(server.members.map((member) => member.kill()));
  await first.restart();
  await second.restart();
  assert([first, second].includes(await server.leader()));
});

test('a session is ended although the first attempt meets a member that does not serve', async (t) => {
  await using server = await startServer();
  const client = await open(t, server.address);
  await client.create('/mine', null, { mode: CreateMode.EPHEMERAL });
  const observer = await open(t, server.address);

  const refuser = http.createServer((_, reply) =>
    reply.end(JSON.stringify({ error: NOT_SERVING })),
  );
  await once(refuser.listen(0, '127.0.0.1'), 'listening');
  t.after(() => refuser.close());
  const { port } = refuser.address() as net.AddressInfo;
  const request = t.mock.method(
    http,
    'request',
    (options: http.RequestOptions, onReply: () => void) => {
      request.mock.restore();
      syncBuiltinESMExports();
      assert.match(options.path!, /end_session/);
      const createConnection = () => net.connect(port, '127.0.0.1');
      return http.request({ ...options, createConnection }, onReply);
    },
  );
  syncBuiltinESMExports();

  await server.expireSession(client.session!.id);
  assert.equal(request.mock.callCount(), 1);
  assert.equal(await observer.exists('/mine'), null);
});

test('a server that rejects a setting gives its reason', async () => {
  await assert.rejects(startServer({ config: { tickTime: 'fast' } }), /tickTime=fast/);
});

for (const [how, ending] of [
  ['has nothing more to do', ''],
  ['calls exit', 'process.exit();'],
  ['is killed', "process.kill(process.pid, 'SIGKILL');"],
] as const) {
  test(`no file remains, and nothing is printed, if a program without stop ${how}`, async (t) => {
    const temp = await makeTempDir('start-server');
    t.after(() => temp.remove());
    const program = `const { startServer } = await import('${ENTRY}');
      console.log(String((await startServer()).members[0].pid)); ${ending}`;
    const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
      env: { ...process.env, TMPDIR: temp.path },
    });
    const [out, err] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'exit'),
    ]);
    assert.match(out, /^\d+\n$/);
    assert.equal(err, '');
    if (how === 'is killed')
      await until(
        async () => (await readdir(temp.path)).length === 0,
        () => 'the directory remains',
      );
    assert.deepEqual(await readdir(temp.path), []);
    const commandLine = () => readFile(`/proc/${out.trim()}/cmdline`, 'utf8').catch(() => '');
    await until(
      async () => (await commandLine()) === '',
      () => 'the server still runs',
    );
  });
}
