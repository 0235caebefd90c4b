import { deepEqual, equal, ok, rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { int64ToNumber } from '../../../protocol/int64.ts';
import { NOTHING_STORED } from '../../../storage/checkpoint/checkpoint-writer.ts';
import { Database } from '../../../storage/database.ts';
import { SNAPSHOT_MARK } from '../../../storage/snapshot/snapshot-format.ts';
import {
  StorageMaintenance,
  type StorageMaintenanceOptions,
} from '../../../storage/storage-maintenance.ts';
import { PAUSE_MS } from '../../../storage/time-slices.ts';
import { SimCheckpointStore } from '../../sim/checkpoint-store.ts';
import { diskError, SimDisk } from '../../sim/disk.ts';
import { SIM_GZIP } from '../../sim/sim-gzip.ts';
import { encoded } from '../../support/encode-txn.ts';
import { Random } from '../../support/random.ts';
import { TREE } from './checkpoint-fixtures.ts';
import * as make from './tree-txns.ts';
import { DIR, ManualClock, NotedLog } from './txn-log-fixtures.ts';

const HOUR_MS = 3_600_000;
/** Four znodes, and the ACL of /zookeeper/config. */
const BUILT_IN_RECORDS = 5;

/** A keeper with a database that applies txns. Records all events of the keeper. */
class Scene {
  readonly database: Database = new Database(TREE);
  readonly disk: SimDisk = new SimDisk({ random: new Random(1) }, ['', '/data', DIR]);
  readonly store: SimCheckpointStore = new SimCheckpointStore(new Random(1));
  readonly clock: ManualClock = new ManualClock();
  readonly notes: string[] = [];
  readonly maintenance: StorageMaintenance;
  isUncertain = false;
  spareBytes = Infinity;
  #zxid = 0;

  constructor(options: Partial<StorageMaintenanceOptions> = {}) {
    const { database, disk, store, clock, notes } = this;
    this.maintenance = new StorageMaintenance(
      {
        directories: { snapDir: DIR, logDir: DIR },
        checkpoints: {
          snapCount: 10,
          snapSizeLimitBytes: null,
          digestEnabled: true,
          sliceNodes: 1,
        },
        snapshots: { compression: 'none', namesLastZxid: true, minLogBytes: 4000, sliceNodes: 1 },
        retention: { snapRetainCount: 2, retainBytes: null },
        purgeIntervalMs: HOUR_MS,
        ...options,
      },
      {
        database,
        disk,
        store,
        gzip: SIM_GZIP,
        clock,
        log: new NotedLog(),
        random: () => 0,
        events: {
          spareBytes: () => this.spareBytes,
          isUncertain: () => this.isUncertain,
          logged: async () => {},
          onCut: () => this.#note('cut'),
          onCheckpoint: ({ zxid }) => notes.push(`checkpoint ${int64ToNumber(zxid)}`),
          onSnapshot: ({ zxid }) => notes.push(`snapshot ${int64ToNumber(zxid)}`),
          onCheckpointFailed: () => notes.push('checkpoint failed'),
          onSnapshotFailed: () => notes.push('snapshot failed'),
          onPurged: ({ fileCount }) => notes.push(`purged ${fileCount}`),
        },
      },
      { stored: NOTHING_STORED, zxid: null, txnCount: 0 },
    );
  }

  /** A cut starts a new log file. */
  #note(what: string): void {
    this.notes.push(what);
    const name = (this.#zxid + 1).toString(16);
    this.disk.putFile(`${DIR}/log.${name}`, Buffer.alloc(100));
  }

  write(count: number, bytes = 100): void {
    for (let i = 0; i < count; i++) {
      this.#zxid++;
      this.database.apply(encoded(make.txn(this.#zxid, make.create(`/n${this.#zxid}`))));
      this.maintenance.onLogged(1, bytes);
    }
  }

  /** Runs everything that can run without much time passing. */
  async settle(): Promise<void> {
    for (let turns = 0; turns < 200; turns++) {
      this.clock.advance(PAUSE_MS);
      this.disk.step();
      this.store.step();
      await new Promise(setImmediate);
    }
  }

  takeNotes(): string[] {
    return this.notes.splice(0);
  }

  get files(): string[] {
    return this.disk.paths.map((path) => path.slice(DIR.length + 1));
  }
}

test('a due checkpoint waits for the snapshot in progress, and a due snapshot for the checkpoint', async () => {
  const scene = new Scene();
  scene.maintenance.start();
  await new Promise(setImmediate);
  scene.write(8);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'snapshot 0', 'cut', 'checkpoint 8']);
  // The sixth txn makes the log large enough for a checkpoint, and the last one also for a
  // snapshot.
  scene.write(30, 150);
  await scene.settle();
  const notes = scene.takeNotes();
  deepEqual(notes.slice(0, 4), ['cut', 'checkpoint 14', 'cut', 'snapshot 38']);
  scene.store.failure = new Error('ENOSPC');
  scene.write(60, 200);
  await scene.settle();
  deepEqual(scene.takeNotes().slice(0, 4), ['cut', 'checkpoint failed', 'cut', 'snapshot 98']);
});

test('an overdue checkpoint does not wait for the snapshot in progress', async () => {
  const scene = new Scene();
  scene.maintenance.start();
  await new Promise(setImmediate);
  scene.write(20);
  equal(scene.maintenance.checkpointer?.isRunning, true);
  deepEqual(scene.takeNotes(), ['cut', 'cut']);
  await scene.settle();
  ok(scene.files.includes('snapshot.0'));
  equal(scene.store.commitCount, 2);
});

test('old files are removed after each snapshot and checkpoint', async () => {
  const scene = new Scene();
  scene.maintenance.start();
  await scene.settle();
  for (let round = 0; round < 4; round++) {
    scene.write(45);
    await scene.settle();
  }
  const snapshots = scene.files.filter((name) => name.startsWith('snapshot'));
  equal(snapshots.length, 2);
  ok(!scene.files.includes('log.1'));
  ok(scene.takeNotes().some((note) => note.startsWith('purged')));
});

test('old files are removed at the start and at the configured interval, unless purging is disabled', async () => {
  for (const purgeIntervalMs of [HOUR_MS, null]) {
    const scene = new Scene({ purgeIntervalMs });
    const snapshot = Buffer.concat([Buffer.alloc(95), SNAPSHOT_MARK]);
    const isOn = purgeIntervalMs !== null;
    scene.disk.putFile(`${DIR}/log.1`, Buffer.alloc(100));
    for (const lo of [1, 2, 3]) scene.disk.putFile(`${DIR}/snapshot.${lo}`, snapshot);
    scene.maintenance.start();
    await scene.settle();
    equal(scene.files.includes('snapshot.1'), !isOn);
    scene.disk.putFile(`${DIR}/snapshot.4`, snapshot);
    scene.clock.advance(HOUR_MS - 10_000);
    await scene.settle();
    ok(scene.files.includes('snapshot.2'));
    for (let more = 0; more < 3; more++) {
      scene.disk.putFile(`${DIR}/snapshot.${5 + more}`, snapshot);
      scene.clock.advance(HOUR_MS);
      await scene.settle();
      equal(scene.files.includes(`snapshot.${3 + more}`), !isOn);
    }
  }
});

test('only the newest snapshot and its logs are kept when disk space is low, unless this is disabled', async () => {
  for (const purgeIntervalMs of [HOUR_MS, null]) {
    const scene = new Scene({ purgeIntervalMs });
    scene.maintenance.start();
    await scene.settle();
    scene.write(50);
    await scene.settle();
    ok(scene.files.includes('snapshot.0'));
    scene.write(3);
    scene.takeNotes();
    void scene.maintenance.freeDiskSpace();
    void scene.maintenance.freeDiskSpace();
    await scene.settle();
    const notes = scene.takeNotes();
    ok(notes.includes('checkpoint 53'));
    equal(notes.filter((note) => note.startsWith('checkpoint')).length, 1);
    equal(notes.includes('purged 2'), purgeIntervalMs !== null, notes.join(', '));
    equal(scene.files.includes('snapshot.0'), purgeIntervalMs === null);
    void scene.maintenance.freeDiskSpace();
    await scene.settle();
    deepEqual(scene.takeNotes(), []);
  }
});

test('a snapshot is written when disk space is low, if it fits and is smaller than the logs', async () => {
  for (const [freeBytes, bytes, isMade] of [
    [1 << 20, 600, true],
    [1 << 20, 10, false],
    [6000, 600, false],
  ] as const) {
    const scene = new Scene({
      snapshots: { compression: 'none', namesLastZxid: true, minLogBytes: 1 << 20 },
    });
    scene.maintenance.start();
    await scene.settle();
    scene.write(50, bytes);
    await scene.settle();
    scene.takeNotes();
    scene.disk.alienBytes = scene.disk.freeBytes - freeBytes;
    void scene.maintenance.freeDiskSpace();
    await scene.settle();
    equal(scene.takeNotes().includes('snapshot 50'), isMade, `${freeBytes} free, ${bytes} logged`);
    equal(scene.files.includes('log.1'), !isMade);
  }
});

test('no checkpoint is written after a stop, even if disk space is requested then', async () => {
  const scene = new Scene();
  scene.maintenance.start();
  await scene.settle();
  scene.write(5);
  const stopped = scene.maintenance.stop();
  await scene.settle();
  await stopped;
  ok(scene.takeNotes().includes('checkpoint 5'));
  // The log accepts txns until it is closed, which happens later.
  scene.write(5);
  void scene.maintenance.freeDiskSpace();
  await scene.settle();
  deepEqual(scene.takeNotes(), []);
});

test('stop writes a last checkpoint and ends all other work at any moment', async () => {
  for (let turns = 0; turns < 30; turns += 3) {
    const scene = new Scene();
    scene.maintenance.start();
    scene.write(60);
    for (let turn = 0; turn < turns; turn++) {
      scene.clock.advance(1);
      scene.disk.step();
      scene.store.step();
      await new Promise(setImmediate);
    }
    let isStopped = false;
    const stopped = scene.maintenance.stop().then(() => {
      isStopped = true;
    });
    await scene.settle();
    ok(isStopped, `after ${turns} turns`);
    await stopped;
    equal(scene.maintenance.checkpointer?.zxid?.lo, 60);
    scene.takeNotes();
    scene.clock.advance(24 * HOUR_MS);
    await scene.settle();
    deepEqual(scene.takeNotes(), []);
    ok(scene.files.every((name) => !name.startsWith('new.')));
  }
});

test('snapshotNow writes nothing while transactions may still be truncated', async () => {
  const scene = new Scene();
  scene.write(1);
  scene.isUncertain = true;
  await rejects(scene.maintenance.snapshotNow(), /not known to be committed yet/);
  deepEqual([scene.takeNotes(), scene.files], [[], []]);
});

test('snapshotNow rejects when the disk fails, and after the stop', async () => {
  const scene = new Scene();
  scene.write(1);
  scene.disk.failAt(scene.disk.steps, diskError('EIO', 'injected'));
  const failed = rejects(scene.maintenance.snapshotNow(), /injected/);
  await scene.settle();
  await failed;
  await scene.disk.run(scene.maintenance.abort());
  await rejects(scene.maintenance.snapshotNow(), /the server is stopping/);
});

test('logs that crowd the disk cause a checkpoint, unless purging is disabled', async () => {
  for (const [spareMib, logMib, purgeIntervalMs, commitCount] of [
    [500, 100, HOUR_MS, 1],
    [700, 100, HOUR_MS, 0],
    [0, 60, HOUR_MS, 0],
    [500, 100, null, 0],
  ] as const) {
    const checkpoints = { snapCount: 100_000, snapSizeLimitBytes: null, digestEnabled: true };
    const scene = new Scene({ purgeIntervalMs, checkpoints });
    scene.spareBytes = spareMib << 20;
    scene.maintenance.start();
    scene.write(1, logMib << 20);
    await scene.settle();
    equal(scene.store.commitCount, commitCount, `${logMib} MiB of ${spareMib}`);
  }
});

/** Returns a scene whose checkpoint of zxid 12 has begun, and will turn out to be oversized. */
async function oversizedScene(): Promise<Scene> {
  const scene = new Scene();
  scene.maintenance.start();
  await scene.settle();
  scene.write(6);
  await scene.settle();
  scene.store.fileBytes = 2 ** 30;
  scene.write(6);
  scene.takeNotes();
  return scene;
}

test('an oversized checkpoint is rebuilt after a snapshot, without further writes', async () => {
  const scene = await oversizedScene();
  await scene.settle();
  deepEqual(scene.takeNotes(), ['checkpoint 12', 'cut', 'snapshot 12', 'checkpoint 12']);
  equal(scene.store.removalCount, 1);
  equal(scene.store.recordCount, BUILT_IN_RECORDS + scene.database.lastTxnZxid.lo);
});

test('a checkpoint that became oversized beside an older snapshot is rebuilt too', async () => {
  const scene = new Scene();
  scene.maintenance.start();
  for (let round = 0; round < 10; round++) {
    scene.write(6, 1);
    await scene.settle();
  }
  scene.store.fileBytes = 2 ** 30;
  const older = scene.maintenance.snapshotNow();
  scene.takeNotes();
  scene.write(13, 1);
  for (let round = 0; round < 3; round++) await scene.settle();
  await older;
  const states = scene.takeNotes().filter((note) => /^(checkpoint|snapshot)/.test(note));
  deepEqual(states, ['checkpoint 73', 'snapshot 60', 'snapshot 73', 'checkpoint 73']);
});

test('an oversized checkpoint stays until a snapshot has its data', async () => {
  const scene = await oversizedScene();
  scene.disk.alienBytes = scene.disk.freeBytes;
  await scene.settle();
  scene.maintenance.checkpointer?.onSnapshot({ hi: 0, lo: 11 });
  await scene.settle();
  deepEqual([scene.takeNotes(), scene.store.removalCount], [['checkpoint 12'], 0]);
});

test('a checkpoint that is as large after a rebuild is not rebuilt again', async () => {
  const scene = await oversizedScene();
  Object.defineProperty(scene.store, 'fileBytes', { get: () => 2 ** 30, set: () => {} });
  await scene.settle();
  scene.write(6);
  await scene.settle();
  deepEqual([scene.store.commitCount, scene.store.removalCount], [4, 1]);
});

test('a rebuild is retried if the old checkpoint cannot be removed', async () => {
  const scene = await oversizedScene();
  const { setAside } = scene.store;
  scene.store.setAside = () => Promise.reject(diskError('EIO', 'injected'));
  await scene.settle();
  equal(scene.maintenance.checkpointer?.isAvailable, false);
  scene.store.setAside = setAside;
  scene.write(1);
  scene.clock.advance(30_000);
  await scene.settle();
  deepEqual([scene.maintenance.checkpointer?.zxid?.lo, scene.store.removalCount], [13, 1]);
  equal(scene.store.recordCount, BUILT_IN_RECORDS + scene.database.lastTxnZxid.lo);
});
