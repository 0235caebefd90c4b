import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Int64 } from 'jute-ts';
import {
  type FileHistoryOptions,
  HistoryCache,
  openFileHistory,
} from '../../../../history/files/file-history.ts';
import { HistoryError } from '../../../../history/files/history-error.ts';
import { EMPTY_TREE_DIGEST } from '../../../../history/files/pieces.ts';
import { int64FromNumber, int64ToHex } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import type { Moment, StoredHistory } from '../../../../storage/history-types.ts';
import type { TxnOp } from '../../../../storage/txn/txn-codec.ts';
import { SimDisk } from '../../../sim/disk.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import { bytesOfTxn, encoded } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { newDatabase, snapshotOf, writeSnapshot } from '../../storage/snapshot-fixtures.ts';
import * as make from '../../storage/tree-txns.ts';
import { DIR, logFileOf, zxid } from '../../storage/txn-log-fixtures.ts';
import { collect } from './history-model.ts';

const SESSION: TxnOp = { type: OpCode.createSession, body: { timeOut: 4000 } };
const A = { path: '/a', isRecursive: false };

/** A directory in which /a has the value `v<version>`. Each transaction takes 10 ms. */
class Directory {
  readonly disk = new SimDisk({ random: new Random(1) }, [DIR]);
  readonly #database = newDatabase();
  #last = zxid(0);
  #version = -1;
  ms = 1000;

