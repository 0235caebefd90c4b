import assert from 'node:assert/strict';
import { test } from 'node:test';
import { beginNewHistory, epochsForAge } from '../../../../backup/restore/new-history.ts';
import { isAcrossRecovery } from '../../../../election/membership/lineage.ts';
import { readEpochs, readValue } from '../../../../storage/metadata/replica-metadata.ts';
import { pendingRestore } from '../../../../storage/metadata/restore-record.ts';
import { diskError, SimDisk } from '../../../sim/disk.ts';
import { Random } from '../../../support/random.ts';
import { restoring, stateWith } from './restore-fixtures.ts';

const DIR = '/data/version-2';
const newDisk = (seed = 1): SimDisk => new SimDisk({ random: new Random(seed) });
const filesOf = (disk: SimDisk): object => disk.paths.map((path) => [path, disk.contentOf(path)]);

test('a restore that is interrupted at any step blocks the server, and can be repeated', async () => {
  const whole = newDisk();
  await whole.run(restoring(whole, stateWith('/b'), { myid: 2 }));
  for (const how of ['crash', 'kill', 'error'] as const) {
    let blockedCount = 0;
    for (let limit = 0; limit < whole.steps; limit++) {
      const first = newDisk(limit);
      if (how === 'error') first.failAt(limit, diskError('ENOSPC', 'simulated'));
      const running = restoring(first, stateWith('/a'), { myid: 1 });
      if (how === 'error') await assert.rejects(first.run(running), /ENOSPC/);
      while (first.steps < limit) if (!first.step()) await new Promise(setImmediate);
      const disk = how === 'crash' ? first.crash() : first.kill();
      if (disk.paths.includes(`${DIR}/restore.done`)) {
        assert.equal(disk.paths.length, whole.paths.length);
        continue;
      }
      if ((await pendingRestore(DIR, disk)) !== null) blockedCount++;
      else
        assert.deepEqual(
          disk.paths.filter((it) => it !== `${DIR}/new.restore.pending`),
          [],
        );
      await disk.run(restoring(disk, stateWith('/b'), { myid: 2 }));
      assert.deepEqual(filesOf(disk), filesOf(whole), `${how} at step ${limit}`);
    }
    assert.ok(blockedCount > 10);
  }
});

test('a restore keeps what a server has written since an interrupted one', async () => {
  const disk = newDisk();
  await disk.run(restoring(disk, stateWith('/a')));
  await disk.run(disk.rename(`${DIR}/restore.done`, `${DIR}/restore.pending`));
  disk.putFile(`${DIR}/log.1`, Buffer.from('txns'));
  const before = filesOf(disk);
  await assert.rejects(disk.run(restoring(disk, stateWith('/a'))), /it has data .*log\.1/);
  assert.deepEqual(filesOf(disk), before);
});

test('myid is that of the option, the directory or the backup, and is never guessed', async () => {
  for (const [myid, present, originalMyid, expected] of [
    [3, null, '1', '3\n'],
    [2, '2', '1', '2'],
    [null, '2\r\n', '1', '2\r\n'],
    [null, null, '1', '1'],
    [null, null, null, undefined],
    [3, '2', '1', /its myid is 2, not 3/],
  ] as const) {
    const disk = newDisk();
    for (const dir of [DIR, '/data/lost+found']) await disk.run(disk.makeDirectory(dir));
    if (present !== null) disk.putFile('/data/myid', Buffer.from(present));
    const done = disk.run(restoring(disk, stateWith('/a'), { myid, originalMyid }));
    if (expected instanceof RegExp) await assert.rejects(done, expected);
    else assert.equal(await done.then(() => disk.contentOf('/data/myid')?.toString()), expected);
  }
});

test('an exact copy raises epochs that are below its data', async () => {
  const [disk, database] = [newDisk(), stateWith('/a')];
  database.lastProcessedZxid = { hi: 4, lo: 1 };
  const history = { kind: 'exact', epochs: { accepted: 1, current: 1 } } as const;
  await disk.run(restoring(disk, database, { history }));
  assert.deepEqual(await readEpochs(DIR, disk), { accepted: 4, current: 4 });
});

test('the record and the first zxid are stable, and a damaged record is ignored', async () => {
  const [disk, random, path] = [newDisk(), new Random(1), `${DIR}/restore.done`];
  await disk.run(restoring(disk, stateWith('/a')));
  const text =
    '{"version":1,"request":"/backup","snapshot":"snapshot.30d4000b8cf44","history":{"epoch":200000,"backupMs":1700000000000}}';
  assert.equal(disk.contentOf(path)?.toString(), `${text}\n`);
  assert.deepEqual(await readValue(DIR, 'completeRestore', disk), JSON.parse(text));
  const cut = Array.from({ length: 50 }, () => text.slice(0, random.below(text.length)));
  for (const other of [...cut, text.replace(':1,', ':2,'), text.replace('200000', '"x"')]) {
    disk.putFile(path, Buffer.from(other));
    assert.equal(await readValue(DIR, 'completeRestore', disk), null, other);
  }
});

test('a new history is fenced off from the old one, and never from its own members', () => {
  const random = new Random(2);
  for (let i = 0; i < 100; i++) {
    const highestEpoch = random.below(2 ** (1 + random.below(30)));
    const { epoch } = beginNewHistory(stateWith(), { highestEpoch });
    // The old history may itself have skipped epochs that the backup has not seen.
    const most = epochsForAge(Number.MAX_SAFE_INTEGER);
    assert.ok(epoch > highestEpoch && isAcrossRecovery(highestEpoch + most, epoch));
    assert.ok(!isAcrossRecovery(epoch, epoch + most + 50_000));
  }
  assert.equal(epochsForAge(-1e12), 0);
});
