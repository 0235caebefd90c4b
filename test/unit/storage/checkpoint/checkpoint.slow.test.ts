import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { describe, it } from 'node:test';
import { int64FromNumber } from '../../../../protocol/int64.ts';
import {
  decodeMeta,
  encodeMeta,
  NodeRecordWriter,
  UnknownVersionError,
} from '../../../../storage/checkpoint/checkpoint-codec.ts';
import { loadCheckpoint, readMeta } from '../../../../storage/checkpoint/checkpoint-reader.ts';
import {
  CheckpointWriter,
  NOTHING_STORED,
  type StoredCheckpoint,
} from '../../../../storage/checkpoint/checkpoint-writer.ts';
import { Database } from '../../../../storage/database.ts';
import { CheckpointTable } from '../../../../storage/ports.ts';
import { RecoveryError } from '../../../../storage/recovery-error.ts';
import { loadSnapshot } from '../../../../storage/snapshot/snapshot-loader.ts';
import { crc32Bytes, crc32Int } from '../../../../storage/tree/crc32.ts';
import { SimCheckpointStore } from '../../../sim/checkpoint-store.ts';
import { encoded } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import {
  checkpointNow,
  describeDatabase,
  quotaTxns,
  randomDatabaseTxn,
  TREE,
} from '../checkpoint-fixtures.ts';
import { SESSIONS } from '../random-txns.ts';
import { vector } from '../snapshot-fixtures.ts';
import * as make from '../tree-txns.ts';

async function load(store: SimCheckpointStore, tree = TREE): Promise<Database> {
  const record = await store.open();
  assert(record !== null, 'there is a checkpoint');
  return (await loadCheckpoint(store, readMeta(store, record), tree)).database;
}

async function smallStore(): Promise<SimCheckpointStore> {
  const database = new Database(TREE);
  for (let zxid = 1; zxid <= 20; zxid++) {
    const fields = { data: Buffer.from(`data ${zxid}`), acl: make.READ_ONLY };
    database.apply(encoded(make.txn(zxid, make.create(`/n${zxid}`, fields))));
  }
  database.apply(encoded(make.txn(21, { type: -10, body: { timeOut: 5000 } }, SESSIONS[0])));
  const store = new SimCheckpointStore(new Random(1));
  await checkpointNow(database, store, NOTHING_STORED);
  return store;
}

