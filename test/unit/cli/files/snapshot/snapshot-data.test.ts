import assert from 'node:assert/strict';
import { cp, mkdir, readFile, rename, rm, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path/posix';
import { after, test } from 'node:test';
import { FileDisk } from '../../../../../storage/io/file-disk.ts';
import { fingerprintOf } from '../../../../support/fingerprint.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { runOkapiTool } from '../../../../support/tool-run.ts';
import { VECTORS } from '../tool-fixtures.ts';

const dir = await makeTempDir('snapshot-data');
after(() => dir.remove());

async function apacheData(name: string): Promise<string> {
  const data = path.join(dir.path, name);
  await cp(path.join(VECTORS, 'apache-3.9.5/data'), data, { recursive: true });
  return data;
}

test('okapi snapshot prints the state that a server would load when the argument is a data directory', async () => {
  const data = await apacheData('data');
  const before = await fingerprintOf(data);
  const snapshot = path.join(data, 'version-2/snapshot.45');
  for (const place of [data, `${data}/`, path.join(data, 'version-2')]) {
    const dump = await runOkapiTool(['snapshot', 'dump', place, '--data']);
    assert.deepEqual(dump.errors, []);
    assert.deepEqual(dump.out.slice(-3), [
      '31 znodes, 6 sessions, 4 ACL lists',
      'from snapshot.45 and 0 txns after it',
      'digest 0xb1c0051fb; no difference from the logged digests',
    ]);
    const file = await runOkapiTool(['snapshot', 'dump', snapshot, '--data']);
    assert.deepEqual(dump.out.slice(0, -3).sort(), file.out.slice(0, -2).sort());
  }
  const summary = await runOkapiTool(['snapshot', 'summary', data]);
  assert.match(summary.out[0]!, /data, zxid 0x45, from snapshot\.45 and 0 txns after it$/);
  for (const places of [
    [data, snapshot],
    [snapshot, data],
  ]) {
    const { out } = await runOkapiTool(['snapshot', 'compare', ...places]);
    assert.deepEqual(out, ['no difference']);
  }
  assert.deepEqual(await fingerprintOf(data), before);
});

test('okapi snapshot finds snapshots and logs by zoo.cfg', async () => {
  const data = await apacheData('split');
  const logs = path.join(dir.path, 'split-logs');
  await mkdir(path.join(logs, 'version-2'), { recursive: true });
  await rename(path.join(data, 'version-2/log.1'), path.join(logs, 'version-2/log.1'));
  const config = path.join(dir.path, 'zoo.cfg');
  await writeFile(config, `dataDir=${data}\ndataLogDir=${logs}\nclientPort=2181\n`);
  const { out } = await runOkapiTool(['snapshot', 'dump', config, '--path', '/a', '--json']);
  const total = JSON.parse(out.at(-1)!) as Record<string, unknown>;
  assert.equal(total['printed'], 8);
  assert.equal(total['from'], 'snapshot.45 and 0 txns after it');
});

test('okapi snapshot prints a note when a data directory has no logs', async () => {
  const data = await apacheData('alone');
  await rm(path.join(data, 'version-2/log.1'));
  const summary = await runOkapiTool(['snapshot', 'summary', data]);
  assert.match(summary.out[0]!, /alone, zxid 0x45, from snapshot\.45, without logs$/);
  const copy = path.join(dir.path, 'alone-exported');
  const exported = await runOkapiTool(['snapshot', 'export', data, copy]);
  assert.match(
    exported.out[2]!,
    /^there are no logs in this directory: if zoo\.cfg sets dataLogDir, name zoo/,
  );
  const doctor = await runOkapiTool(['doctor', data]);
  assert.match(doctor.out.join('\n'), /^note {5}logs: there are no logs in this directory/m);
});

test('okapi snapshot tries again when a file is purged, and fails when damage persists', async () => {
  const data = await apacheData('purged');
  const disk = new FileDisk();
  const open = disk.openForReading.bind(disk);
  let failures = 0;
  disk.openForReading = async (file) => {
    if (file.endsWith('log.1') && failures++ === 0) {
      throw Object.assign(new Error('ENOENT: no such file'), { code: 'ENOENT' });
    }
    return open(file);
  };
  const run = await runOkapiTool(['snapshot', 'dump', data], { disk });
  assert.deepEqual(run.errors, []);
  assert.equal(run.exitCode, 0);
  assert.ok(failures > 1);
  // The same error at a second attempt is damage.
  const snapshot = path.join(data, 'version-2/snapshot.45');
  await rm(snapshot);
  const log = path.join(data, 'version-2/log.1');
  const bytes = await readFile(log);
  bytes[2000]! ^= 1;
  await writeFile(log, bytes);
  const damaged = await runOkapiTool(['snapshot', 'dump', data]);
  assert.equal(damaged.exitCode, 1);
  assert.match(damaged.errors.join('\n'), /log\.1 at offset \d+: the checksum of the entry is/);
});

test('okapi snapshot skips a damaged snapshot with a warning when the logs contain the same state', async () => {
  const data = await apacheData('damaged');
  const newest = path.join(data, 'version-2/snapshot.45');
  const bytes = await readFile(newest);
  bytes[200]! ^= 1;
  await writeFile(newest, bytes);
  const { out, errors, exitCode } = await runOkapiTool(['snapshot', 'dump', data]);
  assert.equal(exitCode, 0);
  assert.match(errors.join('\n'), /a snapshot or checkpoint is damaged; .*snapshot\.45/);
  assert.equal(out.at(-2), 'from snapshot.0 and 69 txns after it');
  // Without the logs that lead to the same state, the start fails.
  await truncate(path.join(data, 'version-2/log.1'), 3000);
  const refused = await runOkapiTool(['snapshot', 'dump', data]);
  assert.equal(refused.exitCode, 1);
  assert.match(refused.errors.join('\n'), /snapshot\.45.*the snapshot is damaged/);
});
