import type { Int64 } from 'jute-ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { zxidToString } from '../../protocol/zxid.ts';
import { CheckpointsUnavailableError } from '../checkpoints-unavailable-error.ts';
import type { Database } from '../database.ts';
import { type DataDirectories, type DataFiles, findDataFiles } from '../files/data-directories.ts';
import { namesIn } from '../files/newest-data.ts';
import { LogReplay, type LogReplayOptions, type Seam } from '../log/log-replay.ts';
import { isBetween } from '../log/log-search.ts';
import { METADATA } from '../metadata/metadata-names.ts';
import type { Disk, Garbage } from '../ports.ts';
import { RecoveryError } from '../recovery-error.ts';
import type { DataTree, DataTreeOptions } from '../tree/data-tree.ts';
import { hasLostAcls, logLostAcls } from '../tree/lost-acls.ts';
import { PersistedOffset, pathOf } from '../tree/node-record.ts';
import { longAt } from '../txn/long-view.ts';
import {
  checkContinuity,
  checkpointMismatch,
  checkSameState,
  compareLastTxn,
} from './checkpoint-continuity.ts';
import { DatabaseReplayer } from './database-replayer.ts';
import { checkSeam, type EpochBases, readEpochBases } from './epoch-bases.ts';
import { outvotedError } from './outvoted.ts';
import {
  IncompleteSnapshotError,
  isDamage,
  loadCandidate,
  type SkippedFile,
  type StartCandidate,
  type StartPorts,
  type StartState,
  startCandidates,
  unavailableCheckpoint,
} from './starting-point.ts';

/** From this size on, loading a checkpoint takes longer than reading the logs after it twice. */
const LARGE_TREE_NODES = 100_000;

/** Memory that the replay may free before it is collected, in bytes. */
const GARBAGE_BYTES = 16 << 20;

export type LoadOptions = {
  readonly directories: DataDirectories;
  readonly tree: DataTreeOptions;
  /**
   * Whether logs may begin with any transaction without a snapshot before them
   * (`snapshot.trust.empty`).
   */
  readonly trustEmptySnapshot: boolean;
  /**
   * Last zxid to apply; null for all. The zxid of the loaded database shows whether it was reached.
   */
  readonly upTo: Int64 | null;
};

export type LoadPorts = StartPorts & {
  readonly disk: Disk;
  /** Collects what loading leaves behind. By default that is left to V8. */
  readonly memory?: Garbage | null;
};

export type LoadedDatabase = {
  readonly database: Database;
  /** The state that the load began with, and the database that was made from it. */
  readonly start: StartCandidate;
  readonly state: StartState;
  /** Time to read that state, in ms. */
  readonly loadMs: number;
  /** Better states that could not be used. */
  readonly skipped: readonly SkippedFile[];
  readonly files: DataFiles;
  /** The replay of the logs after that state. */
  readonly replay: LogReplay;
  /** Number of transactions after which the tree's digest differed from the one on disk. */
  readonly digestMismatchCount: number;
  /** Whether the tree has the last digest of the replayed transactions. */
  readonly hasLoggedDigest: boolean;
};

/**
 * Loads the database of a data directory. Changes nothing on disk.
 *
 * Starts with the best state on disk and replays the logs after it. If a state is damaged, an older
 * one is used instead (an older snapshot, or an empty tree), but only if the logs lead from there,
 * without a gap, to the zxid of the damaged one. So either all acknowledged transactions are
 * loaded, or the load fails.
 *
 * The checkpoint is a cache. If snapshots and logs contradict it, a snapshot that is not older
 * replaces it. Without one the load fails, because the checkpoint may be the only copy.
 *
 * If a snapshot and the logs lack the ACL of a znode, the state before it is tried, too. Unless
 * that leads to all ACLs, the snapshot is used, and the znode has `UNRESOLVED_ACL`.
 *
 * @throws RecoveryError; the disk's errors
 */
export async function loadDatabase(
  options: LoadOptions,
  ports: LoadPorts,
): Promise<LoadedDatabase> {
  const outvoted = await outvotedError(options.directories, ports.disk);
  if (outvoted !== null) throw outvoted;
  try {
    return await loadBest({ ...options, acceptsLostAcls: false }, ports);
  } catch (error) {
    if (!(error instanceof LostAclError)) throw error;
  }
  ports.memory?.collectGarbage('always');
  return loadBest({ ...options, acceptsLostAcls: true }, ports);
}

