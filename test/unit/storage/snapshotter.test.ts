import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { INT64_MINUS_ONE, int64ToNumber } from '../../../protocol/int64.ts';
import { Database } from '../../../storage/database.ts';
import { SNAPSHOT_MARK } from '../../../storage/snapshot/snapshot-format.ts';
import { Snapshotter, type SnapshotterOptions } from '../../../storage/snapshotter.ts';
import { diskError, SimDisk } from '../../sim/disk.ts';
import { SIM_GZIP } from '../../sim/sim-gzip.ts';
import { encoded } from '../../support/encode-txn.ts';
import { Random } from '../../support/random.ts';
import { TREE } from './checkpoint-fixtures.ts';
import * as make from './tree-txns.ts';
import { DIR, ManualClock, NotedLog } from './txn-log-fixtures.ts';

/** A snapshotter with a database that applies txns. Records all events of the snapshotter. */
class Scene {
  readonly database: Database = new Database(TREE);
  readonly disk: SimDisk = new SimDisk({ random: new Random(1) }, ['', '/data', DIR]);
  readonly clock: ManualClock = new ManualClock();
  readonly log: NotedLog = new NotedLog();
  readonly notes: string[] = [];
  readonly snapshotter: Snapshotter;
  mustWait = false;
  hasCheckpoints = true;
  spareBytes = Infinity;
  logged: Promise<void> = Promise.resolve();
  #zxid = 0;

  constructor(options: Partial<SnapshotterOptions> = {}) {
    const { database, disk, clock, log, notes } = this;
    this.snapshotter = new Snapshotter(
      {
        directories: { snapDir: DIR, logDir: DIR },
        compression: 'none',
        namesLastZxid: true,
        minLogBytes: 5000,
        snapCount: 100,
        ...options,
      },
      {
        database,
        disk,
        gzip: SIM_GZIP,
        clock,
        log,
        random: () => 0.5,
        events: {
          mustWait: () => this.mustWait,
          spareBytes: () => this.spareBytes,
          crowdsDisk: (bytes) => bytes > this.spareBytes,
          hasCheckpoints: () => this.hasCheckpoints,
          logged: () => this.logged,
          onCut: () => notes.push('cut'),
          onSnapshot: ({ zxid }) => notes.push(`snapshot ${int64ToNumber(zxid)}`),
          onFailed: (error) => notes.push(`failed ${(error as NodeJS.ErrnoException).code}`),
        },
      },
    );
  }

  /** Applies txns that are in the log, with `bytes` each. */
  write(count: number, bytes = 1000, data = ''): void {
    for (let i = 0; i < count; i++) {
      this.#zxid++;
      this.database.apply(
        encoded(make.txn(this.#zxid, make.create(`/n${this.#zxid}`, { data: Buffer.from(data) }))),
      );
      this.snapshotter.onLogged(1, bytes);
    }
  }

  /** Runs everything that can run without much time passing. */
  async settle(): Promise<void> {
    for (let turns = 0; turns < 40; turns++) {
      this.clock.advance(1);
      this.disk.step();
      await new Promise(setImmediate);
    }
  }

  takeNotes(): string[] {
    return this.notes.splice(0);
  }

  putSnapshot(name: string, bytes = 1000): void {
    const content = Buffer.concat([Buffer.alloc(bytes - 5), SNAPSHOT_MARK]);
    this.disk.putFile(`${DIR}/${name}`, content);
  }

  putLog(name: string, bytes: number): void {
    this.disk.putFile(`${DIR}/${name}`, Buffer.alloc(bytes));
  }
}

test('Snapshotter writes a snapshot immediately when there is none, and the next when the logs have grown', async () => {
  const scene = new Scene();
  scene.snapshotter.start();
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'snapshot 0']);
  scene.write(5);
  await scene.settle();
  deepEqual(scene.takeNotes(), []);
  scene.write(1);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'snapshot 6']);
  scene.write(6);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'snapshot 12']);
  deepEqual(
    scene.disk.paths,
    ['0', '6', 'c'].map((name) => `${DIR}/snapshot.${name}`),
  );
});

