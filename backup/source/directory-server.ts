import { epochIdsUpTo } from '../../election/membership/lineage.ts';
import { hasCode } from '../../lib/error-code.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { Database } from '../../storage/database.ts';
import {
  checkpointDirectory,
  type DataDirectories,
  dataDirectories,
  findDataFiles,
  type ZxidFile,
} from '../../storage/files/data-directories.ts';
import { readEpochs, readMyid, readValue } from '../../storage/metadata/replica-metadata.ts';
import { pendingRestore } from '../../storage/metadata/restore-record.ts';
import type { CheckpointStore, ReadableFile } from '../../storage/ports.ts';
import { type LoadPorts, loadDatabase } from '../../storage/recovery/load-database.ts';
import {
  loadCandidate,
  type StartCandidate,
  startCandidates,
} from '../../storage/recovery/starting-point.ts';
import { DEFAULT_HOLD_MS, RetentionHold } from '../../storage/retention/retention-hold.ts';
import { SnapshotCut } from '../../storage/snapshot/snapshot-cut.ts';
import { snapshotFileName } from '../../storage/snapshot/snapshot-format.ts';
import type { DataTreeOptions } from '../../storage/tree/data-tree.ts';
import { BackupError, unlessDamaged } from '../backup-error.ts';
import { recordBackup } from '../backup-reports.ts';
import type { BackupReport, Currency, ServerFiles, ServerSurvey, SourceServer } from '../ports.ts';
import { readEpochIds } from '../restore/new-history.ts';

export type DirectoryOptions = {
  readonly dataDir: string;
  readonly dataLogDir: string;
  readonly tree: DataTreeOptions;
  /** Tells this reader's hold from those of others. */
  readonly readerId: string;
};

export type DirectoryPorts = Omit<LoadPorts, 'checkpoints'> & {
  /** Returns whether an Okapi server uses the directory. */
  isInUse(): Promise<boolean>;
  /** Returns the store of checkpoints for reading, not opened yet; null if there is none. */
  openCheckpoints(): Promise<CheckpointStore | null>;
  /** Asks the running server for its last committed zxid; null if it does not tell. */
  askCommitted(): Promise<Zxid | null>;
  /** Finds out whether the directory has all that is committed now. */
  askCurrency(): Promise<Currency>;
};

const CHUNK_BYTES = 1 << 20;
const STEP_NODES = 1024;

/** Errors of a disk on which this process cannot write: no permission, or no free space. */
const WRITE_REFUSALS = ['EACCES', 'EPERM', 'EROFS', 'ENOSPC', 'EDQUOT'];
/** Interval of renewals, well before the hold expires. */
const RENEW_MS = DEFAULT_HOLD_MS / 3;

/**
 * Returns the data directory of a server, running or not, as a source. Only in that of an Okapi
 * server is anything written: a hold, and the age of the backup.
 */
export function directoryServer(options: DirectoryOptions, ports: DirectoryPorts): SourceServer {
  return {
    name: options.dataDir,
    open: async (neededAfter) => {
      const files = new DirectoryFiles(options, ports);
      await files.hold(neededAfter);
      return files;
    },
  };
}

class DirectoryFiles implements ServerFiles {
  readonly #options: DirectoryOptions;
  readonly #directories: DataDirectories;
  readonly #ports: DirectoryPorts;
  #hold: RetentionHold | null = null;
  #renewedMs = 0;
  #isMember = false;
  /** Asked at most once for each survey. */
  #committed: Promise<Zxid | null> | null = null;
  #snapshot: MemorySnapshot | null = null;

  constructor(options: DirectoryOptions, ports: DirectoryPorts) {
    this.#options = options;
    this.#directories = dataDirectories(options);
    this.#ports = ports;
  }

