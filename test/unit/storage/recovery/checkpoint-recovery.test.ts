import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { int64FromNumber, int64ToHex } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { decodeMeta, encodeMeta } from '../../../../storage/checkpoint/checkpoint-codec.ts';
import { NOTHING_STORED } from '../../../../storage/checkpoint/checkpoint-writer.ts';
import { Database } from '../../../../storage/database.ts';
import {
  type Recovery,
  type RecoveryOptions,
  recover,
} from '../../../../storage/recovery/recovery.ts';
import { RecoveryError } from '../../../../storage/recovery-error.ts';
import { writeSnapshotFile } from '../../../../storage/snapshot/snapshot-file.ts';
import type { Txn } from '../../../../storage/txn/txn-codec.ts';
import { SimCheckpointStore } from '../../../sim/checkpoint-store.ts';
import type { SimDisk } from '../../../sim/disk.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import { bytesOfTxn, encoded } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { checkpointNow, describeDatabase, TREE } from '../checkpoint-fixtures.ts';
import * as make from '../tree-txns.ts';
import { DIR, diskWith, logFileOf, ManualClock, NotedLog } from '../txn-log-fixtures.ts';

const OPTIONS: RecoveryOptions = {
  dataDir: '/data',
  dataLogDir: '/data',
  autocreate: true,
  dbAutocreate: true,
  trustEmptySnapshot: false,
  tree: TREE,
};

/** Returns the txns of a history, encoded, with their digests. The first has zxid 1. */
function history(count: number, salt = ''): { txns: Txn[]; encoded: Buffer[] } {
  const database = new Database(TREE);
  const txns = Array.from({ length: count }, (_, i) =>
    make.txn(i + 1, make.create(`/n${i + 1}`, { data: Buffer.from(`${salt}${i}`) })),
  );
  const entries = txns.map((txn) => {
    database.apply(encoded(txn));
    return bytesOfTxn(txn, database.tree.digest);
  });
  return { txns, encoded: entries };
}

const { txns: TXNS, encoded: LOG } = history(30);

function databaseAt(zxid: number): Database {
  const database = new Database(TREE);
  for (const txn of TXNS.slice(0, zxid)) database.apply(encoded(txn));
  return database;
}

async function storeAt(zxid: number): Promise<SimCheckpointStore> {
  const store = new SimCheckpointStore(new Random(1));
  await checkpointNow(databaseAt(zxid), store, NOTHING_STORED);
  return store;
}

type Outcome = Recovery & { readonly notes: readonly string[] };

async function recoverFrom(
  disk: SimDisk,
  store: SimCheckpointStore,
  options: Partial<RecoveryOptions> = {},
): Promise<Outcome> {
  const log = new NotedLog();
  const ports = { disk, clock: new ManualClock(), log, checkpoints: store, gzip: SIM_GZIP };
  const recovery = await disk.run(recover({ ...OPTIONS, ...options }, ports));
  return { ...recovery, notes: log.notes };
}

async function refusal(
  disk: SimDisk,
  store: SimCheckpointStore,
  options: Partial<RecoveryOptions> = {},
): Promise<RecoveryError> {
  const before = disk.paths.map((path) => disk.contentOf(path));
  try {
    await recoverFrom(disk, store, options);
  } catch (error) {
    ok(error instanceof RecoveryError, String(error));
    deepEqual(
      disk.paths.map((path) => disk.contentOf(path)),
      before,
      'a refusal changes nothing',
    );
    equal(store.asideCount, 0);
    return error;
  }
  throw new Error('nothing was refused');
}

const FULL = { 'log.1': logFileOf(LOG.slice(0, 10)), 'log.b': logFileOf(LOG.slice(10)) };
const TAIL = { 'log.b': logFileOf(LOG.slice(10)) };

