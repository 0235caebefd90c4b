import assert, { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import {
  putBytes,
  readPuts,
  writePut,
  writeRemoval,
} from '../../../../storage/checkpoint/checkpoint-block.ts';
import { LIST_BYTES } from '../../../../storage/io/list-memory.ts';
import { LISTS_AHEAD } from '../../../../storage/io/lmdb-messages.ts';
import { LmdbRecords } from '../../../../storage/io/lmdb-records.ts';
import { CheckpointTable } from '../../../../storage/ports.ts';
import { NEEDS_LMDB } from '../../../support/platform.ts';
import { Random } from '../../../support/random.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

const { NODES } = CheckpointTable;
const SIZES = [10, 2000, 120_000, 140_000, 500_000, LIST_BYTES - 13, LIST_BYTES + 100];

for (const maxListBytes of [Infinity, 300_000]) {
  test(`records of any size are read in a few reused lists, with windows of ${maxListBytes} bytes`, {
    skip: NEEDS_LMDB,
  }, async (t) => {
    const temp = await makeTempDir('large-records');
    const records = new LmdbRecords(temp.path, { maxListBytes });
    t.after(() => records.close().then(temp.remove));
    const random = new Random(1);
    const expected: Buffer[] = [];
    // The first commit writes blocks. The second one adds lists, which change some and add others.
    for (const keys of [Array.from({ length: 32 }, (_, i) => i), [3, 4, 20, 32, 33, 34, 50, 4]]) {
      const lists = keys.map((key) => {
        const record = Buffer.alloc(random.pick(SIZES), random.below(256));
        expected[key] = record;
        const list = Buffer.alloc(putBytes(record.length));
        writePut(list, 0, CheckpointTable.NODES, 0, key, record, 0, record.length);
        return list;
      });
      records.begin();
      records.commit(lists, Buffer.from('meta'));
    }
    const memories = new Set<ArrayBufferLike>();
    const found: number[] = [];
    for (const list of records.read(CheckpointTable.NODES)) {
      memories.add(list.buffer);
      const before = found.length;
      readPuts(list, (_hi, key, bytes, start, end) => {
        assert(expected[key]?.equals(bytes.subarray(start, end)), `record ${key}`);
        found.push(key);
      });
      assert(list.length <= LIST_BYTES || found.length === before + 1, `${list.length} bytes`);
    }
    assert.deepEqual(found, Object.keys(expected).map(Number));
    // Each list may have grown once.
    assert(memories.size <= 2 * (LISTS_AHEAD + 1), `${memories.size} buffers`);
  });
}

test('folding in several windows leaves the same records after each step, and after an interruption', {
  skip: NEEDS_LMDB,
}, async (t) => {
  const temp = await makeTempDir('fold');
  const options = { maxListBytes: 100_000 };
  let records = new LmdbRecords(temp.path, options);
  t.after(() => records.close().then(temp.remove));
  const random = new Random(2);
  const expected = new Map<number, Buffer>();
  const change = (): Buffer => {
    const key = random.below(400);
    const record = Buffer.alloc(
      random.chance(3) ? 140_000 : 1 + random.below(3000),
      random.below(256),
    );
    const list = Buffer.alloc(putBytes(record.length));
    if (random.chance(20)) {
      expected.delete(key);
      return list.subarray(0, writeRemoval(list, 0, CheckpointTable.NODES, 0, key));
    }
    expected.set(key, record);
    writePut(list, 0, CheckpointTable.NODES, 0, key, record, 0, record.length);
    return list;
  };
  const check = (): void => {
    const found = new Map<number, Buffer>();
    for (const list of records.read(CheckpointTable.NODES)) {
      readPuts(list, (_hi, key, bytes, start, end) => {
        found.set(key, Buffer.from(bytes.subarray(start, end)));
      });
    }
    assert.deepEqual(found, expected);
  };
  for (const maxSteps of [1, 2, Infinity, Infinity]) {
    for (let commit = 0; commit < 3; commit++) {
      records.begin();
      const lists = [1, 2, 3].map(() => Buffer.concat(Array.from({ length: 50 }, change)));
      records.commit(lists, Buffer.from('meta'));
    }
    const steps = records.fold();
    for (let step = 0; step < maxSteps && steps.next().done !== true; step++) check();
    await records.close();
    records = new LmdbRecords(temp.path, options);
    check();
    assert.equal(records.shouldFold, maxSteps !== Infinity);
  }
});

/** Returns a list that stores a text under each key. */
function listOf(keys: readonly number[], text: string): Buffer {
  const record = Buffer.from(text);
  const list = Buffer.alloc(keys.length * putBytes(record.length));
  keys.reduce((at, key) => writePut(list, at, NODES, 0, key, record, 0, record.length), 0);
  return list;
}

function textsOf(records: LmdbRecords): string[] {
  const texts: string[] = [];
  for (const list of records.read(NODES)) {
    readPuts(list, (_hi, _key, bytes, start, end) =>
      texts.push(bytes.toString('utf8', start, end)),
    );
  }
  return texts;
}

test('an uncommitted list has no effect after all earlier lists were folded', {
  skip: NEEDS_LMDB,
}, async (t) => {
  const temp = await makeTempDir('fold');
  let records = new LmdbRecords(temp.path);
  t.after(() => records.close().then(temp.remove));
  const reopen = async (): Promise<void> => {
    await records.close();
    records = new LmdbRecords(temp.path);
  };
  for (const text of ['first', 'second']) {
    records.begin();
    records.commit([listOf([1], text)], Buffer.from(text));
  }
  for (const _ of records.fold());
  await reopen();
  records.begin();
  records.write([listOf([1, 2], 'uncommitted')]);
  await reopen();
  deepEqual(textsOf(records), ['second']);
});

test('commits and open transactions between the steps of folding keep their records', {
  skip: NEEDS_LMDB,
}, async (t) => {
  const temp = await makeTempDir('fold');
  const options = { maxListBytes: 2000 };
  let records = new LmdbRecords(temp.path, options);
  t.after(() => records.close().then(temp.remove));
  const random = new Random(3);
  const expected = Array.from({ length: 300 }, () => 'first');
  records.begin();
  records.commit([listOf([...expected.keys()], 'first')], Buffer.from('meta'));
  let [folding, foldCount] = [records.fold(), 0];
  const step = (): void => {
    if (folding.next().done === true) [folding, foldCount] = [records.fold(), foldCount + 1];
  };
  for (let round = 0; round < 60; round++) {
    const keys = Array.from({ length: 30 }, () => random.below(expected.length));
    // Records move between the blocks and keys of their own.
    const text = `${round}`.padEnd(random.chance(15) ? 1100 : 10);
    records.begin();
    step();
    records.write([listOf(keys, text)]);
    step();
    if (random.chance(85)) {
      records.commit([], Buffer.from('meta'));
      for (const key of keys) expected[key] = text;
    } else if (random.chance(30)) {
      await records.close();
      records = new LmdbRecords(temp.path, options);
      folding = records.fold();
    }
    deepEqual(textsOf(records), expected, `round ${round}`);
  }
  assert(foldCount >= 2, `${foldCount} folds`);
});
