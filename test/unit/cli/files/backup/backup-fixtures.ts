import assert from 'node:assert/strict';
import { type Int64, JuteWriter } from 'jute-ts';
import { type BackupManifest, MANIFEST_NAME } from '../../../../../backup/store/manifest.ts';
import { parseManifest } from '../../../../../backup/store/manifest-codec.ts';
import type { DiskPorts } from '../../../../../cli/command/disk-ports.ts';
import { parseCommandLine } from '../../../../../cli/command/io/parse-command-line.ts';
import { COMMAND_TABLE } from '../../../../../cli/command-table.ts';
import { backup } from '../../../../../cli/files/backup/backup.ts';
import type { BackupArguments } from '../../../../../cli/files/backup/backup-text.ts';
import { systemDiskPorts } from '../../../../../cli/files/io/system-disk-ports.ts';
import { decodeText } from '../../../../../lib/decode-text.ts';
import { compareInt64, int64FromNumber, int64ToHex } from '../../../../../protocol/int64.ts';
import { Database } from '../../../../../storage/database.ts';
import type { CheckpointStore } from '../../../../../storage/ports.ts';
import { loadDatabase } from '../../../../../storage/recovery/load-database.ts';
import type { Txn } from '../../../../../storage/txn/txn-codec.ts';
import { DatabaseState } from '../../../../sim/checkers/database-state.ts';
import { History, type LoggedTxn } from '../../../../sim/checkers/history.ts';
import { SimDisk } from '../../../../sim/disk.ts';
import { SIM_GZIP } from '../../../../sim/sim-gzip.ts';
import { Workload } from '../../../../sim/storage/workload.ts';
import { encoded, encodeTxn } from '../../../../support/encode-txn.ts';
import { Random } from '../../../../support/random.ts';
import { contextOf, KeptOutput, runTool, type ToolRun } from '../../../../support/tool-run.ts';
import { snapshotOf, writeSnapshot } from '../../../storage/snapshot-fixtures.ts';
import * as make from '../../../storage/tree-txns.ts';
import { logFileOf, ManualClock, NotedLog } from '../../../storage/txn-log-fixtures.ts';

export const SOURCE = '/server';
export const SOURCE_VERSION = '/server/version-2';
export const FOLDER = '/backup';
export const TREE = {
  digestEnabled: true,
  extendedTypesEnabled: true,
  emulate353TtlNodes: false,
} as const;

/** Time of the first txn; each further one is a second later. */
export const FIRST_MS = 1_700_000_000_000;

export function newDisk(seed = 1): SimDisk {
  return new SimDisk({ random: new Random(seed) }, ['', SOURCE, SOURCE_VERSION]);
}

/** A server, represented by its files: logs that grow and roll, snapshots and purges. */
export class SourceServer {
  disk: SimDisk;
  readonly history: History = new History(TREE);
  readonly database: Database = new Database(TREE);
  readonly #random: Random;
  #workload: Workload;
  #logs: { name: string; txns: Buffer[]; last: Int64 }[] = [];
  #snapshots: Int64[] = [];
  #isRolled = true;
  #first: LoggedTxn | null;

