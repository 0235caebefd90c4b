import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findDataFiles } from '../../../../storage/files/data-directories.ts';
import {
  prepareCut,
  type TruncatedLog,
  TruncateError,
} from '../../../../storage/log/truncate-log.ts';
import { SimDisk, type TearMode } from '../../../sim/disk.ts';
import { Random } from '../../../support/random.ts';
import { DIR, logFileOf, NotedLog, readAll, txnOf, txnRange, zxid } from '../txn-log-fixtures.ts';

/** Log files by name. The three files have txns 1 to 9. */
const THREE_FILES: Readonly<Record<string, Buffer>> = {
  'log.1': logFileOf(txnRange(1, 3), 100),
  'log.4': logFileOf(txnRange(4, 6)),
  'log.7': logFileOf(txnRange(7, 9), 64),
};

function diskWith(files: Readonly<Record<string, Buffer>>, random = new Random(1)): SimDisk {
  const disk = new SimDisk({ random }, ['', '/data', DIR]);
  for (const [name, bytes] of Object.entries(files)) disk.putFile(`${DIR}/${name}`, bytes);
  return disk;
}

async function truncateLog(...args: Parameters<typeof prepareCut>): Promise<TruncatedLog> {
  return (await prepareCut(...args)).carryOut();
}

async function truncate(disk: SimDisk, lo: number, hasStateAt = false): Promise<TruncatedLog> {
  const { logs } = await disk.run(findDataFiles({ logDir: DIR, snapDir: DIR }, disk));
  const options = { logs, zxid: zxid(lo), hasStateAt };
  return disk.run(truncateLog(options, { disk, log: new NotedLog() }));
}

/** Returns the counters of the txns in the log, file by file. */
async function countersOf(disk: SimDisk): Promise<number[]> {
  const { logs } = await disk.run(findDataFiles({ logDir: DIR, snapDir: DIR }, disk));
  const counters: number[] = [];
  for (const { path } of logs) {
    const { txns } = await disk.run(readAll(disk, path));
    counters.push(...txns.map((txn) => txn.readInt32BE(16)));
  }
  return counters;
}

function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, i) => i + 1);
}

for (let last = 1; last <= 9; last++) {
  test(`truncateLog removes the txns after ${last} of 9 in three files`, async () => {
    const disk = diskWith(THREE_FILES);
    const { removed, cut } = await truncate(disk, last);
    assert.deepEqual(await countersOf(disk), upTo(last));
    const files = ['log.7', 'log.4'].slice(0, last < 4 ? 2 : last < 7 ? 1 : 0);
    assert.deepEqual(
      removed,
      files.map((name) => `${DIR}/${name}`),
    );
    // A file that ends with the txn is not changed. Zeros after the txn are removed.
    assert.equal(cut === null, last === 6);
    assert.deepEqual(await truncate(disk, last), { removed: [], cut: null }, 'once is enough');
  });
}

test('truncateLog ignores damage after the zxid', async () => {
  const damaged = Buffer.from(THREE_FILES['log.4']!);
  damaged[damaged.length - 20]! ^= 1;
  const disk = diskWith({ ...THREE_FILES, 'log.4': damaged, 'log.7': Buffer.from('garbage') });
  await truncate(disk, 4);
  assert.deepEqual(await countersOf(disk), upTo(4));
});

test('truncateLog fails when there is damage before the zxid', async () => {
  const damaged = Buffer.from(THREE_FILES['log.4']!);
  damaged[40]! ^= 1;
  const disk = diskWith({ ...THREE_FILES, 'log.4': damaged });
  await assert.rejects(truncate(disk, 6), { code: 'DAMAGED_LOG' });
  assert.deepEqual(disk.paths.length, 3);
});

/** Logs without such a txn, and the expected error. */
const IMPOSSIBLE: readonly (readonly [
  what: string,
  files: readonly string[],
  lo: number,
  says: RegExp,
])[] = [
  ['there is no log', [], 5, /after 0x5: there are no log files/],
  ['the log begins later', ['log.7'], 5, /after 0x5: it begins with 0x7/],
  ['the log ends before', ['log.1', 'log.4'], 9, /the last txn up to there is 0x6, in .*log\.4$/],
  ['a file is missing', ['log.1', 'log.7'], 5, /the last txn up to there is 0x3, in .*log\.1$/],
];

for (const [what, names, lo, says] of IMPOSSIBLE) {
  test(`truncateLog changes nothing when the log cannot be truncated: ${what}`, async () => {
    const files = Object.fromEntries(names.map((name) => [name, THREE_FILES[name]!]));
    const disk = diskWith(files);
    await assert.rejects(truncate(disk, lo), (error: Error) => {
      assert(error instanceof TruncateError);
      assert.match(error.message, says);
      return true;
    });
    for (const [name, bytes] of Object.entries(files)) {
      assert.deepEqual(disk.contentOf(`${DIR}/${name}`), bytes);
    }
  });

  test(`truncateLog succeeds when there is a snapshot or checkpoint at the zxid: ${what}`, async () => {
    const disk = diskWith(Object.fromEntries(names.map((name) => [name, THREE_FILES[name]!])));
    const before = await countersOf(disk);
    await truncate(disk, lo, true);
    assert.deepEqual(
      await countersOf(disk),
      before.filter((counter) => counter <= lo),
    );
  });
}

test('truncateLog removes the txns of later epochs', async () => {
  const disk = diskWith({
    'log.1': logFileOf([...txnRange(1, 2), txnOf(zxid(1, 2)), txnOf(zxid(2, 2))]),
    'log.300000001': logFileOf([txnOf(zxid(1, 3))]),
  });
  const { logs } = await disk.run(findDataFiles({ logDir: DIR, snapDir: DIR }, disk));
  const options = { logs, zxid: zxid(1, 2), hasStateAt: false };
  await disk.run(truncateLog(options, { disk, log: new NotedLog() }));
  assert.deepEqual(await countersOf(disk), [1, 2, 1]);
});

for (const event of ['crash', 'kill'] as const) {
  test(`truncateLog leaves a prefix after a ${event} at any moment, and can be repeated`, async () => {
    let images = 0;
    for (let seed = 1; seed <= 100; seed++) {
      const random = new Random(seed);
      const last = random.between(1, 9);
      const tearMode: TearMode = random.pick(['prefix', 'sectors']);
      const disk = diskWith(THREE_FILES, random.fork());
      const { logs } = await disk.run(findDataFiles({ logDir: DIR, snapDir: DIR }, disk));
      const options = { logs, zxid: zxid(last), hasStateAt: false };
      let isDone = false;
      const cutting = truncateLog(options, { disk, log: new NotedLog() }).then(() => {
        isDone = true;
      });
      while (!isDone) {
        const image = disk.imageAfter(event, { random: random.fork(), tearMode });
        const counters = await countersOf(image);
        assert.deepEqual(counters, upTo(counters.length), `seed ${seed}`);
        assert(counters.length >= last, `seed ${seed}: ${counters.length} of ${last} are left`);
        await truncate(image, last);
        assert.deepEqual(await countersOf(image), upTo(last), `seed ${seed}`);
        images++;
        disk.step();
        await new Promise(setImmediate);
      }
      await cutting;
      assert.deepEqual(await countersOf(disk), upTo(last));
    }
    assert(images > 150, `${images} images`);
  });
}
