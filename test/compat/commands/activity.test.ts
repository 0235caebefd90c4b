/** `okapi top`, `okapi clients` and `okapi blame`, with kazoo and with Apache ZooKeeper. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { describe, it } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { skipUnless } from '../../support/program.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { TemporaryRun } from '../../support/temporary-run.ts';
import { until } from '../../support/until.ts';
import {
  ask,
  keepReading,
  queueUp,
  sessionOf,
} from '../../unit/cli/ensemble/activity/activity-fixtures.ts';

const PYTHON = '/usr/bin/python3';
const KAZOO_LOCK = `
import sys
from kazoo.client import KazooClient
client = KazooClient(sys.argv[1]); client.start()
with client.Lock('/kazoo', 'py-7'): print(hex(client.client_id[0]), flush=True); sys.stdin.read()`;

const withoutKazoo = skipUnless(
  existsSync('/usr/lib/python3/dist-packages/kazoo'),
  'the Debian package python3-kazoo is not installed',
);

it('blame finds the holder of a lock of kazoo', { skip: withoutKazoo }, async (t) => {
  const run = new TemporaryRun(['--members', '3', '--first-port', '0']);
  t.after(() => run.stop());
  const env = await run.environment();
  const servers = (await run.printed(/clients at (\S+)/)).split(',');
  const kazoo = spawn(PYTHON, ['-c', KAZOO_LOCK, servers[1]!], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  t.after(() => kazoo.kill());
  const [session] = await once(kazoo.stdout, 'data');
  const { exitCode, stdout, stderr } = await runOkapi(['blame', '/kazoo'], { env });
  assert.match(
    stdout,
    new RegExp(`^holds +${String(session).trim()} +2 .* py-7 .*__lock__0+$`, 'm'),
  );
  assert.deepEqual([exitCode, stderr], [0, '']);
});

describe('with Apache ZooKeeper', { skip: skipWithoutApache() }, () => {
  it('the commands show what its words tell, and what is missing', async (t) => {
    const ensemble = await Ensemble.make({ 1: { kind: 'apache' } });
    t.after(() => ensemble.remove());
    const config = { '4lw.commands.whitelist': 'srvr,conf,cons,dump,wchp' };
    const { address } = await ensemble.start(1, { config });
    await until(
      async () => {
        const { members } = JSON.parse((await ask('top', '--json', '-s', address)).out);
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
      ask('blame', '/lock', '-s', address),
      ask('clients', '-s', address),
      ask('top', '-s', address),
    ]).finally(() => Promise.all(clients.map((client) => client.close())));
    assert.match(
      blame.out,
      new RegExp(`^holds +${first}.*\nwaits 1 +${second}.*\nwatches +${second}`, 'm'),
    );
    assert.match(blame.err, /^not shown: users, the last writer.*; run Okapi on the servers$/);
    assert.match(list.out, new RegExp(`^${second} +[\\d.]+ +1 +\\? `, 'm'));
    assert.match(list.err, /^not shown: users, watches; .* add wchc to 4lw.commands.whitelist$/);
    assert.match(top.out, new RegExp(`^ *[1-9][\\d.]* .*${second}`, 'm'));
    assert.match(top.out, /^ *[1-9][\d.]* .* 127\.0\.0\.1$/m);
  });

  it('clients end says that an Apache leader cannot end a session', async (t) => {
    const ensemble = await Ensemble.make({ 1: { kind: 'okapi' }, 2: { kind: 'apache' } });
    t.after(() => ensemble.remove());
    await ensemble.startAll();
    assert.equal((await ensemble.leader()).sid, 2);
    const { address } = ensemble.member(1);
    const client = await connect({ servers: address });
    t.after(() => client.close());
    // The server lines have no client ports, so the leader is found only if it is named.
    for (const [servers, why] of [
      [address, /: no Okapi leader answers, and Apache ZooKeeper cannot end sessions/],
      [ensemble.connectString, /: the leader \(\S+\) is not an Okapi server, .*; stop the client/],
    ] as const) {
      const result = await runOkapi(['clients', 'end', sessionOf(client), '-s', servers]);
      assert.match(result.stderr, why);
      assert.equal(result.exitCode, 1);
    }
    await client.sync('/');
  });
});
