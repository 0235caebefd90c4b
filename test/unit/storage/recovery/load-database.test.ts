import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { Int64 } from 'jute-ts';
import {
  formatEpochIds,
  NO_EPOCH_IDS,
  withEpochId,
} from '../../../../election/membership/lineage.ts';
import { int64FromNumber, int64ToHex } from '../../../../protocol/int64.ts';
import { NOTHING_STORED } from '../../../../storage/checkpoint/checkpoint-writer.ts';
import { Database } from '../../../../storage/database.ts';
import { SILENT_PROGRESS } from '../../../../storage/ports.ts';
import {
  type LoadedDatabase,
  type LoadOptions,
  loadDatabase,
} from '../../../../storage/recovery/load-database.ts';
import { RecoveryError } from '../../../../storage/recovery-error.ts';
import { findLostAcls } from '../../../../storage/tree/lost-acls.ts';
import type { Txn } from '../../../../storage/txn/txn-codec.ts';
import { DatabaseState } from '../../../sim/checkers/database-state.ts';
import { SimCheckpointStore } from '../../../sim/checkpoint-store.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import { bytesOfTxn, encoded } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { seedCount } from '../../../support/seed-count.ts';
import { checkpointNow, describeDatabase, TREE } from '../checkpoint-fixtures.ts';
import { fuzzySnapshot } from '../fuzzy-snapshot.ts';
import { leaderTxn } from '../leader-txns.ts';
import { snapshotOf, writeSnapshot } from '../snapshot-fixtures.ts';
import * as make from '../tree-txns.ts';
import { DIR, diskWith, logFileOf, ManualClock, NotedLog, zxid } from '../txn-log-fixtures.ts';

const OPTIONS: LoadOptions = {
  directories: { logDir: DIR, snapDir: DIR },
  tree: TREE,
  trustEmptySnapshot: false,
  upTo: null,
};

/** A history, and all files that a disk may have of it. */
class History {
  readonly txns: Txn[] = [];
  readonly encoded: Buffer[] = [];
  readonly #database = new Database(TREE);

