import { deepEqual, equal, ok, rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { LmdbCheckpointStore } from '../../../storage/io/lmdb-checkpoint-store.ts';
import { CheckpointTable } from '../../../storage/ports.ts';
import { SmallDisk } from './small-disk.ts';

const RECORD_BYTES = 1000;

test('a checkpoint fails without ending the process when the disk is full, and succeeds afterwards', async (t) => {
  const disk = await SmallDisk.mount(t, 'tmpfs', 96);
  if (disk === null) return;
  const directory = `${disk.path}/checkpoint`;
  let store = new LmdbCheckpointStore(directory);
  t.after(() => store.close());
  let meta = await store.open();
  const kept = new Map<number, number>();
  const commit = async (round: number, from: number, count: number): Promise<void> => {
    const transaction = store.begin(meta);
    const bytes = Buffer.alloc(RECORD_BYTES, round);
    for (let lo = from; lo < from + count; lo++) {
      transaction.put(CheckpointTable.NODES, 0, lo, bytes, 0, bytes.length);
    }
    const next = Buffer.from(`round ${round}`);
    await transaction.commit(next);
    meta = next;
    for (let lo = from; lo < from + count; lo++) kept.set(lo, round);
  };
  const read = async (): Promise<Map<number, number>> => {
    const found = new Map<number, number>();
    await store.read(CheckpointTable.NODES, (_, lo, bytes, start) => found.set(lo, bytes[start]!));
    return found;
  };
  let failures = 0;
  for (let round = 1; round <= 40; round++) {
    // From the fourth round on, the disk is filled partly or completely, and is emptied again.
    if (round % 4 === 0) await disk.leave(round % 8 === 0 ? 0 : 12 << 20);
    if (round % 4 === 2) await disk.clear();
    try {
      await commit(round, round * 500, 9000);
    } catch (error) {
      equal((error as NodeJS.ErrnoException).code, 'ENOSPC');
      failures++;
    }
    if (round % 4 !== 1) continue;
    // The store is opened on a full disk too.
    await store.close();
    store = new LmdbCheckpointStore(directory);
    deepEqual(await store.open(), meta);
    deepEqual(await read(), kept);
  }
  ok(failures > 5, `${failures} checkpoints failed`);
  await disk.clear();
  await commit(41, 0, 1000);
  deepEqual(await read(), kept);
  await disk.leave(0);
  await rejects(commit(42, 0, 1), { code: 'ENOSPC' });
});

test('the first checkpoint fails without ending the process when the disk is full', async (t) => {
  const disk = await SmallDisk.mount(t, 'tmpfs', 16);
  if (disk === null) return;
  const store = new LmdbCheckpointStore(`${disk.path}/checkpoint`);
  t.after(() => store.close());
  equal(await store.open(), null);
  const commit = async (): Promise<void> => {
    const transaction = store.begin(null);
    transaction.put(CheckpointTable.NODES, 0, 1, Buffer.from('node'), 0, 4);
    await transaction.commit(Buffer.from('first'));
  };
  await disk.leave(0);
  // LMDB would map parts of the file without disk space, and the system would end this process.
  await rejects(commit(), { code: 'ENOSPC' });
  await disk.clear();
  await commit();
});
