import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { NO_EPOCH_IDS } from '../../../../../election/membership/lineage.ts';
import { CommitRecorder } from '../../../../../server/replica/store/commit-recorder.ts';
import { readValue } from '../../../../../storage/metadata/replica-metadata.ts';
import { SimClock } from '../../../../sim/clock.ts';
import { SimDisk } from '../../../../sim/disk.ts';
import { SimLog } from '../../../../sim/in-process-server.ts';
import { Random } from '../../../../support/random.ts';

test('the commit record is not written before the log has its zxid', async () => {
  const snapDir = '/data/version-2';
  const disk = new SimDisk({ random: new Random(1) });
  await disk.run(disk.makeDirectory(snapDir));
  let onLogged = (): void => {};
  const logged = () =>
    new Promise<void>((done) => {
      onLogged = done;
    });
  const mark = new CommitRecorder(
    { snapDir, zxid: null },
    { current: 1, ids: NO_EPOCH_IDS },
    { disk, clock: new SimClock(), log: new SimLog(), logged },
  );
  const stored = () => disk.run(readValue(snapDir, 'committed', disk));
  const zxid = { hi: 1, lo: 7 };
  mark.advance(zxid);
  deepEqual(mark.write?.zxid, zxid);
  await disk.run(disk.makeDirectory(`${snapDir}/a`));
  equal(await stored(), null);
  onLogged();
  await disk.run(mark.close());
  deepEqual((await stored())?.zxid, zxid);
});
