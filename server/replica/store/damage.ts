import {
  type EpochIds,
  isAcrossRecovery,
  NO_EPOCH_IDS,
  parseEpochIds,
  RECOVERY_EPOCH_STEP,
} from '../../../election/membership/lineage.ts';
import { compareInt64 } from '../../../protocol/int64.ts';
import { epochOf, type Zxid, zxidToString } from '../../../protocol/zxid.ts';
import { EpochFileError, startEpochs } from '../../../storage/metadata/epoch-files.ts';
import type { ReplicaMetadata } from '../../../storage/metadata/replica-metadata.ts';
import { validValue } from '../../../storage/metadata/stored.ts';
import type { FoundData } from '../../../storage/recovery/recovery.ts';

/** What a member knows it has lost. It counts towards no quorum until it has caught up. */
export type Damage = {
  /**
   * Whether only a quorum of intact members can repair it, because its files do not show how far
   * its history reached. Otherwise its data loads, and the end may be missing.
   */
  readonly needsQuorum: boolean;
  /** A write that it has committed and lost; null if it knows none. */
  readonly committed: Zxid | null;
  /** The place and the problem, and the remedy without a quorum. Neither is sent to others. */
  readonly text: string;
  readonly remedy?: string;
};

/** What a start finds in the directories of a member. */
export type Inspection = {
  readonly found: FoundData;
  readonly metadata: ReplicaMetadata;
  /** What this member writes: a witness its position, and an observer possibly no log. */
  readonly writes: 'log' | 'position' | 'epochs';
  /** Whether `version-2` has a directory that only a server with data creates. */
  readonly hasRemains: boolean;
  /** Whether the separate `dataLogDir` of a declared member shows no sign of an earlier start. */
  readonly isLogVolumeNew?: boolean;
};

/** Files that are replaced atomically, so that no crash leaves them invalid. */
const CHECKED_FILES = ['epochIds', 'repairs', 'standaloneEpoch'] as const;

/** Returns the error with which a member does not start unless a quorum repairs it; else null. */
export function refusalOf({ found, metadata, writes }: Inspection): Error | null {
  if (found.error !== null) return found.error;
  const { acceptedEpoch, currentEpoch, witness } = metadata;
  for (const it of [acceptedEpoch, currentEpoch, ...(writes === 'position' ? [witness] : [])]) {
    if (it.kind === 'invalid') return it.error;
  }
  try {
    startEpochs(
      { accepted: validValue(acceptedEpoch), current: validValue(currentEpoch) },
      found.zxid,
    );
    return null;
  } catch (error) {
    if (error instanceof EpochFileError) return error;
    throw error;
  }
}

/** Returns what shows that files which load are not all that the member had; null if nothing. */
export function lossOf(inspection: Inspection): string | null {
  const { found, metadata, writes, hasRemains } = inspection;
  const [accepted, current] = [
    validValue(metadata.acceptedEpoch),
    validValue(metadata.currentEpoch),
  ];
  const record = validValue(metadata.committed);
  const lost = lostCommitOf(inspection);
  if (lost !== null) {
    return `the log ends at zxid ${zxidToString(found.zxid)}, but this server has committed ${zxidToString(lost)}`;
  }
  if (record !== null && record.epoch > (current ?? -1)) {
    return `currentEpoch is ${current ?? 'missing'}, but this server has committed in epoch ${record.epoch}`;
  }
  if (accepted === null && (current ?? 0) > 0) return 'the file acceptedEpoch is missing';
  const changed = changedEpochOf(inspection);
  if (changed !== null) return changed;
  // The commit record is not synced, so it can be older than the epoch. Once a later epoch is
  // accepted, its leader can have truncated the log.
  const isCompared =
    record !== null && writes === 'log' && current !== null && accepted === current;
  const base = isCompared ? idsOf(metadata).bases?.get(current) : undefined;
  if (base !== undefined && base.lo !== 0 && compareInt64(found.zxid, base) < 0) {
    return `the log ends at zxid ${zxidToString(found.zxid)}, but epoch ${current} continues from ${zxidToString(base)}`;
  }
  const invalid = CHECKED_FILES.find((name) => metadata[name].kind === 'invalid');
  if (invalid !== undefined) return `the file ${invalid} is damaged`;
  // A restore or recovery writes no log. It leaves an epoch in which nothing is acknowledged, or
  // with `--exact` neither epoch ids nor a commit record.
  const hasServed = record !== null || metadata.epochIds.kind !== 'absent';
  if (inspection.isLogVolumeNew && hasServed && (current ?? 0) % RECOVERY_EPOCH_STEP !== 0) {
    return 'dataLogDir is empty, so its volume may have been replaced';
  }
  const hasRun = (current ?? 0) > 0 || (accepted === null && hasRemains);
  if (!hasRun || writes === 'epochs') return null;
  if (writes === 'position') {
    const isLost = metadata.witness.kind === 'absent' && !found.hasFiles;
    return isLost ? 'the files of this witness are missing' : null;
  }
  return found.hasFiles ? null : 'the logs and snapshots are missing';
}

