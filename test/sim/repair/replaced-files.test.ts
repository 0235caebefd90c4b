import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import { measureReplacedFolders } from '../../../storage/retention/replaced-folders.ts';
import { damageLog, started, toNewest } from './steps.ts';

for (const hasRecord of [true, false]) {
  test(`the files that a repair replaces are ${hasRecord ? 'redundant with' : 'kept without'} a commit record`, async () => {
    const site = await started();
    const member = site.voters.find((it) => it !== site.leader)!;
    member.stop('kill');
    await damageLog(site, member, 'unreadable');
    const { disk, config } = member;
    if (!hasRecord) await disk.run(disk.remove(toNewest(member, 'committed', 'lost').path));
    member.start();
    await site.converge();
    const folders = await measureReplacedFolders(dataDirectories(config), member.disk);
    deepEqual(
      folders.map(({ isRedundant }) => isRedundant),
      [hasRecord],
    );
  });
}
