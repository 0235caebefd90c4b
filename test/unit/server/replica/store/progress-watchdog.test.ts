import { deepEqual, equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { Zxid } from '../../../../../protocol/zxid.ts';
import {
  ProgressWatchdog,
  type ProgressWatchdogOptions,
} from '../../../../../server/replica/store/progress-watchdog.ts';
import { createFile } from '../../../../../storage/disk/disk-promises.ts';
import { WatchedDisk } from '../../../../../storage/disk/watched-disk.ts';
import type { Disk, WritableFile } from '../../../../../storage/ports.ts';
import { SimClock } from '../../../../sim/clock.ts';
import { SimDisk } from '../../../../sim/disk.ts';
import { Random } from '../../../../support/random.ts';
import { NotedLog } from '../../../storage/txn-log-fixtures.ts';

const LIMIT_MS = 10_000;
const STEP_MS = 500;

/** A server whose disk completes nothing until `answer` is called. */
class Scene {
  readonly device = new SimDisk({ random: new Random(1) }, ['/d']);
  readonly disk = new WatchedDisk(this.device);
  readonly clock = new SimClock();
  readonly log = new NotedLog();
  readonly fatals: Error[] = [];
  readonly watch: ProgressWatchdog;
  pausedMs = 0;
  waitsAfter: Zxid | null = null;

  constructor(options: Partial<ProgressWatchdogOptions> = {}) {
    const { disk, clock, log } = this;
    this.watch = new ProgressWatchdog(
      { limitMs: LIMIT_MS, logDir: '/d', snapDir: '/d', isProbing: false, ...options },
      {
        disk,
        clock,
        log,
        logPausedMs: () => this.pausedMs,
        waitsAfter: () => this.waitsAfter,
        onStep: () => {},
        onFatal: (error) => this.fatals.push(error),
      },
    );
    this.watch.start();
  }

  run(ms: number): void {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      this.clock.pass(STEP_MS);
      this.clock.fireTimers();
    }
  }

  async runAnswering(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      this.run(STEP_MS);
      await turn();
    }
  }

  async answer(): Promise<void> {
    while (this.device.step()) await turn();
  }
}

const ignore = (): void => {};
const OPERATIONS: Record<string, [ms: number, (disk: Disk, file: WritableFile) => unknown]> = {
  write: [LIMIT_MS, (_, file) => file.write(Buffer.from('x'), 0, 1, 0, ignore)],
  resize: [LIMIT_MS, (_, file) => file.resize(5, ignore)],
  close: [LIMIT_MS, (_, file) => file.close(ignore)],
  createFile: [LIMIT_MS, (disk) => disk.createFile('/d/b', { synchronous: true }, ignore)],
  syncDirectory: [LIMIT_MS, (disk) => disk.syncDirectory('/d', ignore)],
  syncFile: [LIMIT_MS, (disk) => disk.syncFile('/d/a')],
  truncate: [LIMIT_MS, (disk) => disk.truncate('/d/a', 0)],
  rename: [LIMIT_MS, (disk) => disk.rename('/d/a', '/d/b')],
  'a rename that fails': [LIMIT_MS, (disk) => disk.rename('/d/c', '/d/b').catch(ignore)],
  remove: [LIMIT_MS + 60_000, (disk) => disk.remove('/d/a')],
};

for (const [name, [ms, begin]] of Object.entries(OPERATIONS)) {
  test(`${name} is a stall after ${ms} ms, and until it ends`, async () => {
    const scene = new Scene();
    const { disk, device, watch, log } = scene;
    begin(disk, await device.run(createFile(disk, '/d/a', { synchronous: true })));
    scene.run(ms);
    deepEqual([watch.problem, watch.heldMs, log.notes.length], [null, 0, 0]);
    scene.run(STEP_MS);
    match(watch.problem!, /pending/);
    equal(watch.heldMs, LIMIT_MS);
    scene.run(60_000);
    equal(log.notes.length, 2, 'one line a minute');
    await scene.answer();
    deepEqual([watch.problem, watch.heldMs, watch.recentDiskWaitMs], [null, 0, 70_000]);
    scene.run(LIMIT_MS);
    equal(watch.recentDiskWaitMs, 0);
  });
}

test('a process that was suspended blames neither its disk nor its quorum', () => {
  const scene = new Scene();
  scene.disk.syncDirectory('/d', ignore);
  scene.waitsAfter = { hi: 1, lo: 1 };
  scene.run(STEP_MS);
  scene.clock.pass(3_600_000);
  equal(scene.watch.problem, null);
  scene.clock.fireTimers();
  deepEqual([scene.watch.diskWaitMs, scene.watch.commitWaitMs], [STEP_MS, STEP_MS]);
});

