import assert from 'node:assert/strict';
import { test } from 'node:test';
import { viewOf } from '../../../../lib/view-of.ts';
import { type CheckpointMeta, nodeIdOf } from '../../../../storage/checkpoint/checkpoint-codec.ts';
import { loadCheckpoint, readMeta } from '../../../../storage/checkpoint/checkpoint-reader.ts';
import { NOTHING_STORED } from '../../../../storage/checkpoint/checkpoint-writer.ts';
import { sealRecord } from '../../../../storage/checkpoint/record-checksum.ts';
import { Database } from '../../../../storage/database.ts';
import { CheckpointTable } from '../../../../storage/ports.ts';
import { SimCheckpointStore } from '../../../sim/checkpoint-store.ts';
import { encoded } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { checkpointNow, TREE } from '../checkpoint-fixtures.ts';
import * as make from '../tree-txns.ts';

const { NODES, SESSIONS } = CheckpointTable;

/** A checkpoint with the nodes /aa and /bb, whose records a test can replace. */
async function written() {
  const database = new Database(TREE);
  for (const [i, path] of ['/aa', '/bb'].entries()) {
    database.apply(encoded(make.txn(i + 1, make.create(path))));
  }
  const store = new SimCheckpointStore(new Random(1));
  await checkpointNow(database, store, NOTHING_STORED);
  const metaRecord = (await store.open())!;
  const meta = readMeta(store, metaRecord);
  const nodes = new Map<number, Buffer>();
  await store.read(NODES, (hi, lo, bytes, start, end) => {
    nodes.set(nodeIdOf(hi, lo), Buffer.from(bytes.subarray(start, end)));
  });
  const recordOf = (path: string): Buffer =>
    nodes.get(database.tree.nodeId(database.tree.find(path)))!;
  /** Stores a record with a valid checksum under the id of the last node. */
  const put = async (table: CheckpointTable, record: Buffer): Promise<void> => {
    sealRecord(table, 0, meta.lastNodeId, viewOf(record), record.length);
    const transaction = store.begin(metaRecord);
    transaction.put(table, 0, meta.lastNodeId, record, 0, record.length);
    const commit = transaction.commit(metaRecord);
    store.step();
    await commit;
  };
  const isRefused = (message: RegExp, changes: Partial<CheckpointMeta> = {}): Promise<void> =>
    assert.rejects(loadCheckpoint(store, { ...meta, ...changes }, TREE), {
      code: 'DAMAGED_CHECKPOINT',
      message,
    });
  return { recordOf, put, isRefused };
}

test('a checkpoint whose nodes contradict its meta record is damaged', async () => {
  const { isRefused } = await written();
  await isRefused(/the digest of its tree is 0x\w+ instead of 0x1;/, { digest: { hi: 0, lo: 1 } });
  await isRefused(/is above the highest one, 1;/, { lastNodeId: 1 });
});

test('a checkpoint whose intact records form no tree is damaged', async () => {
  const { recordOf, put, isRefused } = await written();
  await put(NODES, recordOf('/aa'));
  await isRefused(/"\/aa" occurs twice/);
  await put(NODES, recordOf('/'));
  await isRefused(/is a second root/);
  const record = recordOf('/bb');
  record.write('x', record.indexOf('/bb'));
  await put(NODES, record);
  await isRefused(/has no path/);
});

test('a checkpoint with an intact record of the wrong size is damaged', async () => {
  const { recordOf, put, isRefused } = await written();
  await put(NODES, Buffer.concat([recordOf('/bb'), Buffer.alloc(1)]));
  await isRefused(/do not match the size of its record/);
  await put(SESSIONS, Buffer.alloc(9));
  await isRefused(/a session record has the wrong size/);
});
