/** `okapi top`, `okapi clients` and `okapi blame`, with three members and with Apache ZooKeeper. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { connect } from '../../client/io/connect.ts';
import type { OkapiClient } from '../../client/okapi-client.ts';
import { CreateMode } from '../../protocol/create-mode.ts';
import { int64ToHex } from '../../protocol/int64.ts';
import { skipWithoutApache } from '../support/apache-server.ts';
import { Ensemble } from '../support/ensemble.ts';
import { OKAPI_MAIN, startOkapi } from '../support/okapi-server.ts';
import { type ProgramResult, runProgram, skipUnless } from '../support/program.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { TemporaryRun } from '../support/temporary-run.ts';
import { until } from '../support/until.ts';

const PYTHON = '/usr/bin/python3';
const SCREEN = path.resolve(import.meta.dirname, '../../../test/interop/python/screen_session.py');
const HOSTILE_USER = 'eve\u001b[2J\n';
const KAZOO_LOCK = `
import sys
from kazoo.client import KazooClient
client = KazooClient(sys.argv[1]); client.start()
with client.Lock('/kazoo'): print(hex(client.client_id[0]), flush=True); sys.stdin.read()`;

async function okapi(env: Record<string, string>, ...args: string[]): Promise<ProgramResult> {
  const program = { command: process.execPath, args: [OKAPI_MAIN, ...args], env };
  const result = await runProgram({ ...program, timeoutMs: 60_000 });
  assert.equal(result.exitCode, 0, result.stdout + result.stderr);
  return result;
}

function sessionOf(client: OkapiClient): string {
  return `0x${int64ToHex(client.session!.id)}`;
}

/** Queues the clients as Curator does, with names whose order is the reverse of the queue. */
async function queueUp(clients: readonly OkapiClient[]): Promise<void> {
  await clients[0]!.create('/lock');
  for (const [at, client] of clients.entries()) {
    await client.create(`/lock/_c_${9 - at}-lock-`, null, {
      mode: CreateMode.EPHEMERAL_SEQUENTIAL,
    });
  }
}

/** Reads a znode a hundred times a second, until the test ends. */
function keepReading(t: TestContext, client: OkapiClient, znode: string): void {
  const timer = setInterval(() => void client.exists(znode).catch(() => null), 10);
  t.after(() => clearInterval(timer));
}