type Attempt = LoadOptions & { readonly acceptsLostAcls: boolean };

/** A snapshot and the logs after it are complete, except for the ACL of a znode. */
class LostAclError extends RecoveryError {}

async function loadBest(options: Attempt, ports: LoadPorts): Promise<LoadedDatabase> {
  const files = await findDataFiles(options.directories, ports.disk);
  const bases = await readEpochBases(options.directories.snapDir, ports.disk);
  const found = await startCandidates(files, ports.checkpoints);
  const skipped = [...found.skipped];
  const { upTo } = options;
  const candidates = found.candidates.filter(
    ({ zxid }) => upTo === null || compareInt64(zxid, upTo) <= 0,
  );
  if (upTo === null && skipped.length === 0) await checkLogsFirst(candidates, files, ports);
  for (const start of candidates) {
    // An earlier attempt may have left most of a tree.
    if (skipped.length > 0) ports.memory?.collectGarbage('always');
    try {
      const loaded = await loadFrom(start, { ...options, files, bases, skipped }, ports);
      warn(skipped, start, ports);
      logLostAcls(loaded.database.tree, ports.log);
      return loaded;
    } catch (error) {
      const lostAcl = skipped.find((it) => it.error instanceof LostAclError);
      if (lostAcl !== undefined) throw lostAcl.error;
      const kind = skipReason(error, start, candidates);
      if (kind === null) throw skipped.length === 0 ? error : refusal(skipped, start, error);
      skipped.push({
        path: start.path ?? '',
        zxid: start.zxid,
        kind,
        error:
          error instanceof CheckpointsUnavailableError
            ? unavailableCheckpoint(error)
            : (error as RecoveryError),
      });
    }
  }
  throw refusal(skipped, null, null);
}

/**
 * Refuses a damaged log that every candidate needs, before a large checkpoint is loaded for
 * nothing. A member can then begin its repair at once.
 */
async function checkLogsFirst(
  candidates: readonly StartCandidate[],
  { logs }: DataFiles,
  ports: LoadPorts,
): Promise<void> {
  const [best, next] = candidates;
  if (best?.kind !== 'checkpoint' || best.meta.nodeCount < LARGE_TREE_NODES) return;
  const afterZxid = next && compareInt64(next.zxid, best.zxid) > 0 ? next.zxid : best.zxid;
  const options = { logs, afterZxid, mayBeginWith: 'anything' } as const;
  await new LogReplay(options, { ...ports, log: { warn() {} } }, () => {}).run().catch((error) => {
    // Other errors depend on the candidate.
    if (error instanceof RecoveryError && error.code === 'DAMAGED_LOG') throw error;
  });
}

type LoadContext = Attempt & {
  readonly files: DataFiles;
  readonly bases: EpochBases;
  readonly skipped: readonly SkippedFile[];
};

