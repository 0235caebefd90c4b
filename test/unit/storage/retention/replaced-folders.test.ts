import { deepEqual, equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import {
  makeReplacedFolder,
  newReplacedFolder,
  replacedFolder,
} from '../../../../storage/files/replaced-folder.ts';
import {
  measureReplacedFolders,
  ReplacedFolders,
  type SizedFolder,
  superfluousFolders,
} from '../../../../storage/retention/replaced-folders.ts';
import { SimClock } from '../../../sim/clock.ts';
import { diskError, SimDisk } from '../../../sim/disk.ts';
import { Random } from '../../../support/random.ts';
import { NotedLog } from '../txn-log-fixtures.ts';

const DAY_MS = 24 * 3_600_000;
const NOW_MS = Date.UTC(2027, 0, 31);
const DIRECTORIES = { snapDir: '/data/version-2', logDir: '/log/version-2' };

/** Returns a folder for each size. Their times are one day apart, and the last one is current. */
function foldersOf(sizes: readonly number[]): SizedFolder[] {
  return sizes.map((bytes, i) => ({
    ...replacedFolder(DIRECTORIES, `${i}`),
    kind: 'replaced',
    madeMs: NOW_MS - (sizes.length - 1 - i) * DAY_MS,
    fileCount: 1,
    bytes,
    isRedundant: true,
  }));
}

function removed(
  sizes: readonly number[],
  rule: { readonly retainMs?: number | null; readonly freeBytes?: number } = {},
): string {
  const { retainMs = null, freeBytes = 1e9 } = rule;
  return superfluousFolders(foldersOf(sizes), { nowMs: NOW_MS, retainMs, freeBytes })
    .map(({ folder }) => folder.name)
    .join(' ');
}

test('superfluousFolders returns all folders whose retention time is over, even the newest', () => {
  equal(removed([1, 1, 1, 1], { retainMs: 2 * DAY_MS }), '0 1');
  equal(removed([1], { retainMs: 0 }), '0');
  equal(removed([1, 1, 1, 1]), '');
});

test('superfluousFolders returns the oldest when there are too many', () => {
  equal(removed(Array.from({ length: 13 }, () => 1)), '0 1 2');
});

test('superfluousFolders leaves at least as much free disk space as the folders use', () => {
  equal(removed([10, 10, 10, 10], { freeBytes: 15 }), '0 1');
  equal(removed([10, 10, 10, 10], { freeBytes: 25 }), '0');
  equal(removed([10, 10], { freeBytes: 0 }), '0');
});

test('superfluousFolders returns no possible only copy, whatever its age, count and size', () => {
  const folders = foldersOf(Array(30).fill(10)).map((it) => ({ ...it, isRedundant: false }));
  deepEqual(superfluousFolders(folders, { nowMs: NOW_MS, retainMs: 0, freeBytes: 0 }), []);
});

test('superfluousFolders keeps a folder that was created while the clock was wrong', () => {
  const [folder] = foldersOf([1]);
  const rule = { nowMs: NOW_MS, retainMs: DAY_MS, freeBytes: 1e9 };
  deepEqual(superfluousFolders([{ ...folder!, madeMs: 3_600_000 }], rule), []);
});

/** Directories in which folders are created and purged. */
class Site {
  readonly clock: SimClock = new SimClock({ wallMs: NOW_MS });
  readonly log: NotedLog = new NotedLog();
  readonly disk: SimDisk = new SimDisk({ random: new Random(1) }, [
    '',
    ...['/data', DIRECTORIES.snapDir, '/log', DIRECTORIES.logDir],
  ]);
  readonly folders: ReplacedFolders = new ReplacedFolders(
    { directories: DIRECTORIES, retainMs: 7 * DAY_MS },
    this,
  );

  async make(bytes: number, { isRedundant = true } = {}): Promise<string> {
    const folder = await newReplacedFolder(DIRECTORIES, this);
    const facts = { reason: 'a test', lastZxid: null, isRedundant };
    await this.disk.run(makeReplacedFolder(folder, facts, this.disk));
    this.disk.putFile(`${folder.directories.snapDir}/snapshot.5`, Buffer.alloc(bytes));
    this.disk.putFile(`${folder.directories.logDir}/log.6`, Buffer.alloc(bytes));
    return folder.name;
  }

  async names(): Promise<string[]> {
    return (await measureReplacedFolders(DIRECTORIES, this.disk)).map(({ name }) => name);
  }
}

test('ReplacedFolders removes a folder from both directories after its retention time', async () => {
  const site = new Site();
  const name = await site.make(10);
  equal(name, 'replaced-20270131T000000Z');
  site.folders.start();
  site.clock.pass(7 * DAY_MS - 3_600_000);
  site.clock.fireTimers();
  await site.disk.run(site.folders.purge());
  deepEqual(await site.names(), [name]);
  site.clock.pass(3_600_000);
  site.clock.fireTimers();
  await site.disk.run(site.folders.purge());
  deepEqual(site.disk.paths, []);
  for (const dir of Object.values(DIRECTORIES)) {
    deepEqual(await site.disk.listDirectory(dir), []);
  }
  match(site.log.notes.join(), /purged replaced files/);
});

test('ReplacedFolders removes the largest redundant folders when disk space is low', async () => {
  const site = new Site();
  const names = [
    await site.make(10),
    await site.make(30),
    await site.make(40, { isRedundant: false }),
  ];
  deepEqual(
    names.map((name) => name.slice(25)),
    ['', '-2', '-3'],
  );
  const left: string[][] = [];
  for (let time = 1; time <= 4; time++) {
    await site.disk.run(site.folders.freeDiskSpace());
    left.push(await site.names());
  }
  deepEqual(left, [[names[0], names[2]], [names[2]], [names[2]], [names[2]]]);
  const told = site.log.notes.filter((note) => /remove it if it is not needed/.test(note));
  equal(told.length, 1);
});

test('ReplacedFolders keeps a folder unless its description proves it redundant', async () => {
  const site = new Site();
  const descriptions = [
    '{"reason":"of an earlier release"}',
    '{"isRedundant":"true"}',
    '{"isRed',
    null,
  ];
  for (const text of descriptions) {
    const path = `${DIRECTORIES.snapDir}/${await site.make(10)}/replaced.json`;
    if (text === null) await site.disk.run(site.disk.remove(path));
    else site.disk.putFile(path, Buffer.from(text));
  }
  site.clock.pass(1000 * DAY_MS);
  await site.disk.run(site.folders.purge());
  await site.disk.run(site.folders.freeDiskSpace());
  equal((await site.names()).length, descriptions.length);
});

test('measureReplacedFolders does not count the size of files that are also in use', async () => {
  const site = new Site();
  await site.make(10);
  site.disk.putFile(`${DIRECTORIES.logDir}/log.6`, Buffer.alloc(10));
  const [folder] = await measureReplacedFolders(DIRECTORIES, site.disk);
  deepEqual([folder?.fileCount, folder?.bytes], [2, 10]);
});

test('superfluousFolders returns an empty folder after an hour, without a retention time', () => {
  const empty = { ...foldersOf([0])[0]!, fileCount: 0 };
  const reasonsAt = (nowMs: number): string[] =>
    superfluousFolders([empty], { nowMs, retainMs: null, freeBytes: 1e9 }).map(({ why }) => why);
  deepEqual(reasonsAt(NOW_MS + 3_599_999), []);
  deepEqual(reasonsAt(NOW_MS + 3_600_000), ['it is empty']);
});

test('ReplacedFolders removes the states of a folder, its logs from the oldest on, and then its description', async () => {
  const site = new Site();
  const { directories } = replacedFolder(DIRECTORIES, await site.make(10));
  for (const name of ['log.10', 'log.f', 'log.2']) {
    site.disk.putFile(`${directories.logDir}/${name}`, Buffer.alloc(1));
  }
  site.clock.pass(7 * DAY_MS);
  const gone = new Set<string>();
  const paths = site.disk.paths;
  void site.folders.purge();
  do {
    for (const path of paths) if (site.disk.contentOf(path) === undefined) gone.add(path);
    await new Promise(setImmediate);
  } while (site.disk.step());
  const names = [...gone].map((path) => path.slice(path.lastIndexOf('/') + 1));
  deepEqual(names.slice(-5), ['log.2', 'log.6', 'log.f', 'log.10', 'replaced.json']);
  equal(gone.size, paths.length);
});

test('ReplacedFolders logs an error of the disk, and the next purge succeeds', async () => {
  const site = new Site();
  await site.make(10);
  site.clock.pass(7 * DAY_MS);
  site.disk.failAt(site.disk.steps, diskError('EIO', 'injected'));
  await site.disk.run(site.folders.purge());
  match(site.log.notes.join(), /cannot purge replaced files/);
  equal((await site.names()).length, 1);
  await site.disk.run(site.folders.purge());
  deepEqual(site.disk.paths, []);
});
