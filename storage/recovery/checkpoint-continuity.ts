import type { Int64 } from 'jute-ts';
import { viewOf } from '../../lib/view-of.ts';
import { compareInt64, equalInt64 } from '../../protocol/int64.ts';
import { isSuccessor, mayFollow, zxidToString } from '../../protocol/zxid.ts';
import type { CheckpointMeta } from '../checkpoint/checkpoint-codec.ts';
import type { DataDirectories } from '../files/data-directories.ts';
import type { LogReplay } from '../log/log-replay.ts';
import { TXN_TIME_OFFSET } from '../log/txn-log-format.ts';
import { METADATA } from '../metadata/metadata-names.ts';
import type { CheckpointStore } from '../ports.ts';
import { RecoveryError } from '../recovery-error.ts';
import { longAt } from '../txn/long-view.ts';
import { digestAfter } from '../txn/txn-scanner.ts';

/**
 * Checks that the log continues from the checkpoint: it contains the checkpoint's last transaction,
 * or begins with the next one. The log of a transaction is on disk before its checkpoint, and a
 * purge removes only logs before the checkpoint. So in any other case files are missing or belong
 * to another history, and the transactions after the checkpoint would be lost.
 *
 * If there is a snapshot of the same zxid, no log before it is needed, because a learner receives
 * its history as a snapshot. The next transaction may then be of a later epoch.
 *
 * @param isTrusted whether the operator has confirmed with the file `use-checkpoint` that the logs
 *   are lost. The files alone do not distinguish that from a restore of older ones.
 * @param hasSnapshot whether the newest snapshot has the checkpoint's zxid.
 * @throws RecoveryError CHECKPOINT_MISMATCH
 */
export function checkContinuity(
  store: CheckpointStore,
  { zxid }: CheckpointMeta,
  replay: LogReplay,
  {
    isTrusted,
    hasSnapshot,
    logDir,
    snapDir,
  }: { readonly isTrusted: boolean; readonly hasSnapshot: boolean } & DataDirectories,
): void {
  const { firstReadZxid, lastReadZxid } = replay;
  if (replay.hasPassedLast || (firstReadZxid !== null && isSuccessor(zxid, firstReadZxid))) return;
  if (hasSnapshot && firstReadZxid !== null && mayFollow(zxid, firstReadZxid)) return;
  const ends = compareInt64(lastReadZxid, zxid) < 0;
  if (ends && (isTrusted || hasSnapshot)) return;
  if (!ends) {
    throw checkpointMismatch(
      store,
      `the checkpoint ends at zxid ${zxidToString(zxid)}, which the logs in ${logDir} do not contain, although they continue to ${zxidToString(lastReadZxid)}: they have another history`,
    );
  }
  const end = firstReadZxid === null ? 'are empty' : `end at zxid ${zxidToString(lastReadZxid)}`;
  throw checkpointMismatch(
    store,
    `the checkpoint ends at zxid ${zxidToString(zxid)}, but the logs in ${logDir} ${end}: files are missing`,
    `mount the disk of the logs, correct dataLogDir, or restore the newest log files; if they are lost or were truncated, keep all writes up to the checkpoint: create the file ${snapDir}/${METADATA.snapDir.useCheckpoint}`,
  );
}

/**
 * Compares a checkpoint with the entry that the log has for its last transaction.
 *
 * @throws RecoveryError CHECKPOINT_MISMATCH
 */
export function compareLastTxn(store: CheckpointStore, meta: CheckpointMeta, txn: Buffer): void {
  const compare = (what: string, own: Int64 | null, logged: Int64 | null): void => {
    if (own === null || logged === null || equalInt64(own, logged)) return;
    throw otherHistory(
      store,
      `at zxid ${zxidToString(meta.zxid)} the ${what} of the checkpoint is ${zxidToString(own)}, but that of the log is ${zxidToString(logged)}`,
    );
  };
  compare('digest', meta.digest, digestAfter(txn));
  compare('timestamp', meta.time ?? null, longAt(viewOf(txn), TXN_TIME_OFFSET));
}

/** Returns the error for a checkpoint that the snapshots and logs contradict. */
export function checkpointMismatch(
  { path }: CheckpointStore,
  problem: string,
  first: string = 'restore the logs that belong to it',
): RecoveryError {
  const remedy = `${first}; if you have restored or removed snapshots and logs on purpose, remove the directory ${path}, which still has the previous data, and any file ${METADATA.snapDir.committed} beside it`;
  return new RecoveryError({ code: 'CHECKPOINT_MISMATCH', file: path, problem, remedy });
}

/** Returns the error for intact files of two histories, as after a change of a directory. */
export function otherHistory(store: CheckpointStore, problem: string): RecoveryError {
  const { code, file, remedy } = checkpointMismatch(store, problem);
  return new RecoveryError({ code, file, problem, remedy, mayBeIntact: true });
}
