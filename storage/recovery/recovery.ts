import type { Int64 } from 'jute-ts';
import { compareInt64, equalInt64, INT64_MINUS_ONE, INT64_ZERO } from '../../protocol/int64.ts';
import { zxidToString } from '../../protocol/zxid.ts';
import type { StoredCheckpoint } from '../checkpoint/checkpoint-writer.ts';
import { Database } from '../database.ts';
import { lockDirectory, unlockDirectory } from '../disk/disk-promises.ts';
import {
  type DataDirectories,
  type DataDirectoryOptions,
  dataDirectories,
  makeDataDirectories,
} from '../files/data-directories.ts';
import { namesIn } from '../files/newest-data.ts';
import type { TornTail } from '../log/log-replay.ts';
import { METADATA } from '../metadata/metadata-names.ts';
import { type Disk, type Progress, SILENT_PROGRESS } from '../ports.ts';
import { RecoveryError } from '../recovery-error.ts';
import { writeSnapshotFile } from '../snapshot/snapshot-file.ts';
import {
  type LoadedDatabase,
  type LoadOptions,
  type LoadPorts,
  loadDatabase,
} from './load-database.ts';
import { completeReplacement } from './replace-history.ts';
import { copyUncleanEnd, setAside } from './set-aside.ts';
import type { SkippedFile, StartCandidate } from './starting-point.ts';

export type RecoveryOptions = DataDirectoryOptions &
  Pick<LoadOptions, 'tree' | 'trustEmptySnapshot'> & {
    /**
     * Whether a server without data starts with an empty tree (`db.autocreate`). Otherwise this
     * requires a file `initialize`.
     */
    readonly dbAutocreate: boolean;
  };

export type RecoveryPorts = Omit<LoadPorts, 'progress'> & {
  /** Receives the progress of loading. By default it is not reported. */
  readonly progress?: Progress;
  /**
   * Judges the data before any file is changed, and resolves with whether it is
   * damaged. Unless it rejects, recovery continues after an error, with an empty placeholder.
   */
  readonly inspect?: (found: FoundData) => Promise<boolean>;
};

/** What the logs and snapshots contain. */
export type FoundData = {
  /** Damage for which they cannot be loaded; else null. */
  readonly error: RecoveryError | null;
  /** The last zxid in them; 0 after an error. */
  readonly zxid: Int64;
  /** Whether there is any state or transaction. */
  readonly hasFiles: boolean;
  /** Whether a separate dataLogDir had no `version-2`, as if its disk were not mounted. */
  readonly isLogDirNew?: boolean;
};

/** The state that recovery began with. */
export type RecoveryStart = {
  readonly kind: StartCandidate['kind'];
  /** zxid of that state. The logs were replayed from there. */
  readonly zxid: Int64;
  /** Time to read that state, in ms. */
  readonly ms: number;
};

/** The checkpoint on disk, as far as the next checkpoint needs it. */
export type RecoveredCheckpoint = {
  readonly zxid: Int64;
  readonly stored: StoredCheckpoint;
  /**
   * Whether the start has not seen that logs or a snapshot lead to the checkpoint. A snapshot must
   * then be written. Otherwise a start without the checkpoint could find a gap.
   */
  readonly needsSnapshot: boolean;
};

export type Recovery = {
  readonly database: Database;
  /** Why the files, which are unchanged, cannot be loaded; `database` is then empty. */
  readonly unreadable?: RecoveryError;
  /**
   * The last zxid on disk; −1 if this server has no data and must not assume that it never had any.
   */
  readonly lastZxid: Int64;
  /** The directory in which the TxnLog continues, in a new file. */
  readonly logDir: string;
  readonly txnCount: number;
  readonly logFileCount: number;
  /** Number of transactions that were in the log twice. */
  readonly repeatedTxnCount: number;
  readonly start: RecoveryStart;
  /** Better states that could not be used. */
  readonly skipped: readonly SkippedFile[];
  /**
   * The checkpoint that recovery began with; null if it began with another state. There is no
   * checkpoint on disk then.
   */
  readonly checkpoint: RecoveredCheckpoint | null;
  /** The part that was cut off the end of the log. */
  readonly tornTail: TornTail | null;
  /** Number of transactions after which the tree's digest differed from the one in the log. */
  readonly digestMismatchCount: number;
  readonly elapsedMs: number;
};

