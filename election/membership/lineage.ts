import { int32ToHex } from '../../lib/int32.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import { epochOf, type Zxid } from '../../protocol/zxid.ts';
import { splitEpochIds } from '../../storage/metadata/epoch-files.ts';
import { basesIn } from '../../storage/recovery/epoch-bases.ts';

/**
 * Ids of the epochs in a history, by epoch. The leader of an epoch chooses its id at random, and
 * each member stores it before it takes part. An ensemble has one leader per epoch. Members with
 * different ids for the same epoch are therefore from different ensembles. Zxids and epochs cannot
 * show this, because every ensemble counts them from 1.
 */
export type EpochIds = ReadonlyMap<number, string> & {
  /**
   * The last zxid before each epoch, as far as it is known. The history has no txn between that
   * zxid and the start of the epoch.
   */
  readonly bases?: ReadonlyMap<number, Zxid>;
};

type Entry = readonly [epoch: number, id: string];

function toEpochIds(entries: readonly Entry[], bases: EpochIds['bases']): EpochIds {
  const ids = new Map(entries);
  const known = [...(bases ?? [])].filter(([epoch]) => ids.has(epoch));
  return known.length === 0 ? ids : Object.assign(ids, { bases: new Map(known) });
}

export const NO_EPOCH_IDS: EpochIds = new Map();

/**
 * Limits of the number of stored ids. The oldest ids are kept because short histories have no
 * others. The newest ones distinguish copies of one history.
 */
const MAX_OLDEST = 8;
const MAX_IDS = 64;

/**
 * Distance between the epochs at which a restore or `okapi recover` begins a new history. All its
 * zxids are later than those that clients have seen, whatever the lost servers did in the end.
 */
export const RECOVERY_EPOCH_STEP = 200_000;

/**
 * Returns whether a restore or `okapi recover` lies between two epochs. No member misses
 * that many elections. Unlike ids, epochs are known of Apache's servers, too.
 */
export function isAcrossRecovery(a: number, b: number): boolean {
  return Math.abs(a - b) >= RECOVERY_EPOCH_STEP / 2;
}

/** Returns the ids with that of a new, latest epoch, which continues from the zxid `base`. */
export function withEpochId(ids: EpochIds, epoch: number, id: string, base?: Zxid): EpochIds {
  const entries = [...ids].filter(([earlier]) => earlier < epoch);
  if (entries.length >= MAX_IDS) entries.splice(MAX_OLDEST, entries.length + 1 - MAX_IDS);
  const bases = new Map(ids.bases);
  if (base === undefined || epochOf(base) < 0) bases.delete(epoch);
  else bases.set(epoch, base);
  return toEpochIds([...entries, [epoch, id]], bases);
}

/** Returns the ids up to the epoch `current`. Returns none if the id of `current` is unknown. */
export function epochIdsUpTo(ids: EpochIds, current: number): EpochIds {
  if (!ids.has(current)) return NO_EPOCH_IDS;
  return toEpochIds(
    [...ids].filter(([epoch]) => epoch <= current),
    ids.bases,
  );
}

/** Returns an epoch id. `random` is uniform in [0, 1). */
export function newEpochId(random: number): string {
  return int32ToHex(Math.floor(random * 0x1_0000_0000));
}

/**
 * Returns the ids as `epoch:id`, separated by spaces, earliest first. The halves of a base precede
 * the id in the same form, `epoch:high epoch:low epoch:id`, which stored files and members of
 * 0.5.0 have.
 */
export function formatEpochIds(ids: EpochIds): string {
  const parts = [...ids].flatMap(([epoch, id]) => {
    const base = ids.bases?.get(epoch);
    const words = base === undefined ? [id] : [int32ToHex(base.hi), int32ToHex(base.lo), id];
    return words.map((word) => `${epoch}:${word}`);
  });
  return parts.join(' ');
}

/** Parses the result of `formatEpochIds`; returns null if the text is invalid. */
export function parseEpochIds(text: string): EpochIds | null {
  const entries = splitEpochIds(text);
  return entries && toEpochIds(entries, basesIn(entries));
}

