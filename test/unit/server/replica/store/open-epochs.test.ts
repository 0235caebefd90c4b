import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openEpochs } from '../../../../../server/replica/store/open-epochs.ts';
import { readValue } from '../../../../../storage/metadata/replica-metadata.ts';
import { SimDisk } from '../../../../sim/disk.ts';
import { simConfig } from '../../../../sim/in-process-server.ts';
import { Random } from '../../../../support/random.ts';
import { BACKUP_MS, restoring, stateWith } from '../../../backup/restore/restore-fixtures.ts';

/** Restores a standalone server. `start` returns the epoch of its next txn. */
async function restored() {
  const disk = new SimDisk({ random: new Random(1) });
  const { file } = await disk.run(restoring(disk, stateWith('/a')));
  const start = async (ageMs: number, lastZxid = file.zxid): Promise<number> => {
    const database = Object.assign(stateWith(), { lastProcessedZxid: lastZxid });
    const ports = { disk, clock: { wallMs: () => BACKUP_MS + ageMs }, random: () => 0.5 };
    await disk.run(openEpochs(simConfig(), { database, lastZxid }, ports));
    return database.lastProcessedZxid.hi;
  };
  return { disk, start };
}

test('a standalone server skips epochs by the age of its backup, until its first txn', async () => {
  assert.equal(await (await restored()).start(0), 200_001);
  const { disk, start } = await restored();
  const [, id] = /^199999:(\w+) 200000:\1$/.exec(
    (await readValue('/data/version-2', 'epochIds', disk)) ?? '',
  )!;
  assert.equal(await start(60_000), 200_118);
  assert.equal(
    (await readValue('/data/version-2', 'epochIds', disk)) ?? '',
    `199999:80000000 200000:${id} 200118:80000000`,
  );
  assert.equal(await start(-60_000), 200_119, 'the clock was set back');
  assert.equal(await start(1e9, { hi: 200_119, lo: 1 }), 200_119);
  assert.equal(await start(1e9, { hi: 200_120, lo: 1 }), 200_120, 'the counter has carried');
});

test('a restored standalone server does not start until it has space to skip epochs', async () => {
  const { disk, start } = await restored();
  disk.alienBytes = disk.freeBytes;
  await assert.rejects(start(60_000), /\/data\/version-2: the disk is full; free some space/);
  disk.alienBytes = 0;
  assert.equal(await start(60_000), 200_118);
});

test('a server does not start on restored data with the logs of an earlier restore', async () => {
  const { start } = await restored();
  await assert.rejects(start(0, { hi: 200_118, lo: 5 }), /from before okapi restore; move/);
});
