import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import type { FileListing } from '../../../../storage/retention/file-listing.ts';
import {
  MINIMUM_RULE,
  type RetentionNeeds,
  type RetentionRule,
  superfluousFiles,
} from '../../../../storage/retention/retention.ts';
import { zxid } from '../txn-log-fixtures.ts';

const BYTES = 100;

/**
 * Returns logs and snapshots with these zxids, 100 bytes each. A negative number stands for an
 * incomplete file.
 */
function listing(logs: readonly number[], snapshots: readonly number[]): FileListing {
  const file = (kind: string, lo: number): FileListing['logs'][number] => {
    const name = `${kind}.${Math.abs(lo)}`;
    return { name, path: `/${name}`, zxid: zxid(Math.abs(lo)), bytes: BYTES };
  };
  return {
    logs: logs.map((lo) => file('log', lo)),
    snapshots: snapshots.map((lo) => ({ ...file('snapshot', lo), isWhole: lo >= 0 })),
  };
}

function removed(
  files: FileListing,
  rule: Partial<RetentionRule> = {},
  needs: Partial<RetentionNeeds> = {},
): string {
  return superfluousFiles(
    files,
    { snapRetainCount: 3, retainBytes: null, ...rule },
    { checkpoint: null, held: null, ...needs },
  )
    .map(({ name }) => name)
    .join(' ');
}

/** Files of a server that has written a snapshot every ten txns. The last txn has zxid 52. */
const USUAL = listing([1, 11, 21, 31, 41, 51], [0, 10, 20, 30, 40, 50]);

test('superfluousFiles keeps the newest snapshots, and all logs from the zxid of the oldest of them', () => {
  for (const [snapRetainCount, names] of [
    [1, 'snapshot.0 snapshot.10 snapshot.20 snapshot.30 snapshot.40 log.1 log.11 log.21 log.31'],
    [3, 'snapshot.0 snapshot.10 snapshot.20 log.1 log.11'],
    [5, 'snapshot.0'],
    [6, ''],
    [99, ''],
  ] as const) {
    deepEqual(removed(USUAL, { snapRetainCount }), names);
  }
});

test('superfluousFiles keeps a log that spans several snapshots, and one that begins at a snapshot', () => {
  deepEqual(removed(listing([1], [0, 5, 9, 12, 15])), 'snapshot.0 snapshot.5');
  deepEqual(removed(listing([1, 10, 20], [5, 10, 20, 25])), 'snapshot.5 log.1');
  deepEqual(removed(listing([], [1, 2, 3, 4])), 'snapshot.1');
  // Txns between the two zxids were appended to the old file when the cut of the snapshot was made.
  deepEqual(removed(listing([1, 13, 25], [10, 20, 30, 40])), 'snapshot.10 log.1');
});

test('superfluousFiles returns nothing when no snapshot is complete, and old incomplete ones otherwise', () => {
  deepEqual(removed(listing([1, 11], [])), '');
  deepEqual(removed(listing([1, 11], [-5, -10]), { snapRetainCount: 1 }), '');
  deepEqual(
    removed(listing([1, 11, 21, 31], [0, -10, 20, -30]), { snapRetainCount: 1 }),
    'snapshot.0 snapshot.10 log.1',
  );
  deepEqual(removed(listing([1, 11, 21], [-10, 20]), { snapRetainCount: 2 }), 'snapshot.10 log.1');
});

test('superfluousFiles keeps the logs from the txn of the checkpoint, but no snapshot for it', () => {
  const rule = { snapRetainCount: 2 };
  for (const [checkpoint, names] of [
    [52, 'snapshot.0 snapshot.10 snapshot.20 snapshot.30 log.1 log.11 log.21'],
    [40, 'snapshot.0 snapshot.10 snapshot.20 snapshot.30 log.1 log.11 log.21'],
    [21, 'snapshot.0 snapshot.10 snapshot.20 snapshot.30 log.1 log.11'],
    [20, 'snapshot.0 snapshot.10 snapshot.20 snapshot.30 log.1'],
    [5, 'snapshot.0 snapshot.10 snapshot.20 snapshot.30'],
  ] as const) {
    deepEqual(removed(USUAL, rule, { checkpoint: zxid(checkpoint) }), names);
  }
});

test('superfluousFiles keeps the snapshot before a hold, its logs, and all later files', () => {
  const rule = { snapRetainCount: 1 };
  for (const [held, names] of [
    [60, 'snapshot.0 snapshot.10 snapshot.20 snapshot.30 snapshot.40 log.1 log.11 log.21 log.31'],
    [50, 'snapshot.0 snapshot.10 snapshot.20 snapshot.30 snapshot.40 log.1 log.11 log.21 log.31'],
    [49, 'snapshot.0 snapshot.10 snapshot.20 snapshot.30 log.1 log.11 log.21'],
    [12, 'snapshot.0'],
    [0, ''],
  ] as const) {
    deepEqual(removed(USUAL, rule, { held: zxid(held) }), names);
  }
  deepEqual(
    removed(listing([1, 11], [10, 20]), rule, { held: zxid(5) }),
    '',
    'nothing leads to it',
  );
});

test('superfluousFiles keeps fewer snapshots above the size limit, but always the newest with its logs', () => {
  const total = 12 * BYTES;
  const threeKept = 7 * BYTES;
  const oneKept = 3 * BYTES;
  for (const [retainBytes, kept] of [
    [total, 3],
    [threeKept, 3],
    [threeKept - 1, 2],
    [oneKept, 1],
    [0, 1],
  ] as const) {
    const expected = removed(USUAL, { snapRetainCount: kept });
    deepEqual(removed(USUAL, { retainBytes }), expected, `${retainBytes} bytes`);
  }
  deepEqual(removed(listing([1], [0]), { retainBytes: 1 }), '');
});

test('the size limit does not affect files that the checkpoint or a hold needs', () => {
  const needs = { checkpoint: zxid(12) };
  const rule = { snapRetainCount: 3, retainBytes: 0 };
  deepEqual(
    removed(USUAL, rule, needs),
    'snapshot.0 snapshot.10 snapshot.20 snapshot.30 snapshot.40 log.1',
  );
  deepEqual(removed(USUAL, rule, { held: zxid(0) }), '');
});

test('the minimum is one snapshot', () => {
  deepEqual(removed(USUAL, MINIMUM_RULE), removed(USUAL, { snapRetainCount: 1 }));
});

test('every snapshot has all later logs when a purge stops at any file, and the next has the same result', () => {
  for (const rule of [{ snapRetainCount: 1 }, { snapRetainCount: 2 }, { retainBytes: 450 }]) {
    for (const needs of [{}, { checkpoint: zxid(25) }, { held: zxid(33) }]) {
      let { logs, snapshots } = USUAL;
      const all = removed(USUAL, rule, needs).split(' ');
      for (const name of all) {
        deepEqual(removed({ logs, snapshots }, rule, needs).split(' ')[0], name);
        logs = logs.filter((file) => file.name !== name);
        snapshots = snapshots.filter((file) => file.name !== name);
        const first = snapshots[0]!.zxid.lo;
        deepEqual(logs[0]!.zxid.lo <= first + 1, true, `snapshot.${first} without its log`);
      }
      deepEqual(removed({ logs, snapshots }, rule, needs), '');
    }
  }
});