  /** Returns the next transactions: 'w' writes /a, and 's' opens a session. */
  txns(kinds: string, epoch: number = this.#last.hi): Buffer[] {
    return [...kinds].map((kind) => {
      this.#last = zxid(epoch === this.#last.hi ? this.#last.lo + 1 : 1, epoch);
      this.ms += 10;
      const txn = make.txn(0, kind === 's' ? SESSION : this.#write());
      const header = { ...txn.header, zxid: this.#last, time: int64FromNumber(this.ms) };
      this.#database.apply(encoded({ ...txn, header }));
      return bytesOfTxn({ ...txn, header }, this.#database.tree.digest);
    });
  }

  #write(): TxnOp {
    const data = Buffer.from(`v${++this.#version}`);
    if (this.#version > 0) return make.setData('/a', data, this.#version);
    return make.create('/a', { data, parentCVersion: 1 });
  }

  log(txns: readonly Buffer[], change: (bytes: Buffer) => Buffer = (bytes) => bytes): string {
    const first = { hi: txns[0]!.readInt32BE(12), lo: txns[0]!.readInt32BE(16) };
    const path = `${DIR}/log.${int64ToHex(first)}`;
    this.disk.putFile(path, change(logFileOf(txns)));
    return path;
  }

  snapshot(name: Int64 = this.#last): void {
    const digest = { zxid: this.#last, version: 2, value: this.#database.tree.digest };
    const trailer = { digest, lastProcessedZxid: null };
    const bytes = writeSnapshot({ ...snapshotOf(this.#database), trailer });
    this.disk.putFile(`${DIR}/snapshot.${int64ToHex(name)}`, bytes);
  }

  open(options: Partial<FileHistoryOptions> = {}): Promise<StoredHistory> {
    const directories = { logDir: DIR, snapDir: DIR };
    return openFileHistory({ directories, ...options }, { disk: this.disk, gzip: SIM_GZIP });
  }
}

/** Returns the changes of /a as `old>new`, and gaps by their reason. */
async function storyOf(storedHistory: StoredHistory, since?: Moment): Promise<string> {
  const items = await collect(storedHistory.changes({ ...A, ...(since && { since }) }));
  const texts = items.map((it) =>
    it.kind === 'gap' ? it.reason : `${it.before?.data ?? ''}>${it.after?.data}`,
  );
  return texts.join(' ');
}

/** Returns the value of /a at a time or zxid, or the code of the refusal. */
async function valueAt(storedHistory: StoredHistory, at: number | Int64): Promise<string> {
  try {
    const point = await storedHistory.resolve(
      typeof at === 'number' ? { kind: 'time', wallMs: at } : { kind: 'zxid', zxid: at },
    );
    const [node] = await collect(storedHistory.nodesAt({ path: '/a', zxid: point.zxid }));
    return `${node?.data ?? 'none'}`;
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
    assert.match(error.message, /^cannot find the state at \S+: .+; .+/);
    return error.problem.code;
  }
}

async function valuesAt(
  storedHistory: StoredHistory,
  ...moments: (number | Int64)[]
): Promise<string> {
  return (await Promise.all(moments.map((at) => valueAt(storedHistory, at)))).join(' ');
}

function damage(bytes: Buffer): Buffer {
  bytes[bytes.length - 3]! ^= 1;
  return bytes;
}

test('logs from the first transaction need no snapshot', async () => {
  assert.deepEqual(newDatabase().tree.digest, EMPTY_TREE_DIGEST);
  for (const epoch of [0, 1]) {
    const dir = new Directory();
    dir.log(dir.txns('sww', epoch));
    const storedHistory = await dir.open({ nowMs: 2000 });
    assert.deepEqual((await storedHistory.reach()).from, { zxid: zxid(0), wallMs: 1010 });
    assert.equal(
      await valuesAt(storedHistory, 1009, 1010, 1020, 1029, 2000, 2001, zxid(4, epoch)),
      'BEFORE_REACH none v0 v0 v1 AFTER_REACH AFTER_REACH',
    );
  }
});

test('epoch 1 after the data of a standalone server does not begin with an empty tree', async () => {
  const dir = new Directory();
  dir.txns('ww');
  dir.log(dir.txns('sww', 1));
  dir.snapshot();
  const storedHistory = await dir.open();
  assert.equal(await valuesAt(storedHistory, zxid(2, 1), zxid(3, 1)), 'BEFORE_REACH v3');
  assert.equal(await storyOf(storedHistory), 'v2>v3 unknown>v2');
});

test('after a clock was set back, only the times that it has repeated are ambiguous', async () => {
  const dir = new Directory();
  const early = dir.txns('www');
  dir.ms = 1000;
  dir.log([...early, ...dir.txns('wwww')]);
  for (const blockBytes of [1, 1 << 20]) {
    const storedHistory = await dir.open({ limits: { blockBytes } });
    assert.equal(await valuesAt(storedHistory, 1025, 1035), 'AMBIGUOUS_TIME v5');
    assert.equal(await storyOf(storedHistory, { kind: 'time', wallMs: 1035 }), 'v5>v6');
  }
});

test('a missing file is a gap, and states are known again from the next snapshot', async () => {
  const dir = new Directory();
  dir.log(dir.txns('ww'));
  dir.txns('w');
  const later = dir.txns('ww');
  dir.snapshot();
  dir.log([...later, ...dir.txns('w')]);
  const storedHistory = await dir.open();
  assert.equal(await storyOf(storedHistory), 'v4>v5 v3>v4 unknown>v3 missing v0>v1 >v0');
  assert.equal(await storyOf(storedHistory, { kind: 'zxid', zxid: zxid(4) }), 'v4>v5 v3>v4');
  assert.equal(
    await valuesAt(storedHistory, zxid(2), 1025, zxid(3), zxid(4), zxid(5)),
    'v1 IN_GAP IN_GAP IN_GAP v4',
  );
});

test('a change of the epoch does not hide a gap', async () => {
  const cases: Record<string, (dir: Directory) => Partial<FileHistoryOptions> | undefined> = {
    // A member of Apache ZooKeeper has received the snapshot.
    'v2>v3 snapshot': (dir) => {
      dir.txns('w');
      dir.snapshot(zxid(0, 2));
      dir.log(dir.txns('w', 2));
      return {};
    },
    // The digest of the first transaction shows that a file was removed.
    'unknown>v3 missing': (dir) => {
      dir.txns('w');
      dir.log(dir.txns('sw', 2));
      return {};
    },
    'unknown>v3 damaged': (dir) => {
      dir.log(dir.txns('w'), damage);
      dir.log(dir.txns('w', 2));
      return {};
    },
    'unknown>v2 missing': (dir) => {
      dir.log(dir.txns('w', 2));
      const piece = (at: Int64): { fromZxid: Int64; toZxid: Int64 } => ({
        fromZxid: at,
        toZxid: at,
      });
      return { pieces: [piece(zxid(3, 1)), piece(zxid(1, 2))] };
    },
    // Only the version shows it.
    'unknown>v3': (dir) => {
      dir.txns('w');
      dir.log(dir.txns('w', 2));
      return {};
    },
    // A new leader names its snapshot after the epoch. Nothing is missing.
    'v1>v2': (dir) => {
      dir.snapshot(zxid(0, 2));
      dir.log(dir.txns('sw', 2));
      return {};
    },
  };
  for (const [newest, goOn] of Object.entries(cases)) {
    const dir = new Directory();
    dir.snapshot();
    dir.log(dir.txns('sww', 1));
    const options = goOn(dir);
    assert.equal(await storyOf(await dir.open(options)), `${newest} v0>v1 >v0`);
  }
});

test('a torn end is no gap, and a damaged end is one', async () => {
  const dir = new Directory();
  const txns = dir.txns('www');
  dir.log(txns, (bytes) => bytes.subarray(0, -20));
  assert.equal(await storyOf(await dir.open()), 'v0>v1 >v0');
  assert.equal(await valueAt(await dir.open(), 5000), 'v1');
  dir.log(txns, damage);
  assert.equal(await storyOf(await dir.open()), 'damaged v0>v1 >v0');
  assert.equal(await valueAt(await dir.open(), 5000), 'IN_GAP');
});

test('nothing above the committed zxid is read, and nothing is guessed below it', async () => {
  const dir = new Directory();
  dir.log(dir.txns('www'));
  const storedHistory = await dir.open({ committedZxid: zxid(2) });
  assert.equal(await storyOf(storedHistory), 'v0>v1 >v0');
  assert.equal(await valuesAt(storedHistory, 5000, zxid(3)), 'v1 AFTER_REACH');
  assert.equal(await valueAt(await dir.open({ committedZxid: zxid(4) }), 5000), 'AFTER_REACH');
});

test('a cache follows a log that grows, and one that was replaced', async () => {
  const cache = new HistoryCache();
  const dir = new Directory();
  const txns = dir.txns('wwww');
  for (const count of [1, 3, 4]) {
    dir.log(txns.slice(0, count));
    const storedHistory = await dir.open({ cache, limits: { blockBytes: 100 } });
    assert.equal((await collect(storedHistory.changes(A))).length, count);
  }
  const other = new Directory();
  other.log(other.txns('sswww'));
  assert.equal(await storyOf(await other.open({ cache })), 'v1>v2 v0>v1 >v0');
});

test('a purge during a query is reported, and a signal ends the query', async () => {
  const dir = new Directory();
  const path = dir.log(dir.txns('ww'));
  const controller = new AbortController();
  const aborted = await dir.open({ signal: controller.signal });
  controller.abort(new Error('enough'));
  await assert.rejects(storyOf(aborted), /enough/);
  await assert.rejects(dir.open({ signal: controller.signal }), /enough/);
  const storedHistory = await dir.open();
  await dir.disk.run(dir.disk.remove(path));
  await assert.rejects(storyOf(storedHistory), {
    problem: { code: 'FILES_CHANGED', file: 'log.1' },
  });
});

test('old values are found across batches', async () => {
  const dir = new Directory();
  dir.log(dir.txns('w'.repeat(400)));
  const story = await storyOf(await dir.open({ limits: { blockBytes: 300 } }));
  const expected = Array.from({ length: 400 }, (_, i) => `${i === 0 ? '' : `v${i - 1}`}>v${i}`);
  assert.equal(story, expected.reverse().join(' '));
});

test('epochStarts returns the first transaction of each epoch but the oldest', async () => {
  const dir = new Directory();
  dir.log([...dir.txns('sww', 1), ...dir.txns('ww', 2)]);
  dir.log(dir.txns('w'));
  dir.log(dir.txns('w', 4));
  assert.deepEqual((await dir.open()).epochStarts(), [
    { zxid: zxid(1, 2), wallMs: 1040 },
    { zxid: zxid(1, 4), wallMs: 1070 },
  ]);
});

test('a node keeps its value when more data has been written than fits in a page', async () => {
  const dir = new Directory();
  dir.log(dir.txns(`s${'w'.repeat(30)}`));
  const storedHistory = await dir.open({
    limits: { blockBytes: 500, pageBytes: 20, batchBytes: 100 },
  });
  for (let version = 0; version < 30; version++) {
    assert.equal(await valueAt(storedHistory, zxid(version + 2)), `v${version}`);
  }
});

test('a directory without files has the empty tree, unless something was committed', async () => {
  const empty = await new Directory().open();
  assert.deepEqual([await storyOf(empty), await valueAt(empty, zxid(0))], ['', 'none']);
  const lost = await new Directory().open({ committedZxid: zxid(3) });
  assert.notEqual(await valueAt(lost, zxid(0)), 'none');
});

test('a log that changes after the history is opened yields an error, not a value', async () => {
  const changes: Record<string, (bytes: Buffer) => Buffer> = {
    truncated: (bytes) => bytes.subarray(0, -5),
    'filled with zeros': (bytes) => bytes.fill(0, 16),
    damaged: damage,
  };
  for (const [what, change] of Object.entries(changes)) {
    const dir = new Directory();
    const txns = dir.txns('sww');
    dir.log(txns);
    const storedHistory = await dir.open();
    dir.log(txns, change);
    const nodes = collect(storedHistory.nodesAt({ path: '/a', zxid: zxid(3) }));
    await assert.rejects(nodes, { name: 'HistoryError', message: /changed/ }, what);
  }
});
