import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { Purger } from '../../../../storage/retention/purge.ts';
import { measureReplacedFolders } from '../../../../storage/retention/replaced-folders.ts';
import { MINIMUM_RULE, type RetentionRule } from '../../../../storage/retention/retention.ts';
import { RetentionHold } from '../../../../storage/retention/retention-hold.ts';
import { SNAPSHOT_MARK } from '../../../../storage/snapshot/snapshot-format.ts';
import { diskError, SimDisk } from '../../../sim/disk.ts';
import { Random } from '../../../support/random.ts';
import { ManualClock, NotedLog, zxid } from '../txn-log-fixtures.ts';

const SNAP_DIR = '/data/version-2';
const LOG_DIR = '/logs/version-2';
const RULE: RetentionRule = { snapRetainCount: 2, retainBytes: null };
/** The superfluous files, in the order of their removal. */
const SUPERFLUOUS = [
  `${SNAP_DIR}/snapshot.0`,
  `${SNAP_DIR}/snapshot.a`,
  `${SNAP_DIR}/snapshot.14`,
  `${LOG_DIR}/log.1`,
  `${LOG_DIR}/log.b`,
];

type Scene = {
  readonly disk: SimDisk;
  readonly log: NotedLog;
  readonly purger: Purger;
};

/** Returns a directory of logs and one of snapshots, with snapshots of 0, 10, 20, 30 and 40. */
function scene(seed = 1): Scene {
  const disk = new SimDisk({ random: new Random(seed) }, ['', '/data', '/logs', SNAP_DIR, LOG_DIR]);
  for (const name of ['0', 'a', '14', '1e', '28']) {
    disk.putFile(`${SNAP_DIR}/snapshot.${name}`, Buffer.concat([Buffer.alloc(95), SNAPSHOT_MARK]));
  }
  for (const name of ['1', 'b', '15', '1f', '29']) {
    disk.putFile(`${LOG_DIR}/log.${name}`, Buffer.alloc(50));
  }
  disk.putFile(`${SNAP_DIR}/notes`, Buffer.alloc(5));
  return over(disk);
}

function over(disk: SimDisk): Scene {
  const log = new NotedLog();
  const directories = { snapDir: SNAP_DIR, logDir: LOG_DIR };
  return { disk, log, purger: new Purger(directories, { disk, clock: new ManualClock(), log }) };
}

const CHECKPOINT = zxid(30);

test('Purger moves files instead of removing them in the first purge of a first start', async () => {
  const { disk, log } = scene();
  const directories = { snapDir: SNAP_DIR, logDir: LOG_DIR };
  const ports = { disk, clock: new ManualClock(), log };
  const purger = new Purger(directories, ports, { isFirstStart: true });
  await disk.run(purger.purge(RULE, CHECKPOINT));
  deepEqual(goneFrom(disk), SUPERFLUOUS);
  const [folder] = await measureReplacedFolders(directories, disk);
  deepEqual([folder?.kind, folder?.fileCount, folder?.bytes], ['unneeded', 5, 400]);
  const before = disk.paths.length;
  await disk.run(purger.purge({ ...RULE, snapRetainCount: 1 }, null));
  equal(disk.paths.length, before - 2);
});

test('Purger removes files at a first start when disk space is low', async () => {
  const { disk, log } = scene();
  const directories = { snapDir: SNAP_DIR, logDir: LOG_DIR };
  const ports = { disk, clock: new ManualClock(), log };
  const purger = new Purger(directories, ports, { isFirstStart: true });
  await disk.run(purger.purge(MINIMUM_RULE, CHECKPOINT));
  equal(disk.paths.length, scene().disk.paths.length - 6);
  deepEqual(await measureReplacedFolders(directories, disk), []);
});

test('Purger joins the purges that wait, and uses the last checkpoint', async (t) => {
  const listingsOf = async (count: number): Promise<number> => {
    const { disk, purger } = scene();
    const list = t.mock.method(disk, 'listDirectory');
    const checkpoints = [...Array.from({ length: count }, () => zxid(0)), CHECKPOINT];
    const all = await disk.run(Promise.all(checkpoints.map((it) => purger.purge(RULE, it))));
    deepEqual(goneFrom(disk), SUPERFLUOUS);
    equal(
      all.reduce((sum, it) => sum + it.fileCount, 0),
      SUPERFLUOUS.length,
    );
    return list.mock.callCount();
  };
  equal(await listingsOf(100), await listingsOf(1));
});

/** Returns the files that were removed since the start, in the order of `SUPERFLUOUS`. */
function goneFrom(disk: SimDisk): string[] {
  const gone = scene().disk.paths.filter((path) => disk.contentOf(path) === undefined);
  return gone.sort((a, b) => SUPERFLUOUS.indexOf(a) - SUPERFLUOUS.indexOf(b));
}

