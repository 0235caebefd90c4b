import type { Int64 } from 'jute-ts';
import type { Log } from '../../lib/log.ts';
import { INT64_ZERO } from '../../protocol/int64.ts';
import { zxidToString } from '../../protocol/zxid.ts';
import type { CheckpointMeta } from '../checkpoint/checkpoint-codec.ts';
import { loadCheckpoint, readMeta } from '../checkpoint/checkpoint-reader.ts';
import type { StoredCheckpoint } from '../checkpoint/checkpoint-writer.ts';
import { CheckpointsUnavailableError } from '../checkpoints-unavailable-error.ts';
import { Database } from '../database.ts';
import { withOpenFile } from '../disk/read-file.ts';
import type { DataFiles, ZxidFile } from '../files/data-directories.ts';
import type { CheckpointStore, Disk, LogClock, Progress } from '../ports.ts';
import { asDamage, RecoveryError, type RecoveryErrorCode } from '../recovery-error.ts';
import { SnapshotError } from '../snapshot/snapshot-error.ts';
import { looksLikeSnapshot, parseSnapshotFileName } from '../snapshot/snapshot-format.ts';
import { loadSnapshotFile, type SnapshotLoad } from '../snapshot/snapshot-loader.ts';
import type { CompressionPorts } from '../snapshot/snapshot-stream.ts';
import type { DataTreeOptions } from '../tree/data-tree.ts';
import type { DigestExpectation } from './database-replayer.ts';

const SNAPSHOT_REMEDY =
  'restore a backup, or copy the version-2 directory of another server of the ensemble';

/** A state on disk that a server could start with. */
export type StartCandidate =
  | {
      readonly kind: 'checkpoint';
      readonly zxid: Int64;
      readonly path: string;
      readonly store: CheckpointStore;
      readonly meta: CheckpointMeta;
      /** The checkpoint's meta record as the store returns it. */
      readonly record: Buffer;
    }
  | {
      readonly kind: 'snapshot';
      readonly zxid: Int64;
      readonly path: string;
      readonly file: ZxidFile;
    }
  /** The beginning of every history: an empty tree. */
  | { readonly kind: 'nothing'; readonly zxid: Int64; readonly path: null };

/** A candidate that was skipped, and the reason. */
export type SkippedFile = {
  readonly path: string;
  /** Null if the zxid cannot be read. */
  readonly zxid: Int64 | null;
  /**
   * - 'damaged': it was complete once, so its content must be found elsewhere.
   * - 'incomplete': it was never written completely.
   * - 'outdated': there is a snapshot that is not older, from which the logs continue.
   * - 'unavailable': it may be intact, but cannot be opened here.
   */
  readonly kind: 'damaged' | 'incomplete' | 'outdated' | 'unavailable';
  readonly error: RecoveryError;
};

/** The database that was loaded from a candidate. */
export type StartState = {
  readonly database: Database;
  readonly expectation: DigestExpectation;
  /** Facts about the checkpoint; null for other candidates. */
  readonly stored: StoredCheckpoint | null;
  /** Facts about the snapshot; null for other candidates. */
  readonly snapshot: SnapshotLoad | null;
};

export type StartPorts = CompressionPorts & {
  readonly disk: Pick<Disk, 'openForReading'>;
  readonly clock: LogClock;
  readonly log: Log;
  readonly progress: Progress;
  /** Null if there is no store. */
  readonly checkpoints: CheckpointStore | null;
};

/**
 * Returns the states on disk, the best first: the checkpoint, because it is read fastest and the
 * logs continue from it unless another server has used the directory; the snapshots, the newest
 * first; an empty tree. A checkpoint that cannot be opened is returned as skipped.
 *
 * @throws RecoveryError UNKNOWN_CHECKPOINT; the system's errors
 */
export async function startCandidates(
  files: DataFiles,
  checkpoints: CheckpointStore | null,
): Promise<{ readonly candidates: readonly StartCandidate[]; readonly skipped: SkippedFile[] }> {
  const candidates: StartCandidate[] = [];
  const skipped: SkippedFile[] = [];
  if (checkpoints !== null) {
    try {
      const record = await checkpoints.open();
      if (record !== null) candidates.push(checkpointCandidate(checkpoints, record));
    } catch (error) {
      if (error instanceof CheckpointsUnavailableError) {
        skipped.push(...unavailable(checkpoints, error));
      } else {
        if (!isDamage(error)) throw error;
        skipped.push({ path: checkpoints.path, zxid: null, kind: 'damaged', error });
      }
    }
  }
  for (const file of files.snapshots.toReversed()) {
    candidates.push({ kind: 'snapshot', zxid: file.zxid, path: file.path, file });
  }
  candidates.push({ kind: 'nothing', zxid: INT64_ZERO, path: null });
  return { candidates, skipped };
}

/**
 * Returns the checkpoint that cannot be opened as skipped; nothing if it is known that there is
 * none.
 */
function unavailable(
  store: CheckpointStore,
  cause: CheckpointsUnavailableError,
): readonly SkippedFile[] {
  const { stored } = cause;
  const error = unavailableCheckpoint(cause);
  const facts = { path: store.path, kind: 'unavailable', error } as const;
  if (stored === 'unknown') return [{ ...facts, zxid: null }];
  if (stored.meta === null) return [];
  try {
    return [{ ...facts, zxid: readMeta(store, stored.meta).zxid }];
  } catch (damage) {
    if (!isDamage(damage)) throw damage;
    return [{ ...facts, zxid: null }];
  }
}

