import assert from 'node:assert/strict';
import { BackupJob, type BackupRun, type JobOptions } from '../../../backup/backup-job.ts';
import type { BackupReport, ServerFiles, SourceServer } from '../../../backup/ports.ts';
import { readBackup } from '../../../backup/read/backup-reader.ts';
import { type BackupState, loadState } from '../../../backup/read/load-state.ts';
import { type Verification, verifyBackup } from '../../../backup/read/verify-backup.ts';
import { MemorySnapshot } from '../../../backup/source/directory-server.ts';
import { BucketStore } from '../../../backup/store/bucket-store.ts';
import { newestRestorable } from '../../../backup/store/manifest.ts';
import { compareInt64, incrementInt64, int64FromNumber } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import { Database } from '../../../storage/database.ts';
import type { ZxidFile } from '../../../storage/files/data-directories.ts';
import { logFileName } from '../../../storage/files/log-file-name.ts';
import { type ReadableFile, SILENT_PROGRESS } from '../../../storage/ports.ts';
import type { Txn, TxnOp } from '../../../storage/txn/txn-codec.ts';
import { SimBucket } from '../../sim/backup/sim-bucket.ts';
import { DatabaseState } from '../../sim/checkers/database-state.ts';
import { SIM_GZIP } from '../../sim/sim-gzip.ts';
import { encoded } from '../../support/encode-txn.ts';
import { FIRST_MS, TREE, withDigest } from '../cli/files/backup/backup-fixtures.ts';
import * as make from '../storage/tree-txns.ts';
import { logFileOf, ManualClock, NotedLog } from '../storage/txn-log-fixtures.ts';

type MemberOptions = {
  readonly name?: string;
  /** A directory tells nothing about commits. */
  readonly isDirectory?: boolean;
  readonly firstMs?: number;
  readonly database?: Database;
};

/** A server in memory. Members with the same `firstMs` and the same calls have the same txns. */
export class Member implements SourceServer {
  readonly name: string;
  readonly database: Database;
  readonly reports: BackupReport[] = [];
  logs: { file: ZxidFile; txns: Buffer[] }[] = [];
  snapshots: MemorySnapshot[] = [];
  epochIds: ReadonlyMap<number, string> = new Map();
  /** What the server of a directory reports as committed. */
  confirmed: Zxid | null = null;
  bytesRead = 0;
  onRead: (path: string) => void = () => {};
  readonly #options: MemberOptions;
  #epoch: number;
  #isRolled = true;
  #count = 0;

  constructor(options: MemberOptions = {}) {
    this.name = options.name ?? 'zk1';
    this.database = options.database ?? new Database(TREE);
    this.#options = options;
    this.#epoch = Math.max(1, this.last.hi);
    this.snapshot();
  }

  get last(): Zxid {
    return this.database.lastProcessedZxid;
  }

