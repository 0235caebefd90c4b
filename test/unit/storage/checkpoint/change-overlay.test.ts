import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { changeWindows, summarize } from '../../../../storage/checkpoint/change-overlay.ts';
import {
  MAX_HELD_BYTES,
  putBytes,
  writePut,
  writeRemoval,
} from '../../../../storage/checkpoint/checkpoint-block.ts';
import { CheckpointTable } from '../../../../storage/ports.ts';
import { Random } from '../../../support/random.ts';

const { ACLS, NODES } = CheckpointTable;

/**
 * Returns lists of changes with keys on both sides of the sign bits, and the last change of each
 * node by its key. Later lists change many of the same keys.
 */
function makeLists(random: Random, keyCount: number) {
  const last = new Map<string, string>();
  const lists = Array.from({ length: 20 }, () => {
    const changes = Array.from({ length: 100 }, () => {
      const [hi, lo] = [random.pick([0, 0, 1, -1]), (random.below(keyCount) - keyCount / 2) | 0];
      const table = random.chance(20) ? ACLS : NODES;
      const bytes = random.chance(1) ? random.pick([2000, MAX_HELD_BYTES + 1]) : random.below(200);
      const record = random.chance(25) ? null : Buffer.alloc(bytes, `${random.below(1e6)}`);
      if (table === NODES) last.set(nameOf(hi, lo), record?.toString() ?? 'removed');
      const list = Buffer.alloc(putBytes(bytes));
      const end = record
        ? writePut(list, 0, table, hi, lo, record, 0, bytes)
        : writeRemoval(list, 0, table, hi, lo);
      return list.subarray(0, end);
    });
    return Buffer.concat(changes);
  });
  return { lists, expected: [...last].sort(([a], [b]) => (a < b ? -1 : 1)) };
}

function nameOf(hi: number, lo: number): string {
  return [hi, lo].map((half) => (half >>> 0).toString(16).padStart(8, '0')).join('');
}

/** Returns the changes of each window, and how often a list was read. All share one memory. */
function read(buffers: readonly Buffer[], limitBytes: number) {
  const memory = Buffer.alloc(Math.max(...buffers.map((list) => list.length)));
  let readCount = 0;
  const lists = buffers.map((list) => ({
    summary: summarize(list)[NODES]!,
    read: () => {
      readCount++;
      return memory.subarray(0, list.copy(memory));
    },
  }));
  const windows = Array.from(changeWindows(lists, NODES, limitBytes), (blocks) =>
    [...blocks].flatMap(({ hi, lo, records }) =>
      records.flatMap((place, key) => [
        [nameOf(hi, lo | key), place?.bytes.toString('utf8', place.start, place.end) ?? 'removed'],
      ]),
    ),
  );
  return { windows, readCount };
}

test('changeWindows returns the last change of each key in order, in one window or in many', () => {
  for (let seed = 1; seed <= 12; seed++) {
    const random = new Random(seed);
    const { lists, expected } = makeLists(random, random.pick([100, 1000, 2 ** 31]));
    deepEqual(read(lists, Infinity).windows, [expected]);
    const { windows } = read(lists, 5000 + random.below(40_000));
    ok(windows.length > 2, `${windows.length} windows`);
    deepEqual(windows.flat(), expected);
  }
});

test('no block is split between windows when the limit is smaller than a block', () => {
  const { lists, expected } = makeLists(new Random(7), 100);
  const { windows } = read(lists, 1);
  deepEqual(windows.flat(), expected);
  const blocks = windows.map((window) => new Set(window.map(([name]) => name!.slice(0, -1))));
  const names = blocks.flatMap((ofWindow) => [...ofWindow]);
  ok(windows.length > 2);
  equal(new Set(names).size, names.length);
});

test('the lists of a bulk load are read a few times each, however many windows they need', () => {
  const lists = Array.from({ length: 400 }, (_, index) => {
    const list = Buffer.alloc(32 * putBytes(8));
    for (let key = 0, at = 0; key < 32; key++) {
      at = writePut(list, at, NODES, 0, 32 * index + key, Buffer.alloc(8), 0, 8);
    }
    return list;
  });
  const { windows, readCount } = read(lists, 5000);
  ok(windows.length >= 50, `${windows.length} windows`);
  ok(readCount <= 3 * lists.length, `${readCount} reads`);
});