  add(txn: Txn): void {
    this.#database.apply(encoded(txn));
    this.txns.push(txn);
    this.encoded.push(bytesOfTxn(txn, this.#database.tree.digest));
  }

  addRandom(random: Random): void {
    this.add(leaderTxn(random, this.txns.length + 1, this.#database));
  }

  databaseAt(count: number): Database {
    const database = new Database(TREE);
    for (const txn of this.txns.slice(0, count)) database.apply(encoded(txn));
    return database;
  }

  /** Returns an exact snapshot after the first `count` txns. */
  snapshot(count: number): Buffer {
    return writeSnapshot(snapshotOf(this.databaseAt(count)));
  }

  /** Returns a snapshot that was taken while further txns up to `end` were applied. */
  fuzzy(count: number, end: number, random: Random): Buffer {
    return writeSnapshot(this.fuzzyParts(count, end, random).snapshot);
  }

  fuzzyParts(count: number, end: number, random: Random): ReturnType<typeof fuzzySnapshot> {
    const database = this.databaseAt(count);
    let next = count;
    const goOn = (): void => {
      for (; next < end && random.fraction() < 0.3; next++)
        database.apply(encoded(this.txns[next]!));
    };
    return fuzzySnapshot(database, goOn);
  }

  log(from: number, to: number = this.txns.length): Buffer {
    return logFileOf(this.encoded.slice(from - 1, to));
  }

  async checkpoint(count: number): Promise<SimCheckpointStore> {
    const store = new SimCheckpointStore(new Random(1));
    await checkpointNow(this.databaseAt(count), store, NOTHING_STORED);
    return store;
  }
}

function plainHistory(count: number): History {
  const history = new History();
  for (let i = 1; i <= count; i++) {
    history.add(
      make.txn(i, make.create(`/n${i}`, { data: Buffer.from(`${i}`), parentCVersion: i })),
    );
  }
  return history;
}

const PLAIN = plainHistory(30);

type Outcome = LoadedDatabase & { readonly notes: readonly string[] };

async function load(
  files: Readonly<Record<string, Buffer>>,
  options: Partial<LoadOptions> & { readonly checkpoints?: SimCheckpointStore } = {},
): Promise<Outcome> {
  const { checkpoints = null, ...rest } = options;
  const disk = diskWith(files);
  const log = new NotedLog();
  const ports = {
    disk,
    clock: new ManualClock(),
    log,
    gzip: SIM_GZIP,
    progress: SILENT_PROGRESS,
    checkpoints,
  };
  const loaded = await disk.run(loadDatabase({ ...OPTIONS, ...rest }, ports));
  for (const [name, bytes] of Object.entries(files)) {
    ok(disk.contentOf(`${DIR}/${name}`)?.equals(bytes), `${name} is as it was`);
  }
  return { ...loaded, notes: log.notes };
}

async function refusal(...args: Parameters<typeof load>): Promise<RecoveryError> {
  try {
    await load(...args);
  } catch (error) {
    ok(error instanceof RecoveryError, String(error));
    return error;
  }
  throw new Error('nothing was refused');
}

function isAt({ database }: LoadedDatabase, history: History, count: number): void {
  const expected = new DatabaseState(history.databaseAt(count));
  equal(new DatabaseState(database).differenceFrom(expected), null);
}

function cut(bytes: Buffer): Buffer {
  return bytes.subarray(0, bytes.length - 7);
}

function rotten(bytes: Buffer): Buffer {
  const changed = Buffer.from(bytes);
  changed[Math.floor(bytes.length / 2)]! ^= 4;
  return changed;
}

const S10 = PLAIN.snapshot(10);
const S20 = PLAIN.snapshot(20);

for (const [what, files] of [
  ['plain', { 'snapshot.14': S20 }],
  ['gz', { 'snapshot.14.gz': gzipSync(S20) }],
] as const) {
  test(`loadDatabase uses the newest snapshot (${what}) and the logs after it`, async () => {
    const older = { 'snapshot.a': S10, 'log.1': PLAIN.log(1, 12), 'log.d': PLAIN.log(13) };
    const loaded = await load({ ...older, ...files });
    isAt(loaded, PLAIN, 30);
    deepEqual([loaded.start.kind, int64ToHex(loaded.start.zxid)], ['snapshot', '14']);
    deepEqual([loaded.replay.txnCount, loaded.digestMismatchCount, loaded.notes], [10, 0, []]);
  });
}

test('loadDatabase accepts a snapshot without earlier logs or without any logs', async () => {
  isAt(await load({ 'snapshot.14': S20, 'log.15': PLAIN.log(21) }), PLAIN, 30);
  isAt(await load({ 'snapshot.14': S20 }), PLAIN, 20);
  isAt(await load({ 'snapshot.14': S20, 'log.1': PLAIN.log(1, 12) }), PLAIN, 20);
});

test('loadDatabase fails when the logs have a gap after the snapshot', async () => {
  const error = await refusal({ 'snapshot.14': S20, 'log.17': PLAIN.log(23) });
  equal(error.code, 'MISSING_TXNS');
  match(error.message, /expected zxid 0x15, found 0x17/);
});

test('loadDatabase skips a damaged snapshot when an older one and the logs reach its zxid', async () => {
  const files = { 'snapshot.a': S10, 'snapshot.14': rotten(S20), 'log.1': PLAIN.log(1) };
  const loaded = await load(files);
  isAt(loaded, PLAIN, 30);
  deepEqual([int64ToHex(loaded.start.zxid), loaded.skipped.length], ['a', 1]);
  equal(loaded.skipped[0]?.kind, 'damaged');
  match(loaded.notes.join(), /damaged; no data is lost/);

  const behind = await refusal({ ...files, 'log.1': PLAIN.log(1, 15) });
  equal(behind.code, 'DAMAGED_SNAPSHOT');
  match(behind.message, /snapshot\.14 at offset \d+.*no other state can replace it/);
  match(behind.message, /end at zxid 0xf, before it/);

  const gap = await refusal({ ...files, 'log.1': PLAIN.log(15) });
  equal(gap.code, 'DAMAGED_SNAPSHOT');
  match(gap.message, /snapshot\.a: .*expected zxid 0xb, found 0xf/);
});

test('loadDatabase replays the logs from the first txn when all snapshots are damaged', async () => {
  const files = { 'snapshot.a': rotten(S10), 'snapshot.14': rotten(S20) };
  const loaded = await load({ ...files, 'log.1': PLAIN.log(1) });
  isAt(loaded, PLAIN, 30);
  equal(loaded.start.kind, 'nothing');
  const later = await refusal({ ...files, 'log.b': PLAIN.log(11) }, { trustEmptySnapshot: true });
  equal(later.code, 'DAMAGED_SNAPSHOT');
  match(later.message, /only the logs: .*log\.b.*logs begin with zxid 0xb/);
});

test('loadDatabase ignores an incomplete snapshot when the logs reach its zxid', async () => {
  const files = { 'snapshot.a': S10, 'snapshot.14': cut(S20), 'log.1': PLAIN.log(1) };
  const loaded = await load(files);
  isAt(loaded, PLAIN, 30);
  equal(loaded.skipped[0]?.kind, 'incomplete');
  const error = await refusal({ ...files, 'log.1': PLAIN.log(1, 15) });
  match(error.message, /not written completely.*end at zxid 0xf, before it.*move it out/);
});

test('loadDatabase skips a damaged checkpoint and uses a snapshot', async () => {
  for (const damage of ['rot', 'open'] as const) {
    const store = await PLAIN.checkpoint(25);
    if (damage === 'rot') store.rot();
    else store.damage = 'it is truncated';
    const files = { 'snapshot.a': S10, 'log.1': PLAIN.log(1) };
    const loaded = await load(files, { checkpoints: store });
    isAt(loaded, PLAIN, 30);
    equal(int64ToHex(loaded.start.zxid), 'a');
    const lost = await refusal({ 'snapshot.a': S10 }, { checkpoints: store });
    equal(lost.code, 'DAMAGED_CHECKPOINT', damage);
  }
});

test('loadDatabase prefers a checkpoint to a newer snapshot when the logs continue from it', async () => {
  const files = { 'snapshot.14': S20, 'log.1': PLAIN.log(1) };
  const loaded = await load(files, { checkpoints: await PLAIN.checkpoint(5) });
  isAt(loaded, PLAIN, 30);
  deepEqual([loaded.start.kind, loaded.skipped], ['checkpoint', []]);
});

test('loadDatabase skips a checkpoint as outdated when another server has written since', async () => {
  for (const files of [
    { 'snapshot.14': S20, 'log.15': PLAIN.log(21) },
    { 'snapshot.14': S20, 'log.1': PLAIN.log(1, 7) },
    { 'snapshot.14': S20 },
  ]) {
    const loaded = await load(files, { checkpoints: await PLAIN.checkpoint(5) });
    isAt(loaded, PLAIN, 'log.15' in files ? 30 : 20);
    deepEqual([loaded.start.kind, loaded.skipped[0]?.kind], ['snapshot', 'outdated']);
  }
});

/** Returns a history of two epochs: 10 txns of the first, then five of the second. */
function twoEpochs(): History {
  const history = plainHistory(10);
  for (let i = 1; i <= 5; i++) {
    const txn = make.txn(i, make.create(`/second-${i}`));
    history.add({ ...txn, header: { ...txn.header, zxid: { hi: 2, lo: i } } });
  }
  return history;
}

test('loadDatabase accepts a new epoch after a snapshot, unless a damaged one lies between the epochs', async () => {
  const history = twoEpochs();
  const logs = { 'log.1': history.log(1, 10), 'log.200000001': history.log(11) };
  isAt(await load({ 'snapshot.5': history.snapshot(5), ...logs }), history, 15);
  // A learner that received a snapshot at 0x100000003 has the txns of epoch 1 only in that
  // snapshot.
  const between = { 'snapshot.100000003': rotten(history.snapshot(10)) };
  const error = await refusal({ 'snapshot.5': history.snapshot(5), ...between, ...logs });
  equal(error.code, 'DAMAGED_SNAPSHOT');
  match(error.message, /expected zxid 0xb, found 0x200000001/);
});

/** Returns a log of failed writes. Like a fence, they have no digest that could show a gap. */
function failuresAt(...zxids: readonly Int64[]): Buffer {
  const txn = make.txn(1, make.error(-101));
  return logFileOf(zxids.map((zxid) => bytesOfTxn({ ...txn, header: { ...txn.header, zxid } })));
}

/** Returns the epoch files of a history with these bases, by epoch; null for an unknown one. */
function epochFiles(
  current: number,
  bases: Readonly<Record<number, Int64 | null>>,
): Record<string, Buffer> {
  const ids = Object.entries(bases).reduce(
    (before, [epoch, base]) => withEpochId(before, Number(epoch), '0000000a', base ?? undefined),
    NO_EPOCH_IDS,
  );
  return { epochIds: Buffer.from(formatEpochIds(ids)), currentEpoch: Buffer.from(`${current}`) };
}

const at = (hi: number, lo: number): Int64 => ({ hi, lo });
const THIRD_EPOCH = { 'log.300000001': failuresAt(at(3, 1)) };

test('loadDatabase refuses a history that does not end at the base of the next epoch', async () => {
  const cases = [
    [{ 'log.1': PLAIN.log(1, 9) }, { 3: at(0, 10) }, /missing.* from zxid 0xa, .* end at 0x9/],
    [{ 'log.1': PLAIN.log(1, 11) }, { 3: at(0, 10) }, /discarded.* from zxid 0xa, .* end at 0xb/],
    [{ 'snapshot.a': S10 }, { 2: at(0, 10), 3: at(2, 7) }, /missing.* from zxid 0x200000007/],
    [{ 'snapshot.a': S10 }, { 2: at(0, 11), 3: at(2, 0) }, /missing.* from zxid 0xb/],
    [{ 'snapshot.200000000': S10 }, { 3: at(2, 7) }, /missing.* end at 0x200000000/],
    [{ 'snapshot.0': PLAIN.snapshot(0), committed: Buffer.alloc(0) }, { 3: at(0, 10) }, /missing/],
  ] as const;
  for (const [before, bases, message] of cases) {
    for (const digestEnabled of [true, false]) {
      const files = { ...before, ...THIRD_EPOCH, ...epochFiles(3, bases) };
      const error = await refusal(files, { tree: { ...TREE, digestEnabled } });
      deepEqual([error.code, error.isRepairable], ['MISSING_TXNS', true]);
      match(error.message, message);
      match(error.remedy, /remove .*epochIds$/);
    }
  }
});

test('loadDatabase checks a seam after a checkpoint, and one within a file', async () => {
  const checkpoints = await PLAIN.checkpoint(5);
  const files = { 'log.1': PLAIN.log(1, 9), ...THIRD_EPOCH, ...epochFiles(3, { 3: at(0, 10) }) };
  equal((await refusal(files, { checkpoints })).code, 'MISSING_TXNS');
  const within = { 'snapshot.a': S10, 'log.b': failuresAt(at(0, 11), at(3, 1)) };
  match((await refusal({ ...within, ...epochFiles(3, { 3: at(0, 10) }) })).message, /discarded/);
});

test('loadDatabase accepts a seam that no valid base contradicts', async () => {
  const cases = {
    'the same base': [{ 'snapshot.a': S10 }, epochFiles(3, { 3: at(0, 10) })],
    'an epoch without txns': [{ 'snapshot.a': S10 }, epochFiles(3, { 2: at(0, 10), 3: at(0, 10) })],
    'older files restored': [{ 'snapshot.a': S10 }, epochFiles(3, { 2: at(0, 30), 3: at(0, 10) })],
    'a snapshot of an epoch': [{ 'snapshot.200000000': S10 }, epochFiles(3, { 3: at(0, 10) })],
    'a leader with such a snapshot': [{ 'snapshot.a': S10 }, epochFiles(3, { 3: at(2, 0) })],
    'no base': [{ 'snapshot.a': S10 }, epochFiles(3, { 3: null })],
    'a run of Apache since': [{ 'snapshot.a': S10 }, epochFiles(4, { 3: at(0, 11) })],
    'a base of a rival': [{ 'snapshot.a': S10 }, epochFiles(2, { 2: null, 3: at(0, 11) })],
    'foreign ids, no znodes': [{ 'snapshot.0': PLAIN.snapshot(0) }, epochFiles(3, { 3: at(1, 1) })],
  } as const;
  for (const [name, [before, epochs]] of Object.entries(cases)) {
    const { database } = await load({ ...before, ...THIRD_EPOCH, ...epochs });
    deepEqual(database.lastProcessedZxid, at(3, 1), name);
  }
});

/** Returns a snapshot of PLAIN in which these znodes refer to an ACL that it lacks. */
function lackingAcls(count: number, paths: readonly string[]): Buffer {
  const snapshot = snapshotOf(PLAIN.databaseAt(count));
  const nodes = snapshot.nodes.map((it) => (paths.includes(it.path) ? { ...it, aclKey: 7 } : it));
  return writeSnapshot({ ...snapshot, nodes });
}

test('loadDatabase closes and names a znode whose ACL is lost, with or without logs', async () => {
  const [older, newer] = [lackingAcls(10, ['/n2']), lackingAcls(20, ['/n2'])];
  const log = { 'log.b': PLAIN.log(11) };
  for (const others of [{}, log, { ...log, 'snapshot.a': older }]) {
    const { database, start, skipped, notes } = await load({ 'snapshot.14': newer, ...others });
    deepEqual([start.zxid.lo, skipped], [20, []]);
    deepEqual(findLostAcls(database.tree), { count: 1, paths: ['/n2'] });
    match(notes.join(), /znodes have lost their ACL/);
  }
});

test('loadDatabase takes a lost ACL from the snapshot before, if that has it', async () => {
  const files = { 'snapshot.a': S10, 'snapshot.14': lackingAcls(20, ['/n2']) };
  isAt(await load({ ...files, 'log.b': PLAIN.log(11) }), PLAIN, 30);
});

test('loadDatabase refuses a snapshot without a digest whose missing ACL is in a missing log', async () => {
  const snapshot = snapshotOf(PLAIN.databaseAt(11));
  const nodes = snapshot.nodes.map((it) => (it.path === '/n11' ? { ...it, aclKey: 7 } : it));
  const trailer = { digest: null, lastProcessedZxid: null };
  const error = await refusal({ 'snapshot.a': writeSnapshot({ ...snapshot, nodes, trailer }) });
  equal(error.code, 'SNAPSHOT_AHEAD_OF_LOGS');
});

test('loadDatabase continues from the checkpoint of a tree that lacks the digests in the log', async () => {
  const drifted = PLAIN.txns.map((txn) => bytesOfTxn(txn, int64FromNumber(1)));
  const [first, second] = [logFileOf(drifted.slice(10, 20)), logFileOf(drifted.slice(20))];
  const files = { 'snapshot.a': S10, 'log.b': first };
  const { database, digestMismatchCount } = await load(files);
  equal(digestMismatchCount, 10);
  const checkpoints = new SimCheckpointStore(new Random(1));
  await checkpointNow(database, checkpoints, NOTHING_STORED);
  isAt(await load(files, { checkpoints }), PLAIN, 20);
  isAt(await load({ ...files, 'log.15': second }, { checkpoints }), PLAIN, 30);
});

test('loadDatabase stops exactly at upTo, and ignores later damage', async () => {
  const damagedEnd = { 'log.1': PLAIN.log(1, 20), 'log.15': rotten(PLAIN.log(21)) };
  const files = { 'snapshot.a': S10, ...damagedEnd };
  for (const upTo of [10, 11, 17]) {
    const checkpoints = await PLAIN.checkpoint(12);
    const loaded = await load(files, { upTo: int64FromNumber(upTo), checkpoints });
    isAt(loaded, PLAIN, upTo);
    equal(loaded.start.kind, upTo < 12 ? 'snapshot' : 'checkpoint');
  }
  isAt(await load(files, { upTo: int64FromNumber(7) }), PLAIN, 7);
});

test('loadDatabase skips a snapshot without a digest when its content is ahead of upTo', async () => {
  const upTo = { hi: 0, lo: 5 };
  let aheadCount = 0;
  for (let seed = 1; seed <= 20; seed++) {
    const { snapshot } = PLAIN.fuzzyParts(5, 20, Random.withState(seed));
    const trailer = { digest: null, lastProcessedZxid: null };
    const fuzzy = writeSnapshot({ ...snapshot, trailer });
    const loaded = await load({ 'snapshot.5': fuzzy, 'log.1': PLAIN.log(1) }, { upTo });
    isAt(loaded, PLAIN, 5);
    if (loaded.start.kind === 'snapshot') continue;
    aheadCount++;
    const error = await refusal({ 'snapshot.5': fuzzy, 'log.6': PLAIN.log(6) }, { upTo });
    match(error.message, /only txns up to 0x5 were requested.*; request that zxid or a later one/);
  }
  ok(aheadCount > 5 && aheadCount < 20, `${aheadCount}`);
});

test('loadDatabase completes a fuzzy snapshot by replaying the logs', async () => {
  const random = Random.withState(3);
  const fuzzy = PLAIN.fuzzy(5, 20, random);
  const loaded = await load({ 'snapshot.5': fuzzy, 'log.1': PLAIN.log(1) });
  isAt(loaded, PLAIN, 30);
  equal(loaded.digestMismatchCount, 0);
  const { digest } = loaded.state.snapshot ?? {};
  ok(digest?.kind === 'later', JSON.stringify(digest));

  const short = { 'snapshot.5': fuzzy, 'log.1': PLAIN.log(1, 6) };
  const error = await refusal({ ...short, 'log.1': PLAIN.log(3, 6) });
  equal(error.code, 'SNAPSHOT_AHEAD_OF_LOGS');
  match(error.message, /parts of txns up to 0x[0-9a-f]+, but the logs end at 0x6/);
  isAt(await load(short), PLAIN, 6);
});

test('the first checkpoint after a load from a snapshot has its sessions', async () => {
  const random = Random.withState(11);
  const history = new History();
  while (history.txns.length < 80) history.addRandom(random);
  const { database } = await load({ 'snapshot.50': history.snapshot(80) });
  ok(database.sessions.size > 0);
  const checkpoints = new SimCheckpointStore(new Random(1));
  await checkpointNow(database, checkpoints, NOTHING_STORED);
  const loaded = await load({ 'log.1': history.log(1) }, { checkpoints });
  equal(loaded.start.kind, 'checkpoint');
  isAt(loaded, history, 80);
});

test('loadDatabase needs no logs for a checkpoint when a snapshot has the same zxid', async () => {
  const files = { 'snapshot.c': PLAIN.snapshot(12) };
  const checkpoints = await PLAIN.checkpoint(12);
  for (const logs of [{}, { 'log.1': PLAIN.log(1, 7) }]) {
    const loaded = await load({ ...files, ...logs }, { checkpoints });
    equal(loaded.start.kind, 'checkpoint');
    isAt(loaded, PLAIN, 12);
  }
  const goesOn = await load({ ...files, 'log.d': PLAIN.log(13) }, { checkpoints });
  isAt(goesOn, PLAIN, 30);
  const gap = await refusal({ ...files, 'log.e': PLAIN.log(14) }, { checkpoints });
  equal(gap.code, 'MISSING_TXNS');
});

test('loadDatabase keeps no digests of a tree that is partly ahead of its zxid', async () => {
  const history = plainHistory(700);
  const kept = (database: Database): readonly string[] =>
    database.digestLog.map(({ zxid, digest }) => `${int64ToHex(zxid)} ${int64ToHex(digest)}`);
  const fuzzy = history.fuzzy(200, 600, Random.withState(3));
  const loaded = await load({ 'snapshot.c8': fuzzy, 'log.1': history.log(1) });
  isAt(loaded, history, 700);
  const { digest } = loaded.state.snapshot ?? {};
  ok(digest?.kind === 'later', JSON.stringify(digest));
  const { zxid: exactFrom } = digest.recorded;
  const all = kept(history.databaseAt(700));
  const expected = all.slice(Math.ceil((exactFrom.lo + 1) / 128) - 1);
  ok(exactFrom.lo > 256 && expected.length > 0, `${exactFrom.lo}`);
  deepEqual(kept(loaded.database), expected);
  ok(loaded.database.isConsistent);
});

test('loadDatabase counts a mismatch when the tree does not reach the digest of the snapshot', async () => {
  const fuzzy = snapshotOf(PLAIN.databaseAt(5));
  const digest = { zxid: int64FromNumber(8), version: 2, value: int64FromNumber(1) };
  const bytes = writeSnapshot({ ...fuzzy, trailer: { digest, lastProcessedZxid: null } });
  const loaded = await load({ 'snapshot.5': bytes, 'log.1': PLAIN.log(1) });
  isAt(loaded, PLAIN, 30);
  equal(loaded.digestMismatchCount, 1);
});

for (const name of ['snapshot.5', 'snapshot.8']) {
  /** Loads a snapshot with the znodes of `count` txns and the digest of 8, and logs up to `end`. */
  const loadUneven = (count: number, end: number, options: Partial<LoadOptions> = {}) => {
    const trailer = { ...snapshotOf(PLAIN.databaseAt(8)).trailer, lastProcessedZxid: null };
    const bytes = writeSnapshot({ ...snapshotOf(PLAIN.databaseAt(count)), trailer });
    return load({ [name]: bytes, 'log.1': PLAIN.log(1, end) }, options);
  };

  test(`loadDatabase accepts a ${name} that is one txn ahead of its digest`, async () => {
    for (const end of [9, 30]) {
      const loaded = await loadUneven(9, end);
      isAt(loaded, PLAIN, end);
      deepEqual([loaded.start.kind, loaded.digestMismatchCount, loaded.notes], ['snapshot', 0, []]);
    }
  });

  test(`loadDatabase skips a ${name} that is ahead of its digest and of upTo`, async () => {
    for (const digestEnabled of [true, false]) {
      const options = { upTo: int64FromNumber(8), tree: { ...TREE, digestEnabled } };
      const { start, digestMismatchCount } = await loadUneven(9, 30, options);
      deepEqual([start.kind, digestMismatchCount], ['nothing', 0]);
      equal((await loadUneven(8, 30, options)).start.kind, 'snapshot');
    }
  });

  test(`loadDatabase counts a difference of ${name} that the next txn does not remove`, async () => {
    equal((await loadUneven(9, 8)).digestMismatchCount, 1);
    equal((await loadUneven(10, 30)).digestMismatchCount, 2);
    equal((await loadUneven(4, 30)).digestMismatchCount, 23);
  });
}

test('loadDatabase compares digests from the first match on when the snapshot has none', async () => {
  const random = Random.withState(5);
  const bare = (bytes: Buffer): Buffer => bytes.subarray(0, bytes.length - 33 - 21);
  const fuzzy = bare(PLAIN.fuzzy(5, 20, random));
  const loaded = await load({ 'snapshot.5': fuzzy, 'log.1': PLAIN.log(1) });
  isAt(loaded, PLAIN, 30);
  equal(loaded.digestMismatchCount, 0);
  const other = bare(writeSnapshot(snapshotOf(plainHistory(4).databaseAt(4))));
  equal((await load({ 'snapshot.5': other, 'log.1': PLAIN.log(1) })).digestMismatchCount, 1);
});

test('loadDatabase restores the end of the logs or fails with random histories, snapshots and damage', async () => {
  const seen = { snapshot: 0, checkpoint: 0, nothing: 0, skipped: 0, fuzzy: 0, refused: 0 };
  const seeds = seedCount(50, 150);
  for (let seed = 1; seed <= seeds; seed++) {
    const random = Random.withState(seed);
    const history = new History();
    const count = 20 + random.below(60);
    for (let i = 0; i < count; i++) history.addRandom(random);
    const files: Record<string, Buffer> = {};
    const mayDamage = random.fraction() < 0.6;
    for (let left = random.below(4); left > 0; left--) {
      const at = 1 + random.below(count);
      const end = Math.min(count, at + random.below(20));
      const bytes = random.fraction() < 0.7 ? history.fuzzy(at, end, random) : history.snapshot(at);
      const damaged = random.fraction() < 0.5 ? rotten(bytes) : cut(bytes);
      const isDamaged = mayDamage && random.fraction() < 0.5;
      files[`snapshot.${at.toString(16)}`] = isDamaged ? damaged : bytes;
    }
    const oldest = Number.parseInt(Object.keys(files)[0]?.slice(9) ?? '0', 16);
    const from = random.fraction() < 0.5 ? 1 : 1 + random.below(Math.max(oldest, 1));
    for (let at = from; at <= count;) {
      const to = Math.min(count, at + random.below(30));
      files[`log.${at.toString(16)}`] = history.log(at, to);
      at = to + 1;
    }
    const options: { checkpoints?: SimCheckpointStore } = {};
    if (random.fraction() < 0.4) {
      options.checkpoints = await history.checkpoint(Math.max(from, 1 + random.below(count)));
      if (mayDamage && random.fraction() < 0.5) options.checkpoints.rot();
    }
    try {
      const loaded = await load(files, options);
      isAt(loaded, history, count);
      equal(loaded.digestMismatchCount, 0, `seed ${seed}`);
      seen[loaded.start.kind]++;
      if (loaded.skipped.length > 0) seen.skipped++;
      if (loaded.state.snapshot?.digest.kind === 'later') seen.fuzzy++;
    } catch (error) {
      ok(error instanceof RecoveryError, `seed ${seed}: ${String(error)}`);
      ok(mayDamage || from > 1, `seed ${seed}: ${error.message}`);
      seen.refused++;
    }
  }
  for (const [what, times] of Object.entries(seen)) ok(times > seeds / 50, `${what}: ${times}`);
});

test('loadDatabase uses snapshots and logs when the checkpoint cannot be opened', async () => {
  const checkpoints = await PLAIN.checkpoint(20);
  checkpoints.refuse();
  const files = { 'snapshot.a': PLAIN.snapshot(10), 'log.b': PLAIN.log(11) };
  const loaded = await load(files, { checkpoints });
  deepEqual(describeDatabase(loaded.database), describeDatabase(PLAIN.databaseAt(30)));
  deepEqual(
    loaded.skipped.map(({ kind, zxid }) => [kind, zxid]),
    [['unavailable', zxid(20)]],
  );
});

test('loadDatabase fails when the checkpoint cannot be opened and is the only copy of some txns', async () => {
  const checkpoints = await PLAIN.checkpoint(20);
  checkpoints.refuse();
  const files = { 'snapshot.a': PLAIN.snapshot(10), 'log.b': PLAIN.log(11, 15) };
  const error = await refusal(files, { checkpoints });
  equal(error.code, 'UNAVAILABLE_CHECKPOINT');
  match(error.message, /no locks available.*enable file locks/s);
});

test('loadDatabase reports nothing as skipped when checkpoints are unavailable and there is none', async () => {
  const checkpoints = new SimCheckpointStore(new Random(1));
  checkpoints.refuse();
  const loaded = await load({ 'log.1': PLAIN.log(1) }, { checkpoints });
  deepEqual([loaded.skipped, loaded.replay.txnCount], [[], 30]);
});