for (const [what, files, replayed] of [
  ['all logs', FULL, 15],
  ['the logs from before it on', TAIL, 15],
  ['the logs from behind it on', { 'log.10': logFileOf(LOG.slice(15)) }, 15],
  ['a log that ends where it is', { 'log.1': logFileOf(LOG.slice(0, 15), 500) }, 0],
  [
    'a log that ends there, and a file that a crash left empty',
    { 'log.1': logFileOf(LOG.slice(0, 15)), 'log.10': Buffer.alloc(16) },
    0,
  ],
] as const) {
  test(`recovery replays only the txns after the checkpoint with ${what}`, async () => {
    const recovery = await recoverFrom(diskWith(files), await storeAt(15));
    equal(recovery.txnCount, replayed);
    deepEqual(recovery.checkpoint?.zxid, int64FromNumber(15));
    deepEqual(describeDatabase(recovery.database), describeDatabase(databaseAt(15 + replayed)));
    deepEqual(recovery.lastZxid, int64FromNumber(15 + replayed));
    deepEqual([recovery.digestMismatchCount, recovery.notes.length <= 1], [0, true]);
  });
}

test('recovery replays all logs when there is no checkpoint', async () => {
  const store = new SimCheckpointStore(new Random(1));
  const recovery = await recoverFrom(diskWith(FULL), store);
  deepEqual([recovery.checkpoint, recovery.txnCount], [null, 30]);
});

test('recovery accepts a new epoch after a checkpoint', async () => {
  const next = { ...TXNS[15]!, header: { ...TXNS[15]!.header, zxid: { hi: 1, lo: 1 } } };
  const disk = diskWith({
    'log.1': logFileOf(LOG.slice(0, 15)),
    'log.100000001': logFileOf([bytesOfTxn(next, null)]),
  });
  const recovery = await recoverFrom(disk, await storeAt(15));
  equal(int64ToHex(recovery.lastZxid), '100000001');
});

test('recovery accepts a new epoch without earlier logs when a snapshot and a checkpoint have the state', async () => {
  const next = { ...TXNS[15]!, header: { ...TXNS[15]!.header, zxid: { hi: 2, lo: 1 } } };
  const files = { 'log.200000001': logFileOf([bytesOfTxn(next, null)]) };
  equal((await refusal(diskWith(files), await storeAt(15))).code, 'CHECKPOINT_MISMATCH');

  const disk = diskWith(files);
  const options = { dir: DIR, compression: 'none', namesLastZxid: true } as const;
  const ports = { disk, clock: new ManualClock(), gzip: SIM_GZIP };
  await disk.run(writeSnapshotFile(databaseAt(15), options, ports));
  const recovery = await recoverFrom(disk, await storeAt(15));
  deepEqual([recovery.start.kind, recovery.txnCount], ['checkpoint', 1]);
  equal(int64ToHex(recovery.lastZxid), '200000001');
});

test('recovery moves a damaged checkpoint aside when the logs have everything', async () => {
  const store = await storeAt(15);
  store.rot();
  const recovery = await recoverFrom(diskWith(FULL), store);
  deepEqual([recovery.checkpoint, recovery.txnCount, store.asideCount], [null, 30, 1]);
  match(recovery.notes.join('; '), /a snapshot or checkpoint is damaged.*moved away a file/);
  equal(await store.open(), null);
});

for (const [what, files] of [
  ['logs that do not go back to the first txn', TAIL],
  ['no logs', {}],
] as const) {
  test(`recovery fails with a damaged checkpoint and ${what}, even with snapshot.trust.empty`, async () => {
    for (const trustEmptySnapshot of [false, true]) {
      const store = await storeAt(15);
      store.lose();
      const error = await refusal(diskWith(files), store, { trustEmptySnapshot });
      deepEqual([error.code, error.file], ['DAMAGED_CHECKPOINT', store.path]);
      match(error.message, /restore a backup; or, if .* move the checkpoint away/);
    }
  });
}