describe('A checkpoint', () => {
  it('reports progress while it is read', async () => {
    const store = await smallStore();
    const notes: string[] = [];
    const progress = {
      begin: (what: string) => notes.push(what),
      advance: (bytes: number) => notes.push(bytes > 0 ? 'on' : 'nothing'),
      end: () => notes.push('end'),
    };
    const record = (await store.open()) ?? assert.fail();
    const { database } = await loadCheckpoint(store, readMeta(store, record), TREE, progress);
    // The root is counted for its second name too, which has no record.
    const steps = Array.from({ length: database.tree.nodeCount - 1 }, () => 'on');
    assert.deepEqual(notes, ['reading the checkpoint', ...steps, 'end']);
  });

  it('includes the sessions when the database was loaded from a snapshot', async () => {
    const database = new Database(TREE, 'none');
    const file = 'apache-3.9.5/data/version-2/snapshot.45';
    const options = { file, zxid: int64FromNumber(0x45), logsFollow: false };
    await loadSnapshot(database, Readable.from([vector(file)]), options);
    assert.equal(database.sessions.size, 6);
    const store = new SimCheckpointStore(new Random(1));
    await checkpointNow(database, store, NOTHING_STORED);
    assert.deepEqual(describeDatabase(await load(store)), describeDatabase(database));
  });

  for (let seed = 1; seed <= 6; seed++) {
    it(`restores the database at its zxid in every visible detail (seed ${seed})`, async () => {
      const random = Random.withState(seed);
      let database = new Database(TREE);
      let store = new SimCheckpointStore(new Random(seed));
      let stored: StoredCheckpoint = NOTHING_STORED;
      let zxid = 0;
      const change = (count: number): void => {
        for (let i = 0; i < count; i++)
          database.apply(encoded(randomDatabaseTxn(random, ++zxid, database)));
      };
      for (const path of ['/a0', '/b1']) {
        for (const txn of quotaTxns(path, zxid + 1)) {
          database.apply(encoded(txn));
          zxid++;
        }
      }
      for (let round = 0; round < 25; round++) {
        change(random.below(60));
        const expected = describeDatabase(database);
        const options = { digestEnabled: true, records: new NodeRecordWriter() };
        const writer = new CheckpointWriter(database, store, stored, options);
        while (!writer.step(1 + random.below(20))) change(random.below(3));
        const fate = random.fraction();
        if (fate < 0.2) {
          await writer.abort();
          continue;
        }
        if (fate < 0.4) {
          store.failure = new Error('ENOSPC');
          const commit = writer.commit();
          store.step();
          await assert.rejects(commit, /ENOSPC/);
          continue;
        }
        const commit = writer.commit();
        change(random.below(3));
        store.step();
        stored = await commit;
        const loaded = await load(store);
        assert.deepEqual(describeDatabase(loaded), expected, `round ${round}`);
        // Sometimes the server restarts from the checkpoint and continues with the loaded state.
        if (random.fraction() < 0.3) {
          store = store.crash();
          database = loaded;
        }
      }
    });
  }

  it('assigns new node ids above all earlier ones when it is loaded, even those of deleted nodes', async () => {
    const database = new Database(TREE);
    database.apply(encoded(make.txn(1, make.create('/a'))));
    database.apply(encoded(make.txn(2, make.create('/b'))));
    const lost = database.tree.nodeId(database.tree.find('/b'));
    database.apply(encoded(make.txn(3, make.remove('/b'))));
    const store = new SimCheckpointStore(new Random(1));
    await checkpointNow(database, store, NOTHING_STORED);
    const loaded = await load(store);
    loaded.apply(encoded(make.txn(4, make.create('/c'))));
    assert.equal(loaded.tree.nodeId(loaded.tree.find('/c')), lost + 1);
  });

  it('contains only changed records when it is the first after a load', async () => {
    const store = await smallStore();
    const loaded = await load(store);
    assert.equal(loaded.tree.changedCount, 0);
    loaded.apply(encoded(make.txn(30, make.setData('/n3', Buffer.from('new')))));
    assert.equal(loaded.tree.changedCount, 1);
  });

  it('removes the records of unused ACL lists when there are many', async () => {
    const database = new Database(TREE);
    const store = new SimCheckpointStore(new Random(1));
    let stored: StoredCheckpoint = NOTHING_STORED;
    database.apply(encoded(make.txn(1, make.create('/a'))));
    for (let zxid = 2; zxid < 300; zxid++) {
      const acl = [{ perms: 31, id: { scheme: 'digest', id: `user${zxid}:x` } }];
      database.apply(encoded(make.txn(zxid, make.setAcl('/a', acl))));
      stored = await checkpointNow(database, store, stored);
    }
    let aclCount = 0;
    await store.read(CheckpointTable.ACLS, () => {
      aclCount++;
    });
    assert(aclCount >= 2 && aclCount < 80, `${aclCount} lists`);
    assert.deepEqual(describeDatabase(await load(store)), describeDatabase(database));
  });

  it('can be read with digests when it was written without them, and vice versa', async () => {
    const database = new Database({ ...TREE, digestEnabled: false });
    database.apply(encoded(make.txn(1, make.create('/a', { data: Buffer.from('x') }))));
    const store = new SimCheckpointStore(new Random(1));
    const options = { digestEnabled: false, records: new NodeRecordWriter() };
    const writer = new CheckpointWriter(database, store, NOTHING_STORED, options);
    while (!writer.step(10));
    const commit = writer.commit();
    store.step();
    await commit;
    const same = new Database(TREE);
    same.apply(encoded(make.txn(1, make.create('/a', { data: Buffer.from('x') }))));
    assert.deepEqual((await load(store)).tree.digest, same.tree.digest);

    const without = await load(await smallStore(), { ...TREE, digestEnabled: false });
    assert.deepEqual(without.tree.digest, { hi: 0, lo: 0 });
  });
});

describe('A damaged checkpoint', () => {
  it('is rejected when any bit is wrong or any record is missing', async () => {
    for (const damage of ['rot', 'lose'] as const) {
      for (let seed = 1; seed <= 150; seed++) {
        const store = (await smallStore()).crash();
        for (let i = 0; i < seed % 7; i++) store[damage]();
        store[damage]();
        const loading = load(store).then(() => 'loaded');
        await assert.rejects(loading, (error) => {
          assert(error instanceof RecoveryError, String(error));
          assert.equal(error.code, 'DAMAGED_CHECKPOINT');
          assert.equal(error.file, store.path);
          assert.match(error.message, /damaged.*restore a backup; or/);
          return true;
        });
      }
    }
  });
});

describe('The meta record', () => {
  const meta = {
    zxid: { hi: 3, lo: -7 },
    lastNodeId: 2 ** 40 + 5,
    nodeCount: 2 ** 33,
    sessionCount: 12,
    digest: { hi: -1, lo: 5 },
  };

  it('contains the facts about its database', () => {
    assert.deepEqual(decodeMeta(encodeMeta(meta)), meta);
    const timed = { ...meta, time: int64FromNumber(1_800_000_000_000) };
    assert.deepEqual(decodeMeta(encodeMeta(timed)), timed);
    assert.deepEqual(decodeMeta(encodeMeta({ ...meta, digest: null })), { ...meta, digest: null });
    assert.deepEqual(decodeMeta(encodeMeta({ ...meta, zxid: int64FromNumber(9) })).zxid.lo, 9);
  });

  it('is not reported as damaged when it has a later version', () => {
    const record = encodeMeta(meta);
    record.writeInt32BE(2, 4);
    assert.throws(() => decodeMeta(record), /checksum/);
    const key = crc32Int(crc32Int(crc32Int(0, 0), 0), 0);
    record.writeInt32BE(crc32Bytes(key, record, 4, record.length), 0);
    assert.throws(() => decodeMeta(record), UnknownVersionError);
    const store = new SimCheckpointStore(new Random(1));
    assert.throws(() => readMeta(store, record), /version 2, not 1; start the version/);
  });
});