async function loadFrom(
  start: StartCandidate,
  context: LoadContext,
  ports: LoadPorts,
): Promise<LoadedDatabase> {
  const { files, skipped, directories } = context;
  const startMs = ports.clock.monotonicMs();
  const state = await loadCandidate(start, context.tree, ports);
  const loadMs = ports.clock.monotonicMs() - startMs;
  const { database } = state;
  if (start.kind === 'checkpoint') {
    await checkSameState(start, database, files, ports);
    database.differsFromLog = start.meta.digest === null && database.tree.digestEnabled;
  }
  const replayer = new DatabaseReplayer(database, state.expectation, ports.log);
  const garbage = ports.memory?.garbage;
  const options = replayOptions(start, context);
  const onSeam = (seam: Seam): void => {
    if (checkSeam(seam, context.bases, database.hasZnodes) || !seam.beginsFile) return;
    if (options.mayBeginWith === 'anything' && replay.txnCount === 0) return;
    replayer.requireNextDigest(() => missingAt(seam));
  };
  const replay: LogReplay = new LogReplay({ ...options, onSeam }, ports, (txn) => {
    const { freedBytes } = database.tree;
    replayer.apply(txn);
    garbage?.onProcessed(database.tree.freedBytes - freedBytes, GARBAGE_BYTES, 'always');
  });
  if (start.kind === 'checkpoint') {
    const problem = `the logs after zxid ${zxidToString(start.zxid)} have other digests than the checkpoint leads to`;
    replayer.requireNextDigest(() =>
      replay.hasPassedLast ? null : checkpointMismatch(start.store, problem),
    );
  }
  await replay.run();
  replayer.end();
  if (start.kind === 'checkpoint') {
    const isTrusted = (await namesIn(directories.snapDir, ports.disk)).includes(
      METADATA.snapDir.useCheckpoint,
    );
    // Only the newest snapshot is certain to have what removed logs had: no digest shows sessions.
    const hasSnapshot = files.snapshots.slice(-1).some(({ zxid }) => equalInt64(zxid, start.zxid));
    checkContinuity(start.store, start.meta, replay, { isTrusted, hasSnapshot, ...directories });
    checkNotOutdated(start, replay, context);
  }
  checkWhole(start, state, replay);
  if (context.upTo !== null) checkNoLaterNodes(start, state, replay);
  checkNothingLost(skipped, replay);
  if (!context.acceptsLostAcls) checkAcls(start, state);
  return {
    database,
    start,
    state,
    loadMs,
    skipped,
    files,
    replay,
    digestMismatchCount: replayer.mismatchCount,
    hasLoggedDigest:
      replayer.loggedDigest !== null && database.tree.hasDigest(replayer.loggedDigest),
  };
}

function replayOptions(start: StartCandidate, context: LoadContext): LogReplayOptions {
  const { files, skipped, trustEmptySnapshot, upTo } = context;
  const common = {
    logs: files.logs,
    afterZxid: start.zxid,
    upTo,
    mayEpochFollow: (last: Int64, next: Int64) => isGapEmpty(skipped, last, next),
  };
  if (start.kind === 'checkpoint') {
    const { store, meta } = start;
    const onLastPassed = (txn: Buffer): void => compareLastTxn(store, meta, txn);
    // A snapshot between two epochs can have transactions that no log has.
    const mayEpochFollow = (last: Int64, next: Int64): boolean =>
      !files.snapshots.some(({ zxid }) => isBetween(zxid, last, next));
    return { ...common, mayBeginWith: 'the next txn', onLastPassed, mayEpochFollow };
  }
  if (compareInt64(start.zxid, INT64_ZERO) > 0) return { ...common, mayBeginWith: 'the next txn' };
  // Members of an ensemble write snapshot.0, an empty tree, before their first transaction.
  if (start.kind === 'snapshot') return { ...common, mayBeginWith: 'the first txn of an epoch' };
  // If there was a state before, `snapshot.trust.empty` does not apply.
  const isTrusted = trustEmptySnapshot && start.kind === 'nothing' && skipped.length === 0;
  return { ...common, mayBeginWith: isTrusted ? 'anything' : 'the first txn' };
}

/**
 * Returns whether no transaction can be missing between the end of one epoch and the beginning of
 * the next. The logs alone do not show this. A skipped state whose zxid is between the two, or
 * unknown, may contain transactions that were never in a log, because a learner can receive them in
 * a snapshot.
 */
function isGapEmpty(skipped: readonly SkippedFile[], last: Int64, next: Int64): boolean {
  return skipped.every(
    ({ kind, zxid }) =>
      (kind !== 'damaged' && kind !== 'unavailable') ||
      (zxid !== null && !isBetween(zxid, last, next)),
  );
}

function missingAt({ file, last, next }: Seam): RecoveryError {
  return new RecoveryError({
    code: 'MISSING_TXNS',
    file,
    problem: `txns are missing between zxid ${zxidToString(last)} and ${zxidToString(next)}: the digest in this log is that of another tree`,
    remedy:
      'restore the log files before it, or a later snapshot; or, to accept the loss, start with digest.enabled=false',
  });
}

