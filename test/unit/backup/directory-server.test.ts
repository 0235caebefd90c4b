import assert from 'node:assert/strict';
import { test } from 'node:test';
import { directoryServer } from '../../../backup/source/directory-server.ts';
import { SILENT_PROGRESS } from '../../../storage/ports.ts';
import { wrap } from '../../sim/checkers/wrap.ts';
import { SimDisk } from '../../sim/disk.ts';
import { SIM_GZIP } from '../../sim/sim-gzip.ts';
import { Random } from '../../support/random.ts';
import { TREE } from '../cli/files/backup/backup-fixtures.ts';
import { NotedLog } from '../storage/txn-log-fixtures.ts';
import { Site } from './job-fixtures.ts';
import { restoring, stateWith } from './restore/restore-fixtures.ts';

function serverOn(disk: SimDisk, site: Site) {
  return directoryServer(
    { dataDir: '/data', dataLogDir: '/data', tree: TREE, readerId: '1' },
    {
      disk,
      clock: site.clock,
      log: new NotedLog(),
      gzip: SIM_GZIP,
      progress: SILENT_PROGRESS,
      isInUse: async () => false,
      openCheckpoints: async () => null,
      askCommitted: async () => null,
      askCurrency: async () => ({ zxid: null }),
    },
  );
}

test('a restored member is backed up only after its ensemble has started', async () => {
  const [site, disk] = [new Site(), new SimDisk({ random: new Random(1) })];
  const server = serverOn(disk, site);
  const restored = restoring(disk, stateWith('/a'), { myid: 1 });
  do await assert.rejects(site.backUp(server), { code: 'UNAVAILABLE' });
  while (disk.step());
  const { history } = await restored;
  await assert.rejects(site.backUp(server), /complete the restore on all members/);
  assert.equal(site.bucket.objects.size, 0);
  disk.putFile('/data/version-2/currentEpoch', Buffer.from(`${history!.epoch + 1}`));
  assert.equal((await site.backUp(server)).isComplete, true);
});

test('a member that is wiped and restored after its epoch was read is not backed up', async () => {
  const [site, disk] = [new Site(), new SimDisk({ random: new Random(1) })];
  const epochFile = '/data/version-2/currentEpoch';
  disk.putFile(epochFile, Buffer.from('1'));
  const undo = wrap(disk, 'listDirectory', async ([path], original) => {
    if (path !== '/data/version-2') return original();
    undo();
    await disk.run(disk.remove(epochFile));
    await disk.run(restoring(disk, stateWith('/a'), { myid: 1 }));
    return original();
  });
  await assert.rejects(site.backUp(serverOn(disk, site)), /complete the restore on all members/);
  assert.equal(site.bucket.objects.size, 0);
});