/**
 * Loads the database from disk, and prepares the logs so that a new file can follow: see
 * `LogReplay`.
 *
 * Locks the directories against other servers. Another server would take the end of a log that is
 * being written for an interrupted write and truncate it, and its snapshots would mix with these.
 * The TxnLog unlocks the directory of the logs when it is closed, the StorageMaintenance that of
 * the snapshots.
 *
 * @throws RecoveryError; the disk's errors
 */
export async function recover(options: RecoveryOptions, ports: RecoveryPorts): Promise<Recovery> {
  const { disk, checkpoints } = ports;
  const { logDir } = dataDirectories(options);
  const isLogDirNew = await lacksLogDir(dataDirectories(options), disk);
  const directories = await makeDataDirectories(options, disk);
  const locked: string[] = [];
  try {
    for (const dir of new Set([directories.logDir, directories.snapDir])) {
      await lockDirectory(disk, dir, (cause) => inUse(dir, cause));
      locked.push(dir);
    }
    return await recoverFrom({ ...directories, isLogDirNew }, options, ports);
  } catch (error) {
    await checkpoints?.close();
    for (const dir of locked) await unlockDirectory(disk, dir).catch(() => {});
    // The next start must find the same directories, to come to the same result.
    if (isLogDirNew && locked.length > 0) await disk.removeDirectory(logDir).catch(() => {});
    throw error;
  }
}

/** Returns `FoundData.isLogDirNew`, before the directories are made. */
export async function lacksLogDir(
  { logDir, snapDir }: DataDirectories,
  disk: Disk,
): Promise<boolean> {
  return logDir !== snapDir && (await disk.listDirectory(logDir)) === null;
}

function inUse(file: string, cause: Error): RecoveryError {
  const problem = cause.message;
  const remedy = 'stop that server, or give this one a dataDir and dataLogDir of its own';
  return new RecoveryError({ code: 'DIRECTORY_IN_USE', file, problem, remedy, cause });
}

async function recoverFrom(
  { isLogDirNew, ...directories }: DataDirectories & { readonly isLogDirNew: boolean },
  options: RecoveryOptions,
  ports: RecoveryPorts,
): Promise<Recovery> {
  const { disk, clock, log } = ports;
  const { logDir } = directories;
  const startMs = clock.monotonicMs();
  const { tree, trustEmptySnapshot } = options;
  let loaded: LoadedDatabase;
  try {
    await completeReplacement(directories, ports);
    loaded = await loadDatabase(
      { directories, tree, trustEmptySnapshot, upTo: null },
      { ...ports, progress: ports.progress ?? SILENT_PROGRESS },
    );
  } catch (error) {
    if (!(error instanceof RecoveryError && error.isRepairable)) throw error;
    if (!(await ports.inspect?.({ error, zxid: INT64_ZERO, hasFiles: true, isLogDirNew })))
      throw error;
    await ports.checkpoints?.close();
    ports.memory?.collectGarbage('always');
    return { ...placeholder(new Database(tree), logDir), unreadable: error };
  }
  const { database, start, replay } = loaded;
  const hasFiles = replay.txnCount > 0 || start.kind !== 'nothing';
  const found = { error: null, zxid: database.lastProcessedZxid, hasFiles, isLogDirNew };
  const isDamaged = (await ports.inspect?.(found)) === true;
  if (isDamaged) await copyUncleanEnd(replay.uncleanEnd, directories, ports);
  const tornTail = await replay.cleanEnd({ isDamaged });
  await setAside(loaded.skipped, directories, ports);
  await adoptCheckpoint(loaded, directories, ports);
  const mayBeEmpty = (await removeInitialize(options, disk)) || options.dbAutocreate;
  if (!hasFiles && !mayBeEmpty) {
    log.warn(
      { dir: logDir },
      'there is no data, and db.autocreate is false: a disk may be missing',
    );
    database.lastProcessedZxid = INT64_MINUS_ONE;
  }
  const elapsedMs = clock.monotonicMs() - startMs;
  const lastZxid = database.lastProcessedZxid;
  const { txnCount, fileCount, repeatedTxnCount } = replay;
  log.info(
    { files: fileCount, txns: txnCount, zxid: zxidToString(lastZxid), ms: Math.round(elapsedMs) },
    'recovered the database',
  );
  return {
    database,
    lastZxid,
    logDir,
    txnCount,
    logFileCount: fileCount,
    repeatedTxnCount,
    skipped: loaded.skipped,
    start: { kind: start.kind, zxid: start.zxid, ms: loaded.loadMs },
    checkpoint: recoveredCheckpoint(loaded),
    tornTail,
    digestMismatchCount: loaded.digestMismatchCount,
    elapsedMs,
  };
}

