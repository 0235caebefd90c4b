import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JuteWriter } from 'jute-ts';
import { NOTHING_STORED } from '../../../../storage/checkpoint/checkpoint-writer.ts';
import { Database } from '../../../../storage/database.ts';
import {
  type DatedFolder,
  findReplacedFolders,
  newReplacedFolder,
} from '../../../../storage/files/replaced-folder.ts';
import { SILENT_PROGRESS } from '../../../../storage/ports.ts';
import { loadDatabase } from '../../../../storage/recovery/load-database.ts';
import {
  completeReplacement,
  type ReplaceHistoryPorts,
  replaceHistory,
} from '../../../../storage/recovery/replace-history.ts';
import type { Txn } from '../../../../storage/txn/txn-codec.ts';
import { apacheView } from '../../../sim/checkers/apache-view.ts';
import { DatabaseState } from '../../../sim/checkers/database-state.ts';
import { SimCheckpointStore } from '../../../sim/checkpoint-store.ts';
import { diskError, SimDisk } from '../../../sim/disk.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import { encoded, encodeTxn } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { seedCount } from '../../../support/seed-count.ts';
import { checkpointNow, TREE } from '../checkpoint-fixtures.ts';
import { snapshotOf, writeSnapshot } from '../snapshot-fixtures.ts';
import * as make from '../tree-txns.ts';
import { DIR, logFileOf, ManualClock, NotedLog, zxid } from '../txn-log-fixtures.ts';

const DIRECTORIES = { logDir: DIR, snapDir: DIR };

/** Returns a history of txns that create `/<name>1`, `/<name>2`, and so on. */
function history(name: string): (count: number) => Database {
  return (count) => {
    const database = new Database(TREE);
    for (const txn of txnsOf(name).slice(0, count)) database.apply(encoded(txn));
    return database;
  };
}

function txnsOf(name: string): readonly Txn[] {
  return Array.from({ length: 30 }, (_, i) => make.txn(i + 1, make.create(`/${name}${i + 1}`)));
}

const own = history('own');
const leaders = history('leader');

function log(from: number, to: number): Buffer {
  const writer = new JuteWriter().reset(Buffer.alloc(1024));
  const txns = txnsOf('own').slice(from - 1, to);
  return logFileOf(
    txns.map((txn) => {
      writer.reset(Buffer.alloc(1024));
      encodeTxn(writer, txn, null);
      return writer.buffer.subarray(0, writer.offset);
    }),
  );
}

/** Returns a disk with logs of 30 txns, an empty snapshot, and snapshots after 10 and 20 txns. */
function ownDisk(seed: number): SimDisk {
  const disk = new SimDisk({ random: new Random(seed) }, ['', '/data', DIR]);
  const files = { 'log.1': log(1, 12), 'log.d': log(13, 22), 'log.17': log(23, 30) };
  for (const [name, bytes] of Object.entries(files)) disk.putFile(`${DIR}/${name}`, bytes);
  for (const count of [0, 10, 20]) {
    const bytes = writeSnapshot(snapshotOf(own(count)));
    disk.putFile(`${DIR}/snapshot.${count.toString(16)}`, bytes);
  }
  return disk;
}

function portsOf(
  disk: SimDisk,
  checkpoints: SimCheckpointStore | null,
): ReplaceHistoryPorts & { readonly clock: ManualClock; readonly log: NotedLog } {
  return { disk, checkpoints, clock: new ManualClock(), log: new NotedLog(), gzip: SIM_GZIP };
}

/** Replaces the history on the disk with the first `count` txns of the leader. */
async function replace(
  disk: SimDisk,
  count: number,
  checkpoints: SimCheckpointStore | null = null,
): Promise<void> {
  const ports = portsOf(disk, checkpoints);
  const folder = await newReplacedFolder(DIRECTORIES, ports);
  const keep = { folder, facts: { reason: 'a test', lastZxid: zxid(30) } };
  const lastZxid = zxid(30);
  const options = { compression: 'none', namesLastZxid: true, keep, lastZxid } as const;
  await replaceHistory(leaders(count), DIRECTORIES, options, ports);
}

