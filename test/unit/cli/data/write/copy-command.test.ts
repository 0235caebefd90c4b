/** The warnings and exit codes of cp, mv, import and export. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CreateMode } from '../../../../../client/index.ts';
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
    const refused = await okapi(`${line} /closed/app --max-bytes 500 --acl world:anyone:cdrwa`, {
      input,
    });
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

const INCOMPLETE = /the result is incomplete; --partial accepts that$/;

test('an export that lacks a subtree fails without --partial, and so does its import', async (t) => {
  const { okapi, client } = await startCli(t);
  await okapi('create -p /app/open');
  await okapi('create /app/closed --acl world:anyone:c');
  const { exitCode, err, out: input } = await okapi('export /app');
  assert.deepEqual([exitCode, INCOMPLETE.test(err)], [1, true]);
  const accepted = await okapi('export /app --partial');
  assert.deepEqual([accepted.exitCode, accepted.out], [0, input]);
  for (const options of [' --dry-run', '', ' --skip-existing']) {
    const run = await okapi(`import - /to${options}`, { input });
    assert.deepEqual([run.exitCode, INCOMPLETE.test(run.err)], [1, true], options);
  }
  assert.deepEqual(await client.getChildren('/to'), ['open']);
  assert.equal((await okapi('import - /to --partial', { input })).exitCode, 0);
});

test('a destination that stays a container fails a copy, and keeps the source of a move', async (t) => {
  const { okapi, client } = await startCli(t);
  await client.create('/app', 'value');
  await client.create('/to', 'value', { mode: CreateMode.CONTAINER });
  await client.create('/to/child');
  const input = (await okapi('export /app')).out;
  for (const line of ['cp -r /app /to', 'import - /to', 'mv /app /to --overwrite']) {
    const { exitCode, err } = await okapi(line, { input });
    assert.equal(exitCode, 1, line);
    assert.match(err, /cannot keep the kind of 1 znode[\s\S]*--partial/);
    assert.notEqual(await client.exists('/app'), null);
    assert.equal((await okapi(`${line} --partial`, { input })).exitCode, 0, line);
  }
});

test('ephemerals and the znodes of the server make no result partial', async (t) => {
  const [from, to] = [await startCli(t), await startCli(t)];
  await from.client.create('/lock', null, { mode: CreateMode.EPHEMERAL });
  const { exitCode, out: input } = await from.okapi('export /');
  const runs = [
    await to.okapi('import', { input }),
    await from.okapi(`cp -r / ${to.port.address}/`),
  ];
  assert.deepEqual([exitCode, ...runs.map((it) => it.exitCode)], [0, 0, 0]);
  for (const { err } of runs) assert.match(err, /skipping 1 znode: ephemeral/);
});
