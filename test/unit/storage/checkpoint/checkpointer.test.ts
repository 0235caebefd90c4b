import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { int64ToNumber } from '../../../../protocol/int64.ts';
import { NOTHING_STORED } from '../../../../storage/checkpoint/checkpoint-writer.ts';
import {
  Checkpointer,
  type CheckpointerOptions,
} from '../../../../storage/checkpoint/checkpointer.ts';
import { Database } from '../../../../storage/database.ts';
import { PAUSE_MS } from '../../../../storage/time-slices.ts';
import { SimCheckpointStore } from '../../../sim/checkpoint-store.ts';
import { encoded } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { TREE } from '../checkpoint-fixtures.ts';
import * as make from '../tree-txns.ts';
import { ManualClock, NotedLog, zxid } from '../txn-log-fixtures.ts';

const MINUTE_MS = 60_000;

/** A checkpointer with a database that applies txns. Records all events of the checkpointer. */
class Scene {
  readonly database: Database = new Database(TREE);
  readonly store: SimCheckpointStore;
  readonly clock: ManualClock = new ManualClock();
  readonly log: NotedLog = new NotedLog();
  readonly notes: string[] = [];
  mustWait = false;
  logged: Promise<void> = Promise.resolve();
  readonly checkpointer: Checkpointer;
  #zxid = 0;

  /** @param before txns that the database has at the start, for example from a snapshot */
  constructor(
    options: Partial<CheckpointerOptions> = {},
    random = 0.5,
    replayed = 0,
    before = 0,
    opened = new SimCheckpointStore(new Random(1)),
  ) {
    this.store = opened;
    const { database, store, clock, log, notes } = this;
    for (; this.#zxid < before;) this.#apply();
    this.checkpointer = new Checkpointer(
      { snapCount: 100, snapSizeLimitBytes: null, digestEnabled: true, ...options },
      {
        database,
        store,
        clock,
        log,
        random: () => random,
        events: {
          mustWait: () => this.mustWait,
          crowdsDisk: () => false,
          logged: () => this.logged,
          onCut: () => notes.push('cut'),
          onCheckpoint: (checkpoint) => notes.push(`checkpoint ${int64ToNumber(checkpoint.zxid)}`),
          onFailed: (error) => notes.push(`failed ${error.message}`),
        },
      },
      { stored: NOTHING_STORED, zxid: null, txnCount: replayed },
    );
    this.checkpointer.start();
  }

  /** Applies txns that are in the log. */
  write(count: number, bytes = 100): void {
    for (let i = 0; i < count; i++) {
      this.#apply();
      this.checkpointer.onLogged(1, bytes);
    }
  }

  /** Applies a multi of creates that is in the log. */
  writeMulti(count: number): void {
    const zxid = ++this.#zxid;
    const creates = Array.from({ length: count }, (_, i) => make.create(`/m${zxid}-${i}`));
    this.database.apply(encoded(make.txn(zxid, make.multi(...creates))));
    this.checkpointer.onLogged(1, 100 * count);
  }

  #apply(): void {
    this.#zxid++;
    this.database.apply(encoded(make.txn(this.#zxid, make.create(`/n${this.#zxid}`))));
  }

  /** Runs everything that can run without much time passing. */
  async settle(): Promise<void> {
    for (let turns = 0; turns < 20; turns++) {
      this.clock.advance(PAUSE_MS);
      this.store.step();
      await new Promise(setImmediate);
    }
  }

  takeNotes(): string[] {
    return this.notes.splice(0);
  }
}

test('Checkpointer writes a checkpoint after a random number of txns between snapCount / 2 and snapCount', async () => {
  for (const [random, limit] of [
    [0, 50],
    [0.5, 75],
    [0.999, 99],
  ] as const) {
    const scene = new Scene({}, random);
    for (let round = 1; round <= 2; round++) {
      scene.write(limit);
      await scene.settle();
      deepEqual(scene.takeNotes(), []);
      scene.write(1);
      await scene.settle();
      deepEqual(scene.takeNotes(), ['cut', `checkpoint ${round * (limit + 1)}`]);
    }
  }
});

test('Checkpointer writes a checkpoint when the log has grown by the size limit', async () => {
  const scene = new Scene({ snapSizeLimitBytes: 10_000 });
  scene.write(7, 1000);
  await scene.settle();
  deepEqual(scene.takeNotes(), []);
  scene.write(1, 1000);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'checkpoint 8']);
});

test('Checkpointer counts the changes in multis, and large values, towards snapCount', async () => {
  // The limit is 5 × 75, of which a create takes 2, and a KiB 1.
  const multis = new Scene();
  for (let i = 0; i < 4; i++) multis.writeMulti(50);
  await multis.settle();
  deepEqual(multis.takeNotes(), ['cut', 'checkpoint 4']);
  const large = new Scene();
  large.write(4, 100 << 10);
  await large.settle();
  deepEqual(large.takeNotes(), ['cut', 'checkpoint 4']);
});

test('the log after the checkpoint stays short in a bulk load that leaves no time for slices', async () => {
  const scene = new Scene({ snapCount: 1000, sliceNodes: 1 });
  let longest = 0;
  for (let txn = 1; txn <= 400; txn++) {
    scene.writeMulti(50);
    scene.clock.advance(PAUSE_MS);
    while (scene.store.step());
    await new Promise(setImmediate);
    const { zxid: saved } = scene.checkpointer;
    longest = Math.max(longest, txn - (saved === null ? 0 : int64ToNumber(saved)));
  }
  // A checkpoint is overdue after 36 of these multis.
  ok(longest <= 60, `${longest} multis`);
});

test('Checkpointer writes a checkpoint after ten minutes when anything has changed', async () => {
  const scene = new Scene();
  scene.clock.advance(30 * MINUTE_MS);
  await scene.settle();
  deepEqual(scene.takeNotes(), []);
  scene.write(1);
  for (let minute = 0; minute < 10; minute++) scene.clock.advance(MINUTE_MS);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['checkpoint 1']);
  for (let minute = 0; minute < 30; minute++) scene.clock.advance(MINUTE_MS);
  await scene.settle();
  deepEqual(scene.takeNotes(), []);
});

