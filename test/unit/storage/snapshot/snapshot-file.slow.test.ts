import { deepEqual, equal, ok, rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { Database } from '../../../../storage/database.ts';
import { NodeGzip } from '../../../../storage/io/snapshot-gzip.ts';
import {
  removeUnfinishedSnapshots,
  type SnapshotFile,
  SnapshotFileWriter,
  writeSnapshotFile,
} from '../../../../storage/snapshot/snapshot-file.ts';
import type { SnapshotCompression } from '../../../../storage/snapshot/snapshot-format.ts';
import { loadSnapshotFile } from '../../../../storage/snapshot/snapshot-loader.ts';
import { PAUSE_MS } from '../../../../storage/time-slices.ts';
import { diskError, SimDisk } from '../../../sim/disk.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import { encoded } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { randomDatabaseTxn } from '../checkpoint-fixtures.ts';
import { describeDatabase, TREE_OPTIONS } from '../snapshot-fixtures.ts';
import * as make from '../tree-txns.ts';
import { DIR, ManualClock } from '../txn-log-fixtures.ts';

const COMPRESSIONS: readonly SnapshotCompression[] = ['none', 'gz', 'snappy'];

/** A database that changes, and a disk for its snapshots. */
class Scene {
  readonly database: Database = new Database(TREE_OPTIONS);
  readonly clock: ManualClock = new ManualClock();
  readonly disk: SimDisk;
  readonly #random: Random;
  #zxid = 0;

  constructor(seed = 1) {
    this.#random = Random.withState(seed);
    this.disk = new SimDisk({ random: new Random(seed) }, ['', '/data', DIR]);
  }

  change(txnCount: number): void {
    for (let i = 0; i < txnCount; i++) {
      this.database.apply(encoded(randomDatabaseTxn(this.#random, ++this.#zxid, this.database)));
    }
  }

  /** Creates nodes with large data, so that a snapshot has several chunks. */
  fill(count: number, bytes: number): void {
    for (let i = 0; i < count; i++) {
      const data = Buffer.alloc(bytes, ++this.#zxid);
      this.database.apply(encoded(make.txn(this.#zxid, make.create(`/large${i}`, { data }))));
    }
  }

  rewrite(count: number, bytes: number): void {
    for (let i = 0; i < count; i++) {
      const data = Buffer.alloc(bytes, ++this.#zxid);
      this.database.apply(encoded(make.txn(this.#zxid, make.setData(`/large${i}`, data))));
    }
  }

  writer(
    compression: SnapshotCompression = 'none',
    others: { readonly maxWaitingBytes?: number; readonly sliceNodes?: number } = {},
  ): SnapshotFileWriter {
    const options = { dir: DIR, compression, namesLastZxid: true, sliceNodes: 32, ...others };
    const { disk, clock } = this;
    return new SnapshotFileWriter(this.database, options, { disk, clock, gzip: SIM_GZIP });
  }

  /**
   * Runs the disk and the clock until the file is written or has failed. `between` is called
   * meanwhile.
   */
  async drive(written: Promise<SnapshotFile>, between: () => void = () => {}): Promise<void> {
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
    };
    written.then(settled, settled);
    for (let turns = 0; !isSettled; turns++) {
      ok(turns < 10_000, 'it comes to an end');
      between();
      this.disk.step();
      this.clock.advance(PAUSE_MS);
      await new Promise(setImmediate);
    }
  }

  /** Returns the content of a snapshot file on a disk. */
  async read(path: string, disk: SimDisk = this.disk): Promise<object> {
    const copy = new Database(TREE_OPTIONS, 'none');
    const { digest } = await loadSnapshotFile(
      copy,
      path,
      { disk, gzip: SIM_GZIP },
      { logsFollow: false },
    );
    equal(digest.kind, 'equal');
    return describeDatabase(copy);
  }
}

for (const compression of COMPRESSIONS) {
  test(`a snapshot file (${compression}) has the state at its begin when the database changes meanwhile`, async () => {
    for (let seed = 1; seed <= 5; seed++) {
      const scene = new Scene(seed);
      scene.change(299);
      // A random txn may have an earlier zxid, as in a replay.
      scene.fill(1, 10);
      const expected = describeDatabase(scene.database);
      const writer = scene.writer(compression);
      const written = writer.write();
      await scene.drive(written, () => scene.change(3));
      const { path, zxid, nodeCount, bytes } = await written;
      const end = compression === 'none' ? '' : `.${compression}`;
      equal(path, `${DIR}/snapshot.12c${end}`);
      deepEqual(zxid, writer.zxid);
      equal(bytes, scene.disk.contentOf(path)?.length);
      equal(nodeCount, Object.keys((expected as { nodes: object }).nodes).length);
      deepEqual(scene.disk.paths, [path]);
      deepEqual(await scene.read(path), expected);
    }
  });
}

test('a snapshot file of an unchanged database is written with progress up to the expected size', async () => {
  for (const compression of COMPRESSIONS) {
    const scene = new Scene();
    scene.change(100);
    scene.fill(10, 100_000);
    const notes: string[] = [];
    const reached: number[] = [];
    let total = 0;
    const progress = {
      begin: (what: string, totalBytes: number | null): void => {
        notes.push(what);
        total = totalBytes ?? 0;
      },
      advance: (bytes: number): void => void reached.push(bytes),
      end: (): void => void notes.push('end'),
    };
    const options = { dir: DIR, compression, namesLastZxid: false };
    const ports = { disk: scene.disk, gzip: SIM_GZIP, progress };
    const { path } = await scene.disk.run(writeSnapshotFile(scene.database, options, ports));
    deepEqual(await scene.read(path), describeDatabase(scene.database));
    deepEqual(notes, [`writing ${path.slice(DIR.length + 1)}`, 'end']);
    deepEqual(
      reached,
      [...reached].sort((a, b) => a - b),
    );
    ok(Math.abs(reached.at(-1)! - total) < total / 100, `${reached.at(-1)} of ${total}`);
  }
});

test('a failed snapshot leaves no file and keeps existing ones when any step fails, and the next succeeds', async () => {
  const steps = await stepsOfAFile();
  for (const code of ['ENOSPC', 'EIO'] as const) {
    for (let step = 0; step < steps; step++) {
      const scene = new Scene();
      scene.fill(6, 100_000);
      scene.disk.putFile(`${DIR}/snapshot.6`, Buffer.from('the one before'));
      scene.disk.failAt(step, diskError(code, 'injected'));
      const failed = scene.writer().write();
      await scene.drive(failed);
      await rejects(failed, { code }, `step ${step}`);
      deepEqual(scene.disk.paths, [`${DIR}/snapshot.6`]);
      equal(scene.disk.contentOf(`${DIR}/snapshot.6`)?.toString(), 'the one before');
      const written = scene.writer().write();
      await scene.drive(written);
      deepEqual(await scene.read((await written).path), describeDatabase(scene.database));
    }
  }
});

test('there is a complete old or new snapshot file after a power failure or a kill at any step', async () => {
  let newer = 0;
  let leftovers = 0;
  for (const compression of COMPRESSIONS) {
    const scene = new Scene();
    scene.fill(6, 100_000);
    const first = scene.writer(compression).write();
    await scene.drive(first);
    const { path } = await first;
    const old = scene.disk.contentOf(path)!;
    // One more byte distinguishes the old file from the new one at the same zxid.
    const other = Buffer.concat([old, Buffer.alloc(1)]);
    scene.disk.putFile(path, other);
    const images: SimDisk[] = [];
    const written = scene.writer(compression).write();
    await scene.drive(written, () => {
      for (let chance = 0; chance < 6; chance++) {
        const random = new Random(images.length);
        const tearMode = random.pick(['prefix', 'sectors'] as const);
        images.push(scene.disk.imageAfter(random.pick(['crash', 'kill']), { random, tearMode }));
      }
    });
    await written;
    for (const image of images) {
      const removed = await image.run(removeUnfinishedSnapshots(DIR, image));
      leftovers += removed.length;
      deepEqual(image.paths, [path]);
      const content = image.contentOf(path)!;
      if (content.equals(other)) continue;
      ok(content.equals(old), 'the new file is whole');
      newer++;
    }
  }
  ok(newer > 5 && leftovers > 20, `both were met: ${newer} new, ${leftovers} leftovers`);
});

test('only temporary files of earlier snapshots are removed', async () => {
  const { disk } = new Scene();
  const others = ['hold.a', 'log.1', 'new.hold.a', 'new.snapshots', 'snapshot.1'];
  for (const name of [...others, 'new.snapshot.5', 'new.snapshot.6.gz']) {
    disk.putFile(`${DIR}/${name}`, Buffer.alloc(1));
  }
  deepEqual(await disk.run(removeUnfinishedSnapshots(DIR, disk)), [
    'new.snapshot.5',
    'new.snapshot.6.gz',
  ]);
  deepEqual(
    disk.paths,
    others.map((name) => `${DIR}/${name}`),
  );
  deepEqual(await disk.run(removeUnfinishedSnapshots('/nowhere', disk)), []);
});

test('a cancelled snapshot leaves no file at any moment, and the next one can begin', async () => {
  for (const compression of COMPRESSIONS) {
    for (let turns = 0; turns < 12; turns++) {
      const scene = new Scene();
      scene.fill(6, 100_000);
      const writer = scene.writer(compression, { sliceNodes: 1 });
      const cancelled = writer.write();
      let left = turns;
      await scene.drive(cancelled, () => {
        if (left-- === 0) writer.cancel();
      });
      await rejects(cancelled, /the snapshot was cancelled/);
      deepEqual(scene.disk.paths, []);
      const written = scene.writer(compression).write();
      await scene.drive(written);
      await written;
    }
  }
});

test('a snapshot ends when it is cancelled while gzip works on another thread', async () => {
  const scene = new Scene();
  scene.fill(20, 200_000);
  const { disk, clock } = scene;
  const options = { dir: DIR, compression: 'gz', namesLastZxid: true, sliceNodes: 1 } as const;
  const ports = { disk, clock, gzip: new NodeGzip() };
  const writer = new SnapshotFileWriter(scene.database, options, ports);
  const cancelled = writer.write();
  let turns = 0;
  await scene.drive(cancelled, () => {
    if (turns++ === 5) writer.cancel();
  });
  await rejects(cancelled, /the snapshot was cancelled/);
  deepEqual(disk.paths, []);
});

test('the writer reads the tree no faster than the disk accepts the bytes', async () => {
  const scene = new Scene();
  scene.fill(40, 100_000);
  const writer = scene.writer();
  const written = writer.write();
  written.catch(() => {});
  for (let turn = 0; turn < 200; turn++) {
    scene.clock.advance(1);
    await new Promise(setImmediate);
  }
  // The disk has not completed anything yet: one chunk waits for it, and no timer is set.
  equal(scene.clock.timerCount, 0);
  await scene.drive(written);
  deepEqual(await scene.read((await written).path), describeDatabase(scene.database));
});

test('a snapshot fails when too many changes wait for a slow disk', async () => {
  const scene = new Scene();
  scene.fill(70, 1 << 20);
  const failed = scene.writer().write();
  scene.rewrite(70, 10);
  await scene.drive(failed);
  await rejects(failed, /the disk is too slow: 64 MiB/);
  deepEqual(scene.disk.paths, []);
  const written = scene.writer().write();
  await scene.drive(written);
  deepEqual(await scene.read((await written).path), describeDatabase(scene.database));
});

test('a snapshot file accepts a node that is larger than the limit of queued changes', async () => {
  const scene = new Scene();
  scene.fill(1, 2 << 20);
  const written = scene.writer('none', { maxWaitingBytes: 1 << 20 }).write();
  await scene.drive(written);
  ok((await written).bytes > 2 << 20);
});

/** Returns the number of disk operations for one file of these tests, without the cleanup. */
async function stepsOfAFile(): Promise<number> {
  const scene = new Scene();
  scene.fill(6, 100_000);
  const written = scene.writer().write();
  await scene.drive(written);
  await written;
  ok(scene.disk.steps >= 7, 'looking for a leftover, create, chunks, close, two syncs, rename');
  return scene.disk.steps;
}
