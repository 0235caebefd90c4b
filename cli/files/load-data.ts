import type { Int64 } from 'jute-ts';
import { hasCode } from '../../lib/error-code.ts';
import { withoutSlash } from '../../lib/file-path.ts';
import { INT64_ZERO, int64Key } from '../../protocol/int64.ts';
import type { Database } from '../../storage/database.ts';
import { checkpointDirectory, type DataDirectories } from '../../storage/files/data-directories.ts';
import { type LoadedDatabase, loadDatabase } from '../../storage/recovery/load-database.ts';
import { RecoveryError } from '../../storage/recovery-error.ts';
import { RetentionHold } from '../../storage/retention/retention-hold.ts';
import type { DataTreeOptions } from '../../storage/tree/data-tree.ts';
import { ttlKeyOf } from '../../storage/txn/ephemeral-type.ts';
import type { DiskPorts } from '../command/disk-ports.ts';
import type { DataSource } from './data-source.ts';

/** The state that a server with these directories would load, and its sources. */
export type LoadedData = LoadedDatabase & {
  /** The Okapi server that uses the directory, as in `process 4711`; null if none is known. */
  readonly user: string | null;
  /**
   * Ephemerals whose sessions do not exist. They are in the tree, and a server deletes them at its
   * start.
   */
  readonly orphans: Orphans;
  /**
   * Whether logs can be missing: the directory itself was named, and has none. They can be in a
   * dataLogDir, which only zoo.cfg names. An exported or restored directory has no logs either.
   */
  readonly mayLackLogs: boolean;
};

export type Orphans = {
  readonly count: number;
  /** Number of those that are TTL nodes, for which the configuration lacks a key. */
  readonly ttlCount: number;
};

export type LoadDataOptions = {
  /**
   * Whether to prevent a running server from purging, which needs a small file in its directory.
   */
  readonly placesHold: boolean;
  /** Whether to omit the digest; default: as in zoo.cfg. */
  readonly withoutDigest?: boolean;
  /** Last txn to apply; null, the default, for all. */
  readonly upTo?: Int64 | null;
};

/** Limit of attempts in a row that fail because a server writes or purges at the same time. */
const MAX_ATTEMPTS = 10;
/** Longer than any load. If this process dies, the hold expires after this time. */
const HOLD_MS = 3_600_000;

/** Returns the `version-2` directories of a source. */
export function dataDirectoriesOf({ dataDir, dataLogDir }: DataSource): DataDirectories {
  return { logDir: versionDirectory(dataLogDir), snapDir: versionDirectory(dataDir) };
}

function versionDirectory(dir: string): string {
  return `${withoutSlash(dir)}/version-2`;
}

/**
 * Returns the options of the tree. Without zoo.cfg a TTL owner counts as a TTL, because a session
 * with such an id is unlikely.
 */
export function treeOptionsOf(
  { config }: Pick<DataSource, 'config'>,
  { hashSeed }: Pick<DiskPorts, 'hashSeed'>,
): DataTreeOptions {
  return {
    digestEnabled: config?.digestEnabled ?? true,
    extendedTypesEnabled: config?.extendedTypesEnabled ?? true,
    emulate353TtlNodes: config?.emulate353TtlNodes ?? false,
    hashSeed,
  };
}

/**
 * Loads the state that a server would load, without changing the data. If a server is running
 * there, the result is its exact state at some zxid.
 *
 * @throws RecoveryError; the disk's errors
 */
export async function loadData(
  source: DataSource,
  ports: DiskPorts,
  options: LoadDataOptions,
): Promise<LoadedData> {
  const directories = dataDirectoriesOf(source);
  const user = await ports.directoryUser(directories.logDir);
  const hold =
    user !== null && options.placesHold ? await placeHold(directories.snapDir, ports) : null;
  try {
    const loaded = await loadUntilStable(source, { user, ...options }, ports);
    const mayLackLogs =
      isLogDirUnknown(source) && loaded.start.kind !== 'nothing' && loaded.files.logs.length === 0;
    return { ...loaded, user, orphans: findOrphans(loaded.database), mayLackLogs };
  } catch (error) {
    throw isLogDirUnknown(source) ? withLogDirRemedy(error) : error;
  } finally {
    await hold?.release();
  }
}

