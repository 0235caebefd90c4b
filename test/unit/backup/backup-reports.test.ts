import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  backupMetricsText,
  MAX_DESTINATIONS,
  readBackupRecords,
  recordBackup,
} from '../../../backup/backup-reports.ts';
import type { BackupReport } from '../../../backup/ports.ts';
import { BackupFamilies } from '../../../server/ops/prometheus/backup-families.ts';
import { renderFamilies } from '../../../server/ops/prometheus/render-families.ts';
import { SimClock } from '../../sim/clock.ts';
import { SimDisk } from '../../sim/disk.ts';
import { SimLog } from '../../sim/in-process-server.ts';
import { mutateBytes } from '../../support/mutate-bytes.ts';
import { Random } from '../../support/random.ts';

const DIR = '/data';
const REPORT: BackupReport = { destination: 'abc', ageMs: 499.5, maxAgeMs: 60_000 };
const FILE = `${DIR}/lastBackup.ba7816bf8f01cfea`;
const STORED = '{"version":1,"destination":"abc","timeMs":1500,"maxAgeMs":60000}\n';

const newDisk = (): SimDisk => new SimDisk({ random: new Random(1) }, [DIR]);
const record = (disk: SimDisk, report = REPORT, nowMs = 2000): Promise<void> =>
  disk.run(recordBackup(DIR, report, { disk, nowMs }));

test('a report keeps the last limit if it has none, and survives a power failure', async () => {
  const disk = newDisk();
  await record(disk, REPORT, 1000);
  await record(disk, { ...REPORT, maxAgeMs: null });
  assert.equal(String(disk.contentOf(FILE)), STORED);
  assert.deepEqual(await readBackupRecords(DIR, disk.crash()), [
    { destination: 'abc', timeMs: 1500, maxAgeMs: 60_000 },
  ]);
});

test('destinations are limited, and one-off backups do not displace a watched one', async () => {
  const disk = newDisk();
  await record(disk);
  for (let day = 10; day < 40; day++) {
    await record(disk, { destination: `day${day}`, ageMs: 0, maxAgeMs: 0 }, day * 1000);
  }
  const kept = (await readBackupRecords(DIR, disk)).map((it) => it.destination).sort();
  assert.deepEqual([kept.length, ...kept.slice(0, 2)], [MAX_DESTINATIONS, 'abc', 'day25']);
});

test('a later version, a copy and a damaged file are skipped', async () => {
  const disk = newDisk();
  disk.putFile(`${FILE}.bak`, Buffer.from(STORED));
  disk.putFile(FILE, Buffer.from(STORED.replace('1', '2')));
  assert.deepEqual(await readBackupRecords(DIR, disk), []);
  for (let seed = 1; seed <= 500; seed++) {
    disk.putFile(FILE, mutateBytes(Buffer.from(STORED), new Random(seed)));
    for (const { destination, timeMs, maxAgeMs } of await readBackupRecords(DIR, disk)) {
      assert(destination === 'abc' && Number.isInteger(timeMs + (maxAgeMs ?? 0)), `seed ${seed}`);
    }
  }
});

test('a server exports what the text file has, also while its disk hangs', async () => {
  const [disk, clock] = [newDisk(), new SimClock()];
  const families = new BackupFamilies(DIR, { disk, clock, log: new SimLog() });
  assert.deepEqual(await families.read(), []);
  const report = { ...REPORT, destination: 'C:\\a "b"\nc' };
  await record(disk, report);
  const read = await families.read();
  assert.deepEqual(
    read.map(({ values }) => values[0]?.value),
    [1.5, 60],
  );
  assert.equal((await renderFamilies(read)).replace('\n\n', '\n'), backupMetricsText(report, 2000));

  disk.listDirectory = () => new Promise(() => {});
  const late = families.read();
  clock.pass(250);
  clock.fireTimers();
  assert.deepEqual(await late, read);
  assert.deepEqual(await families.read(), read);
});
