/** Status, readiness and the errors of commands while an ensemble refuses writes or clients. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { Ensemble } from '../../support/ensemble.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

async function startThree(t: TestContext, config: Record<string, string>): Promise<Ensemble> {
  const okapi = { kind: 'okapi' } as const;
  const ensemble = await Ensemble.make({ 1: okapi, 2: okapi, 3: okapi }, { config });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  return ensemble;
}

test('status and commands name the disks, and the members stay ready', async (t) => {
  const ensemble = await startThree(t, { diskLowWaterInKb: String(2 ** 40) });
  const leader = await ensemble.leader();
  const follower = ensemble.running.find((it) => it !== leader)!;
  const cause = /refuses writes that add data: .* low on disk space; free disk space/;
  await until(async () => (await runOkapi(['status', '--all', follower.address])).exitCode === 5);
  const single = await runOkapi(['status', leader.address]);
  assert.equal(single.exitCode, 5);
  assert.match(single.stdout, /^Mode: leader\n/);
  assert.match(single.stdout, cause);

  const file = path.join(makeFolder('refusals'), 'export');
  const server = ['--server', follower.address];
  await writeFile(file, (await runOkapi(['export', '/zookeeper/quota', ...server])).stdout);
  for (const command of [
    ['create', '/a', ...server],
    ['set', '/', 'longer', ...server],
    ['import', file, '/b', ...server],
    ['lock', '/c', ...server, '--', process.execPath, '-e', ''],
  ]) {
    const { exitCode, stderr } = await runOkapi(command);
    assert.notEqual(exitCode, 0, command[0]);
    assert.match(stderr, cause, `${command[0]}: ${stderr}`);
  }
  assert.equal((await runOkapi(['ls', '/', ...server])).exitCode, 0);
  for (const [{ address }, line] of [
    [leader, /^\[!\] disk: refuses writes that add data: this server is low on disk space; /m],
    [follower, /^\[!\] disk: this server is low on disk space; /m],
  ] as const) {
    const reply = await fetch(`http://${address}/readyz?verbose`);
    assert.equal(reply.status, 200);
    assert.match(await reply.text(), line);
  }
});

test('status and commands say that all members are drained', async (t) => {
  const token = path.join(makeFolder('refusals'), 'token');
  await writeFile(token, 'secret', { mode: 0o600 });
  const ensemble = await startThree(t, { 'http.tokenFile': token });
  const drain = async (sid: number, ...more: string[]): Promise<void> => {
    const server = ['--server', ensemble.member(sid).address, '--token-file', token];
    const { exitCode, stderr } = await runOkapi(['drain', ...server, ...more]);
    assert.equal(exitCode, 0, stderr);
  };
  for (const sid of [1, 2, 3]) await drain(sid);
  const status = await runOkapi(['status', ensemble.connectString]);
  assert.equal(status.exitCode, 5, status.stdout);
  assert.match(status.stdout, /refuses new clients: .* are drained; run okapi drain --undo/);
  const { stderr } = await runOkapi(['ls', '/', '--server', ensemble.connectString]);
  assert.equal(stderr.match(/ is drained; run okapi drain --undo/g)?.length, 3, stderr);

  await drain(2, '--undo');
  assert.equal((await runOkapi(['status', ensemble.connectString])).exitCode, 0);
});