/**
 * Returns how an epoch file contradicts the epoch record; null if neither does. A crash before the
 * record is written, or a run of another server, can have raised both. A higher `acceptedEpoch`
 * is only a further promise, and is kept, unless it would fence off its own ensemble.
 */
function changedEpochOf(inspection: Inspection): string | null {
  const { metadata } = inspection;
  const record = validValue(metadata.epochs);
  if (record === null) return null;
  for (const [name, least] of [
    ['acceptedEpoch', record.accepted],
    ['currentEpoch', record.current],
  ] as const) {
    const epoch = validValue(metadata[name]);
    if ((epoch ?? 0) < least) {
      return `${name} is ${epoch ?? 'missing'}, but this server has written ${least} into it`;
    }
  }
  if (isAcceptedAstray(metadata)) {
    return `acceptedEpoch is ${validValue(metadata.acceptedEpoch)}, but this server has written ${record.accepted} into it`;
  }
  return isCurrentUnearned(inspection)
    ? `currentEpoch is ${validValue(metadata.currentEpoch)}, but this server lacks the history of that epoch`
    : null;
}

/**
 * Whether `acceptedEpoch` alone is beyond a restore. A flipped bit adds no digit, so it can do that
 * only to an epoch that is of a restored history already.
 */
function isAcceptedAstray(metadata: ReplicaMetadata): boolean {
  const [record, accepted] = [validValue(metadata.epochs), validValue(metadata.acceptedEpoch)];
  if (record === null || accepted === null || !isAcrossRecovery(record.accepted, 0)) return false;
  const isOfCurrent = !isAcrossRecovery(accepted, validValue(metadata.currentEpoch) ?? 0);
  return !isOfCurrent && isAcrossRecovery(accepted, record.accepted);
}

/** Whether `currentEpoch` is beyond the record, at an epoch to which the log does not lead. */
function isCurrentUnearned({ found, metadata, writes }: Inspection): boolean {
  const [record, current] = [validValue(metadata.epochs), validValue(metadata.currentEpoch)];
  if (record === null || current === null || current <= record.current) return false;
  if (writes !== 'log' || found.error !== null || epochOf(found.zxid) >= current) return false;
  const base = idsOf(metadata).bases?.get(current);
  // The start of an epoch is no txn, so two members can name the same history differently.
  if (base === undefined || base.lo === 0) return false;
  const order = compareInt64(found.zxid, base);
  return order < 0 || (order > 0 && found.zxid.lo !== 0);
}

function idsOf(metadata: ReplicaMetadata): EpochIds {
  return parseEpochIds(validValue(metadata.epochIds) ?? '') ?? NO_EPOCH_IDS;
}

/** Returns the zxid of the commit record if the log ends before it; else null. */
export function lostCommitOf({
  found,
  metadata,
  writes,
}: Omit<Inspection, 'hasRemains'>): Zxid | null {
  const record = validValue(metadata.committed);
  if (record === null || writes !== 'log' || compareInt64(found.zxid, record.zxid) >= 0)
    return null;
  const ids = idsOf(metadata);
  const current = validValue(metadata.currentEpoch) ?? record.epoch;
  // The record is outdated if the member has since taken a history that continues without it.
  const isReplaced = (ids.get(record.epoch) ?? record.id) !== record.id;
  const base = current > record.epoch ? ids.bases?.get(current) : undefined;
  return isReplaced || (base && compareInt64(base, record.zxid) < 0) ? null : record.zxid;
}

/** Returns the metadata of a damaged member with epochs that its files still support. */
export function salvaged(inspection: Inspection): ReplicaMetadata {
  const { found, metadata, writes } = inspection;
  const ids = idsOf(metadata);
  const logged = Math.max(0, epochOf(found.zxid));
  const accepted = isAcceptedAstray(metadata) ? null : validValue(metadata.acceptedEpoch);
  const stored = validValue(metadata.currentEpoch);
  const record = validValue(metadata.epochs) ?? { accepted: 0, current: 0 };
  const promised = Math.max(accepted ?? stored ?? 0, record.accepted);
  const isPlausible = stored !== null && stored <= promised && !isCurrentUnearned(inspection);
  const committed = validValue(metadata.committed)?.epoch ?? 0;
  const known = Math.max(isPlausible ? stored : logged, committed, record.current);
  const isCompared = found.error === null && writes === 'log';
  const current = isCompared ? epochReached(known, found.zxid, ids) : known;
  return {
    ...metadata,
    acceptedEpoch: { kind: 'valid', value: Math.max(promised, known, logged, ...ids.keys()) },
    currentEpoch: { kind: 'valid', value: current },
    ...(metadata.witness.kind === 'invalid' && { witness: { kind: 'absent' } }),
  };
}

/**
 * Returns the epoch with which a history that may have lost its end takes part in elections. By the
 * recorded one, an old snapshot would win against the whole log of a server that was down.
 */
function epochReached(recorded: number, lastZxid: Zxid, { bases }: EpochIds): number {
  const base = bases?.get(recorded);
  if (base !== undefined && compareInt64(lastZxid, base) >= 0) return recorded;
  return Math.min(recorded, Math.max(0, epochOf(lastZxid)));
}
