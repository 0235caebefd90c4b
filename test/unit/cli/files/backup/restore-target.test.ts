/** `okapi restore` into real directories. */
import assert from 'node:assert/strict';
import { chown, cp, mkdir, readdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import { after, test } from 'node:test';
import { fingerprintOf } from '../../../../support/fingerprint.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { runOkapiTool } from '../../../../support/tool-run.ts';
import { apacheData } from '../doctor/doctor-fixtures.ts';

const temp = await makeTempDir('restore-target');
after(() => temp.remove());
const SOURCE = `${temp.path}/source`;
await apacheData(SOURCE);

/** Returns the exit code and all output. */
async function okapi(...args: readonly string[]): Promise<string> {
  const { exitCode, out, errors } = await runOkapiTool(args);
  return `${exitCode} ${[...out, ...errors].join('\n')}`;
}

test('okapi restore removes sessions and ephemerals, and keeps TTL nodes and containers', async () => {
  const dir = `${temp.path}/new`;
  const said = await okapi('restore', SOURCE, dir, '--json', '--after-epoch', '200007');
  const { zxid, newHistory, warning } = JSON.parse(said.slice(2));
  const { epoch, expiredSessions, removedEphemerals } = newHistory;
  assert.deepEqual([zxid, epoch, expiredSessions, removedEphemerals], ['0x45', 400_000, 6, 4]);
  assert.match(warning, /data versions .* can repeat/);
  assert.match(
    await okapi('doctor', dir, '-Dzookeeper.extendedTypesEnabled=true'),
    new RegExp(
      `${newHistory.zxid}: 27 znodes .0 ephemerals, 1 container, 3 with a TTL., 1 session`,
    ),
  );
  await rename(`${dir}/version-2/restore.done`, `${dir}/version-2/restore.pending`);
  assert.match(await okapi('doctor', dir), /^1 .*okapi restore has not completed/s);
});

test('okapi restore --once accepts only its own result, and then needs no backup', async () => {
  const [backup, dir] = [`${temp.path}/backup`, `${temp.path}/once`];
  await cp(SOURCE, backup, { recursive: true });
  assert.match(await okapi('restore', backup, dir, '--once'), /^0 restored zxid 0x45/);
  await rm(backup, { recursive: true });
  const before = await fingerprintOf(dir);
  assert.match(await okapi('restore', `${backup}/`, dir, '--once'), /^0 .* already restored/);
  for (const args of [
    [backup, dir],
    [SOURCE, dir, '--once'],
    [backup, dir, '--once', '--to', '0x44'],
    [backup, SOURCE, '--once'],
  ]) {
    assert.match(await okapi('restore', ...args), /^1 .*it has data/);
  }
  assert.deepEqual(await fingerprintOf(dir), before);

  // As the Helm chart of earlier releases has left it.
  await rm(`${dir}/version-2/restore.done`);
  await writeFile(`${dir}/restored-from`, `${backup}/\n`);
  assert.match(await okapi('restore', SOURCE, dir, '--once'), /^1 .*it has data/);
  assert.match(await okapi('restore', backup, dir, '--once'), /^0 .* already restored/);
  await rename(`${dir}/version-2`, `${dir}/version-2.old`);
  assert.match(await okapi('restore', SOURCE, dir, '--once'), /^0 restored zxid 0x45/);
});

test('okapi restore --join reads no backup, and accepts only data that came after it', async () => {
  const dir = `${temp.path}/joined`;
  const join = (backup: string, to = dir) => okapi('restore', backup, to, '--once', '--join');
  assert.match(await okapi('restore', 'absent', dir, '--join'), /^2 .*use it with --once/);
  assert.match(await join('absent', SOURCE), /^1 .*it has data/);
  assert.match(await join('absent'), /^0 nothing was restored/);
  await mkdir(`${dir}/version-2`);
  await writeFile(`${dir}/version-2/currentEpoch`, '0');
  assert.match(await join('absent'), /^0 .* already restored/);
  assert.match(await join('other'), /^1 .*it has data/);
});

test('a zxid of a restored history is no time, even if it has only decimal digits', async () => {
  const said = await okapi('restore', SOURCE, `${temp.path}/digits`, '--to', '3101200000001');
  assert.match(said, /^1 .*has no txn 0x3101200000001/);
});

test('okapi restore warns before zxids are too large for fencing tokens', async () => {
  const past = (epoch: string): Promise<string> =>
    okapi('restore', SOURCE, `${temp.path}/${epoch}`, '--after-epoch', epoch);
  assert.doesNotMatch(await past('1600000'), /locks/);
  assert.match(await past('1800000'), /^0 locks .* fail after the next okapi restore/);
  assert.match(await past('2000000'), /^0 locks .* fail from now on/);
});

test('okapi restore as root writes files for the owner of the directory', {
  skip: process.getuid?.() !== 0 && 'needs root',
}, async () => {
  const dir = `${temp.path}/owned`;
  await mkdir(dir);
  await chown(dir, 1234, 2345);
  const options = ['--myid', '2', '--data-log-dir', `${dir}/logs`];
  assert.match(await okapi('restore', SOURCE, dir, ...options), /^0 /);
  for (const name of await readdir(dir, { recursive: true })) {
    const { uid, gid } = await stat(`${dir}/${name}`);
    assert.deepEqual([uid, gid], [1234, 2345], name);
  }
});