  constructor(disk: SimDisk, seed: number) {
    this.disk = disk;
    this.#random = new Random(seed);
    this.#first = lastingZnode(seed);
    this.history.append(this.#first);
    const start = { zxid: { hi: 0, lo: 1 }, digestEnabled: true, maxValueBytes: 8192 };
    this.#workload = new Workload(this.#random.fork(), this.history, start);
  }

  get last(): Int64 {
    return this.database.lastProcessedZxid;
  }

  /** Adds txns to the log. */
  write(count: number): void {
    for (let i = 0; i < count; i++) {
      const { txn, bytes } =
        this.#first ?? this.#workload.next(FIRST_MS + this.history.txns.length * 1000);
      this.#first = null;
      this.database.apply(encoded(txn));
      const { zxid } = txn.header;
      if (this.#isRolled)
        this.#logs.push({ name: `log.${int64ToHex(zxid)}`, txns: [], last: zxid });
      this.#isRolled = false;
      const log = this.#logs.at(-1)!;
      log.txns.push(bytes);
      log.last = zxid;
    }
    this.#putLog();
  }

  roll(): void {
    this.#isRolled = true;
  }

  /** Writes an exact snapshot, as Okapi does. */
  snapshot(): string {
    const trailer = {
      digest: { zxid: this.last, version: 2, value: this.database.tree.digest },
      lastProcessedZxid: this.last,
    };
    const bytes = writeSnapshot({ ...snapshotOf(this.database), trailer });
    return this.#putSnapshot(this.last, bytes);
  }

  /** Writes a fuzzy snapshot, as Apache's server does. */
  rollAndSnapshot(): void {
    if (this.#snapshots.some((zxid) => compareInt64(zxid, this.last) === 0)) return;
    this.roll();
    this.snapshot();
  }

  /** Removes the files that the newest `count` snapshots do not need. */
  async purge(count: number): Promise<void> {
    const oldest = this.#snapshots.at(-count);
    if (oldest === undefined) return;
    const gone = this.#snapshots.filter((zxid) => compareInt64(zxid, oldest) < 0);
    this.#snapshots = this.#snapshots.filter((zxid) => compareInt64(zxid, oldest) >= 0);
    for (const zxid of gone) await this.#remove(`snapshot.${int64ToHex(zxid)}`);
    const needed = this.#logs.filter((log) => compareInt64(log.last, oldest) > 0);
    for (const log of this.#logs) if (!needed.includes(log)) await this.#remove(log.name);
    this.#logs = needed;
    if (needed.length === 0) this.#isRolled = true;
  }

  async #remove(name: string): Promise<void> {
    await drive(this.disk, this.disk.remove(`${SOURCE_VERSION}/${name}`));
  }

  #putLog(): void {
    const log = this.#logs.at(-1);
    if (log === undefined) return;
    this.disk.putFile(`${SOURCE_VERSION}/${log.name}`, logFileOf(log.txns, 4000));
  }

  #putSnapshot(zxid: Int64, bytes: Buffer): string {
    const path = `${SOURCE_VERSION}/snapshot.${int64ToHex(zxid)}`;
    this.disk.putFile(path, bytes);
    this.#snapshots.push(zxid);
    return path;
  }
}

/** The workload never deletes this znode. Without any old znode, a server counts as emptied. */
function lastingZnode(seed: number): LoggedTxn {
  const made = make.txn(1, make.create(`/zookeeper-app-${seed}`));
  const txn = { ...made, header: { ...made.header, time: int64FromNumber(FIRST_MS) } };
  const database = new Database(TREE);
  database.apply(encoded(txn));
  return { txn, bytes: withDigest(txn, database) };
}

/** Encodes the last txn of a database, as a log has it. */
export function withDigest(txn: Txn, { tree }: Database): Buffer {
  const writer = new JuteWriter().reset(Buffer.allocUnsafe(32_768));
  encodeTxn(writer, txn, tree.digest);
  return Buffer.from(writer.buffer.subarray(0, writer.offset));
}

/** Executes operations of the disk until the promise is settled. */
export async function drive<T>(disk: SimDisk, promise: Promise<T>): Promise<T> {
  let isSettled = false;
  const settled = (): void => {
    isSettled = true;
  };
  promise.then(settled, settled);
  // A command can wait for a dynamic import, which takes real time and any number of turns.
  for (let steppedMs = performance.now(); !isSettled;) {
    assert(performance.now() - steppedMs < 60_000, 'the promise is pending, but the disk is idle');
    await new Promise(setImmediate);
    if (disk.step()) steppedMs = performance.now();
  }
  return promise;
}

/** Returns the ports of a tool on a simulated disk. */
export function simPorts(
  disk: SimDisk,
  out: KeptOutput,
  changed: Partial<DiskPorts> = {},
): DiskPorts {
  const system = systemDiskPorts(contextOf(out));
  return {
    ...system,
    disk,
    gzip: SIM_GZIP,
    clock: new ManualClock(),
    log: new NotedLog(),
    hashSeed: 7,
    time: { ...system.time, nowMs: () => FIRST_MS + 1_000_000 },
    checkpoints: () => NO_CHECKPOINT,
    directoryUser: async () => null,
    modifiedMs: () => null,
    hasOpenData: async () => false,
    isOpenFile: async () => false,
    javaWriter: async () => null,
    askCommits: async () => ({ zxid: null }),
    readText: async (path) => {
      const bytes = disk.contentOf(path);
      return bytes === null || bytes === undefined ? null : decodeText(bytes);
    },
    ...changed,
  };
}

const NO_CHECKPOINT: CheckpointStore = {
  path: '/none',
  unavailable: null,
  fileBytes: 0,
  prepare: async () => {},
  open: async () => null,
  read: () => assert.fail('there is no checkpoint'),
  begin: () => assert.fail('the tool must not write'),
  setAside: () => assert.fail('the tool must not write'),
  close: async () => {},
};

/** Runs a tool on a simulated disk, like a command line. */
export async function runOnSim(
  args: readonly string[],
  disk: SimDisk,
  changed: Partial<DiskPorts> = {},
): Promise<ToolRun> {
  const parsed = await parseCommandLine(args, COMMAND_TABLE);
  const out = new KeptOutput();
  const running = runTool(parsed.command, parsed.args, simPorts(disk, out, changed));
  const exitCode = await drive(disk, running);
  return { exitCode, out: out.lines, errors: out.errors };
}

/** Runs the tool without a command line, which would take longer to parse than the run itself. */
export async function runBackupTool(disk: SimDisk, args: BackupArguments): Promise<ToolRun> {
  const out = new KeptOutput();
  const exitCode = await drive(disk, runTool(backup, args, simPorts(disk, out)));
  return { exitCode, out: out.lines, errors: out.errors };
}

/** Runs a backup that must succeed. */
export async function backUp(disk: SimDisk, ...options: readonly string[]): Promise<ToolRun> {
  const run = await runOnSim(['backup', SOURCE, FOLDER, ...options], disk);
  assert.deepEqual([run.exitCode, run.errors], [0, []], run.errors.join('\n'));
  return run;
}

/** Returns the state of the model after the txn of this zxid. */
export function modelAt(history: History, zxid: Int64): DatabaseState {
  const database = new Database(TREE);
  for (const { txn } of history.txns) {
    if (compareInt64(txn.header.zxid, zxid) <= 0) database.apply(encoded(txn));
  }
  return new DatabaseState(database);
}

/** Fails unless a data directory, loaded up to a zxid, equals the model at that zxid. */
export async function assertRestores(
  disk: SimDisk,
  dir: string,
  history: History,
  zxid: Int64,
): Promise<void> {
  const version = `${dir}/version-2`;
  const ports = { ...simPorts(disk, new KeptOutput()), checkpoints: null };
  const options = {
    directories: { logDir: version, snapDir: version },
    tree: TREE,
    trustEmptySnapshot: false,
    upTo: zxid,
  };
  const { database, digestMismatchCount } = await drive(disk, loadDatabase(options, ports));
  const difference = new DatabaseState(database).differenceFrom(modelAt(history, zxid));
  assert.equal(difference, null, `${dir} at ${int64ToHex(zxid)}`);
  assert.equal(digestMismatchCount, 0);
}

/** Returns the manifest; null before the first backup has begun. */
export function manifestOf(disk: SimDisk): BackupManifest | null {
  const path = `${FOLDER}/${MANIFEST_NAME}`;
  const text = disk.contentOf(path)?.toString('utf8');
  if (text === undefined) return null;
  return parseManifest(Buffer.from(text), path);
}
