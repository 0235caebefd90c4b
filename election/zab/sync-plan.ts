import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { PacketType } from '../../protocol/packet-type.ts';
import { epochOf, type Zxid } from '../../protocol/zxid.ts';
import type { LoggedNeighbours } from '../../storage/log/log-search.ts';
import type { CommittedLog } from './committed-log.ts';

/**
 * Zxid that a learner reports if it cannot truncate its history to the point where it differs from
 * the leader's, because it has no earlier state. No transaction has this zxid. Every leader,
 * including Apache's, replies to it with a snapshot.
 */
export const CANNOT_TRUNCATE: Zxid = { hi: 0x7fff_ffff, lo: 0 };

export type SyncFacts = {
  /** Zxid of the learner's last transaction. */
  readonly learnerZxid: Zxid;
  /** See `LEARNER_BITS`. */
  readonly truncatesExactly: boolean;
  /**
   * Zxid of the leader's last committed transaction. If the leader received its history as a
   * snapshot of the start of an epoch, it is that start.
   */
  readonly lastCommittedZxid: Zxid;
  /** The same, or the start of the leader's epoch if that is later. */
  readonly lastProcessedZxid: Zxid;
  /** Whether the learner keeps its last transactions, which are outstanding proposals. */
  readonly keepsProposals?: boolean;
  /** Start of the leader's epoch, which may not be established yet. */
  readonly epochStart: Zxid;
  /** The last zxid before each epoch of the leader's history, as far as it is known. */
  readonly bases?: ReadonlyMap<number, Zxid> | undefined;
  /** The last committed transactions. Empty after the leader's server has started. */
  readonly window: CommittedLog;
  /**
   * Neighbours of the learner's zxid in the log before the window. 'unknown' if the log has not
   * been searched. Null if the log does not contain the missing transactions, if they are larger
   * than a snapshot (`snapshotSizeFactor`), or if the log must not be searched.
   */
  readonly logged: LoggedNeighbours | 'unknown' | null;
  /** Apache's `forceSnapshotSync`, for tests of snapshots. */
  readonly forceSnapshotSync: boolean;
};

/**
 * Method to synchronize a learner: first a packet of this type, then PROPOSAL and COMMIT for each
 * committed transaction above `replayAfter`. No transactions follow if that is null.
 */
export type SyncPlan =
  | {
      readonly type: typeof PacketType.DIFF | typeof PacketType.TRUNC;
      readonly zxid: Zxid;
      readonly replayAfter: Zxid | null;
      /** Whether the transactions before the window are read from the log on disk. */
      readonly fromLog: boolean;
    }
  | { readonly type: typeof PacketType.SNAP; readonly zxid: Zxid };

/** Result of `planSync` if the log on disk must be searched first. */
export const LOOK_INTO_THE_LOG = 'look into the log';

/**
 * Decides how to synchronize a learner:
 *
 * 1. If it has the same history, send an empty DIFF.
 * 2. If it has later transactions, truncate it to the last committed one, unless it keeps them.
 * 3. If its last transaction is in the window or in the log on disk, send a DIFF. If its last zxid
 *    is between two transactions there, truncate it to the earlier one, and send those that follow.
 * 4. Otherwise, send a snapshot.
 *
 * A zxid with counter 0 is the start of an epoch, not a transaction. A learner with such a zxid has
 * nothing to truncate, and lacks the transactions above it.
 */
export function planSync(facts: SyncFacts): SyncPlan | typeof LOOK_INTO_THE_LOG {
  const { learnerZxid, lastCommittedZxid, lastProcessedZxid, window, logged } = facts;
  if (facts.forceSnapshotSync || equalInt64(learnerZxid, CANNOT_TRUNCATE)) return snap(facts);
  if (equalInt64(learnerZxid, lastProcessedZxid)) return emptyDiff(learnerZxid);
  // Without any committed transaction, the trees may still differ, because both may come from
  // snapshots of zxid 0.
  const hasTxn = !equalInt64(learnerZxid, INT64_ZERO);
  if (equalInt64(learnerZxid, lastCommittedZxid) && hasTxn) return emptyDiff(learnerZxid);
  if (compareInt64(learnerZxid, lastCommittedZxid) > 0) {
    // The learner has accepted this epoch or a later one, but received no transaction of it.
    if (isEpochStart(learnerZxid)) return emptyDiff(lastCommittedZxid);
    if (facts.keepsProposals === true) return emptyDiff(lastCommittedZxid);
    return truncateTo(lastCommittedZxid, facts, { replays: false, fromLog: false });
  }
  if (window.minZxid !== null && compareInt64(learnerZxid, window.minZxid) >= 0) {
    return replay(neighboursIn(window, learnerZxid), facts, false);
  }
  if (logged === 'unknown') return LOOK_INTO_THE_LOG;
  if (logged === null || logged.next === null) return snap(facts);
  return replay(logged, facts, true);
}