test('Snapshotter renames a snapshot to its final name only when the log has its txns', async () => {
  const scene = new Scene();
  let isLogged = (): void => {};
  scene.logged = new Promise((resolve) => {
    isLogged = resolve;
  });
  scene.write(3);
  scene.snapshotter.start();
  await scene.settle();
  deepEqual([scene.takeNotes(), scene.disk.paths], [['cut'], [`${DIR}/new.snapshot.3`]]);
  isLogged();
  await scene.settle();
  deepEqual([scene.takeNotes(), scene.disk.paths], [['snapshot 3'], [`${DIR}/snapshot.3`]]);
});

test('Snapshotter waits for more log when the last snapshot is larger', async () => {
  const scene = new Scene();
  scene.write(400, 0);
  scene.snapshotter.start();
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'snapshot 400']);
  const { length } = scene.disk.contentOf(`${DIR}/snapshot.190`)!;
  ok(length > 20_000);
  scene.write(Math.floor(length / 1000));
  await scene.settle();
  deepEqual(scene.takeNotes(), []);
  scene.write(1);
  await scene.settle();
  equal(scene.takeNotes().length, 2);
});

test('Snapshotter writes a snapshot after snapCount txns when there are no checkpoints', async () => {
  const scene = new Scene({ minLogBytes: 1e9 });
  scene.snapshotter.start();
  await scene.settle();
  scene.takeNotes();
  scene.write(200, 1);
  await scene.settle();
  deepEqual(scene.takeNotes(), [], 'a checkpoint has them');
  scene.hasCheckpoints = false;
  scene.snapshotter.snapshotIfDue();
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'snapshot 200']);
  for (const next of [276, 352]) {
    scene.write(75, 1);
    await scene.settle();
    deepEqual(scene.takeNotes(), []);
    scene.write(1, 1);
    await scene.settle();
    deepEqual(scene.takeNotes(), ['cut', `snapshot ${next}`]);
  }
});

test('Snapshotter counts the txns that a start has replayed', async () => {
  const scene = new Scene({ minLogBytes: 1e9, replayedTxnCount: 80 });
  scene.hasCheckpoints = false;
  scene.putSnapshot('snapshot.1');
  scene.putLog('log.1', 100);
  scene.write(1, 1);
  scene.snapshotter.start();
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'snapshot 1']);
});

test('Snapshotter counts the logs after the newest usable snapshot when it starts', async () => {
  for (const [what, files, isDue] of [
    ['nothing since', { 'snapshot.5': 1000 }, false],
    ['a log that has it', { 'snapshot.5': 1000, 'log.1': 9000 }, false],
    ['a little since', { 'snapshot.5': 1000, 'log.6': 4000 }, false],
    ['much since', { 'snapshot.5': 1000, 'log.6': 3000, 'log.8': 3000 }, true],
    ['less than its size', { 'snapshot.5': 9000, 'log.6': 3000, 'log.8': 3000 }, false],
    ['a gap', { 'snapshot.5': 1000, 'log.7': 10 }, true],
    ['what is no gzip', { 'snapshot.5.gz': 1000, 'log.6': 10 }, true],
    ['an older one', { 'snapshot.2': 1000, 'log.1': 10, 'log.4': 10 }, false],
    ['none', { 'log.1': 10 }, true],
  ] as const) {
    const scene = new Scene();
    // These files have the txns up to 9.
    for (let i = 1; i <= 9; i++) scene.database.apply(encoded(make.txn(i, make.create(`/n${i}`))));
    if (what === 'nothing since') scene.database.lastProcessedZxid = { hi: 0, lo: 5 };
    for (const [name, bytes] of Object.entries(files)) {
      if (name.startsWith('log')) scene.putLog(name, bytes);
      else scene.putSnapshot(name, bytes);
    }
    scene.snapshotter.start();
    await scene.settle();
    // A snapshot that only the number of logs has caused makes no cut.
    equal(scene.takeNotes().includes('cut'), isDue, what);
  }
});

