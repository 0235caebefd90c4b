import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import type { Int64 } from 'jute-ts';
import { compareInt64, INT64_ZERO, incrementInt64 } from '../../../../protocol/int64.ts';
import { NOTHING_STORED } from '../../../../storage/checkpoint/checkpoint-writer.ts';
import { Database } from '../../../../storage/database.ts';
import { dataDirectories } from '../../../../storage/files/data-directories.ts';
import { TxnLog } from '../../../../storage/log/txn-log.ts';
import { type Recovery, recover } from '../../../../storage/recovery/recovery.ts';
import { StorageMaintenance } from '../../../../storage/storage-maintenance.ts';
import type { Txn } from '../../../../storage/txn/txn-codec.ts';
import { SimCheckpointStore } from '../../../sim/checkpoint-store.ts';
import { diskError, SimDisk } from '../../../sim/disk.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import { encoded, encodeTxn } from '../../../support/encode-txn.ts';
import { growingWriter } from '../../../support/frames.ts';
import { Random } from '../../../support/random.ts';
import { describeDatabase, randomDatabaseTxn, TREE } from '../checkpoint-fixtures.ts';
import { DIR, LOG_OPTIONS, ManualClock, NotedEvents, NotedLog } from '../txn-log-fixtures.ts';

const OPTIONS = {
  dataDir: '/data',
  dataLogDir: '/data',
  autocreate: true,
  dbAutocreate: true,
  trustEmptySnapshot: false,
  tree: TREE,
};

type Logged = { readonly txn: Txn; readonly digest: Int64 };

/** Numbers of events in one run of a history. */
type Counts = {
  lives: number;
  checkpoints: number;
  snapshots: number;
  failures: number;
  recovered: number;
  fromSnapshot: number;
  purged: number;
};

const NO_COUNTS: Counts = {
  lives: 0,
  checkpoints: 0,
  snapshots: 0,
  failures: 0,
  recovered: 0,
  fromSnapshot: 0,
  purged: 0,
};

type Described = { readonly path: string; readonly children: readonly string[] };

/**
 * Node ids and the order of children differ between servers, and change at a start from a snapshot.
 */
function comparable(database: Database): object {
  const described = describeDatabase(database) as { readonly nodes: readonly Described[] };
  const nodes = described.nodes.map((node) => {
    return { ...node, id: 0, children: [...node.children].sort() };
  });
  return { ...described, nodes: nodes.sort((one, other) => (one.path < other.path ? -1 : 1)) };
}

/**
 * Several runs of a server. Each recovers from checkpoint and log, applies random durable txns,
 * writes checkpoints and snapshots meanwhile, and purges old files. A power failure or a kill stops
 * it at a random moment, also during recovery. After each run, every acknowledged txn must exist,
 * and nothing except a prefix of history.
 */
class History {
  readonly counts: Counts = { ...NO_COUNTS };
  readonly #random: Random;
  readonly #txnRandom: Random;
  #disk: SimDisk;
  #store: SimCheckpointStore;
  /** All txns that may be in the log, oldest first, and the number of acknowledged ones. */
  #history: Logged[] = [];
  #acknowledged = 0;

  constructor(seed: number) {
    this.#random = new Random(seed);
    this.#txnRandom = Random.withState(seed);
    this.#disk = new SimDisk({ random: this.#random.fork() }, ['', '/data', DIR]);
    this.#store = new SimCheckpointStore(this.#random.fork());
  }

  async live(): Promise<void> {
    this.counts.lives++;
    while (this.#random.chance(15)) await this.#stopDuringRecovery();
    const recovery = await this.#disk.run(this.#recover());
    this.#check(recovery);
    await this.#work(recovery);
    this.#stop();
  }

  #recover(): Promise<Recovery> {
    const log = new NotedLog();
    return recover(OPTIONS, {
      disk: this.#disk,
      clock: new ManualClock(),
      log,
      checkpoints: this.#store,
      gzip: SIM_GZIP,
    });
  }