  /** Creates znodes, one each second. */
  write(count: number, dataBytes = 10): this {
    const data = Buffer.alloc(dataBytes, 1);
    const { tree } = this.database;
    for (let i = 0; i < count; i++)
      this.#add(({ hi, lo }) =>
        make.create(`/${hi}-${lo}`, { data, parentCVersion: tree.cversion(tree.find('/')) + 1 }),
      );
    return this;
  }

  change(op: TxnOp): this {
    return this.#add(() => op);
  }

  connect(): this {
    return this.#add(() => ({ type: OpCode.createSession, body: { timeOut: 4000 } }));
  }

  #add(opOf: (zxid: Zxid) => TxnOp): this {
    const zxid =
      this.last.hi < this.#epoch ? { hi: this.#epoch, lo: 1 } : incrementInt64(this.last);
    const made = make.txn(1, opOf(zxid));
    const time = int64FromNumber((this.#options.firstMs ?? FIRST_MS) + 1000 * this.#count++);
    const txn: Txn = { ...made, header: { ...made.header, zxid, time } };
    this.database.apply(encoded(txn));
    const name = logFileName(zxid);
    if (this.#isRolled) this.logs.push({ file: { name, path: name, zxid }, txns: [] });
    this.#isRolled = false;
    this.logs.at(-1)!.txns.push(withDigest(txn, this.database));
    return this;
  }

  elect(): this {
    this.#epoch++;
    return this.roll();
  }

  roll(): this {
    this.#isRolled = true;
    return this;
  }

  snapshot(): this {
    const others = this.snapshots.filter(({ file }) => compareInt64(file.zxid, this.last) < 0);
    this.snapshots = [...others, new MemorySnapshot(this.database, `snapshot of ${this.#count}`)];
    return this.roll();
  }

  /** Leaves one snapshot of the present state, as a member has after its disk was replaced. */
  purge(): this {
    this.logs = [];
    this.snapshots = [];
    return this.snapshot();
  }

  async open(): Promise<ServerFiles> {
    const { isDirectory = false } = this.#options;
    return {
      survey: async () => ({
        logs: this.logs.map(({ file }) => file),
        snapshots: this.snapshots.map(({ file }) => file),
        committed: isDirectory ? null : { zxid: this.last, digest: this.database.tree.digest },
        epochs: { accepted: this.#epoch, current: this.#epoch },
        epochIds: this.epochIds,
        currency: { zxid: null },
        directory: null,
      }),
      openForReading: async (path) => {
        const file = this.snapshots.find((it) => it.file.path === path) ?? this.#log(path);
        const read: ReadableFile['read'] = async (...range) => {
          const count = await file.read(...range);
          this.bytesRead += count;
          this.onRead(path);
          return count;
        };
        return { bytes: file.bytes, read, close: async () => {} };
      },
      confirm: async (_log, zxid) => (isDirectory ? this.confirmed : zxid),
      takeSnapshot: async (atLeast) =>
        compareInt64(this.last, atLeast) < 0 ? null : this.snapshot().snapshots.at(-1)!.file,
      report: async (done) => void this.reports.push(done),
      close: async () => {},
    };
  }

  #log(path: string): Omit<ReadableFile, 'close'> {
    const { txns } = this.logs.findLast(({ file }) => file.path === path)!;
    const bytes = logFileOf(txns, this.#options.isDirectory ? 4 << 20 : 0);
    return {
      bytes: bytes.length,
      read: async (target, offset, length, at) =>
        bytes.subarray(at, at + length).copy(target, offset),
    };
  }
}

/** A bucket, and the jobs and restores that use it. */
export class Site {
  readonly bucket: SimBucket = new SimBucket();
  readonly clock: ManualClock = new ManualClock();
  #jobCount = 0;
  readonly #ports = {
    clock: this.clock,
    time: { nowMs: () => this.clock.wallMs() },
    gzip: SIM_GZIP,
    log: new NotedLog(),
    progress: SILENT_PROGRESS,
  };

  job(
    servers: readonly SourceServer[],
    options: Partial<JobOptions> = {},
    clock: ManualClock = this.clock,
  ): BackupJob {
    const id = String(++this.#jobCount);
    const defaults = {
      servers: async () => servers,
      claim: { names: ['zk'], takeOverAt: null },
      store: new BucketStore(this.bucket),
      writer: { id, host: `host${id}` },
      retention: { snapshotCount: null, keepMs: null },
      everyMs: null,
      report: { destination: this.bucket.url, maxAgeMs: 60_000 },
    };
    return new BackupJob({ ...defaults, ...options }, { ...this.#ports, clock });
  }

  /** Runs a job of its own once, as cron does. */
  async backUp(server: SourceServer, options: Partial<JobOptions> = {}): Promise<BackupRun> {
    const job = this.job([server], options);
    return job.run().finally(() => job.close());
  }

  load(zxid: Zxid | null = null, allowsDropped = false): Promise<BackupState> {
    return readBackup(new BucketStore(this.bucket), (reader) => {
      const wanted = zxid ?? newestRestorable(reader.catalog.manifest)!;
      return loadState(reader, { zxid: wanted, tree: TREE, allowsDropped }, this.#ports);
    });
  }

  verify(): Promise<Verification> {
    return verifyBackup(new BucketStore(this.bucket), TREE, this.#ports);
  }

  async assertRestores({ database }: Member): Promise<void> {
    const restored = new DatabaseState((await this.load()).database);
    assert.equal(restored.differenceFrom(new DatabaseState(database)), null);
  }

  /** Also checks that the bucket has no object that the backup does not need. */
  async assertSound(member: Member): Promise<void> {
    await this.assertRestores(member);
    const { problems, files, manifest } = await this.verify();
    assert.deepEqual(problems, []);
    const needed = [...files, ...manifest.pages].map(({ key }) => `data/${key}`);
    assert.deepEqual(this.keys(/^data\//).sort(), needed.sort());
  }

  keys(pattern: RegExp): string[] {
    return [...this.bucket.objects.keys()].filter((key) => pattern.test(key));
  }

  /** Lets time pass until the promise is settled. */
  async withTime<T>(promise: Promise<T>): Promise<T> {
    const pending = Symbol('pending');
    for (let turn = 0; turn < 1000; turn++) {
      const result = await Promise.race([
        promise,
        new Promise((resolve) => setImmediate(resolve, pending)),
      ]);
      if (result !== pending) return promise;
      this.clock.advance(100);
    }
    return assert.fail('it does not end');
  }
}
