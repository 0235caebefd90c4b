import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Int64 } from 'jute-ts';
import type { ZxidFile } from '../../../../storage/files/data-directories.ts';
import { findDataFiles } from '../../../../storage/files/data-directories.ts';
import {
  findLogged,
  type LogSearch,
  logsFrom,
  readLogged,
} from '../../../../storage/log/log-search.ts';
import { zxidOf } from '../../../../storage/log/txn-log-format.ts';
import { SimDisk } from '../../../sim/disk.ts';
import { Random } from '../../../support/random.ts';
import { DIR, logFileOf, txnOf, txnRange, zxid } from '../txn-log-fixtures.ts';

/**
 * Txns 5 to 9 of epoch 0, then 1 to 3 of epoch 2, in three files. The last file is being written.
 */
const FILES: Readonly<Record<string, Buffer>> = {
  'log.5': logFileOf(txnRange(5, 7), 100),
  'log.8': logFileOf([...txnRange(8, 9), txnOf(zxid(1, 2))]),
  'log.200000002': logFileOf([txnOf(zxid(2, 2)), txnOf(zxid(3, 2))], 5000),
};

async function logs(
  files: Readonly<Record<string, Buffer>> = FILES,
): Promise<{ disk: SimDisk; logs: readonly ZxidFile[] }> {
  const disk = new SimDisk({ random: new Random(1) }, ['', '/data', DIR]);
  for (const [name, bytes] of Object.entries(files)) disk.putFile(`${DIR}/${name}`, bytes);
  const found = await disk.run(findDataFiles({ logDir: DIR, snapDir: DIR }, disk));
  return { disk, logs: found.logs };
}

function text(id: Int64 | null): string | null {
  return id === null ? null : `${id.hi}:${id.lo}`;
}

/** The zxid to find, and the expected neighbours. */
const AROUND: readonly (readonly [Int64, string | null, boolean, string | null])[] = [
  [zxid(1), null, false, '0:5'],
  [zxid(5), null, true, '0:6'],
  [zxid(7), '0:6', true, '0:8'],
  [zxid(8), null, true, '0:9'],
  [zxid(9), '0:8', true, '2:1'],
  [zxid(12), '0:9', false, '2:1'],
  [zxid(0, 2), '0:9', false, '2:1'],
  [zxid(1, 1), '0:9', false, '2:1'],
  [zxid(1, 2), '0:9', true, '2:2'],
  [zxid(3, 2), '2:2', true, null],
  [zxid(4, 2), '2:3', false, null],
];

/** Searches for a zxid. Returns the result as `previous, has, next`. */
async function find(
  id: Int64,
  options: Partial<Omit<LogSearch, 'logs'>> = {},
  content: Readonly<Record<string, Buffer>> = FILES,
): Promise<readonly [string | null, boolean, string | null] | null> {
  const { disk, logs: files } = await logs(content);
  const search = {
    logs: files,
    snapshots: [],
    last: zxid(3, 2),
    limitBytes: Infinity,
    ...options,
  };
  const found = await disk.run(findLogged(id, search, disk));
  return found === null ? null : [text(found.previous), found.hasZxid, text(found.next)];
}

for (const [id, previous, hasZxid, next] of AROUND) {
  test(`around ${text(id)}: ${previous}, ${hasZxid ? 'itself' : 'not itself'}, ${next}`, async () => {
    // When a file begins with the zxid, the file before need not be read.
    assert.deepEqual(await find(id), [previous, hasZxid, next]);
  });
}

test('findLogged returns null when more than the limit follows the zxid', async () => {
  const bytes = txnOf(zxid(1)).length;
  const found = ['0:5', true, '0:7'];
  assert.deepEqual(await find(zxid(6), { limitBytes: 6 * bytes }), found);
  assert.equal(await find(zxid(6), { limitBytes: 6 * bytes - 1 }), null);
  // Txns after `last` do not count, nor do those before the zxid.
  assert.deepEqual(await find(zxid(6), { last: zxid(8), limitBytes: 2 * bytes }), found);
});

test('findLogged returns null when the log ends before the history', async () => {
  assert.equal(await find(zxid(6), { last: zxid(4, 2) }), null);
});

type GapCase = {
  readonly what: string;
  readonly txns: readonly Int64[];
  readonly snapshots?: readonly Int64[];
  readonly looksFor: Int64;
  readonly isGap: boolean;
};