function placeholder(database: Database, logDir: string): Recovery {
  return {
    database,
    lastZxid: INT64_ZERO,
    logDir,
    txnCount: 0,
    logFileCount: 0,
    repeatedTxnCount: 0,
    skipped: [],
    start: { kind: 'nothing', zxid: INT64_ZERO, ms: 0 },
    checkpoint: null,
    tornTail: null,
    digestMismatchCount: 0,
    elapsedMs: 0,
  };
}

/**
 * Returns the facts that the next checkpoint needs about the one that a database was loaded from;
 * null if it was loaded from another state.
 */
export function recoveredCheckpoint(loaded: LoadedDatabase): RecoveredCheckpoint | null {
  const { stored } = loaded.state;
  if (stored === null) return null;
  return { zxid: loaded.start.zxid, stored, needsSnapshot: needsSnapshot(loaded) };
}

function needsSnapshot({ start, files, replay }: LoadedDatabase): boolean {
  return (
    !replay.hasPassedLast &&
    !files.snapshots.some(({ zxid }) => compareInt64(zxid, start.zxid) >= 0)
  );
}

/**
 * Writes a checkpoint that the operator has confirmed as a snapshot. Then removes the confirmation,
 * which would overrule a later restore.
 */
async function adoptCheckpoint(
  { start, database }: LoadedDatabase,
  { snapDir }: DataDirectories,
  ports: RecoveryPorts,
): Promise<void> {
  const { disk, log } = ports;
  if (!(await namesIn(snapDir, disk)).includes(METADATA.snapDir.useCheckpoint)) return;
  // Transactions after the checkpoint need not be committed, and show that no log is missing.
  if (start.kind === 'checkpoint' && equalInt64(start.zxid, database.lastTxnZxid)) {
    const options = { dir: snapDir, compression: 'none', namesLastZxid: false } as const;
    const { path } = await writeSnapshotFile(database, options, ports);
    log.warn({ snapshot: path }, 'using the checkpoint as requested; any later writes are lost');
  }
  await disk.remove(`${snapDir}/${METADATA.snapDir.useCheckpoint}`);
}

/** Removes the file `initialize`, so that it is used only once. Returns whether it existed. */
async function removeInitialize(options: RecoveryOptions, disk: Disk): Promise<boolean> {
  const entries = await disk.listDirectory(options.dataLogDir);
  if (entries?.some((entry) => entry.name === METADATA.dataLogDir.initialize) !== true)
    return false;
  await disk.remove(`${options.dataLogDir}/${METADATA.dataLogDir.initialize}`);
  return true;
}