/** A write that was committed in the epoch `byEpoch` or before. */
export type CommittedWrite = { readonly zxid: Zxid; readonly byEpoch: number };

/**
 * Origin of a member's history. Okapi members send it in election notifications and in LEADERINFO,
 * so that no member replaces its data with that of another ensemble. Apache's servers do not send
 * it, and ignore it.
 */
export type Lineage = {
  /** Whether the history has ever had a znode besides those that every database contains. */
  readonly hasZnodes: boolean;
  readonly epochIds: EpochIds;
  /** The last write that the member knows to be committed. It is not sent. */
  readonly committed?: CommittedWrite | undefined;
};

/** Returns an epoch for which the two have different ids; null if there is none. */
export function conflictingEpoch(a: Lineage, b: Lineage): number | null {
  for (const [epoch, id] of a.epochIds) {
    const other = b.epochIds.get(epoch);
    if (other !== undefined && other !== id) return epoch;
  }
  return null;
}

/** Returns whether a restore or recovery has begun the history `later` after `earlier`. */
export function isFencedOff(earlier: Lineage, later: Lineage): boolean {
  if (earlier.epochIds.size === 0 || later.epochIds.size === 0) return false;
  const lastOf = ({ epochIds }: Lineage): number => Math.max(...epochIds.keys());
  return lastOf(earlier) < lastOf(later) && isAcrossRecovery(lastOf(earlier), lastOf(later));
}

/** Returns whether the ids show two ensembles, or a restore or recovery between the two. */
export function areOtherHistories(a: Lineage, b: Lineage): boolean {
  return conflictingEpoch(a, b) !== null || isFencedOff(a, b) || isFencedOff(b, a);
}

/** Reason for which a member must not replace its history with that of a leader. */
export type LineageConflict =
  /** Both have znodes, and they are from different ensembles. */
  | 'another ensemble'
  /** Both have znodes, and the leader's history has continued without a committed write. */
  | 'lost writes'
  /** The leader has never had a znode, and one of the above applies or it has no known epoch. */
  | 'no data';

/**
 * Returns the reason for which a member with the history `own` must not follow a leader with the
 * history `leader`; null if it may.
 */
export function lineageConflict(own: Lineage, leader: Lineage): LineageConflict | null {
  if (!own.hasZnodes) return null;
  const isOther = areOtherHistories(own, leader);
  const loses = skipsCommittedWrite(own, leader.epochIds);
  if (!leader.hasZnodes) return isOther || loses || !hasCommonEpoch(own, leader) ? 'no data' : null;
  if (isOther) return 'another ensemble';
  return loses ? 'lost writes' : null;
}

/**
 * Returns whether a history has begun an epoch without the committed write of a member. ZAB rules
 * that out as long as all quorums overlap in a server that has kept its disk.
 */
function skipsCommittedWrite({ committed, epochIds }: Lineage, other: EpochIds): boolean {
  // An epoch that was never established can lack a txn that a later leader has committed.
  if (committed === undefined || Math.max(...other.keys()) < committed.byEpoch) return false;
  return [...(other.bases ?? [])].some(
    ([epoch, base]) =>
      // The base of a common epoch is wrong if an operator has replaced the data files since.
      epochIds.get(epoch) !== other.get(epoch) &&
      epoch > epochOf(committed.zxid) &&
      compareInt64(base, committed.zxid) < 0,
  );
}

/** Returns whether both histories contain the same epoch. */
export function hasCommonEpoch(a: Lineage, b: Lineage): boolean {
  return [...a.epochIds].some(([epoch, id]) => b.epochIds.get(epoch) === id);
}

export function formatLineage({ hasZnodes, epochIds }: Lineage): string {
  return `${hasZnodes ? 'data' : 'empty'} ${formatEpochIds(epochIds)}`;
}

/**
 * Parses the result of `formatLineage`. Returns null if the text is invalid, or from a later
 * version.
 */
export function parseLineage(text: string): Lineage | null {
  const [, kind, rest] = /^(data|empty) (.*)$/.exec(text) ?? [];
  const epochIds = rest === undefined ? null : parseEpochIds(rest);
  return epochIds === null ? null : { hasZnodes: kind === 'data', epochIds };
}