test('logs that end before the checkpoint are refused, until the operator chooses it', async () => {
  for (const [files, text] of [
    [{ 'log.1': logFileOf(LOG.slice(0, 12)) }, /end at zxid 0xc: files are missing/],
    [{}, /are empty: files are missing/],
  ] as const) {
    for (const trustEmptySnapshot of [false, true]) {
      const error = await refusal(diskWith(files), await storeAt(15), { trustEmptySnapshot });
      equal(error.code, 'CHECKPOINT_MISMATCH');
      match(error.problem, text);
      match(
        error.remedy,
        /^mount the disk .* create the file \S+use-checkpoint; .* remove the directory \S+checkpoint/,
      );
    }
    const disk = diskWith({ ...files, 'use-checkpoint': Buffer.alloc(0) });
    const recovery = await recoverFrom(disk, await storeAt(15));
    deepEqual(recovery.lastZxid, int64FromNumber(15));
    equal(disk.contentOf(`${DIR}/use-checkpoint`), undefined);
    const next = await recoverFrom(disk.crash(), new SimCheckpointStore(new Random(1)));
    deepEqual(describeDatabase(next.database), describeDatabase(databaseAt(15)));
  }
});

function putSnapshot(
  disk: SimDisk,
  database: Database,
  compression: 'none' | 'snappy' = 'none',
): Promise<unknown> {
  const options = { dir: DIR, compression, namesLastZxid: true };
  return disk.run(writeSnapshotFile(database, options, { disk, gzip: SIM_GZIP }));
}

for (const compression of ['none', 'snappy'] as const) {
  test(`a snapshot of the same zxid replaces the checkpoint only if it differs (${compression})`, async () => {
    for (const [salt, kind, asideCount] of [
      ['', 'checkpoint', 0],
      ['other', 'snapshot', 1],
    ] as const) {
      const database = new Database(TREE);
      for (const txn of history(15, salt).txns) database.apply(encoded(txn));
      const [disk, store] = [diskWith({}), await storeAt(15)];
      await putSnapshot(disk, database, compression);
      const recovery = await recoverFrom(disk, store);
      deepEqual([recovery.start.kind, store.asideCount], [kind, asideCount]);
      deepEqual(describeDatabase(recovery.database), describeDatabase(database));
    }
  });
}

test('foreign logs are refused if they begin after the checkpoint, or have no digests', async () => {
  const time = { hi: 7, lo: 7 };
  const plain = TXNS.map((txn) => bytesOfTxn({ ...txn, header: { ...txn.header, time } }, null));
  for (const files of [
    { 'log.10': logFileOf(history(30, 'other').encoded.slice(15)) },
    { 'log.1': logFileOf(plain) },
  ]) {
    equal((await refusal(diskWith(files), await storeAt(15))).code, 'CHECKPOINT_MISMATCH');
  }
});

/** Returns a log that begins epoch 2 after txn 20. */
function nextEpoch({ hasDigest }: { readonly hasDigest: boolean }): Record<string, Buffer> {
  const txn = { ...TXNS[20]!, header: { ...TXNS[20]!.header, zxid: { hi: 2, lo: 1 } } };
  const database = databaseAt(20);
  database.apply(encoded(txn));
  return { 'log.200000001': logFileOf([bytesOfTxn(txn, hasDigest ? database.tree.digest : null)]) };
}

test('the digest shows logs that are missing before a new epoch', async () => {
  for (const zxid of [0, 10, 20]) {
    const disk = diskWith(nextEpoch({ hasDigest: true }));
    const store = new SimCheckpointStore(new Random(1));
    await putSnapshot(disk, databaseAt(zxid));
    if (zxid === 20) equal((await recoverFrom(disk, store)).txnCount, 1);
    else equal((await refusal(disk, store)).code, 'MISSING_TXNS');
  }
});