/** Returns the error for a checkpoint that cannot be opened but may be intact. */
export function unavailableCheckpoint(cause: CheckpointsUnavailableError): RecoveryError {
  const { path, problem, remedy } = cause;
  return new RecoveryError({
    code: 'UNAVAILABLE_CHECKPOINT',
    file: path,
    problem: `the checkpoint cannot be opened: ${problem}`,
    remedy,
    cause,
  });
}

function checkpointCandidate(store: CheckpointStore, record: Buffer): StartCandidate {
  const meta = readMeta(store, record);
  return { kind: 'checkpoint', zxid: meta.zxid, path: store.path, store, meta, record };
}

/**
 * Loads a database from a candidate.
 *
 * @throws RecoveryError DAMAGED_CHECKPOINT or DAMAGED_SNAPSHOT; IncompleteSnapshotError; the
 *   system's errors
 */
export async function loadCandidate(
  candidate: StartCandidate,
  tree: DataTreeOptions,
  ports: StartPorts,
): Promise<StartState> {
  if (candidate.kind === 'nothing') {
    const database = new Database(tree);
    return { database, expectation: { from: 'at once' }, stored: null, snapshot: null };
  }
  const startMs = ports.clock.monotonicMs();
  const state = await (candidate.kind === 'checkpoint'
    ? loadCheckpointCandidate(candidate, tree, ports)
    : loadSnapshotCandidate(candidate.file, tree, ports));
  ports.log.info(
    {
      file: candidate.path,
      zxid: zxidToString(candidate.zxid),
      nodes: state.database.tree.nodeCount,
      sessions: state.database.sessions.size,
      ms: Math.round(ports.clock.monotonicMs() - startMs),
    },
    candidate.kind === 'checkpoint' ? 'loaded the checkpoint' : 'loaded a snapshot',
  );
  return state;
}

async function loadCheckpointCandidate(
  { store, meta, record }: StartCandidate & { readonly kind: 'checkpoint' },
  tree: DataTreeOptions,
  { progress }: StartPorts,
): Promise<StartState> {
  const { database, aclIds } = await loadCheckpoint(store, meta, tree, progress);
  const stored = { meta: record, aclIds };
  return { database, expectation: { from: 'at once' }, stored, snapshot: null };
}

async function loadSnapshotCandidate(
  { path, name }: ZxidFile,
  tree: DataTreeOptions,
  ports: StartPorts,
): Promise<StartState> {
  try {
    await refuseIncomplete(path, name, ports.disk);
    const database = new Database(tree, 'none');
    const snapshot = await loadSnapshotFile(database, path, ports, { logsFollow: true });
    return { database, expectation: expectationOf(snapshot), stored: null, snapshot };
  } catch (error) {
    if (error instanceof SnapshotError) throw damagedSnapshot(error);
    throw asDamage(error, { code: 'DAMAGED_SNAPSHOT', file: path, remedy: SNAPSHOT_REMEDY });
  }
}

/** A snapshot that was not written completely because of a crash. */
export class IncompleteSnapshotError extends RecoveryError {
  override readonly name: string = 'IncompleteSnapshotError';
}

async function refuseIncomplete(
  path: string,
  name: string,
  disk: Pick<Disk, 'openForReading'>,
): Promise<void> {
  const compression = parseSnapshotFileName(name)?.compression ?? 'none';
  if (await withOpenFile(disk, path, (file) => looksLikeSnapshot(file, compression))) return;
  throw new IncompleteSnapshotError({
    code: 'DAMAGED_SNAPSHOT',
    file: path,
    problem: 'the snapshot was not written completely',
    remedy: 'restore the newest log files; or, if they are lost, move it out of the directory',
  });
}

function expectationOf({ digest }: SnapshotLoad): DigestExpectation {
  switch (digest.kind) {
    case 'equal':
      return { from: 'at once' };
    case 'different':
      return { from: 'next txn', zxid: digest.recorded.zxid };
    case 'later':
      return { from: 'zxid', zxid: digest.recorded.zxid, digest: digest.recorded.value };
    case 'none':
      return { from: 'first match' };
  }
}

function damagedSnapshot(error: SnapshotError): RecoveryError {
  return new RecoveryError({
    code: 'DAMAGED_SNAPSHOT',
    file: error.file,
    offset: error.offset,
    problem: `the snapshot is damaged: ${error.problem}`,
    remedy: SNAPSHOT_REMEDY,
    mayBeIntact: error.code === 'LATER_VERSION',
    cause: error,
  });
}

/** Returns whether an error concerns only a state, and not the logs that continue from it. */
export function isDamage(error: unknown): error is RecoveryError {
  const codes: RecoveryErrorCode[] = [
    'DAMAGED_CHECKPOINT',
    'DAMAGED_SNAPSHOT',
    'SNAPSHOT_AHEAD_OF_LOGS',
  ];
  return error instanceof RecoveryError && codes.includes(error.code);
}