  async #stopDuringRecovery(): Promise<void> {
    const recovering = this.#recover();
    recovering.catch(() => {});
    for (let steps = this.#random.below(6); steps > 0; steps--) {
      this.#disk.step();
      await new Promise(setImmediate);
    }
    this.#stop();
  }

  #stop(): void {
    this.#disk = this.#random.chance(60) ? this.#disk.crash() : this.#disk.kill();
    this.#store = this.#store.crash();
  }

  /** Checks that the recovered database equals the result of the first txns. */
  #check({ database, lastZxid, start, checkpoint, digestMismatchCount }: Recovery): void {
    const found = this.#history.findLastIndex(
      ({ txn }) => compareInt64(txn.header.zxid, lastZxid) === 0,
    );
    const count = found + 1;
    ok(count > 0 || compareInt64(lastZxid, INT64_ZERO) === 0, 'what is there was appended');
    ok(count >= this.#acknowledged, `${count} txns are there, ${this.#acknowledged} acknowledged`);
    equal(digestMismatchCount, 0);
    if (checkpoint !== null) this.counts.recovered++;
    if (start.kind === 'snapshot') this.counts.fromSnapshot++;
    this.#history = this.#history.slice(0, count);
    this.#acknowledged = count;
    const expected = new Database(TREE);
    for (const { txn } of this.#history) expected.apply(encoded(txn));
    deepEqual(comparable(database), comparable(expected));
  }

  async #work({ database, lastZxid, checkpoint, txnCount }: Recovery): Promise<void> {
    const { counts } = this;
    const disk = this.#disk;
    const clock = new ManualClock();
    const log = new NotedLog();
    const events = new NotedEvents();
    const txnLog = new TxnLog(
      { ...LOG_OPTIONS, preAllocBytes: this.#random.pick([0, 1024, 8192]) },
      { disk, clock, events },
    );
    const sliceNodes = this.#random.pick([1, 5, 50]);
    const keeper = new StorageMaintenance(
      {
        directories: dataDirectories(OPTIONS),
        checkpoints: {
          snapCount: this.#random.pick([6, 20, 60]),
          snapSizeLimitBytes: this.#random.pick([null, 3000]),
          digestEnabled: true,
          sliceNodes,
        },
        snapshots: {
          compression: this.#random.pick(['none', 'gz', 'snappy']),
          namesLastZxid: this.#random.chance(50),
          minLogBytes: this.#random.pick([0, 2000]),
          sliceNodes,
        },
        retention: {
          snapRetainCount: 1 + this.#random.below(3),
          retainBytes: this.#random.pick([null, 20_000]),
        },
        purgeIntervalMs: 60_000,
      },
      {
        database,
        store: this.#store,
        disk,
        gzip: SIM_GZIP,
        clock,
        log,
        random: () => this.#random.fraction(),
        events: {
          spareBytes: () => Infinity,
          isUncertain: () => false,
          logged: async () => {},
          onCut: () => txnLog.roll(),
          onCheckpoint: () => counts.checkpoints++,
          onSnapshot: () => counts.snapshots++,
          onCheckpointFailed: () => counts.failures++,
          onSnapshotFailed: () => counts.failures++,
          onPurged: ({ fileCount }) => {
            counts.purged += fileCount;
          },
        },
      },
      {
        stored: checkpoint?.stored ?? NOTHING_STORED,
        zxid: checkpoint?.zxid ?? null,
        txnCount,
      },
    );
    keeper.start();
    // State of the leader: it includes proposed txns that are not applied yet.
    const proposed = new Database(TREE);
    for (const { txn } of this.#history) proposed.apply(encoded(txn));
    let zxid = lastZxid;
    events.onDurable = (id): void => {
      while (this.#acknowledged < this.#history.length) {
        const { txn } = this.#history[this.#acknowledged]!;
        if (compareInt64(txn.header.zxid, id) > 0) break;
        database.apply(encoded(txn));
        this.#acknowledged++;
      }
      const { lastBatchTxnCount, lastBatchByteCount } = txnLog.stats;
      keeper.onLogged(lastBatchTxnCount, lastBatchByteCount);
    };
    let isFailed = false;
    events.onFailed = (): void => {
      isFailed = true;
    };
    if (this.#random.chance(10)) {
      const code = this.#random.pick(['EIO', 'ENOSPC'] as const);
      disk.failAt(disk.steps + this.#random.below(40), diskError(code, 'injected'));
    }
    const writer = growingWriter();
    for (let action = 50 + this.#random.below(300); action > 0 && !isFailed; action--) {
      const what = this.#random.weighted([
        [8, 'append'],
        [4, 'flush'],
        [14, 'disk'],
        [6, 'slice'],
        [3, 'store'],
        [1, 'store fails'],
        [1, 'later'],
      ] as const);
      if (what === 'append') {
        const isNewEpoch = zxid.lo > 0 && this.#random.chance(3);
        zxid = isNewEpoch ? { hi: zxid.hi + 1, lo: 1 } : incrementInt64(zxid);
        const random = randomDatabaseTxn(this.#txnRandom, 1, proposed);
        const txn = { ...random, header: { ...random.header, zxid } };
        proposed.apply(encoded(txn));
        const { digest } = proposed.tree;
        this.#history.push({ txn, digest });
        encodeTxn(writer.reset(Buffer.alloc(4096)), txn, digest);
        txnLog.append(zxid, writer.buffer.subarray(0, writer.offset));
      } else if (what === 'flush') {
        txnLog.flush();
      } else if (what === 'disk') {
        disk.step();
      } else if (what === 'slice') {
        clock.advance(1);
      } else if (what === 'store') {
        this.#store.step();
      } else if (what === 'store fails') {
        this.#store.failure = this.#random.chance(30) ? diskError('ENOSPC', 'checkpoint') : null;
      } else {
        clock.advance(this.#random.pick([30_000, 600_000]));
      }
      await null;
      if (this.#random.chance(20)) await new Promise(setImmediate);
    }
  }
}

test('checkpoint and log have every acknowledged txn and a prefix of history after any crash (30 seeds)', async () => {
  const total: Counts = { ...NO_COUNTS };
  // SEED=<first> SEEDS=<how many> runs more histories, or repeats one.
  const from = Number(process.env['SEED'] ?? 1);
  const to = from + Number(process.env['SEEDS'] ?? 30);
  for (let seed = from; seed < to; seed++) {
    const history = new History(seed);
    try {
      for (let life = 0; life < 5; life++) await history.live();
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error });
    }
    for (const name of Object.keys(total) as (keyof Counts)[]) total[name] += history.counts[name];
  }
  const { checkpoints, snapshots, failures, recovered, fromSnapshot, purged, lives } = total;
  const isRich =
    checkpoints > lives / 2 &&
    snapshots > lives / 2 &&
    failures > 2 &&
    recovered > lives / 4 &&
    fromSnapshot > 2 &&
    purged > 5;
  ok(isRich || to - from < 20, `the seeds reach all of it: ${JSON.stringify(total)}`);
});
