import {
  branchEpochOf,
  epochsForAge,
  type NewEpochs,
} from '../../../backup/restore/new-history.ts';
import {
  type EpochIds,
  epochIdsUpTo,
  NO_EPOCH_IDS,
  parseEpochIds,
} from '../../../election/membership/lineage.ts';
import { compareInt64 } from '../../../protocol/int64.ts';
import { epochOf, type Zxid, zxidToString } from '../../../protocol/zxid.ts';
import type { DataDirectories } from '../../../storage/files/data-directories.ts';
import type { CommitRecord } from '../../../storage/metadata/commit-record.ts';
import { EpochFileError, startEpochs } from '../../../storage/metadata/epoch-files.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import type { ReplicaMetadata } from '../../../storage/metadata/replica-metadata.ts';
import { storedValue } from '../../../storage/metadata/stored.ts';
import type { OpenedEpochs } from './epochs.ts';

/** What decides the epochs of a server besides its metadata. */
export type EpochFacts = {
  /** For messages. */
  readonly directories: DataDirectories;
  readonly isStandalone: boolean;
  /** In ms since 1970. */
  readonly nowMs: number;
  readonly lastZxid: Zxid;
  /** Whether the data of a member cannot be loaded, so that `lastZxid` says nothing. */
  readonly isUnreadable?: boolean;
  readonly hasZnodes: boolean;
  /** Returns the latest zxid in a Stat. It visits every znode, so it is called only if needed. */
  readonly lastWrite: () => Zxid | null;
};

/** An epoch that a standalone server begins after the epoch `previous`. */
export type StandaloneEpoch = Omit<NewEpochs, 'id'> & { readonly previous: number };

export type EpochPlan = {
  /** The epochs of the server, unless it begins a new one. */
  readonly start: OpenedEpochs;
  /** An earlier epoch that must be recorded as the current one, before `write`. */
  readonly resumed?: number | undefined;
  /** What a standalone server records. */
  readonly write?:
    | { readonly kind: 'skip epochs' | 'leave ensemble'; readonly epochs: StandaloneEpoch }
    /** Gives the history an id, in case that the server becomes a member. */
    | { readonly kind: 'name epoch 0' };
};

/**
 * Decides with which epochs a server starts. The first txn on restored data skips epochs (see
 * `epochsForAge`): a member does that if it leads, and a standalone server at its start. A
 * standalone server also begins an epoch on the data of a member, so that ids show where they have
 * diverged.
 *
 * @throws EpochFileError; the errors of the files that the decision needs
 */
export function planEpochs(metadata: ReplicaMetadata, facts: EpochFacts): EpochPlan {
  const { directories, isStandalone, lastZxid } = facts;
  const accepted = storedValue(metadata.acceptedEpoch);
  const stored = { accepted, current: storedValue(metadata.currentEpoch) };
  const restored = storedValue(metadata.completeRestore)?.history;
  if (accepted === restored?.epoch && epochOf(lastZxid) > restored.epoch) {
    throw new EpochFileError(
      `cannot start on the restored data: ${directories.logDir} has txns up to ${zxidToString(lastZxid)} from before okapi restore; move its log files away; or, if a standalone Apache ZooKeeper has written them since, remove ${directories.snapDir}/${METADATA.snapDir.completeRestore}`,
    );
  }
  // The counter of a standalone server carries into an epoch that it has not recorded.
  const start = startEpochs(isStandalone ? { ...stored, accepted: null } : stored, lastZxid);
  const ids = storedValue(metadata.epochIds) ?? '';
  const allIds = parseEpochIds(ids) ?? NO_EPOCH_IDS;
  if (facts.isUnreadable === true) {
    // The files may be the only copy of this write, so a leader that lacks it replaces nothing.
    const record = ofThisHistory(storedValue(metadata.committed), start.current, allIds);
    return { start: { ...start, ids, committed: record?.zxid ?? null } };
  }
  if (restored?.epoch === epochOf(lastZxid)) {
    const skipped = restored.epoch + epochsForAge(facts.nowMs - restored.backupMs);
    if (!isStandalone) return { start: { ...start, ids, skipped } };
    // In the restored epoch, the server could repeat zxids that clients saw before the restore.
    const epoch = Math.max(skipped, start.accepted) + 1;
    const earlier = [branchEpochOf(restored.epoch)];
    const epochs = { epoch, previous: epoch, earlier, kept: allIds };
    return { start, write: { kind: 'skip epochs', epochs } };
  }
  const alone = ofThisHistory(storedValue(metadata.standaloneEpoch), start.current, allIds);
  // If the standalone server has logged nothing, the history is still that of its ensemble.
  const isUnused = alone?.epoch === start.current && epochOf(lastZxid) < start.current;
  const resumed = isUnused ? alone.previous : undefined;
  const current = resumed ?? start.current;
  if (!isStandalone) {
    const record = ofThisHistory(storedValue(metadata.committed), current, allIds);
    // Only a standalone server writes in epoch 0. Its last sessions need not be in a copy of it.
    const known = [0, alone?.epoch].includes(epochOf(lastZxid))
      ? facts.lastWrite()
      : record && loggedPartOf(record.zxid, lastZxid);
    const committed = facts.hasZnodes ? known : null;
    return { start: { ...start, current, ids, standalone: alone?.epoch, committed }, resumed };
  }
  const isOwnEpoch = alone?.epoch === current && epochOf(lastZxid) >= current;
  const kept = epochIdsUpTo(allIds, current);
  // Data without a base may return to servers among which a later epoch simply wins the election.
  if (kept.bases?.has(current) === true && !isOwnEpoch) {
    // deviates: Apache's server continues the epoch, with zxids that the ensemble assigns, too.
    const epoch = Math.max(start.accepted, accepted ?? 0) + 1;
    const epochs = { epoch, previous: current, kept, base: lastZxid };
    return { start, resumed, write: { kind: 'leave ensemble', epochs } };
  }
  if (current === 0 && ids === '') return { start, resumed, write: { kind: 'name epoch 0' } };
  return { start, resumed };
}

/** Returns the record; null if the history may have been replaced since it was written. */
function ofThisHistory<Kept extends CommitRecord>(
  record: Kept | null,
  current: number,
  allIds: EpochIds,
): Kept | null {
  const ids = epochIdsUpTo(allIds, current);
  if (record === null || record.id !== ids.get(record.epoch)) return null;
  // A server that has stored the base of an epoch has compared it with the record.
  const later = [...ids.keys(), current].filter((epoch) => epoch > record.epoch);
  return record.epoch <= current && later.every((epoch) => ids.bases?.has(epoch)) ? record : null;
}

/** Returns the last txn of the log that a commit covers; null if it is unknown. */
function loggedPartOf(committed: Zxid, lastZxid: Zxid): Zxid | null {
  if (compareInt64(committed, lastZxid) <= 0) return committed;
  // The rest of the log is lost. The end of an earlier epoch may be from older files that an
  // operator has put here, and may never have been committed.
  return epochOf(lastZxid) === epochOf(committed) && lastZxid.lo !== 0 ? lastZxid : null;
}