function replay(
  { previous, hasZxid, next }: LoggedNeighbours,
  facts: SyncFacts,
  fromLog: boolean,
): SyncPlan {
  const { learnerZxid, lastCommittedZxid } = facts;
  if (hasZxid || isEpochStart(learnerZxid)) {
    // Only an earlier transaction in the log proves that the log contains everything above the
    // start of the epoch.
    if (!hasZxid && previous === null) return snap(facts);
    return { type: PacketType.DIFF, zxid: lastCommittedZxid, replayAfter: learnerZxid, fromLog };
  }
  if (previous === null || next === null) return snap(facts);
  // The learner's epoch may have started after another transaction than `previous`.
  const epoch = epochOf(learnerZxid);
  const base = facts.bases?.get(epoch);
  const isBase = base !== undefined && equalInt64(base, previous);
  if (!isBase && epochOf(previous) !== epoch && epochOf(next) !== epoch) return snap(facts);
  return truncateTo(previous, facts, { replays: true, fromLog });
}

/**
 * Removes the learner's transactions above `zxid`.
 *
 * Apache's server cannot do this with TRUNC if its log does not contain `zxid`, because it received
 * that transaction in a snapshot. If its log continues after `zxid`, the server keeps the first
 * transaction that it should remove, permanently. If the log does not continue, the server exits
 * with code 13 at each start. The leader does not know the content of that log, so it sends a
 * snapshot.
 *
 * Transactions of the leader's own epoch do no harm, because the learner receives them again.
 *
 * deviates: Apache's leader sends a snapshot only if its next transaction is of a later epoch than
 * the learner's. Otherwise it sends TRUNC.
 */
function truncateTo(
  zxid: Zxid,
  facts: SyncFacts,
  { replays, fromLog }: { readonly replays: boolean; readonly fromLog: boolean },
): SyncPlan {
  const isOfEarlierEpoch = compareInt64(facts.learnerZxid, facts.epochStart) < 0;
  if (!facts.truncatesExactly && isOfEarlierEpoch) return snap(facts);
  // Logs do not contain the start of an epoch.
  if (isEpochStart(zxid)) return snap(facts);
  return { type: PacketType.TRUNC, zxid, replayAfter: replays ? zxid : null, fromLog };
}

function snap(facts: SyncFacts): SyncPlan {
  const { learnerZxid, truncatesExactly, lastCommittedZxid, lastProcessedZxid } = facts;
  const type = PacketType.SNAP;
  // If this learner becomes leader after a restart, it can then recognize that learners with this
  // transaction have the same history.
  if (truncatesExactly) return { type, zxid: lastCommittedZxid };
  // Apache's server keeps its log when it stores the snapshot. At the next start, it replays the
  // transactions above the snapshot's zxid.
  const isCovered = compareInt64(lastProcessedZxid, learnerZxid) >= 0;
  return { type, zxid: isCovered ? lastProcessedZxid : facts.epochStart };
}

function neighboursIn(window: CommittedLog, zxid: Zxid): LoggedNeighbours {
  const at = window.indexFrom(zxid);
  const found = at < window.count && equalInt64(window.at(at).zxid, zxid);
  const next = found ? at + 1 : at;
  return {
    previous: at > 0 ? window.at(at - 1).zxid : null,
    hasZxid: found,
    next: next < window.count ? window.at(next).zxid : null,
  };
}

function isEpochStart(zxid: Zxid): boolean {
  return zxid.lo === 0;
}

function emptyDiff(zxid: Zxid): SyncPlan {
  return { type: PacketType.DIFF, zxid, replayAfter: null, fromLog: false };
}