test('an idle server notices a stall, with one pending probe', () => {
  const scene = new Scene({ isProbing: true });
  scene.run(1.5 * LIMIT_MS);
  deepEqual([scene.watch.isDiskStalled, scene.device.pendingCount], [true, 1]);
});

for (const [dir, code, syscall, expected] of [
  ['/d', 'EIO', 'fsync', 'fatal'],
  ['/d', 'EIO', 'utime', 'unready'],
  ['/d', 'EROFS', 'utime', 'unready'],
  ['/d', 'ESTALE', 'open', 'unready'],
  ['/d', 'ENOTCONN', 'open', 'unready'],
  ['/d', 'ENOENT', 'open', 'unready'],
  ['/s', 'EIO', 'fsync', 'reported'],
  ['/d', 'EMFILE', 'open', 'ignored'],
  ['/d', 'ENOSPC', 'fsync', 'ignored'],
] as const) {
  test(`${code} from ${syscall} in a probe of ${dir}: ${expected}`, async () => {
    const scene = new Scene({ snapDir: '/s', isProbing: true });
    const { device, watch, fatals } = scene;
    device.probe = async (path) => {
      if (path === dir) throw Object.assign(new Error(code), { code, syscall });
    };
    const isProblem = expected === 'unready' || expected === 'reported';
    await scene.runAnswering(LIMIT_MS / 2);
    equal(fatals.length, expected === 'fatal' ? 1 : 0);
    equal(watch.logProblem !== null, expected === 'unready');
    equal(watch.problem?.includes(code), isProblem ? true : undefined);
    equal(watch.isDiskStalled, false, 'one error does not move the leadership');
    await scene.runAnswering(LIMIT_MS);
    deepEqual([watch.isDiskStalled, scene.log.notes.length], [isProblem, Number(isProblem)]);
    device.probe = async () => {};
    await scene.runAnswering(STEP_MS);
    deepEqual([watch.problem, watch.diskWaitMs], [null, 0]);
  });
}

test('a stalled dataDir is no problem of a separate log, until that is late too', () => {
  const scene = new Scene({ snapDir: '/s' });
  scene.disk.syncDirectory('/s', ignore);
  scene.run(2 * LIMIT_MS);
  match(scene.watch.problem!, /^its transaction log works, but a disk operation/);
  equal(scene.watch.logProblem, null);
  scene.disk.createFile('/d/log.1', { synchronous: true }, ignore);
  scene.run(LIMIT_MS / 2);
  match(scene.watch.problem!, /^a disk operation/);
  equal(scene.watch.logProblem, scene.watch.problem);
});

test('a full disk is a problem at once, and a stall after the limit', () => {
  const scene = new Scene();
  scene.pausedMs = 2500;
  match(scene.watch.problem!, /writes have waited 3 s for space/);
  deepEqual([scene.watch.heldMs, scene.watch.isDiskStalled], [2500, false]);
  scene.pausedMs = LIMIT_MS;
  equal(scene.watch.isDiskStalled, true);
});

test('a backlog of proposals is a stall only while none is committed', () => {
  const scene = new Scene();
  for (let lo = 1; lo < 5; lo++) {
    scene.waitsAfter = { hi: 1, lo };
    scene.run(LIMIT_MS);
    equal(scene.watch.problem, null);
  }
  scene.run(STEP_MS);
  match(scene.watch.problem!, /10 s for a commit/);
  scene.waitsAfter = { hi: 1, lo: 5 };
  equal(scene.watch.problem, null);
});

test('work that has begun before a stall is given up', async () => {
  const scene = new Scene();
  const result = scene.watch.unlessStalled(() => scene.disk.probe('/d'));
  scene.run(LIMIT_MS + STEP_MS);
  equal(await result, null);
});

test('queries of a separate dataDir take turns, also after an error, and the log passes', async () => {
  const device = new SimDisk({ random: new Random(1) }, ['/d', '/s']);
  const asked: string[] = [];
  let fail: (error: Error) => void = ignore;
  device.space = () =>
    new Promise((_, reject) => {
      fail = reject;
    });
  device.listDirectory = async (path) => {
    asked.push(path);
    return [];
  };
  const disk = new WatchedDisk(device, (path) => path === '/s');
  const all = Promise.allSettled([
    disk.space('/s'),
    disk.listDirectory('/s'),
    disk.listDirectory('/d'),
  ]);
  await turn();
  deepEqual(asked, ['/d']);
  fail(new Error('ESTALE'));
  await all;
  deepEqual(asked, ['/d', '/s']);
});
