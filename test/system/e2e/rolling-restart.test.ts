/**
 * `okapi restart --rolling`, `drain` and `rebalance` on three servers that `okapi start` has
 * started.
 */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { layOut } from '../../support/ensemble-base.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const SIDS = [1, 2, 3];

/** Starts three servers. Returns their addresses and the directory with `<sid>.cfg` and `token`. */
async function startThree(t: TestContext): Promise<{ servers: string[]; directory: string }> {
  const temp = await makeTempDir('rolling');
  const directory = temp.path;
  const layouts = await Promise.all(SIDS.map((sid) => layOut(sid, path.join(directory, `${sid}`))));
  const ports = layouts.map(({ ports }) => ports.client);
  const lines = layouts.map(({ sid, line }, i) => `server.${sid}=${line};127.0.0.1:${ports[i]}\n`);
  const token = path.join(directory, 'token');
  await writeFile(token, 'secret');
  for (const [i, { sid, dataDir }] of layouts.entries()) {
    const own = `dataDir=${dataDir}\nclientPort=${ports[i]}\nhttp.tokenFile=${token}\n`;
    const limits = 'tickTime=500\ninitLimit=60\nsyncLimit=30\n';
    await writeFile(path.join(directory, `${sid}.cfg`), own + limits + lines.join(''));
  }
  t.after(async () => {
    await Promise.all(SIDS.map((sid) => runOkapi(['stop', path.join(directory, `${sid}.cfg`)])));
    await temp.remove();
  });
  for (const sid of SIDS) {
    const { exitCode, stderr } = await runOkapi(['start', path.join(directory, `${sid}.cfg`)]);
    assert.equal(exitCode, 0, stderr);
  }
  // `okapi start` returns when a member has loaded its data, which is before it follows a leader.
  for (const port of ports) {
    await until(
      async () => /^Mode: /m.test(await fourLetterWord(port, 'srvr')),
      () => `the member on port ${port} does not serve`,
    );
  }
  return { servers: ports.map((port) => `127.0.0.1:${port}`), directory };
}

test('members are restarted and drained, and clients keep their sessions', async (t) => {
  const { servers, directory } = await startThree(t);
  const client = await connect({ servers: servers.join(), sessionTimeoutMs: 20_000 });
  t.after(() => client.close());
  await client.create('/mine', null, { mode: CreateMode.EPHEMERAL });
  const { id } = client.session!;

  const restart = `'${process.execPath}' '${OKAPI_MAIN}' restart '${directory}'/{id}.cfg`;
  const rolling = await runOkapi(['restart', '--rolling', servers.join(), '--with', restart]);
  assert.equal(rolling.exitCode, 0, rolling.stdout + rolling.stderr);
  assert.equal(rolling.stdout.match(/serves after/g)?.length, 3);
  assert.notEqual(await client.exists('/mine'), null);
  assert.deepEqual(client.session?.id, id);

  const used = `127.0.0.1:${client.endpoint?.port}`;
  const options = ['--server', used, '--token-file', path.join(directory, 'token')];
  const drained = await runOkapi(['drain', ...options, '--seconds', '1']);
  assert.match(drained.stdout, /^1 clients? move.*\nThe server has no clients/, drained.stderr);
  await client.sync('/');
  assert.notEqual(`127.0.0.1:${client.endpoint?.port}`, used);
  assert.match((await runOkapi(['status', servers.join()])).stdout, / drained$/m);
  assert.equal((await runOkapi(['drain', ...options, '--undo'])).exitCode, 0);
  const balanced = await runOkapi(['rebalance', ...options]);
  assert.match(balanced.stdout, /The clients are evenly distributed/, balanced.stderr);
  assert.deepEqual(client.session?.id, id);
});

test('a rolling restart ends at the first member that does not return', async (t) => {
  const { servers } = await startThree(t);
  const { exitCode, stdout, stderr } = await runOkapi([
    'restart',
    '--rolling',
    servers.join(),
    '--with',
    'echo cannot restart {port}; exit 7',
  ]);
  assert.equal(exitCode, 1);
  assert.match(stdout, /^[\d.:]+: restarting\ncannot restart \d+\n$/, stderr);
  assert.match(stderr, /exit code 7\. No further member was restarted\./);
});