test('a later snapshot has the sessions of a removed log, which no digest shows', async () => {
  const disk = diskWith(nextEpoch({ hasDigest: true }));
  await putSnapshot(disk, databaseAt(20));
  const later = databaseAt(20);
  const opened = { type: OpCode.createSession, body: { timeOut: 4000 } } as const;
  later.apply(encoded(make.txn(21, opened, { hi: 9, lo: 9 })));
  later.apply(encoded({ ...TXNS[20]!, header: { ...TXNS[20]!.header, zxid: { hi: 2, lo: 1 } } }));
  await putSnapshot(disk, later);
  const { database } = await recoverFrom(disk, await storeAt(20));
  equal(database.sessions.size, later.sessions.size);
});

test('a snapshot between two epochs replaces the checkpoint before them', async () => {
  const disk = diskWith({
    'log.1': logFileOf(LOG.slice(0, 15)),
    ...nextEpoch({ hasDigest: false }),
  });
  await putSnapshot(disk, databaseAt(20));
  const { database } = await recoverFrom(disk, await storeAt(15));
  equal(database.tree.nodeCount, databaseAt(21).tree.nodeCount);
});

test('a checkpoint needs a snapshot when the logs do not contain its last txn', async () => {
  const behind = diskWith({
    'log.1': logFileOf(LOG.slice(0, 12)),
    'log.10': logFileOf(LOG.slice(15)),
  });
  equal((await recoverFrom(behind, await storeAt(15))).checkpoint!.needsSnapshot, true);
  const whole = diskWith({ 'log.1': logFileOf(LOG) });
  equal((await recoverFrom(whole, await storeAt(15))).checkpoint!.needsSnapshot, false);
});

test('recovery fails when the logs have a gap after the checkpoint', async () => {
  const files = { 'log.1': logFileOf(LOG.slice(0, 15)), 'log.12': logFileOf(LOG.slice(17)) };
  equal((await refusal(diskWith(files), await storeAt(15))).code, 'MISSING_TXNS');
});

test('recovery fails when the zxid or the digest shows that the logs are of another history', async () => {
  const later = { ...TXNS[15]!, header: { ...TXNS[15]!.header, zxid: { hi: 1, lo: 1 } } };
  const short = diskWith({
    'log.1': logFileOf(LOG.slice(0, 12)),
    'log.100000001': logFileOf([bytesOfTxn(later, null)]),
  });
  const byZxid = await refusal(short, await storeAt(15), { trustEmptySnapshot: true });
  equal(byZxid.code, 'CHECKPOINT_MISMATCH');
  match(
    byZxid.message,
    /zxid 0xf, which the logs .* do not contain, although they continue to 0x100000001/,
  );

  const other = history(30, 'other');
  const byDigest = await refusal(
    diskWith({ 'log.1': logFileOf(other.encoded) }),
    await storeAt(15),
  );
  equal(byDigest.code, 'CHECKPOINT_MISMATCH');
  match(
    byDigest.message,
    /at zxid 0xf the digest of the checkpoint is 0x[0-9a-f]+, but that of the log is 0x/,
  );
});

test('recovery releases the directory when the checkpoint cannot be opened', async () => {
  const store = await storeAt(15);
  store.damage = 'it is truncated';
  const disk = diskWith(TAIL);
  match((await refusal(disk, store)).message, /it is truncated/);
  store.damage = null;
  equal((await recoverFrom(disk, store)).txnCount, 15);
});

test('recovery refuses a damaged log before it reads a large checkpoint', async () => {
  // This checkpoint lacks nearly all of its nodes, which reading it would show.
  const store = await storeAt(15);
  const meta = (await store.open())!;
  const committed = store.begin(meta).commit(encodeMeta({ ...decodeMeta(meta), nodeCount: 1e6 }));
  store.step();
  await committed;
  equal((await refusal(diskWith(TAIL), store)).code, 'DAMAGED_CHECKPOINT');
  const damaged = Buffer.from(TAIL['log.b']);
  damaged[damaged.indexOf('/n20')]! ^= 1;
  equal((await refusal(diskWith({ 'log.b': damaged }), store)).code, 'DAMAGED_LOG');
});