describe('with three members', () => {
  let run: TemporaryRun;
  let env: Record<string, string>;
  let servers: string[];
  const clients: OkapiClient[] = [];
  before(async () => {
    run = new TemporaryRun(['--members', '3', '--first-port', '0']);
    env = await run.environment();
    servers = (await run.printed(/clients at (\S+)/)).split(',');
    for (const [at, user] of ['ann', 'bob', HOSTILE_USER].entries()) {
      clients.push(await connect({ servers: servers[at]! }));
      await clients[at]!.addAuth('digest', `${user}:secret`);
    }
    await queueUp(clients);
    await clients[1]!.setData('/lock', 'x');
    await clients[2]!.sync('/lock');
    await clients[2]!.getChildren('/lock', { watch: () => {} });
  });
  after(async () => {
    await Promise.all(clients.map((client) => client.close()));
    await run.stop();
  });

  it('top counts none of its own requests, with a proof and without', async () => {
    const { members, paths } = JSON.parse((await okapi(env, 'top', '--json')).stdout);
    assert.deepEqual(
      members.map((it: { requestsPerSecond: number }) => it.requestsPerSecond),
      [0, 0, 0],
    );
    assert.equal(paths[0].path, '/lock');
    const { stdout } = await okapi({}, 'top', '-s', servers[0]!);
    assert.match(
      stdout,
      /^not shown: paths and users; pass --token-file, or --auth digest:super$/m,
    );
  });

  it('blame names holder, waiters, watcher and writer, whichever member they use', async () => {
    const { stdout, stderr } = await okapi(env, 'blame', '/lock', '-s', servers[0]!);
    const [ann, bob, eve] = clients.map((it, at) => `${sessionOf(it)} +${at + 1} +127.0.0.1:\\d+`);
    assert.match(stdout, /^\/lock: 1 holder, 2 waiting, 1 watcher$/m);
    assert.match(
      stdout,
      new RegExp(`^holds +${ann} +digest:ann .*\nwaits 1 +${bob} .*\nwaits 2 +${eve}`, 'm'),
    );
    assert.match(stdout, new RegExp(`^watches +${eve} +digest:eve\\\\u001b\\[2J\\\\n$`, 'm'));
    assert.match(stdout, new RegExp(`^wrote +${bob} +digest:bob`, 'm'));
    assert.equal(stderr, '');
  });

  it('blame finds a plain ephemeral lock below a chroot', async () => {
    await clients[1]!.create('/app');
    await clients[1]!.create('/app/leader', null, { mode: CreateMode.EPHEMERAL });
    const { stdout } = await okapi(env, 'blame', '/leader', '--json', '-s', `${servers[2]}/app`);
    const { holders, lastWrite } = JSON.parse(stdout);
    assert.deepEqual(holders[0].client.users, ['digest:bob']);
    assert.equal(lastWrite.client.session, sessionOf(clients[1]!));
  });

  it('clients lists the sessions of all members, the busiest first', async (t) => {
    keepReading(t, clients[2]!, '/hot');
    const { stdout } = await okapi(env, 'clients', '--json');
    const rows = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    assert.equal(rows.length, 3);
    const { session, serverId, users, ephemerals, watches, requestsPerSecond } = rows[0];
    assert.deepEqual(
      [session, serverId, users, ephemerals, watches],
      [sessionOf(clients[2]!), 3, [`digest:${HOSTILE_USER}`], 1, 1],
    );
    assert(requestsPerSecond > 0);
  });

  const withoutPython = skipUnless(existsSync(PYTHON), `there is no ${PYTHON}`);
  it('top fits a terminal as it is resized, and restores it', {
    skip: withoutPython,
  }, async (t) => {
    keepReading(t, clients[2]!, `/hot/${'long'.repeat(40)}`);
    const endings = ['q', 'ctrl-c', 'term'].map(async (ending) => {
      const args = [
        SCREEN,
        '/hot/long',
        ending,
        process.execPath,
        OKAPI_MAIN,
        'top',
        '--interval=1',
      ];
      const { stdout, stderr } = await runProgram({
        command: PYTHON,
        args,
        env: { ...env, TERM: 'xterm' },
        timeoutMs: 60_000,
      });
      assert.equal(stderr, '');
      const { wide, narrow, exitCode, isRestored } = JSON.parse(stdout);
      assert.deepEqual([exitCode, isRestored], [0, true]);
      for (const [frame, columns] of [
        [wide, 120],
        [narrow, 80],
      ]) {
        assert(!frame.includes('\u001b[2J'));
        const lines = stripVTControlCharacters(frame).split(/\r*\n/);
        assert.equal(Math.max(...lines.map(({ length }) => length)), columns);
        assert(lines.some((line) => line.includes(sessionOf(clients[2]!))));
      }
    });
    await Promise.all(endings);
  });

  const withoutKazoo = skipUnless(
    existsSync('/usr/lib/python3/dist-packages/kazoo'),
    'the Debian package python3-kazoo is not installed',
  );
  it('blame finds the holder of a lock of kazoo', { skip: withoutKazoo }, async (t) => {
    const kazoo = spawn(PYTHON, ['-c', KAZOO_LOCK, servers[1]!], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    t.after(() => kazoo.kill());
    const [session] = await once(kazoo.stdout, 'data');
    const { stdout, stderr } = await okapi(env, 'blame', '/kazoo');
    assert.match(stdout, new RegExp(`^holds +${String(session).trim()} +2 .*__lock__0+$`, 'm'));
    assert.equal(stderr, '');
  });

  it('each command names a member that does not answer', async () => {
    const id = Number(await run.printed(/server (\d) .* follower/));
    await clients[id - 1]!.close();
    process.kill(Number(await run.printed(/follower +process (\d+)/)), 'SIGKILL');
    await run.printed(/has ended/);
    for (const line of [['top'], ['clients'], ['blame', '/lock']]) {
      const { stdout, stderr } = await okapi(env, ...line);
      assert(
        (stdout + stderr).includes(
          `server ${id} (${servers[id - 1]}) is left out: nothing listens`,
        ),
      );
    }
  });
});

describe('with a standalone server as it is installed', () => {
  it('the commands show what srvr and a session tell, and what to configure', async (t) => {
    const temp = await makeTempDir('activity');
    const config = { '4lw.commands.whitelist': 'srvr' };
    const server = await startOkapi({ dataDir: temp.path, config });
    const address = `127.0.0.1:${server.port}`;
    const client = await connect({ servers: address });
    t.after(() =>
      client
        .close()
        .then(() => server.stop())
        .then(() => temp.remove()),
    );
    await client.create('/leader', null, { mode: CreateMode.EPHEMERAL });
    for (const [line, shown] of [
      [['top'], / standalone +1 /],
      [['clients'], / has 1 client$/m],
      [['blame', '/leader'], new RegExp(`^owns +${sessionOf(client)} `, 'm')],
    ] as const) {
      const { stdout, stderr } = await okapi({}, ...line, '-s', address);
      assert.match(stdout, shown);
      assert.match(stdout + stderr, /^not shown: .* set http.tokenFile .* add cons.*whitelist$/m);
    }
  });
});

describe('with Apache ZooKeeper', { skip: skipWithoutApache() }, () => {
  it('the commands show what its words tell, and what is missing', async (t) => {
    const ensemble = await Ensemble.make({ 1: { kind: 'apache' } });
    t.after(() => ensemble.remove());
    const config = { '4lw.commands.whitelist': 'srvr,conf,cons,dump,wchp' };
    const { address } = await ensemble.start(1, { config });
    const ask = (...args: string[]): Promise<ProgramResult> => okapi({}, ...args, '-s', address);
    await until(
      async () => {
        const { members } = JSON.parse((await ask('top', '--json')).stdout);
        return members[0].requestsPerSecond === 0;
      },
      () => 'expected: an idle server has no requests',
    );
    const clients = [await connect({ servers: address }), await connect({ servers: address })];
    await queueUp(clients);
    await clients[1]!.getData('/lock', { watch: () => {} });
    const [first, second] = clients.map((it) => `${sessionOf(it)} +1 +127.0.0.1:\\d+`);
    keepReading(t, clients[1]!, '/lock');
    const [blame, list, top] = await Promise.all([
      ask('blame', '/lock'),
      ask('clients'),
      ask('top'),
    ]).finally(() => Promise.all(clients.map((client) => client.close())));
    assert.match(
      blame.stdout,
      new RegExp(`^holds +${first}.*\nwaits 1 +${second}.*\nwatches +${second}`, 'm'),
    );
    assert.match(blame.stderr, /^not shown: users, the last writer.*; run Okapi on the servers\n$/);
    assert.match(list.stdout, new RegExp(`^${second} +[\\d.]+ +1 +\\? `, 'm'));
    assert.match(
      list.stderr,
      /^not shown: users, watches; .* add wchc to 4lw.commands.whitelist\n$/,
    );
    assert.match(top.stdout, new RegExp(`^ *[1-9][\\d.]* .*${second}`, 'm'));
  });
});