test('Checkpointer writes a checkpoint at the start when many txns were replayed', async () => {
  const scene = new Scene({}, 0.5, 90);
  scene.write(1);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'checkpoint 1']);
});

test('Checkpointer writes a checkpoint at the start when there is data without a checkpoint', async () => {
  const scene = new Scene({}, 0.5, 0, 3);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['checkpoint 3']);
});

test('Checkpointer writes one checkpoint at a time, and counts later txns for the next', async () => {
  const scene = new Scene({ sliceNodes: 10 });
  scene.write(76);
  scene.write(76);
  deepEqual(scene.takeNotes(), ['cut']);
  ok(scene.checkpointer.isRunning);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['checkpoint 76']);
  scene.write(1);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'checkpoint 153']);
});

test('Checkpointer commits a checkpoint when the log has its txns, and aborts it when the log fails', async () => {
  const scene = new Scene({ snapCount: 10 });
  const { resolve, promise } = deferred();
  scene.logged = promise;
  scene.write(8);
  await scene.settle();
  deepEqual([scene.takeNotes(), scene.store.commitCount], [['cut'], 0]);
  resolve(undefined);
  await scene.settle();
  deepEqual([scene.takeNotes(), scene.store.commitCount], [['checkpoint 8'], 1]);

  scene.logged = Promise.reject(new Error('the disk of the log is full'));
  scene.write(8);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'failed the disk of the log is full']);
  equal(scene.store.commitCount, 1);
});

test('Checkpointer retries a failed checkpoint after half a minute with all its changes', async () => {
  const scene = new Scene();
  scene.write(70);
  scene.store.failure = new Error('ENOSPC');
  const first = scene.checkpointer.checkpoint();
  await scene.settle();
  await first;
  deepEqual(scene.takeNotes(), ['cut', 'failed ENOSPC']);
  equal(scene.log.notes.length, 1);
  equal(scene.checkpointer.zxid, null);
  scene.clock.advance(29_000);
  await scene.settle();
  deepEqual(scene.takeNotes(), []);
  scene.clock.advance(1000);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['checkpoint 70']);
  deepEqual(scene.checkpointer.zxid, zxid(70));
  equal(scene.database.tree.changedCount, 0);
});

test('Checkpointer makes few cuts when checkpoints always fail', async () => {
  const scene = new Scene();
  scene.logged = Promise.reject(new Error('EIO'));
  for (let minute = 0; minute < 120; minute++) {
    scene.write(200);
    await scene.settle();
    scene.clock.advance(MINUTE_MS);
    await scene.settle();
  }
  const cutCount = scene.takeNotes().filter((note) => note === 'cut').length;
  ok(cutCount > 5 && cutCount < 20, `${cutCount} cuts in two hours`);
});