test('Snapshotter writes one snapshot immediately when the checkpoint needs it', async () => {
  const scene = new Scene({ isNeeded: true });
  scene.putSnapshot('snapshot.1');
  scene.putLog('log.1', 100);
  scene.write(4, 0);
  scene.snapshotter.start();
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'snapshot 4']);
  scene.snapshotter.start();
  await scene.settle();
  deepEqual(scene.takeNotes(), []);
});

test('Snapshotter ignores an incomplete snapshot, and removes temporary files of a crash', async () => {
  const scene = new Scene();
  scene.disk.putFile(`${DIR}/snapshot.0`, Buffer.alloc(100));
  scene.disk.putFile(`${DIR}/new.snapshot.7`, Buffer.alloc(100));
  scene.snapshotter.start();
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'snapshot 0']);
  deepEqual(scene.disk.paths, [`${DIR}/snapshot.0`]);
  ok(scene.disk.contentOf(`${DIR}/snapshot.0`)!.length > 100);
});

test('Snapshotter writes no snapshot at zxid −1 before there is a txn', async () => {
  const scene = new Scene();
  scene.database.lastProcessedZxid = INT64_MINUS_ONE;
  scene.snapshotter.start();
  await scene.settle();
  deepEqual(scene.takeNotes(), []);
  scene.write(1);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'snapshot 1']);
});

test('Snapshotter delays a due snapshot while it must wait', async () => {
  const scene = new Scene();
  scene.mustWait = true;
  scene.snapshotter.start();
  await scene.settle();
  scene.write(20);
  await scene.settle();
  deepEqual(scene.takeNotes(), []);
  scene.mustWait = false;
  scene.snapshotter.snapshotIfDue();
  ok(scene.snapshotter.isRunning);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'snapshot 20']);
  ok(!scene.snapshotter.isRunning);
});

test('Snapshotter counts txns that are logged during a snapshot for the next one', async () => {
  const scene = new Scene();
  scene.snapshotter.start();
  await scene.settle();
  scene.write(6);
  scene.write(6);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'snapshot 0', 'cut', 'snapshot 6', 'cut', 'snapshot 12']);
});

for (const [tookMs, restMs] of [
  [1000, 9000],
  [60_000, 20_000],
] as const) {
  test(`Snapshotter rests for ${restMs} ms after a large snapshot of ${tookMs} ms, unless the disk or a start needs one`, async () => {
    const scene = new Scene();
    const settle = async (): Promise<void> => {
      do await scene.settle();
      while (scene.snapshotter.isRunning);
    };
    scene.snapshotter.start();
    await settle();
    const slowSnapshot = async (data = ''): Promise<void> => {
      scene.write(1, 10 << 20, data);
      scene.clock.advance(tookMs);
      await settle();
    };
    await slowSnapshot('x'.repeat(8 << 20));
    scene.write(1, 10 << 20);
    scene.clock.advance(restMs - 200);
    await settle();
    deepEqual(scene.takeNotes(), ['cut', 'snapshot 0', 'cut', 'snapshot 1']);
    scene.clock.advance(2000);
    await settle();
    deepEqual(scene.takeNotes(), ['cut', 'snapshot 2']);

    scene.spareBytes = 15 << 20;
    scene.write(1, 10 << 20);
    ok(!scene.snapshotter.isRunning);
    scene.write(1, 10 << 20);
    ok(scene.snapshotter.isRunning);
    await settle();

    scene.hasCheckpoints = false;
    scene.write(100, 1);
    ok(scene.snapshotter.isRunning);
    await settle();
  });
}

test('Snapshotter retries a failed snapshot after half a minute, and then at growing intervals', async () => {
  const scene = new Scene();
  scene.write(3);
  let waitMs = 30_000;
  for (let failure = 0; failure < 4; failure++) {
    const { disk } = scene;
    disk.failAt(disk.steps + 2, diskError('ENOSPC', 'injected'));
    if (failure === 0) scene.snapshotter.start();
    else scene.clock.advance(1100);
    await scene.settle();
    deepEqual(scene.takeNotes(), ['cut', 'failed ENOSPC']);
    deepEqual(disk.paths, []);
    scene.write(10);
    scene.clock.advance(waitMs - 1000);
    await scene.settle();
    deepEqual(scene.takeNotes(), []);
    waitMs *= 2;
  }
  equal(scene.log.notes.length, 4);
  scene.clock.advance(1100);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'snapshot 43']);
});

