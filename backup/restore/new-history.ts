import {
  type EpochIds,
  formatEpochIds,
  NO_EPOCH_IDS,
  newEpochId,
  parseEpochIds,
  RECOVERY_EPOCH_STEP,
  withEpochId,
} from '../../election/membership/lineage.ts';
import type { TextMap } from '../../lib/text-map.ts';
import { equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { CONFIG_PATH } from '../../protocol/path.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { Database } from '../../storage/database.ts';
import { writeEpoch, writeEpochIds } from '../../storage/metadata/epoch-files.ts';
import { readValue } from '../../storage/metadata/replica-metadata.ts';
import type { Disk } from '../../storage/ports.ts';
import { crc32Long, crc32View } from '../../storage/tree/crc32.ts';
import type { DataTree } from '../../storage/tree/data-tree.ts';
import { isExcluded } from '../../storage/tree/digest.ts';
import { PersistedOffset, STAT_PERSISTED_BYTES } from '../../storage/tree/node-record.ts';
import { CONTAINER_OWNER, ttlKeyOf } from '../../storage/txn/ephemeral-type.ts';
import { BackupError } from '../backup-error.ts';
import { type LaterHistory, NO_LATER_HISTORY } from './later-history.ts';
import { RESTORE_SESSION } from './restore-session.ts';

/** The beginning of a history that continues no other one. */
export type NewHistory = {
  readonly epoch: number;
  /** Id of the epoch; see `EpochIds`. */
  readonly id: string;
  /** zxid of the first state. */
  readonly zxid: Zxid;
  /** Time of the last change of a znode's data, in ms since 1970. */
  readonly changedMs: number;
  readonly expiredSessionCount: number;
  readonly removedEphemeralCount: number;
  /** The longest timeout of the known sessions; see `restoreWaitMs`. */
  readonly longestTimeoutMs: number;
};

export type NewHistoryOptions = {
  /** Highest epoch that the previous history is known to have reached. */
  readonly highestEpoch: number;
  /** An epoch of a history that began with the same backup, and is not in it. */
  readonly lostEpoch?: number;
  readonly later?: LaterHistory;
  /** Present if no write is lost, so that sessions and sequence numbers simply continue. */
  readonly keepsSessions?: boolean;
  /** Whether the operator knows that no client trusts a lock, so that no server waits. */
  readonly areClientsStopped?: boolean;
  /**
   * The data of a running standalone server, which has no members to fence off. Scripts reset it
   * any number of times, so it skips only one epoch where more would break fencing tokens.
   */
  readonly replaced?: Database;
};

/** Creates below one parent that a backup can have missed: a day of them at 100 a second. */
export const SEQUENCE_MARGIN = 10_000_000;
/** The counter is an int. */
const MAX_SEQUENCE = 0x7fff_ffff;

/**
 * Changes a database into the first state of a new history.
 *
 * Members are restored independently, so the result depends only on the arguments. Different states
 * get different epoch ids, with which Okapi's members refuse each other, and different zxids, for
 * which Apache's leader sends its snapshot.
 *
 * @throws BackupError if no epochs are left; the database is then unchanged
 */
export function beginNewHistory(database: Database, options: NewHistoryOptions): NewHistory {
  const { tree, sessions } = database;
  const { later = NO_LATER_HISTORY, replaced } = options;
  const known = Math.max(options.highestEpoch, database.lastProcessedZxid.hi);
  const highest = Math.max(known, options.lostEpoch ?? 0);
  const fenced = epochAfter(highest);
  const epoch = replaced !== undefined && fenced >= TOKEN_EPOCHS ? highest + 1 : fenced;
  const isLossy = options.keepsSessions !== true;
  if (isLossy) {
    const lostHistoryCount = Math.round((highest - known) / RECOVERY_EPOCH_STEP);
    skipSequences(tree, {
      known: later.sequences,
      lostHistoryCount,
      replaced: replaced?.tree ?? null,
    });
  }
  const { fingerprint, changedMs } = survey(database);
  // Counter 0 has a special meaning in synchronization, and a standalone server needs room above.
  const zxid = { hi: epoch, lo: (fingerprint >>> 4) + 1 };
  const { nodeCount } = tree;
  const expired = isLossy ? [...sessions.values()] : [];
  const longestTimeoutMs = [...expired, ...(replaced?.sessions.values() ?? [])].reduce(
    (longest, { timeoutMs }) => Math.max(longest, timeoutMs),
    later.longestTimeoutMs,
  );
  if (isLossy) {
    sessions.clear();
    // It is no part of the fingerprint: whichever member leads ends it on all.
    const timeoutMs = options.areClientsStopped === true ? 0 : Math.max(1, longestTimeoutMs);
    database.loadSession({ id: RESTORE_SESSION, timeoutMs });
  }
  // This cannot be left to the first leader: Apache's would remove them only from its own tree.
  for (const owner of database.deadSessions()) {
    // The configuration may lack the key that enables TTL nodes.
    if (ttlKeyOf(owner) === null) tree.killSession(owner, zxid);
  }
  // A server would take the previous members for a pending reconfig, and wait for their votes.
  const config = tree.find(CONFIG_PATH);
  if (config >= 0 && (tree.data(config)?.length ?? 0) > 0) tree.setConfig('', INT64_ZERO, 0);
  database.lastProcessedZxid = zxid;
  return {
    epoch,
    id: newEpochId(fingerprint / 2 ** 32),
    zxid,
    changedMs,
    expiredSessionCount: expired.filter(({ id }) => !equalInt64(id, RESTORE_SESSION)).length,
    removedEphemeralCount: nodeCount - tree.nodeCount,
    longestTimeoutMs,
  };
}

/**
 * `beginNewHistory` for a running standalone server, which serves the result at once and therefore
 * skips epochs now. Returns the epoch.
 *
 * @throws as `beginNewHistory`
 */
export function beginServedHistory(
  database: Database,
  options: NewHistoryOptions & { readonly replaced: Database; readonly nowMs: number },
): number {
  const begun = beginNewHistory(database, options);
  // The server may have been emptied since it last received the same snapshot.
  const first = begun.epoch - (begun.epoch % RECOVERY_EPOCH_STEP);
  const skipped = first + epochsForAge(options.nowMs - begun.changedMs);
  // Only the snapshot of `okapi restore` is of the first epoch.
  const epoch = Math.max(begun.epoch, skipped, first + 1);
  database.lastProcessedZxid = { ...begun.zxid, hi: epoch };
  return epoch;
}

export type NewEpochs = Pick<NewHistory, 'epoch' | 'id'> & {
  /** Epochs that get the same id, so that servers which have another for them find a conflict. */
  readonly earlier?: readonly number[];
  /** Ids that remain valid for all other epochs. */
  readonly kept?: EpochIds;
  /** The last zxid before `epoch`; absent if the history continues no other one. */
  readonly base?: Zxid;
};

/**
 * Returns the ids of a directory; none if they are invalid.
 *
 * @throws the disk's errors
 */
export async function readEpochIds(snapDir: string, disk: Disk): Promise<EpochIds> {
  return parseEpochIds((await readValue(snapDir, 'epochIds', disk)) ?? '') ?? NO_EPOCH_IDS;
}

/** Writes the epoch files of a history that begins with `epoch`. */
export async function writeNewEpochs(
  snapDir: string,
  { epoch, id, earlier = [], kept = NO_EPOCH_IDS, base }: NewEpochs,
  disk: Disk,
): Promise<void> {
  const before = new Map([...kept, ...earlier.map((it) => [it, id] as const)]);
  const ids = withEpochId(earlier.length === 0 ? kept : before, epoch, id, base);
  await writeEpochIds(snapDir, formatEpochIds(ids), disk);
  await writeEpoch(snapDir, 'acceptedEpoch', epoch, disk);
  await writeEpoch(snapDir, 'currentEpoch', epoch, disk);
}

/**
 * Returns an epoch without txns that a restore also gives its id. A standalone server changes that
 * id, because its history then differs from that of members which were restored to the same state.
 * The id of `epoch` must stay: a backup may have recorded it before the server's first start.
 */
export function branchEpochOf(epoch: number): number {
  return epoch - 1;
}

/**
 * Returns the number of epochs that a server skips when it first serves restored data of this age.
 * If a backup is restored again, nothing on disk tells of the first time, but the age has grown:
 * the result rises by 2 each second at first, by 2 each minute after a day, and by 4 each hour
 * after a month.
 */
export function epochsForAge(ageMs: number): number {
  const count = Math.floor(3000 * Math.log1p(Math.max(0, ageMs) / 1_500_000));
  // Far from the distance at which members that have not started yet would be fenced off.
  return Math.min(count, RECOVERY_EPOCH_STEP / 5);
}

/** Returns a warning if zxids of this history or the next one exceed 2^53; else null. */
export function tokenWarningOf(epoch: number): string | null {
  if (epoch + RECOVERY_EPOCH_STEP < TOKEN_EPOCHS) return null;
  const when = epoch < TOKEN_EPOCHS ? 'after the next okapi restore' : 'from now on';
  return `locks of Okapi's client fail ${when}: their fencing tokens are zxids, which must stay below 2^53; copy the znodes to a new ensemble with okapi cp, and reset stored tokens`;
}

/** Number of epochs whose zxids are exact as a `number`. */
const TOKEN_EPOCHS = 2 ** 21;

/** Epochs are the upper half of a signed 64-bit number. */
const MAX_EPOCH = 0x7fff_ffff;

/**
 * Returns the first multiple of the step that is at least three quarters of a step ahead. Two new
 * histories therefore begin in the same epoch, where ids tell them apart, or are fenced off from
 * each other. Otherwise a member whose backup has seen a few more elections could outvote members
 * that have accepted writes.
 */
function epochAfter(highestEpoch: number): number {
  const epoch = Math.ceil(highestEpoch / RECOVERY_EPOCH_STEP + 0.75) * RECOVERY_EPOCH_STEP;
  if (epoch + RECOVERY_EPOCH_STEP <= MAX_EPOCH) return epoch;
  throw new BackupError(
    'UNUSABLE',
    `cannot start a new history: too few epochs are left after ${highestEpoch}; start a server on the result of okapi restore --exact, and copy its znodes to a new ensemble with okapi cp`,
  );
}

/**
 * Returns 32 bits that identify a state, and its latest mtime. The tree's digest would not do,
 * because it can be disabled. A Stat identifies the txns that wrote data and ACL.
 */
function survey({ tree, lastProcessedZxid }: Database): { fingerprint: number; changedMs: number } {
  let fingerprint = crc32Long(0, lastProcessedZxid.hi, lastProcessedZxid.lo) >>> 0;
  let changedMs = 0;
  tree.forEachNode((node) => {
    // Each server writes some of these for itself.
    if (isExcluded(node)) return;
    const { view, pathAt, pathBytes, stat, statAt } = node;
    const ofPath = crc32View(0, view, pathAt, pathAt + pathBytes);
    // A sum, because the order of the nodes depends on the files that they were loaded from.
    fingerprint += crc32View(ofPath, stat, statAt, statAt + STAT_PERSISTED_BYTES);
    fingerprint >>>= 0;
    changedMs = Math.max(changedMs, Number(stat.getBigInt64(statAt + PersistedOffset.MTIME)));
  });
  return { fingerprint, changedMs };
}

/** What is known of the sequence numbers that clients have received beyond those of a state. */
type IssuedSequences = {
  /** By path, the next number at the end of the backup, if it is higher than in the state. */
  readonly known: Pick<TextMap<number>, 'get'>;
  /** Number of histories that began with the same backup, and are not in it. */
  readonly lostHistoryCount: number;
  /** The data of a running server that is replaced. It has no lost tail, and needs no margin. */
  readonly replaced: DataTree | null;
};

/**
 * Raises the counter of each znode beyond the numbers that its children may have had. That includes
 * znodes without children, whose first ones can be in the lost tail. Versions do not change.
 */
export function skipSequences(tree: DataTree, issued: IssuedSequences): void {
  const { known, lostHistoryCount, replaced } = issued;
  // Most nodes move to a larger block. In this order, they reuse the memory that others have left.
  for (const node of tree.nodes()) {
    const own = tree.cversion(node);
    // Apache's server can have let the counter overflow.
    if (own < 0 || isExcluded(tree.pathBytes(node))) continue;
    // With a counter above 0, the server would delete a container that never had a child.
    if (own === 0 && equalInt64(tree.ephemeralOwner(node), CONTAINER_OWNER)) continue;
    const path = tree.path(node);
    const before = replaced?.find(path) ?? -1;
    const next = withMargin(Math.max(own, known.get(path) ?? 0), lostHistoryCount);
    tree.setSequence(node, Math.max(next, before < 0 ? 0 : replaced!.cversion(before)));
  }
}

/**
 * Rounds up, so that members agree even if the backup grows between their restores. Near the limit,
 * the margin takes a tenth of the remaining numbers.
 */
function withMargin(next: number, lostHistoryCount: number): number {
  const steps = Math.floor(next / SEQUENCE_MARGIN) + 2 + lostHistoryCount;
  return Math.min(steps * SEQUENCE_MARGIN, next + Math.floor((MAX_SEQUENCE - next) / 10));
}