  /** Keeps an Okapi server from purging the files after `zxid`. Apache's server ignores holds. */
  async hold(zxid: Zxid): Promise<void> {
    const { disk, clock, log } = this.#ports;
    const { snapDir } = this.#directories;
    const hasCheckpoint =
      (await disk.listDirectory(checkpointDirectory(this.#options.dataDir))) !== null;
    if (!hasCheckpoint && !(await this.#ports.isInUse())) return;
    try {
      const name = `backup-${this.#options.readerId}`;
      this.#hold = await RetentionHold.place({ snapDir, name, zxid }, disk);
      this.#renewedMs = clock.monotonicMs();
    } catch (error) {
      if (!hasCode(error, ...WRITE_REFUSALS)) throw error;
      log.warn(
        { directory: snapDir, error: (error as Error).message },
        "cannot write to the server's directory: its metrics do not show the backup's age, and the backup starts again if files are purged meanwhile",
      );
    }
  }

  async survey(): Promise<ServerSurvey> {
    const { disk } = this.#ports;
    const { dataDir, dataLogDir } = this.#options;
    const { snapDir } = this.#directories;
    const currency = await this.#ports.askCurrency();
    // A member writes its current epoch after that epoch's history, so the files are not older.
    const epochs = await readEpochs(snapDir, disk);
    const ids = await readEpochIds(snapDir, disk);
    // The logs must have the txns of the snapshots, so they are listed later.
    const { snapshots } = await findDataFiles(this.#directories, disk);
    const later = await findDataFiles(this.#directories, disk);
    if (later.snapshots.at(-1)?.name !== snapshots.at(-1)?.name) return this.survey();
    // A restore can have replaced the files since the epochs were read. If it is no longer pending,
    // it has written `myid`, so that is read afterwards.
    if ((await pendingRestore(snapDir, disk)) !== null) throw this.#unusedRestore();
    const myid = await readMyid(dataDir, disk);
    if ((myid !== null || epochs.current === null) && later.logs.length === 0) {
      const record = await readValue(snapDir, 'completeRestore', disk);
      if (record?.history != null && (epochs.current ?? 0) <= record.history.epoch)
        throw this.#unusedRestore();
    }
    this.#isMember = epochs.current !== null;
    this.#committed = null;
    return {
      ...later,
      committed: null,
      currency,
      epochs,
      epochIds: epochIdsUpTo(ids, epochs.current ?? -1),
      directory: { dataDir, dataLogDir, myid },
    };
  }

  async openForReading(path: string): Promise<ReadableFile> {
    if (path === this.#snapshot?.file.path) return this.#snapshot;
    const file = await this.#ports.disk.openForReading(path);
    return {
      bytes: file.bytes,
      read: async (...range) => {
        await this.#keepHolding();
        return file.read(...range);
      },
      close: () => file.close(),
    };
  }

  async confirm(log: ZxidFile, zxid: Zxid): Promise<Zxid | null> {
    try {
      await this.#ports.disk.syncFile(log.path);
    } catch (error) {
      // A file that was purged, or is on a read-only disk, has no pending writes.
      if (!hasCode(error, 'ENOENT', 'EROFS', 'EINVAL')) throw error;
    }
    if (!this.#isMember) return zxid;
    this.#committed ??= this.#findCommitted();
    return this.#committed;
  }

  /**
   * Uses the checkpoint if it is new enough, because it has only committed txns and needs no log.
   */
  async takeSnapshot(atLeast: Zxid): Promise<ZxidFile | null> {
    const isEnough = (zxid: Zxid): boolean => compareInt64(zxid, atLeast) >= 0;
    if (this.#snapshot !== null && isEnough(this.#snapshot.file.zxid)) return this.#snapshot.file;
    const { tree } = this.#options;
    const options = { directories: this.#directories, tree, trustEmptySnapshot: false, upTo: null };
    const loaded =
      (await this.#withCheckpoints(async (checkpoints) => {
        const start = await checkpointIn(checkpoints);
        if (start === null || !isEnough(start.zxid)) return null;
        return loadCandidate(start, tree, { ...this.#ports, checkpoints });
      })) ??
      (await this.#withCheckpoints(async (checkpoints) => {
        const whole = await loadDatabase(options, { ...this.#ports, checkpoints });
        const isEmpty = whole.start.kind === 'nothing' && whole.replay.txnCount === 0;
        if (isEmpty || whole.digestMismatchCount > 0) return null;
        const log = whole.files.logs.at(-1);
        if (log !== undefined) await this.confirm(log, whole.replay.lastZxid);
        return whole;
      }));
    if (loaded === null || !isEnough(loaded.database.lastProcessedZxid)) return null;
    this.#snapshot = new MemorySnapshot(loaded.database, this.#directories.snapDir);
    return this.#snapshot.file;
  }

  async report(done: BackupReport): Promise<void> {
    if (this.#hold === null || !(await this.#ports.isInUse())) return;
    const { disk, clock } = this.#ports;
    await recordBackup(this.#directories.snapDir, done, { disk, nowMs: clock.wallMs() });
  }

  async close(): Promise<void> {
    // A hold that cannot be removed expires.
    await this.#hold?.release().catch(() => {});
  }

  /**
   * Members are restored one by one. If the first one began a generation in the backup, the others
   * would be restored from that, and could not join it.
   */
  #unusedRestore(): BackupError {
    return new BackupError(
      'UNAVAILABLE',
      `cannot back up ${this.#options.dataDir} yet: no server has used it since okapi restore; complete the restore on all members, and start them`,
    );
  }

  async #findCommitted(): Promise<Zxid | null> {
    return (
      (await this.#ports.askCommitted()) ??
      (await this.#withCheckpoints(checkpointIn))?.zxid ??
      null
    );
  }

  async #withCheckpoints<T>(use: (store: CheckpointStore | null) => Promise<T>): Promise<T | null> {
    const store = await this.#ports.openCheckpoints();
    try {
      return await unlessDamaged(use(store));
    } finally {
      await store?.close();
    }
  }

  async #keepHolding(): Promise<void> {
    const nowMs = this.#ports.clock.monotonicMs();
    if (this.#hold === null || nowMs - this.#renewedMs < RENEW_MS) return;
    this.#renewedMs = nowMs;
    await this.#hold.renew();
  }
}

async function checkpointIn(store: CheckpointStore | null): Promise<StartCandidate | null> {
  const { candidates } = await startCandidates({ logs: [], snapshots: [] }, store);
  return candidates.find(({ kind }) => kind === 'checkpoint') ?? null;
}

/** A snapshot file of a database, for a reader that must not write to the server's directory. */
export class MemorySnapshot implements ReadableFile {
  readonly file: ZxidFile;
  readonly bytes: number;
  readonly #chunks: Buffer[] = [];

  /** @param path names it in messages and in the manifest */
  constructor(database: Database, path: string) {
    const options = { namesLastZxid: database.tree.digestEnabled, chunkBytes: CHUNK_BYTES };
    const cut = new SnapshotCut(database, (chunk) => void this.#chunks.push(chunk), options);
    while (!cut.step(STEP_NODES));
    const { zxid } = cut.facts;
    this.file = { name: snapshotFileName({ zxid, compression: 'none' }), path, zxid };
    this.bytes = this.#chunks.reduce((sum, { length }) => sum + length, 0);
  }

  async read(target: Buffer, offset: number, length: number, position: number): Promise<number> {
    let [start, count] = [0, 0];
    for (const chunk of this.#chunks) {
      const from = position + count - start;
      if (count < length && from < chunk.length) {
        count += chunk.subarray(from, from + length - count).copy(target, offset + count);
      }
      start += chunk.length;
    }
    return count;
  }

  async close(): Promise<void> {}
}
