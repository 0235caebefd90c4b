/**
 * Ids of the epochs in a history, by epoch. The leader of an epoch chooses its id at random, and
 * each member stores it before it takes part. An ensemble has one leader per epoch. Members with
 * different ids for the same epoch are therefore from different ensembles. Zxids and epochs cannot
 * show this, because every ensemble counts them from 1.
 */
export type EpochIds = ReadonlyMap<number, string>;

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

/** Returns the ids with that of a new, latest epoch. */
export function withEpochId(ids: EpochIds, epoch: number, id: string): EpochIds {
  const entries = [...ids].filter(([earlier]) => earlier < epoch);
  if (entries.length >= MAX_IDS) entries.splice(MAX_OLDEST, entries.length + 1 - MAX_IDS);
  return new Map([...entries, [epoch, id]]);
}

/** Returns the ids up to the epoch `current`. Returns none if the id of `current` is unknown. */
export function epochIdsUpTo(ids: EpochIds, current: number): EpochIds {
  if (!ids.has(current)) return NO_EPOCH_IDS;
  return new Map([...ids].filter(([epoch]) => epoch <= current));
}

/** Returns an epoch id. `random` is uniform in [0, 1). */
export function newEpochId(random: number): string {
  return Math.floor(random * 0x1_0000_0000)
    .toString(16)
    .padStart(8, '0');
}

/** Returns the ids as `epoch:id`, separated by spaces, earliest first. */
export function formatEpochIds(ids: EpochIds): string {
  return [...ids].map(([epoch, id]) => `${epoch}:${id}`).join(' ');
}

/** Parses the result of `formatEpochIds`; returns null if the text is invalid. */
export function parseEpochIds(text: string): EpochIds | null {
  const ids = new Map<number, string>();
  for (const part of text.split(' ')) {
    if (part === '') continue;
    const [, epoch, id] = /^(\d{1,10}):([0-9a-f]{8})$/.exec(part) ?? [];
    if (epoch === undefined || id === undefined) return null;
    ids.set(Number(epoch), id);
  }
  return ids;
}

/**
 * Origin of a member's history. Okapi members send it in election notifications and in LEADERINFO,
 * so that no member replaces its data with that of another ensemble. Apache's servers do not send
 * it, and ignore it.
 */
export type HistoryOrigin = {
  /** Whether the history has ever had a znode besides those that every database contains. */
  readonly hasZnodes: boolean;
  readonly epochIds: EpochIds;
};

/** Returns an epoch for which the two have different ids; null if there is none. */
export function conflictingEpoch(a: HistoryOrigin, b: HistoryOrigin): number | null {
  for (const [epoch, id] of a.epochIds) {
    const other = b.epochIds.get(epoch);
    if (other !== undefined && other !== id) return epoch;
  }
  return null;
}

/** Returns whether the ids show two ensembles, or a restore or recovery between the two. */
export function areOtherHistories(a: HistoryOrigin, b: HistoryOrigin): boolean {
  if (a.epochIds.size === 0 || b.epochIds.size === 0) return false;
  const lastOf = ({ epochIds }: HistoryOrigin): number => Math.max(...epochIds.keys());
  return conflictingEpoch(a, b) !== null || isAcrossRecovery(lastOf(a), lastOf(b));
}

/** Reason for which a member must not replace its history with that of a leader. */
export type OriginConflict =
  /** Both have znodes, and they are from different ensembles. */
  | 'another ensemble'
  /** The leader has never had a znode, and is from another ensemble or has no known epoch. */
  | 'no data';

/**
 * Returns the reason for which a member with the history `own` must not follow a leader with the
 * history `leader`; null if it may.
 */
export function originConflict(own: HistoryOrigin, leader: HistoryOrigin): OriginConflict | null {
  if (!own.hasZnodes) return null;
  const isOther = areOtherHistories(own, leader);
  if (leader.hasZnodes) return isOther ? 'another ensemble' : null;
  return isOther || !hasCommonEpoch(own, leader) ? 'no data' : null;
}

/** Returns whether both histories contain the same epoch. */
export function hasCommonEpoch(a: HistoryOrigin, b: HistoryOrigin): boolean {
  return [...a.epochIds].some(([epoch, id]) => b.epochIds.get(epoch) === id);
}

export function formatOrigin({ hasZnodes, epochIds }: HistoryOrigin): string {
  return `${hasZnodes ? 'data' : 'empty'} ${formatEpochIds(epochIds)}`;
}

/**
 * Parses the result of `formatOrigin`. Returns null if the text is invalid, or from a later
 * version.
 */
export function parseOrigin(text: string): HistoryOrigin | null {
  const [, kind, rest] = /^(data|empty) (.*)$/.exec(text) ?? [];
  const epochIds = rest === undefined ? null : parseEpochIds(rest);
  return epochIds === null ? null : { hasZnodes: kind === 'data', epochIds };
}