/** Returns the database that a start would load. */
async function load(
  disk: SimDisk,
  checkpoints: SimCheckpointStore | null = null,
  directories = DIRECTORIES,
): Promise<Database> {
  const options = { directories, tree: TREE, trustEmptySnapshot: false, upTo: null };
  const ports = { ...portsOf(disk, checkpoints), progress: SILENT_PROGRESS };
  return (await disk.run(loadDatabase(options, ports))).database;
}

function isSame(a: Database, b: Database): boolean {
  return new DatabaseState(a).differenceFrom(new DatabaseState(b)) === null;
}

async function theFolder(disk: SimDisk): Promise<DatedFolder> {
  const folders = await findReplacedFolders(DIRECTORIES, disk);
  assert.equal(folders.length, 1);
  return folders[0]!;
}

for (const count of [0, 5, 10, 25, 30]) {
  test(`replaceHistory keeps 30 txns in a folder when a leader has ${count} others`, async () => {
    const disk = ownDisk(1);
    await disk.run(replace(disk, count));
    assert(isSame(await load(disk), leaders(count)));
    const { directories, path } = await theFolder(disk);
    assert(isSame(await load(disk, null, directories), own(30)));
    const names = disk.paths.filter((file) => !file.startsWith(path));
    assert.deepEqual(names, [`${DIR}/snapshot.${count.toString(16)}`]);
  });
}

test('replaceHistory keeps a checkpoint that is newer than all snapshots and has no logs', async () => {
  const disk = new SimDisk({ random: new Random(1) }, ['', '/data', DIR]);
  disk.putFile(`${DIR}/snapshot.a`, writeSnapshot(snapshotOf(own(10))));
  disk.putFile(`${DIR}/log.1a`, log(26, 30));
  const checkpoints = new SimCheckpointStore(new Random(1));
  await checkpointNow(own(25), checkpoints, NOTHING_STORED);
  await disk.run(replace(disk, 5, checkpoints));
  assert(isSame(await load(disk, checkpoints), leaders(5)));
  const { directories } = await theFolder(disk);
  const store = checkpoints.storeAt(`${directories.snapDir}/checkpoint`);
  assert(isSame(await load(disk, store, directories), own(30)));
});

for (const event of ['crash', 'kill'] as const) {
  test(`replaceHistory leaves one history in use and keeps the other after a ${event} at any moment`, async () => {
    let [images, replaced] = [0, 0];
    const seeds = seedCount(2, 12);
    for (let seed = 1; seed <= seeds; seed++) {
      const random = new Random(seed);
      const count = random.pick([0, 5, 10, 15, 20, 25, 30]);
      const disk = ownDisk(seed);
      let isDone = false;
      const replacing = replace(disk, count).then(() => {
        isDone = true;
      });
      while (!isDone) {
        const image = disk.imageAfter(event, { random: random.fork(), tearMode: 'prefix' });
        await checkApache(image, count, `seed ${seed}`);
        await image.run(completeReplacement(DIRECTORIES, portsOf(image, null)));
        const isReplaced = isSame(await load(image), leaders(count));
        if (isReplaced) {
          const { directories } = await theFolder(image);
          assert(isSame(await load(image, null, directories), own(30)), `seed ${seed}`);
          replaced++;
        } else {
          assert(isSame(await load(image), own(30)), `seed ${seed}`);
        }
        const others = image.paths.filter((path) => /version-2\/(new\.|replaced-by)/.test(path));
        assert.deepEqual(others, []);
        images++;
        disk.step();
        await new Promise(setImmediate);
      }
      await replacing;
    }
    assert(
      12 * images > 100 * seeds && 12 * replaced > 50 * seeds,
      `${images} images, ${replaced} replaced`,
    );
  });
}

/**
 * Checks that Apache's server has a prefix of the old history, or the new one, and never parts of
 * both.
 */
async function checkApache(disk: SimDisk, count: number, what: string): Promise<void> {
  const options = { dataDir: '/data', dataLogDir: '/data', tree: TREE };
  const firstZxid = zxid(1);
  const view = await apacheView(disk, { ...options, firstZxid, mayBeTorn: false });
  assert(view !== null, what);
  const last = view.lastProcessedZxid.lo;
  const isNew = last === count && isSame(view, leaders(count));
  assert(isNew || isSame(view, own(last)), `${what}: Apache's server has a mixture at ${last}`);
}