/**
 * Logs of an Apache server that has received a snapshot: they have the txns before it, but none
 * that only the snapshot contains.
 */
const GAPS: readonly GapCase[] = [
  {
    what: 'txns of an epoch are missing after the zxid',
    txns: [zxid(1), zxid(2), zxid(5)],
    looksFor: zxid(2),
    isGap: true,
  },
  {
    what: 'they are missing further on',
    txns: [zxid(1), zxid(2), zxid(3), zxid(5)],
    looksFor: zxid(1),
    isGap: true,
  },
  {
    what: 'they are missing before the zxid',
    txns: [zxid(1), zxid(4), zxid(5)],
    looksFor: zxid(4),
    isGap: false,
  },
  {
    what: 'the zxid is one of those that are missing',
    txns: [zxid(1), zxid(2), zxid(5)],
    looksFor: zxid(4),
    isGap: true,
  },
  {
    what: 'a new epoch does not begin with its first txn',
    txns: [zxid(1), zxid(2), zxid(2, 1)],
    looksFor: zxid(1),
    isGap: true,
  },
  {
    what: 'a snapshot is of a zxid between two epochs',
    txns: [zxid(1), zxid(2), zxid(1, 1)],
    snapshots: [zxid(4)],
    looksFor: zxid(1),
    isGap: true,
  },
  {
    what: 'a snapshot is of the last txn of an epoch',
    txns: [zxid(1), zxid(2), zxid(1, 1)],
    snapshots: [zxid(2)],
    looksFor: zxid(1),
    isGap: false,
  },
  {
    what: 'the learner stands at the start of the epoch from which the snapshot is',
    txns: [zxid(1), zxid(2), zxid(1, 1)],
    snapshots: [zxid(0, 1)],
    looksFor: zxid(0, 1),
    isGap: false,
  },
  {
    what: 'a txn was logged again',
    txns: [zxid(1), zxid(2), zxid(2), zxid(3)],
    looksFor: zxid(1),
    isGap: false,
  },
];

for (const { what, txns, snapshots = [], looksFor, isGap } of GAPS) {
  test(`findLogged ${isGap ? 'returns null' : 'finds the zxid'} when ${what}`, async () => {
    const files = { 'log.1': logFileOf(txns.map((id) => txnOf(id))) };
    const found = await find(looksFor, { snapshots, last: txns.at(-1)! }, files);
    assert.equal(found === null, isGap);
  });
}

async function read(range: readonly [Int64, Int64], files = FILES): Promise<string[]> {
  const { disk, logs: found } = await logs(files);
  const ids: string[] = [];
  const all = async (): Promise<void> => {
    const [after, before] = range;
    for await (const txn of readLogged(found, { after, before }, disk)) {
      ids.push(`${zxidOf(txn).hi}:${zxidOf(txn).lo}`);
    }
  };
  await disk.run(all());
  return ids;
}

test('the txns of a range are read across files and epochs, without its two ends', async () => {
  assert.deepEqual(await read([zxid(6), zxid(2, 2)]), ['0:7', '0:8', '0:9', '2:1']);
  assert.deepEqual(await read([zxid(0, 2), zxid(9, 2)]), ['2:1', '2:2', '2:3']);
  assert.deepEqual(await read([zxid(1), zxid(6)]), ['0:5']);
  assert.deepEqual(await read([zxid(7), zxid(8)]), []);
});

test('a txn that was logged again is read once', async () => {
  const files = { 'log.1': logFileOf([...txnRange(1, 3), ...txnRange(2, 5)]) };
  assert.deepEqual(await read([zxid(1), zxid(9)], files), ['0:2', '0:3', '0:4', '0:5']);
});

test('the search finds nothing when there are no logs', async () => {
  assert.deepEqual(await read([zxid(1), zxid(9)], {}), []);
  assert.deepEqual(await find(zxid(1), {}, {}), [null, false, null]);
});

test('logsFrom returns only the files that can contain the zxid or later ones', async () => {
  const { logs: files } = await logs();
  const names = (id: Int64): string[] => logsFrom(files, id).map(({ name }) => name);
  assert.deepEqual(names(zxid(1)), ['log.5', 'log.8', 'log.200000002']);
  assert.deepEqual(names(zxid(8)), ['log.8', 'log.200000002']);
  assert.deepEqual(names(zxid(9, 9)), ['log.200000002']);
});
