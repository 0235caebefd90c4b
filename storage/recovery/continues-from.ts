import type { Int64 } from 'jute-ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { CONFIG_PATH } from '../../protocol/path.ts';
import type { Database } from '../database.ts';
import type { DataTree } from '../tree/data-tree.ts';
import { longAt } from '../txn/long-view.ts';

/** The history of a server. */
export type OwnHistory = {
  readonly database: Database;
  /** zxid of the last transaction in the log, which may be ahead of the database. */
  readonly lastZxid: Int64;
  /** Epoch of the last leader from which the server has received its history (`currentEpoch`). */
  readonly currentEpoch: number;
};

const STEP_NODES = 4096;

/**
 * Returns whether a leader's history is known to contain all of another history, so that nothing is
 * lost if the other one is removed. The leader has sent its database, but no other part of its
 * history. The result is true in these cases:
 *
 * - The other history is empty.
 * - Both end with the same zxid and the same tree.
 * - Both contain the last transaction of the other history. The transactions before it are then the
 *   same too.
 * - Both contain a transaction of the leader's epoch, and the other server has followed the leader
 *   of that epoch. It has then received all its transactions from this leader.
 *
 * Zxids are not unique across ensembles, and can be assigned a second time after disks were
 * restored. So a transaction counts as the same only if both trees contain its zxid and its time in
 * the same node.
 *
 * @param leaderEpoch the epoch that the leader has started.
 */
export function continuesFrom(
  database: Database,
  own: OwnHistory | HistoryTrace,
  leaderEpoch: number,
): boolean {
  const trace = 'database' in own ? traceOf(own, leaderEpoch) : own;
  if (compareInt64(trace.lastZxid, INT64_ZERO) <= 0) return true;
  const order = compareInt64(database.lastTxnZxid, trace.lastZxid);
  if (order < 0) return false;
  const { tree } = database;
  if (order === 0 && equalInt64(trace.lastTxnZxid, trace.lastZxid)) {
    if (tree.digestEnabled && equalInt64(tree.digest, trace.digest)) return true;
  }
  for (const mark of trace.marks) if (isMarkOf(tree, mark)) return true;
  return false;
}

/** Facts about a history that `continuesFrom` needs. The database itself may have been released. */
export type HistoryTrace = Omit<OwnHistory, 'database' | 'currentEpoch'> & {
  readonly lastTxnZxid: Int64;
  readonly digest: Int64;
  /** Marks of the transactions that identify the history. */
  readonly marks: Iterable<Mark>;
};

/** The zxid and time of a transaction in a node. */
type Mark = {
  readonly path: Buffer;
  readonly field: 'czxid' | 'mzxid';
  readonly zxid: Int64;
  readonly time: Int64;
};

/** Enough to find one that the leader's tree contains too. */
const MAX_KEPT_MARKS = 1000;

/** Returns the facts that `continuesFrom` needs after the database was released. */
export function keepTrace(own: OwnHistory, leaderEpoch: number): HistoryTrace {
  const trace = traceOf(own, leaderEpoch);
  const marks: Mark[] = [];
  for (const mark of trace.marks) {
    marks.push(mark);
    if (marks.length === MAX_KEPT_MARKS) break;
  }
  return { ...trace, marks };
}

function traceOf(
  { database, lastZxid, currentEpoch }: OwnHistory,
  leaderEpoch: number,
): HistoryTrace {
  const { tree, lastTxnZxid } = database;
  const epoch = currentEpoch === leaderEpoch ? leaderEpoch : null;
  const marks = marksOf(tree, (zxid) => zxid.hi === epoch || equalInt64(zxid, lastZxid));
  return { lastZxid, lastTxnZxid, digest: tree.digest, marks };
}

/**
 * Offsets in StatPersisted of each zxid and the time that belongs to it: of the transaction that
 * created the node, and of the last one that set its data.
 */
const MARKS = [
  { field: 'czxid', zxidAt: 0, timeAt: 16 },
  { field: 'mzxid', zxidAt: 8, timeAt: 24 },
] as const;

/** Yields the marks of the transactions that `counts`; searches only as far as it is iterated. */
function* marksOf(tree: DataTree, counts: (zxid: Int64) => boolean): Generator<Mark> {
  let found: Mark[] = [];
  const cut = tree.beginCut('all', {
    node: ({ bytes, pathAt, pathBytes, stat, statAt }) => {
      for (const { field, zxidAt, timeAt } of MARKS) {
        const zxid = longAt(stat, statAt + zxidAt);
        if (!counts(zxid)) continue;
        const path = Buffer.from(bytes.subarray(pathAt, pathAt + pathBytes));
        found.push({ path, field, zxid, time: longAt(stat, statAt + timeAt) });
      }
    },
  });
  try {
    for (let isDone = false; !isDone;) {
      isDone = cut.step(STEP_NODES);
      yield* found;
      found = [];
    }
  } finally {
    cut.cancel();
  }
}

const TIMES = { czxid: 'ctime', mzxid: 'mtime' } as const;

/** Whether a tree contains a mark in the same node. */
function isMarkOf(tree: DataTree, { path, field, zxid, time }: Mark): boolean {
  const node = tree.findBytes(path, 0, path.length);
  // The configuration node is not written by a transaction. Each server writes it for itself.
  if (node < 0 || tree.path(node) === CONFIG_PATH) return false;
  const stat = tree.statPersisted(node);
  return equalInt64(stat[field], zxid) && equalInt64(stat[TIMES[field]], time);
}