test('Snapshotter reads the directory again when the first read failed', async () => {
  const scene = new Scene();
  scene.putSnapshot('new.snapshot.1');
  scene.disk.failAt(0, diskError('EIO', 'injected'));
  scene.snapshotter.start();
  await scene.settle();
  deepEqual(scene.takeNotes(), ['failed EIO']);
  scene.clock.advance(30_000);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'snapshot 0']);
});

test('stop cancels a snapshot at any moment, and no other follows', async () => {
  for (let turns = 0; turns < 14; turns++) {
    const scene = new Scene({ sliceNodes: 1 });
    scene.write(50, 0);
    scene.snapshotter.start();
    for (let turn = 0; turn < turns; turn++) {
      scene.clock.advance(1);
      scene.disk.step();
      await new Promise(setImmediate);
    }
    let isStopped = false;
    const stopped = scene.snapshotter.stop().then(() => {
      isStopped = true;
    });
    await scene.settle();
    ok(isStopped, `after ${turns} turns`);
    await stopped;
    const notes = scene.takeNotes();
    scene.write(50);
    scene.clock.advance(3_600_000);
    await scene.settle();
    deepEqual(scene.takeNotes(), []);
    equal(scene.disk.paths.length, notes.includes('snapshot 50') ? 1 : 0);
    deepEqual(scene.log.notes, []);
  }
});

test('Snapshotter gives a new log a snapshot, the later the larger the tree is', async () => {
  const scene = new Scene();
  const addLog = (lo: number): void => {
    scene.putLog(`log.${lo}`, 100);
    scene.snapshotter.files.addLog({ hi: 0, lo });
  };
  const notesAfter = async (ms: number): Promise<string[]> => {
    scene.clock.advance(ms);
    for (let i = 0; i < 5; i++) await scene.settle();
    return scene.takeNotes();
  };
  scene.snapshotter.start();
  deepEqual(await notesAfter(0), ['cut', 'snapshot 0']);
  addLog(1);
  scene.write(1, 0);
  deepEqual(await notesAfter(5000), []);
  addLog(2);
  scene.write(1, 0);
  deepEqual(await notesAfter(0), ['snapshot 2']);
  scene.write(1, 0, 'x'.repeat(1 << 20));
  addLog(4);
  scene.write(1, 0);
  deepEqual(await notesAfter(2000), []);
  deepEqual(await notesAfter(3000), ['snapshot 4']);
  deepEqual(await notesAfter(60_000), []);
  scene.spareBytes = 2 << 20;
  addLog(6);
  scene.write(2, 0);
  deepEqual(await notesAfter(60_000), [], 'it must not fill the disk');
  scene.spareBytes = 3 << 20;
  deepEqual(await notesAfter(2000), ['snapshot 6']);
});

test('Snapshotter gives the logs of earlier starts a snapshot before the next txn', async () => {
  const scene = new Scene();
  scene.putSnapshot('snapshot.0');
  for (const name of ['log.1', 'log.2']) scene.putLog(name, 100);
  scene.write(2, 0, 'x'.repeat(50_000));
  scene.snapshotter.start();
  await scene.settle();
  deepEqual(scene.takeNotes(), ['snapshot 2']);
});

test('the retry after a failure waits for a snapshot that was requested meanwhile', async () => {
  const scene = new Scene();
  scene.logged = Promise.reject(diskError('ENOSPC', 'log'));
  scene.logged.catch(() => {});
  scene.snapshotter.start();
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut', 'failed ENOSPC']);
  let onLogged = (): void => {};
  scene.logged = new Promise((resolve) => {
    onLogged = resolve;
  });
  const requested = scene.snapshotter.snapshotNow();
  await scene.settle();
  scene.clock.advance(30_000);
  await scene.settle();
  deepEqual(scene.takeNotes(), ['cut']);
  onLogged();
  await scene.settle();
  deepEqual(scene.disk.paths, [(await requested).path]);
  deepEqual(scene.takeNotes(), ['snapshot 0']);
});
