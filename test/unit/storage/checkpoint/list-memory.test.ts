import { equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { LmdbCheckpointStore } from '../../../../storage/io/lmdb-checkpoint-store.ts';
import { CheckpointTable } from '../../../../storage/ports.ts';
import { SLAB_BYTES } from '../../../../storage/tree/memory/arena.ts';
import { NEEDS_LMDB } from '../../../support/platform.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

const RECORD_COUNT = 12_000;
const RECORD_BYTES = 1000;

test('LmdbCheckpointStore returns correct records when its caller keeps the memory of some lists', {
  skip: NEEDS_LMDB,
}, async () => {
  const temp = await makeTempDir('checkpoint');
  const store = new LmdbCheckpointStore(`${temp.path}/checkpoint`);
  try {
    await store.open();
    const transaction = store.begin(null);
    const record = Buffer.alloc(RECORD_BYTES);
    for (let lo = 0; lo < RECORD_COUNT; lo++) {
      transaction.put(CheckpointTable.NODES, 0, lo, record.fill(lo), 0, RECORD_BYTES);
    }
    await transaction.commit(Buffer.from('meta'));
    for (const isKept of [() => true, () => false, (list: number) => list % 3 === 0]) {
      const kept = new Set<ArrayBufferLike>();
      let [recordCount, listCount] = [0, 0];
      await store.read(
        CheckpointTable.NODES,
        (_hi, lo, bytes, start, end) => {
          equal(lo, recordCount++);
          ok(!kept.has(bytes.buffer), 'kept memory is not used again');
          ok(bytes.subarray(start, end).equals(record.fill(lo)), `record ${lo}`);
        },
        (memory) => {
          if (!isKept(listCount++)) return false;
          equal(memory.byteLength, SLAB_BYTES);
          kept.add(memory);
          Buffer.from(memory).fill(0xff);
          return true;
        },
      );
      equal(recordCount, RECORD_COUNT);
      ok(listCount > 10, `${listCount} lists`);
    }
  } finally {
    await store.close();
    await temp.remove();
  }
});