test('replaceHistory can be called again after each error', async () => {
  let failures = 0;
  for (let step = 0; ; step++) {
    const disk = ownDisk(1);
    const ports = portsOf(disk, null);
    const folder = await newReplacedFolder(DIRECTORIES, ports);
    const keep = { folder, facts: { reason: 'a test', lastZxid: zxid(30) } };
    const lastZxid = zxid(30);
    const options = { compression: 'none', namesLastZxid: true, keep, lastZxid } as const;
    const again = (): Promise<void> => replaceHistory(leaders(20), DIRECTORIES, options, ports);
    disk.failAt(step, diskError('ENOSPC', 'simulated'));
    try {
      await disk.run(again());
      break;
    } catch {
      failures++;
      await disk.run(again());
    }
    assert(isSame(await load(disk), leaders(20)), `step ${step}`);
    const { directories } = await theFolder(disk);
    assert(isSame(await load(disk, null, directories), own(30)), `step ${step}`);
  }
  assert(failures > 20, `${failures} failures`);
});

test('completeReplacement keeps files in use when another server has written them since', async () => {
  const disk = ownDisk(1);
  let isDone = false;
  const replacing = replace(disk, 5).then(() => {
    isDone = true;
  });
  // The logs are moved after the plan is written, the newest first.
  while (disk.paths.includes(`${DIR}/log.17`)) {
    assert(!isDone);
    disk.step();
    await new Promise(setImmediate);
  }
  const image = disk.imageAfter('kill', { random: new Random(1), tearMode: 'prefix' });
  while (!isDone) {
    disk.step();
    await new Promise(setImmediate);
  }
  await replacing;
  // Apache's server continues from the files that it finds.
  const before = await load(image);
  const last = before.lastProcessedZxid.lo;
  image.putFile(`${DIR}/log.${(last + 1).toString(16)}`, log(last + 1, last + 2));
  const ports = portsOf(image, null);
  assert.equal(await image.run(completeReplacement(DIRECTORIES, ports)), false);
  assert.match(ports.log.notes.join(), /another server has written to this directory since/);
  assert(isSame(await load(image), own(last + 2)));
  assert(image.paths.some((path) => path.endsWith('version-2/log.17')));
});

test('completeReplacement keeps all other files when version 0.1 was interrupted', async () => {
  const disk = ownDisk(1);
  disk.putFile(`${DIR}/snapshot.64`, writeSnapshot(snapshotOf(leaders(30))));
  disk.putFile(`${DIR}/replaced-by`, Buffer.from('64'));
  assert.equal(await disk.run(completeReplacement(DIRECTORIES, portsOf(disk, null))), true);
  const { directories } = await theFolder(disk);
  assert(isSame(await load(disk, null, directories), own(30)));
  assert.deepEqual(
    disk.paths.filter((path) => !path.includes('replaced-')),
    [`${DIR}/snapshot.64`],
  );
});

const WITHOUT_SNAPSHOT = {
  order: 'logs first',
  snapshot: 'snapshot.64',
  folder: null,
  files: ['log.1', 'log.d', 'log.17', 'snapshot.0', 'snapshot.a', 'snapshot.14'],
};

for (const text of ['', '{"order":"lo', 'null', '{}', JSON.stringify(WITHOUT_SNAPSHOT)]) {
  test(`the damaged plan '${text.slice(0, 22)}' changes no file, and a snapshot replaces it`, async () => {
    const disk = ownDisk(1);
    disk.putFile(`${DIR}/replaced-by`, Buffer.from(text));
    const before = [...disk.paths];
    await assert.rejects(disk.run(completeReplacement(DIRECTORIES, portsOf(disk, null))), {
      code: 'DAMAGED_REPLACEMENT',
      isRepairable: true,
      message: /version-2\/replaced-by: cannot complete .*; restore a backup/,
    });
    assert.deepEqual(disk.paths, before);
    await disk.run(replace(disk, 25));
    assert(!disk.paths.includes(`${DIR}/replaced-by`));
    assert(isSame(await load(disk), leaders(25)));
    assert(isSame(await load(disk, null, (await theFolder(disk)).directories), own(30)));
  });
}