test('Checkpointer aborts a checkpoint when too much is queued, and adds its changes to the next', async () => {
  const scene = new Scene({ sliceNodes: 10 });
  scene.store.queuedBytes = 200 << 20;
  scene.write(76);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut']);
  ok(scene.checkpointer.isRunning, 'it waits for the disk');
  scene.store.queuedBytes = (256 << 20) + 1;
  await scene.settle();
  const [note, ...others] = scene.takeNotes();
  match(note ?? '', /^failed .*the disk is too slow, 256 MiB of changes were waiting/);
  deepEqual([others, scene.checkpointer.isRunning], [[], false]);
  scene.store.queuedBytes = 0;
  scene.clock.advance(30_000);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['checkpoint 76']);
  equal(scene.database.tree.changedCount, 0);
});

test('Checkpointer writes a last checkpoint when it stops after changes, and none later', async () => {
  const scene = new Scene();
  scene.write(3);
  const stopped = scene.checkpointer.stop();
  await scene.settle();
  await stopped;
  deepEqual(scene.takeNotes(), ['cut', 'checkpoint 3']);
  scene.clock.advance(60 * MINUTE_MS);
  scene.write(200);
  await scene.settle();
  deepEqual(scene.takeNotes(), []);
  await new Scene().checkpointer.stop();
});

test('Checkpointer delays a due checkpoint while it must wait', async () => {
  for (const isDueByTime of [false, true]) {
    const scene = new Scene();
    scene.mustWait = true;
    scene.write(isDueByTime ? 1 : 90);
    if (isDueByTime) scene.clock.advance(10 * MINUTE_MS);
    await scene.settle();
    deepEqual(scene.takeNotes(), []);
    scene.mustWait = false;
    scene.checkpointer.cutIfDue();
    await scene.settle();
    deepEqual(scene.takeNotes(), isDueByTime ? ['checkpoint 1'] : ['cut', 'checkpoint 90']);
    scene.checkpointer.cutIfDue();
    await scene.settle();
    deepEqual(scene.takeNotes(), []);
  }
});

test('Checkpointer stops trying and logs once when the store is unavailable, and resumes when it is available', async () => {
  const scene = new Scene({ snapCount: 10 });
  scene.store.refuse();
  scene.write(8);
  await scene.settle();
  deepEqual(scene.takeNotes().slice(0, 1), ['cut']);
  for (let hour = 0; hour < 3; hour++) {
    scene.write(100);
    for (let minute = 0; minute < 60; minute++) scene.clock.advance(MINUTE_MS);
    await scene.settle();
  }
  deepEqual([scene.takeNotes(), scene.checkpointer.isAvailable], [[], false]);
  equal(scene.log.notes.length, 1);
  match(scene.log.notes[0] ?? '', /^checkpoints are unavailable/);
  await scene.checkpointer.checkpoint();
  scene.store.unavailable = null;
  scene.clock.advance(10 * MINUTE_MS);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'checkpoint 308']);
  equal(scene.log.notes.length, 1);
  equal(scene.database.tree.changedCount, 0);
});

test('Checkpointer replaces a checkpoint that could not be opened at the start when the store is available again', async () => {
  const old = new Scene();
  old.write(5);
  const stopped = old.checkpointer.stop();
  await old.settle();
  await stopped;
  old.store.refuse();
  const scene = new Scene({}, 0.5, 0, 9, old.store);
  await scene.settle();
  deepEqual(scene.takeNotes(), []);
  old.store.unavailable = null;
  scene.clock.advance(MINUTE_MS);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['checkpoint 9']);
});

function deferred(): {
  readonly promise: Promise<void>;
  readonly resolve: (value: undefined) => void;
} {
  let resolve: (value: undefined) => void = () => {};
  const promise = new Promise<void>((done) => {
    resolve = done;
  });
  return { promise, resolve };
}

test('far more changes than nodes cause a checkpoint, also if they arrive during another one', async () => {
  const scene = new Scene();
  let excess = 500_000;
  const { tree } = scene.database;
  Object.defineProperty(tree, 'changedCount', { get: () => tree.nodeCount + excess });
  scene.write(1);
  await scene.settle();
  deepEqual(scene.takeNotes(), []);
  excess++;
  scene.write(2);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['checkpoint 2', 'checkpoint 3']);
});
