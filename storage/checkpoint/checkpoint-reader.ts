import { equalInt64, int64Key } from '../../protocol/int64.ts';
import { zxidToString } from '../../protocol/zxid.ts';
import { Database } from '../database.ts';
import {
  type CheckpointStore,
  CheckpointTable,
  type Progress,
  SILENT_PROGRESS,
  type VisitRecord,
} from '../ports.ts';
import { RecoveryError } from '../recovery-error.ts';
import type { DataTreeOptions } from '../tree/data-tree.ts';
import { LoadRefusal } from '../tree/tree-loader.ts';
import {
  type CheckpointMeta,
  DamagedRecordError,
  decodeAcl,
  decodeMeta,
  decodeSession,
  NodeRecord,
  UnknownVersionError,
} from './checkpoint-codec.ts';

/** A database that was loaded from a checkpoint. */
export type LoadedCheckpoint = {
  readonly database: Database;
  /** ACL ids that have a record in the store. */
  readonly aclIds: ReadonlySet<number>;
};

/**
 * Reads `meta`, the record that describes the whole checkpoint.
 *
 * @throws RecoveryError
 */
export function readMeta(store: CheckpointStore, record: Buffer): CheckpointMeta {
  try {
    return decodeMeta(record);
  } catch (error) {
    throw toRecoveryError(store, error);
  }
}

/**
 * Loads the database from the checkpoint in an open store, and compares counts and digest with the
 * meta record.
 *
 * @throws RecoveryError DAMAGED_CHECKPOINT; errors of the store
 */
export async function loadCheckpoint(
  store: CheckpointStore,
  meta: CheckpointMeta,
  options: DataTreeOptions,
  progress: Progress = SILENT_PROGRESS,
): Promise<LoadedCheckpoint> {
  const database = new Database(options, 'none');
  const loader = database.tree.beginLoad();
  const digests = { hasDigests: meta.digest !== null };
  const aclIds = new Set<number>();
  const record = new NodeRecord();
  let nodeBytes = 0;
  progress.begin('reading the checkpoint', null);
  try {
    await store.read(CheckpointTable.ACLS, (_hi, id, bytes, start, end) => {
      aclIds.add(id);
      loader.restoreAcl(id, decodeAcl(id, bytes.subarray(start, end)));
    });
    await store.read(CheckpointTable.SESSIONS, (hi, lo, bytes, start, end) => {
      const id = { hi, lo };
      const timeoutMs = decodeSession(id, bytes.subarray(start, end));
      database.sessions.set(int64Key(id), { id, timeoutMs });
    });
    const visitNode: VisitRecord = (hi, lo, bytes, start, end, isIntact) => {
      record.show(hi, lo, bytes, start, end, isIntact);
      const slot = loader.restore(record, digests);
      if (slot < 0) throw refused(record, slot);
      nodeBytes += end - start;
      progress.advance(nodeBytes);
    };
    await store.read(CheckpointTable.NODES, visitNode, (memory) => loader.keepMemory(memory));
    const { lastNodeId } = meta;
    if (record.nodeId > lastNodeId) {
      throw new DamagedRecordError(
        `the id of node ${record.nodeId} is above the highest one, ${lastNodeId}`,
      );
    }
    const doubled = loader.finishRestored(lastNodeId);
    if (doubled !== null) throw new DamagedRecordError(`${JSON.stringify(doubled)} occurs twice`);
  } catch (error) {
    throw toRecoveryError(store, error);
  } finally {
    progress.end();
  }
  checkWhole(store.path, meta, database);
  database.lastProcessedZxid = meta.zxid;
  return { database, aclIds };
}

/** The record is undamaged, but its parent is not in the tree. */
function refused({ nodeId, aclKey }: NodeRecord, refusal: number): DamagedRecordError {
  const problems: Readonly<Record<number, string>> = {
    [LoadRefusal.OUT_OF_ORDER]: 'is out of order',
    [LoadRefusal.UNKNOWN_ACL]: `has ACL ${aclKey}, which does not exist`,
    [LoadRefusal.SECOND_ROOT]: 'is a second root',
    [LoadRefusal.NOT_A_PATH]: 'has no path',
  };
  return new DamagedRecordError(`node ${nodeId} ${problems[refusal] ?? 'has no parent'}`);
}

/** Each record is undamaged; these comparisons show whether records are missing. */
function checkWhole(path: string, meta: CheckpointMeta, { tree, sessions }: Database): void {
  // The root counts twice, because it has two names.
  const nodeCount = tree.nodeCount - 1;
  if (nodeCount !== meta.nodeCount) {
    throw damagedCheckpoint(path, `it has ${nodeCount} nodes instead of ${meta.nodeCount}`);
  }
  if (sessions.size !== meta.sessionCount) {
    const problem = `it has ${sessions.size} sessions instead of ${meta.sessionCount}`;
    throw damagedCheckpoint(path, problem);
  }
  if (!tree.digestEnabled || meta.digest === null || equalInt64(meta.digest, tree.digest)) return;
  const [expected, found] = [zxidToString(meta.digest), zxidToString(tree.digest)];
  throw damagedCheckpoint(path, `the digest of its tree is ${found} instead of ${expected}`);
}

function toRecoveryError(store: CheckpointStore, error: unknown): unknown {
  if (error instanceof DamagedRecordError)
    return damagedCheckpoint(store.path, error.message, error);
  if (!(error instanceof UnknownVersionError)) return error;
  return new RecoveryError({
    code: 'UNKNOWN_CHECKPOINT',
    file: store.path,
    problem: error.message,
    remedy: 'start the version of the server that wrote it',
    cause: error,
  });
}

/** Creates the error of a damaged checkpoint. */
export function damagedCheckpoint(path: string, problem: string, cause?: unknown): RecoveryError {
  return new RecoveryError({
    code: 'DAMAGED_CHECKPOINT',
    file: path,
    problem: `the checkpoint is damaged: ${problem}`,
    remedy:
      'restore a backup; or, if the snapshots and logs are the data that you want, move the checkpoint away',
    cause,
  });
}