/**
 * Whether nothing names the directory of the logs, so that they are expected beside the snapshots.
 */
export function isLogDirUnknown({ config, dataDir, dataLogDir }: DataSource): boolean {
  return config === null && dataLogDir === dataDir;
}

/**
 * Names a separate dataLogDir as the likely reason for logs that a checkpoint needs and that are
 * missing.
 */
function withLogDirRemedy(error: unknown): unknown {
  if (!(error instanceof RecoveryError) || error.code !== 'CHECKPOINT_MISMATCH') return error;
  const { code, file, offset, problem } = error;
  const remedy = `if the logs are in a separate dataLogDir, name zoo.cfg instead; otherwise ${error.remedy}`;
  return new RecoveryError({ code, file, offset, problem, remedy, cause: error });
}

function findOrphans({ tree, sessions }: Database): Orphans {
  let [count, ttlCount] = [0, 0];
  for (const { session, paths } of tree.ephemeralOwners()) {
    if (sessions.has(int64Key(session))) continue;
    count += paths.length;
    if (ttlKeyOf(session) !== null) ttlCount += paths.length;
  }
  return { count, ttlCount };
}

/**
 * Returns null if this process has no write permission. A purge during the load then causes another
 * attempt.
 */
async function placeHold(snapDir: string, ports: DiskPorts): Promise<RetentionHold | null> {
  const name = `okapi-tool-${ports.hashSeed.toString(16)}`;
  const options = { snapDir, name, zxid: INT64_ZERO, ttlMs: HOLD_MS };
  try {
    return await RetentionHold.place(options, ports.disk);
  } catch (error) {
    if (hasCode(error, 'EACCES', 'EPERM', 'EROFS')) return null;
    throw error;
  }
}

/**
 * Loads files that a server can change at the same time. An error is real only if it occurs twice.
 */
async function loadUntilStable(
  source: DataSource,
  options: LoadDataOptions & { readonly user: string | null },
  ports: DiskPorts,
): Promise<LoadedDatabase> {
  const { user, withoutDigest, upTo = null } = options;
  const tree = treeOptionsOf(source, ports);
  const wanted = {
    directories: dataDirectoriesOf(source),
    tree: withoutDigest === true ? { ...tree, digestEnabled: false } : tree,
    trustEmptySnapshot: source.config?.trustEmptySnapshot ?? false,
    upTo,
  };
  let lastProblem = '';
  for (let attempt = 1; ; attempt++) {
    const checkpoints = ports.checkpoints(checkpointDirectory(source.dataDir), {
      readOnly: true,
      isUnused: user === null,
    });
    try {
      return await loadDatabase(wanted, { ...ports, checkpoints });
    } catch (error) {
      const problem = (error as Error).message;
      const mayPass = user === null ? mayBeChanging(error) : mayBeChanging(error) || isGap(error);
      if (!mayPass || problem === lastProblem || attempt === MAX_ATTEMPTS) throw error;
      lastProblem = problem;
    } finally {
      await checkpoints.close();
    }
  }
}

/**
 * Whether the error can be due to a log that is being written, or to a purged file. Apache's
 * servers do not lock their directory, so this applies without a known server, too.
 */
function mayBeChanging(error: unknown): boolean {
  if (error instanceof RecoveryError) return error.code === 'DAMAGED_LOG';
  return hasCode(error, 'ENOENT');
}

/** Whether a server can have written files between the listing and the read. */
function isGap(error: unknown): boolean {
  if (!(error instanceof RecoveryError)) return false;
  return error.code === 'MISSING_TXNS' || error.code === 'CHECKPOINT_MISMATCH';
}
