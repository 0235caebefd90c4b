/** `okapi top`, `okapi clients` and `okapi blame`, as processes, with three members. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { type ProgramResult, runProgram, skipUnless } from '../../support/program.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { TemporaryRun } from '../../support/temporary-run.ts';
import {
  keepReading,
  queueUp,
  sessionOf,
} from '../../unit/cli/ensemble/activity/activity-fixtures.ts';

const PYTHON = '/usr/bin/python3';
const SCREEN = path.resolve(import.meta.dirname, '../../../../test/system/e2e/screen_session.py');
const HOSTILE_USER = 'eve\u001b[2J\n';
async function succeed(env: Record<string, string>, ...args: string[]): Promise<ProgramResult> {
  const result = await runOkapi(args, { env });
  assert.equal(result.exitCode, 0, result.stdout + result.stderr);
  return result;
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
    const { members, paths } = JSON.parse((await succeed(env, 'top', '--json')).stdout);
    assert.deepEqual(
      members.map((it: { requestsPerSecond: number }) => it.requestsPerSecond),
      [0, 0, 0],
    );
    assert.equal(paths[0].path, '/lock');
    const { stdout } = await succeed({ OKAPI_TOKEN: 'wrong' }, 'top', '-s', servers[0]!);
    assert.match(
      stdout,
      /^not shown: paths and users; the token is invalid; pass --token-file with the current [^;]*$/m,
    );
  });

  it('blame names holder, waiters, watcher and writer, whichever member they use', async () => {
    const { stdout, stderr } = await succeed(env, 'blame', '/lock', '-s', servers[0]!);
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

  it('clients lists the sessions of all members, the busiest first', async (t) => {
    keepReading(t, clients[2]!, '/hot');
    const { stdout } = await succeed(env, 'clients', '--json');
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

  it('each command names a member that does not answer', async () => {
    const id = Number(await run.printed(/server (\d) .* follower/));
    await clients[id - 1]!.close();
    process.kill(Number(await run.printed(/follower +process (\d+)/)), 'SIGKILL');
    await run.printed(/has ended/);
    for (const line of [['top'], ['clients'], ['blame', '/lock']]) {
      const { stdout, stderr } = await succeed(env, ...line);
      assert(
        (stdout + stderr).includes(
          `server ${id} (${servers[id - 1]}) is left out: nothing listens`,
        ),
      );
    }
  });
});
