import type { Int64 } from 'jute-ts';
import { viewOf } from '../../lib/view-of.ts';
import { compareInt64, equalInt64 } from '../../protocol/int64.ts';
import { ZOOKEEPER_PATH } from '../../protocol/path.ts';
import { isSuccessor, mayFollow, zxidToString } from '../../protocol/zxid.ts';
import type { CheckpointMeta } from '../checkpoint/checkpoint-codec.ts';
import type { Database } from '../database.ts';
import { isLostContent } from '../disk/disk-full.ts';
import { readAt } from '../disk/read-file.ts';
import type { DataDirectories, DataFiles, ZxidFile } from '../files/data-directories.ts';
import type { LogReplay } from '../log/log-replay.ts';
import { TXN_TIME_OFFSET } from '../log/txn-log-format.ts';
import { METADATA } from '../metadata/metadata-names.ts';
import type { CheckpointStore, Chunks, ReadableFile } from '../ports.ts';
import { RecoveryError } from '../recovery-error.ts';
import { SnapshotError } from '../snapshot/snapshot-error.ts';
import { parseSnapshotFileName, SEAL_BYTES } from '../snapshot/snapshot-format.ts';
import { SnapshotReader } from '../snapshot/snapshot-reader.ts';
import { decompressed, fileChunks } from '../snapshot/snapshot-stream.ts';
import type { DataTree } from '../tree/data-tree.ts';
import { dataOf, PersistedOffset, pathOf, type SnapshotNode } from '../tree/node-record.ts';
import { longAt } from '../txn/long-view.ts';
import { DIGEST_VERSION } from '../txn/txn-codec.ts';
import { digestAfter } from '../txn/txn-scanner.ts';
import type { StartCandidate, StartPorts } from './starting-point.ts';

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
function otherHistory(store: CheckpointStore, problem: string): RecoveryError {
  const { code, file, remedy } = checkpointMismatch(store, problem);
  return new RecoveryError({ code, file, problem, remedy, mayBeIntact: true });
}

/** Sizes of the last two sections of a snapshot, with their seals. */
const DIGEST_BYTES = 20 + SEAL_BYTES;
const LAST_ZXID_BYTES = 8 + SEAL_BYTES;

/** Checks that no snapshot of the checkpoint's zxid contradicts it. */
export async function checkSameState(
  { zxid, store }: StartCandidate & { readonly kind: 'checkpoint' },
  database: Database,
  { snapshots, logs }: DataFiles,
  ports: StartPorts,
): Promise<void> {
  const same = snapshots.findLast((file) => equalInt64(file.zxid, zxid));
  if (same === undefined || !(await hasOtherState(same, database, logs, ports))) return;
  throw otherHistory(store, `${same.path} has the same zxid, but other znodes`);
}

/**
 * Returns whether a snapshot has other znodes than a database of the same zxid. Reads the whole
 * file only if its digest differs, or if neither a digest nor a log can decide. A damaged snapshot
 * proves nothing.
 *
 * @throws the disk's errors
 */
async function hasOtherState(
  { path, name, zxid }: ZxidFile,
  database: Database,
  logs: readonly ZxidFile[],
  { disk, gzip }: StartPorts,
): Promise<boolean> {
  const compression = parseSnapshotFileName(name)?.compression ?? 'none';
  let file: ReadableFile | undefined;
  try {
    file = await disk.openForReading(path);
    const isEqual = compression === 'none' ? await hasDigestOf(database, file) : null;
    if (isEqual ?? logs.some((log) => compareInt64(log.zxid, zxid) <= 0)) return false;
    const chunks = decompressed(fileChunks(file), compression, { gzip, file: path });
    return !(await hasNodesOf(database.tree, chunks, path));
  } catch (error) {
    if (error instanceof SnapshotError || isLostContent(error)) return false;
    throw error;
  } finally {
    await file?.close();
  }
}

/** Returns null if one of the two has no digest for this zxid. */
async function hasDigestOf(
  { tree, lastTxnZxid }: Database,
  file: ReadableFile,
): Promise<boolean | null> {
  const tailBytes = DIGEST_BYTES + LAST_ZXID_BYTES;
  if (!tree.digestEnabled || file.bytes < tailBytes) return null;
  const view = viewOf(await readAt(file, file.bytes - tailBytes, tailBytes));
  const at = [0, LAST_ZXID_BYTES].find(
    (it) => equalInt64(longAt(view, it), lastTxnZxid) && view.getInt32(it + 8) === DIGEST_VERSION,
  );
  return at === undefined ? null : tree.hasDigest(longAt(view, at + 12));
}

async function hasNodesOf(tree: DataTree, chunks: Chunks, file: string): Promise<boolean> {
  let count = 0;
  let isSame = true;
  const node = (each: SnapshotNode): void => {
    const path = pathOf(each);
    // Servers change these without a transaction.
    if (path.startsWith(`${ZOOKEEPER_PATH}/`)) return;
    count++;
    isSame &&= hasNode(tree, path || '/', each);
  };
  const reader = new SnapshotReader({ node }, { file, allowUnknownAcls: true });
  for await (const chunk of chunks) reader.push(chunk);
  reader.end();
  const system = tree.find(ZOOKEEPER_PATH);
  // `nodeCount` has the root twice, as in Apache's server.
  return isSame && count === tree.nodeCount - 1 - (system < 0 ? 0 : tree.descendantCount(system));
}

function hasNode(tree: DataTree, path: string, other: SnapshotNode): boolean {
  const node = tree.find(path);
  if (node < 0) return false;
  const { stat, statAt } = other;
  const [data, otherData] = [tree.data(node), dataOf(other)];
  return (
    equalInt64(tree.mtime(node), longAt(stat, statAt + PersistedOffset.MTIME)) &&
    equalInt64(tree.pzxid(node), longAt(stat, statAt + PersistedOffset.PZXID)) &&
    tree.aversion(node) === stat.getInt32(statAt + PersistedOffset.AVERSION) &&
    (data === null || otherData === null ? data === otherData : data.equals(otherData))
  );
}
