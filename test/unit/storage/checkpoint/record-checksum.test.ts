import { deepEqual, equal, rejects } from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { writePut } from '../../../../storage/checkpoint/checkpoint-block.ts';
import { encodeSession } from '../../../../storage/checkpoint/checkpoint-codec.ts';
import { loadCheckpoint, readMeta } from '../../../../storage/checkpoint/checkpoint-reader.ts';
import { NOTHING_STORED } from '../../../../storage/checkpoint/checkpoint-writer.ts';
import { isListIntact } from '../../../../storage/checkpoint/record-checksum.ts';
import { Database } from '../../../../storage/database.ts';
import { LmdbCheckpointStore } from '../../../../storage/io/lmdb-checkpoint-store.ts';
import { CheckpointTable } from '../../../../storage/ports.ts';
import { encoded } from '../../../support/encode-txn.ts';
import { NEEDS_LMDB } from '../../../support/platform.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';
import { checkpointNow, TREE } from '../checkpoint-fixtures.ts';
import * as make from '../tree-txns.ts';

test('isListIntact returns false when any byte of a list is wrong or the list is truncated', () => {
  const { SESSIONS } = CheckpointTable;
  const list = Buffer.alloc(200);
  let bytes = 0;
  for (const lo of [7, 8]) {
    const record = encodeSession({ hi: 1, lo }, 4000);
    bytes = writePut(list, bytes, SESSIONS, 1, lo, record, 0, record.length);
  }
  const whole = list.subarray(0, bytes);
  equal(isListIntact(SESSIONS, whole), true);
  equal(isListIntact(CheckpointTable.NODES, whole), false);
  equal(isListIntact(SESSIONS, whole.subarray(0, -1)), false);
  for (let at = 0; at < bytes; at++) {
    // Each change begins with its table, which the caller knows.
    if (at % (bytes / 2) === 0) continue;
    whole[at]! ^= 1;
    equal(isListIntact(SESSIONS, whole), false, `byte ${at}`);
    whole[at]! ^= 1;
  }
});

test('a load reports the damaged record when the data of a node has changed on the disk', {
  skip: NEEDS_LMDB,
}, async () => {
  const temp = await makeTempDir('checkpoint');
  const database = new Database(TREE);
  // The records need more than one list, and the damage is not in the first one.
  for (let zxid = 1; zxid <= 1800; zxid++) {
    const data = Buffer.alloc(900, `data of ${zxid}.`);
    database.apply(encoded(make.txn(zxid, make.create(`/n${zxid}`, { data }))));
  }
  const nodeId = database.tree.nodeId(database.tree.find('/n1600'));
  let store = new LmdbCheckpointStore(`${temp.path}/checkpoint`);
  const load = async (): Promise<Database> => {
    store = new LmdbCheckpointStore(store.path);
    const meta = readMeta(store, (await store.open())!);
    return (await loadCheckpoint(store, meta, TREE)).database;
  };
  const intactNodes = async (): Promise<readonly boolean[]> => {
    const found: boolean[] = [];
    await store.read(CheckpointTable.NODES, (_hi, _lo, _bytes, _start, _end, isIntact) =>
      found.push(isIntact),
    );
    return found;
  };
  try {
    await store.open();
    await checkpointNow(database, store, NOTHING_STORED);
    await store.close();
    deepEqual((await load()).tree.digest, database.tree.digest);
    equal((await intactNodes()).includes(false), false);
    await store.close();

    const file = `${store.path}/data.mdb`;
    const content = await readFile(file);
    const at = content.indexOf('data of 1600.');
    content[at]! ^= 1;
    await writeFile(file, content);
    const name = `node 0x${nodeId.toString(16)}`;
    await rejects(load(), {
      name: 'RecoveryError',
      code: 'DAMAGED_CHECKPOINT',
      message: new RegExp(`the checkpoint is damaged: ${name} does not match its checksum;`),
    });
    const areIntact = await intactNodes();
    equal(areIntact[0], true, 'the first list');
    equal(areIntact[nodeId - 1], false, 'the list with the damaged record');
  } finally {
    await store.close();
    await temp.remove();
  }
});