/** Checks that the loaded database contains everything that was in the skipped states. */
function checkNothingLost(skipped: readonly SkippedFile[], replay: LogReplay): void {
  for (const { path, zxid, kind, error } of skipped) {
    // If the zxid of a state is unknown, its last transaction is in the logs, because they are
    // written first.
    const isThere =
      zxid === null
        ? compareInt64(replay.lastReadZxid, replay.lastZxid) >= 0
        : compareInt64(replay.lastZxid, zxid) >= 0;
    if (isThere) continue;
    const last = zxidToString(replay.lastZxid);
    throw new RecoveryError({
      code: 'MISSING_TXNS',
      file: path,
      problem: `it cannot be used, and the other files end at zxid ${last}, before it`,
      remedy:
        kind === 'unavailable'
          ? `make the checkpoint readable (${error.problem}): ${error.remedy}`
          : 'restore the newest log files',
    });
  }
}

/**
 * Checks that no other server, for example Apache's, has continued from another state than this
 * checkpoint.
 */
function checkNotOutdated(
  start: StartCandidate & { readonly kind: 'checkpoint' },
  replay: LogReplay,
  { files, upTo }: LoadContext,
): void {
  const newest = files.snapshots.findLast(
    ({ zxid }) => upTo === null || compareInt64(zxid, upTo) <= 0,
  );
  if (newest === undefined || compareInt64(replay.lastZxid, newest.zxid) >= 0) return;
  throw new RecoveryError({
    code: 'CHECKPOINT_MISMATCH',
    file: start.path,
    problem: `checkpoint and logs end at zxid ${zxidToString(replay.lastZxid)}, but ${newest.path} has a later one`,
    remedy: 'check whether log files are missing',
  });
}

/** Checks that the logs complete the transactions of which a snapshot contains parts. */
function checkWhole(
  start: StartCandidate,
  { snapshot, database }: StartState,
  replay: LogReplay,
): void {
  if (start.kind !== 'snapshot' || snapshot === null) return;
  const facts = { code: 'SNAPSHOT_AHEAD_OF_LOGS', file: start.path } as const;
  const remedy =
    'restore the newest log files; or, if they are lost, move the snapshot away, provided that there is an older one with all logs after it';
  const { digest } = snapshot.facts;
  if (digest !== null && compareInt64(replay.lastZxid, digest.zxid) < 0) {
    throw new RecoveryError({
      ...facts,
      problem: `the snapshot contains parts of txns up to ${zxidToString(digest.zxid)}, but the logs end at ${zxidToString(replay.lastZxid)}`,
      remedy,
    });
  }
  if (snapshot.digest.kind !== 'none' || !snapshot.lacksAcls || !hasLostAcls(database.tree)) return;
  // Without a digest, only the znodes show whether the ACL is in a log that is missing.
  const ahead = findLaterNode(database.tree, replay.lastZxid);
  if (ahead === null) return;
  throw new RecoveryError({
    ...facts,
    problem: `the snapshot lacks an ACL, and ${JSON.stringify(ahead.path)} was changed by ${zxidToString(ahead.zxid)}, but the logs end at ${zxidToString(replay.lastZxid)}`,
    remedy,
  });
}

function checkAcls(start: StartCandidate, { snapshot, database }: StartState): void {
  if (start.kind !== 'snapshot' || !snapshot?.lacksAcls || !hasLostAcls(database.tree)) return;
  throw new LostAclError({
    code: 'DAMAGED_SNAPSHOT',
    file: start.path,
    problem: 'the ACL of a znode is neither in the snapshot nor in the logs after it',
    remedy: 'restore an older snapshot, with all logs after it',
  });
}

/**
 * Checks that the tree contains no parts of transactions after the end of the replay, if the replay
 * ends before the logs do. A snapshot without a digest does not record up to which zxid it may
 * contain them, and one with a digest can be a transaction ahead of that. Most transactions leave
 * their zxid in a node.
 */
function checkNoLaterNodes(
  start: StartCandidate,
  { snapshot, database }: StartState,
  replay: LogReplay,
): void {
  if (start.kind !== 'snapshot' || snapshot === null) return;
  const { digest } = snapshot.facts;
  if (digest !== null && compareInt64(replay.lastZxid, digest.zxid) > 0) return;
  if (digest !== null && database.tree.hasDigest(digest.value)) return;
  const ahead = findLaterNode(database.tree, replay.lastZxid);
  if (ahead === null) return;
  throw new RecoveryError({
    code: 'SNAPSHOT_AHEAD_OF_LOGS',
    file: start.path,
    problem: `the snapshot contains parts of later txns: ${JSON.stringify(ahead.path)} was changed by ${zxidToString(ahead.zxid)}, but only txns up to ${zxidToString(replay.lastZxid)} were requested`,
    remedy: 'request that zxid or a later one; or use an older snapshot, with all logs after it',
  });
}

