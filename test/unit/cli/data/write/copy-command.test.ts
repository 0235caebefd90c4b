/** The warnings of cp, mv and import. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { STOP_APPLICATION } from '../../../../../lib/text/partial-tree.ts';
import { runInProcess, startCli } from '../../../../support/in-process-cli.ts';

const FALLS = /^warning: .* lower than those of the source \(0x\w+ < 0x\w+ .* fencing tokens fall/m;

test('only a write of several transactions says to stop the application', async (t) => {
  const { okapi } = await startCli(t);
  for (const name of 'abcdef') await okapi(`create -p /app/${name}`);
  await okapi('create /closed --acl world:anyone:r');
  const input = (await okapi('export /app')).out;
  for (const [at, line] of ['cp -r /app', 'import -', 'mv /app'].entries()) {
    assert.doesNotMatch((await okapi(`${line} /to${at} --dry-run`, { input })).err, /Stop/);
    const refused = await okapi(`${line} /closed/app --max-bytes 500`, { input });
    assert.match(refused.err, /Stop the application first.*\n.*not permitted/s);
    for (const more of [' --dry-run', '']) {
      const run = await okapi(`${line} /to${at} --max-bytes 500 --json${more}`, { input });
      const { warnings } = run.lines.map((it) => JSON.parse(it)).at(-1);
      assert.deepEqual([run.exitCode, run.err], [0, `warning: ${warnings.join('\nwarning: ')}`]);
      assert(run.err.includes(STOP_APPLICATION));
    }
  }
  assert.equal((await okapi('cp -r /to0 /to0-again')).err, '');
});

test('a multi that turns out too long is announced before its parts', async (t) => {
  const { okapi, client, port } = await startCli(t);
  const chroot = '/'.padEnd(20_000, 'x');
  for (const path of [chroot, '/app']) await client.create(path);
  for (let at = 0; at < 80; at++) await client.create(`/app/${at}`);
  const input = (await okapi('export /app')).out;
  const line = ['import', '-s', port.address + chroot];
  assert.doesNotMatch((await runInProcess([...line, '--dry-run'], { input })).err, /Stop/);
  const { exitCode, err } = await runInProcess(line, { input });
  assert.deepEqual([exitCode, err.split(STOP_APPLICATION).length], [0, 2], err);
});

test('lower zxids are reported, also if the lock is gone, and higher ones are not', async (t) => {
  const [high, low] = [await startCli(t), await startCli(t)];
  await high.client.create('/app');
  for (let count = 0; count < 50; count++)
    await high.client.delete(await high.client.create('/app/lock'));
  const input = (await high.okapi('export /app')).out;
  assert.match((await low.okapi('import', { input })).err, /fencing tokens can fall/);
  assert.equal((await low.okapi('import', { input })).err, '');
  assert.equal((await high.okapi(`cp /app ${high.port.address}/second-session`)).err, '');
  assert.equal((await low.okapi(`cp /app ${high.port.address}/up`)).err, '');
  for (const [at, line] of ['cp --dry-run', 'cp', 'mv'].entries()) {
    const { exitCode, err } = await high.okapi(`${line} /app ${low.port.address}/${at}`);
    assert.equal(exitCode, 0);
    assert.match(err, FALLS);
  }
});
