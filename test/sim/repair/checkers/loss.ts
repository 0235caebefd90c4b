import type { Config } from '../../../../config/config-type.ts';
import { isWitness } from '../../../../config/read-witnesses.ts';
import {
  formatStoredMembers,
  membersFileOf,
  parseStoredMembers,
} from '../../../../config/stored-members.ts';
import { parseEpochIds } from '../../../../election/membership/lineage.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../../../protocol/int64.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import { dataDirectories } from '../../../../storage/files/data-directories.ts';
import {
  type ReplicaMetadata,
  readMetadata,
} from '../../../../storage/metadata/replica-metadata.ts';
import { validValue } from '../../../../storage/metadata/stored.ts';
import { SILENT_PROGRESS } from '../../../../storage/ports.ts';
import { loadDatabase } from '../../../../storage/recovery/load-database.ts';
import { RecoveryError } from '../../../../storage/recovery-error.ts';
import { SimClock } from '../../clock.ts';
import type { Volume } from '../../ensemble/sim-member.ts';
import { SIM_GZIP } from '../../sim-gzip.ts';
import { filesIn } from '../damage.ts';

/** What a damage has done to a volume. */
export type Loss =
  /** The data does not load, or the epochs are invalid. */
  | 'unreadable'
  /** The data loads, and the remaining files show that something is missing. */
  | 'incomplete'
  /** The volume still has its whole history and all its promises. */
  | 'harmless'
  /**
   * It has lost something, and looks intact, or written by a later release. Runs inject no such
   * damage (docs/guarantees.md#lost-and-damaged-files).
   */
  | 'undetectable';

/** What can be read from a volume. Null stands for what is missing or invalid. */
export type Content = {
  readonly lastZxid: Zxid | null;
  /** Whether a log or snapshot has the header of a later format. */
  readonly mayBeIntact: boolean;
  readonly metadata: ReplicaMetadata;
  readonly members: string | null;
  /** Whether the directory of the logs has any file. */
  readonly hasLogVolume: boolean;
};

const QUIET = { debug() {}, info() {}, warn() {}, error() {} };

/** Reads a volume without changing it. */
export async function contentOf({ disk, checkpoints }: Volume, config: Config): Promise<Content> {
  const directories = dataDirectories(config);
  const { digestEnabled, extendedTypesEnabled, emulate353TtlNodes } = config;
  const tree = { digestEnabled, extendedTypesEnabled, emulate353TtlNodes };
  const ports = { disk, clock: new SimClock(), log: QUIET, gzip: SIM_GZIP };
  let mayBeIntact = false;
  const lastZxid = await loadDatabase(
    { directories, tree, trustEmptySnapshot: false, upTo: null },
    { ...ports, progress: SILENT_PROGRESS, checkpoints: checkpoints.storeAt(checkpoints.path) },
  ).then(
    ({ database }) => database.lastProcessedZxid,
    (error) => {
      if (!(error instanceof RecoveryError)) throw error;
      mayBeIntact = /^5a4b(4c47|534e)000000(?!0[0-2])/.test(headerOf(disk, error.file));
      return null;
    },
  );
  const file = membersFileOf(config.dataDir);
  const stored = parseStoredMembers(disk.isSpoiled(file) ? '' : `${disk.contentOf(file) ?? ''}`);
  const members = typeof stored === 'string' ? null : formatStoredMembers(stored);
  const metadata = await readMetadata(directories.snapDir, disk);
  const hasLogVolume = filesIn(disk, [directories.logDir]).length > 0;
  return { lastZxid, mayBeIntact, metadata, members, hasLogVolume };
}

/**
 * Judges a damage by the volume before and after it. This states independently of the server's own
 * verdict which losses a member must notice.
 */
export function lossOf(
  { before, after }: Record<'before' | 'after', Content>,
  config: Config,
): Loss {
  const { lastZxid, metadata } = after;
  const [accepted, current] = [
    validValue(metadata.acceptedEpoch),
    validValue(metadata.currentEpoch),
  ];
  const files = [metadata.acceptedEpoch, metadata.currentEpoch, metadata.witness];
  if (after.mayBeIntact) return 'undetectable';
  if (lastZxid === null || files.some(({ kind }) => kind === 'invalid')) return 'unreadable';
  if (accepted !== null && accepted < Math.max(current ?? 0, lastZxid.hi)) return 'unreadable';
  const record = validValue(metadata.committed);
  if (record !== null) {
    if (compareInt64(lastZxid, record.zxid) < 0) return 'incomplete';
    if (accepted === null || current === null || current < record.epoch) return 'incomplete';
  }
  const epochs = validValue(metadata.epochs);
  if (epochs !== null && ((accepted ?? 0) < epochs.accepted || (current ?? 0) < epochs.current)) {
    return 'incomplete';
  }
  if ([metadata.epochIds, metadata.repairs].some(({ kind }) => kind === 'invalid')) {
    return 'incomplete';
  }
  if (config.ensemble?.declared && before.members !== null && after.members === null) {
    return 'incomplete';
  }
  if (config.ensemble?.declared && !after.hasLogVolume) return 'incomplete';
  const isEmpty = equalInt64(lastZxid, INT64_ZERO) && accepted === null && current === null;
  if (isEmpty && !config.dbAutocreate) {
    // The disk of a static member may be unmounted, and have the only copy of the last writes.
    return config.ensemble?.declared || isWitness(config) ? 'incomplete' : 'unreadable';
  }
  // The other voters show an empty one that its ensemble has a history.
  if (isEmpty && config.ensemble?.quorum.voters.has(toServerId(config.serverId!)))
    return 'incomplete';
  const ids = validValue(metadata.epochIds) ?? '';
  if (current !== null && current > (validValue(before.metadata.currentEpoch) ?? current)) {
    const base = parseEpochIds(ids)?.bases?.get(current);
    const isBehind = base !== undefined && base.lo !== 0 && compareInt64(lastZxid, base) < 0;
    if (isBehind && epochs !== null && !isWitness(config)) return 'incomplete';
  }
  // A further promise and missing ids weaken no guarantee.
  const isKept =
    (accepted ?? 0) >= (validValue(before.metadata.acceptedEpoch) ?? 0) &&
    (ids === '' || ids === validValue(before.metadata.epochIds));
  return isKept && promisesOf(before) === promisesOf(after) ? 'harmless' : 'undetectable';
}

/**
 * Whether a flipped bit or a read error in this kind of file must be harmless or noticed. The epoch
 * record follows the epochs, and a crash can leave it behind.
 */
export function isChecked(kind: string, { metadata }: Content): boolean {
  const record = validValue(metadata.epochs);
  const accepted = validValue(metadata.acceptedEpoch);
  if (kind === 'acceptedEpoch') return record?.accepted === accepted;
  if (kind === 'currentEpoch') return record?.current === accepted;
  return kind !== 'log' && kind !== 'snapshot';
}

function headerOf(disk: Volume['disk'], path: string): string {
  return disk.contentOf(path)?.toString('hex', 0, 8) ?? '';
}

function promisesOf({ lastZxid, metadata, members }: Content): string {
  const { currentEpoch, witness } = metadata;
  return JSON.stringify([lastZxid, members, validValue(currentEpoch), validValue(witness)]);
}