/**
 * Returns why a candidate is skipped in favour of the next one. Null if the next one would not
 * help, or would hide a loss of data.
 */
function skipReason(
  error: unknown,
  start: StartCandidate,
  candidates: readonly StartCandidate[],
): SkippedFile['kind'] | null {
  if (error instanceof IncompleteSnapshotError) return 'incomplete';
  if (isDamage(error)) return error.file === start.path ? 'damaged' : null;
  if (error instanceof CheckpointsUnavailableError) return 'unavailable';
  if (start.kind !== 'checkpoint' || !(error instanceof RecoveryError)) return null;
  if (error.code !== 'CHECKPOINT_MISMATCH' && error.code !== 'MISSING_TXNS') return null;
  const hasReplacement = candidates.some(
    ({ kind, zxid }) => kind === 'snapshot' && compareInt64(zxid, start.zxid) >= 0,
  );
  return hasReplacement ? 'outdated' : null;
}

/**
 * Returns the error if no state can be used: the problem of the best state, and why each of the
 * others cannot replace it.
 */
function refusal(
  skipped: readonly SkippedFile[],
  last: StartCandidate | null,
  error: unknown,
): unknown {
  if (error !== null && !(error instanceof RecoveryError)) return error;
  const [best, ...others] = skipped;
  if (best === undefined) return error;
  const reasons = others.map((it) => `${it.path}: ${it.error.problem}`);
  if (error !== null && error !== best.error && last !== null) {
    const name = last.path ?? 'only the logs';
    reasons.push(`${name}: ${error.file}: ${error.problem}`);
  }
  if (reasons.length === 0) return best.error;
  return new RecoveryError({
    code: best.error.code,
    file: best.error.file,
    offset: best.error.offset,
    problem: `${best.error.problem}, and no other state can replace it (${reasons.join('; ')})`,
    remedy:
      best.kind === 'unavailable'
        ? `${best.error.remedy}; or, if the snapshots and logs are the data that you want, move the checkpoint away`
        : best.error.remedy,
    cause: error ?? best.error,
    mayBeIntact: error?.isRepairable === false || skipped.some((it) => !it.error.isRepairable),
  });
}

function warn(skipped: readonly SkippedFile[], start: StartCandidate, { log }: LoadPorts): void {
  const instead = start.path ?? 'all logs, from the first txn';
  for (const { kind, error } of skipped) {
    // Without the remedy, which is needed only if no other state can be used.
    const fields = { error: `${error.place}: ${error.problem}`, instead };
    if (kind === 'damaged') {
      log.error(
        fields,
        'a snapshot or checkpoint is damaged; no data is lost, because other files contain it',
      );
    } else if (kind === 'incomplete') {
      log.warn(fields, 'ignoring a snapshot that was not written completely; it is not needed');
    } else if (kind === 'unavailable') {
      // The component that makes the next checkpoint logs the reason.
      log.info(
        { instead },
        'cannot open the checkpoint; no data is lost, because other files contain it',
      );
    } else {
      log.warn(
        fields,
        'the checkpoint is outdated: the logs do not prove that they continue it, as after a run of another server or a change by hand',
      );
    }
  }
}

/**
 * A node that was created or changed, or whose children were changed, by a transaction above some
 * zxid.
 */
type LaterNode = { readonly path: string; readonly zxid: Int64 };

/**
 * Returns the node with the highest zxid above `zxid`; null if there is none. Visits every node.
 */
function findLaterNode(tree: DataTree, zxid: Int64): LaterNode | null {
  let latest: LaterNode | null = null;
  tree.forEachNode((image) => {
    const { stat, statAt } = image;
    for (const offset of [0, PersistedOffset.MZXID, PersistedOffset.PZXID]) {
      const found = longAt(stat, statAt + offset);
      if (compareInt64(found, latest?.zxid ?? zxid) <= 0) continue;
      latest = { path: pathOf(image) || '/', zxid: found };
    }
  });
  return latest;
}