test('Purger removes old snapshots and then old logs, each from its own directory', async () => {
  const { disk, purger, log } = scene();
  const purged = await disk.run(purger.purge(RULE, CHECKPOINT));
  deepEqual(goneFrom(disk), SUPERFLUOUS);
  deepEqual(purged, { fileCount: 5, byteCount: 3 * 100 + 2 * 50 });
  deepEqual(await disk.run(purger.purge(RULE, CHECKPOINT)), { fileCount: 0, byteCount: 0 });
  deepEqual(log.notes, []);
});

test('Purger has removed the first files after a power failure or a kill, and the next purge the others', async () => {
  for (let seed = 1; seed <= 10; seed++) {
    for (let steps = 0; steps <= SUPERFLUOUS.length; steps++) {
      const { disk, purger } = scene(seed);
      void purger.purge(RULE, CHECKPOINT);
      for (let done = 0; done < steps;) {
        await new Promise(setImmediate);
        if (disk.step()) done++;
      }
      await new Promise(setImmediate);
      const next = over(seed % 2 === 0 ? disk.crash() : disk.kill());
      const gone = goneFrom(next.disk);
      ok(gone.length === steps || gone.length === steps + 1, `${gone.length} after ${steps}`);
      deepEqual(gone, SUPERFLUOUS.slice(0, gone.length));
      await next.disk.run(next.purger.purge(RULE, CHECKPOINT));
      deepEqual(goneFrom(next.disk), SUPERFLUOUS);
    }
  }
});

test('Purger reports an error of any removal, and the next purge removes the remaining files', async () => {
  for (let step = 0; step < SUPERFLUOUS.length; step++) {
    const { disk, purger, log } = scene();
    disk.failAt(step, diskError('EIO', 'injected'));
    const purged = await disk.run(purger.purge(RULE, CHECKPOINT));
    equal(purged.fileCount, step);
    deepEqual(goneFrom(disk), SUPERFLUOUS.slice(0, step));
    equal(log.notes.length, 1);
    await disk.run(purger.purge(RULE, CHECKPOINT));
    deepEqual(goneFrom(disk), SUPERFLUOUS);
  }
});

test('Purger keeps the remaining files when a hold is placed during a purge', async () => {
  const { disk, purger } = scene();
  const purging = purger.purge(RULE, CHECKPOINT);
  while (goneFrom(disk).length === 0) {
    await new Promise(setImmediate);
    disk.step();
  }
  const placing = RetentionHold.place({ snapDir: SNAP_DIR, name: 'backup', zxid: zxid(12) }, disk);
  const hold = await disk.run(placing);
  const goneBefore = goneFrom(disk).length;
  await disk.run(purging);
  const gone = goneFrom(disk);
  ok(gone.length < SUPERFLUOUS.length, 'the hold came before the end');
  // The removal of one file may have been in progress when the hold was placed.
  ok(gone.length <= goneBefore + 1, gone.join(' '));
  await disk.run(purger.purge(RULE, CHECKPOINT));
  deepEqual(goneFrom(disk), gone);
  await disk.run(hold.release());
  await disk.run(purger.purge(RULE, CHECKPOINT));
  deepEqual(goneFrom(disk), SUPERFLUOUS);
});

test('Purger ignores a file that another process has removed', async () => {
  const { disk, purger, log } = scene();
  const purging = purger.purge(RULE, CHECKPOINT);
  await new Promise(setImmediate);
  await disk.run(disk.remove(SUPERFLUOUS[0]!)).catch(() => {});
  await disk.run(purging);
  deepEqual(goneFrom(disk), SUPERFLUOUS);
  deepEqual(log.notes, []);
});

test('Purger runs one purge at a time, and none after a stop', async () => {
  const { disk, purger } = scene();
  const purges = [purger.purge({ ...RULE, snapRetainCount: 4 }, null), purger.purge(RULE, null)];
  const counts = (await disk.run(Promise.all(purges))).map(({ fileCount }) => fileCount);
  deepEqual(counts, [1, 4]);
  const other = scene();
  const purging = other.purger.purge(RULE, CHECKPOINT);
  await new Promise(setImmediate);
  const stopped = other.purger.stop();
  const { fileCount } = await other.disk.run(purging);
  await stopped;
  equal(fileCount, 1, 'the removal that was under way');
  await other.disk.run(other.purger.purge(RULE, CHECKPOINT));
  equal(goneFrom(other.disk).length, 1);
});

test('Purger does not count an incomplete snapshot', async () => {
  const { disk, purger } = scene();
  for (const path of disk.paths) {
    if (path.includes('snapshot')) disk.putFile(path, Buffer.alloc(100));
  }
  disk.putFile(`${SNAP_DIR}/snapshot.9.gz`, Buffer.from('1f8b', 'hex'));
  equal((await disk.run(purger.purge(RULE, CHECKPOINT))).fileCount, 1);
  deepEqual(goneFrom(disk), [`${SNAP_DIR}/snapshot.0`]);
});
