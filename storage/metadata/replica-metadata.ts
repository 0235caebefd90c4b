import { decodeText } from '../../lib/decode-text.ts';
import { isLostContent } from '../disk/disk-full.ts';
import { readSmallFile } from '../disk/read-file.ts';
import type { Disk } from '../ports.ts';
import {
  COMMIT_RECORD_BYTES,
  type CommitRecord,
  type CommitRecordOf,
  decodeCommitRecord,
} from './commit-record.ts';
import {
  damagedEpochFile,
  decodeEpoch,
  decodeEpochIds,
  decodeEpochRecord,
  EPOCH_RECORD_BYTES,
  type EpochRecord,
  type Epochs,
  type StoredEpochIds,
} from './epoch-files.ts';
import { METADATA } from './metadata-names.ts';
import { decodeRepairRecord, type RepairRecord } from './repair-record.ts';
import { decodeRestoreRecord, type RestoreRecord } from './restore-record.ts';
import { optional, type Stored, storedValue } from './stored.ts';
import { damagedWitnessFile, readWitnessFiles, type WitnessRecord } from './witness-files.ts';

/**
 * What a replica has stored about its history, with the keys of `METADATA.snapDir`. Each file is
 * judged alone, so valid files can still contradict each other or the log.
 */
export type ReplicaMetadata = {
  readonly acceptedEpoch: Stored<number>;
  readonly currentEpoch: Stored<number>;
  readonly epochs: Stored<EpochRecord>;
  readonly epochIds: StoredEpochIds;
  /** Invalid, too, if a standalone server has written it; see `readCommitRecord`. */
  readonly committed: Stored<CommitRecordOf<'member'>>;
  readonly repairs: Stored<RepairRecord>;
  readonly standaloneEpoch: Stored<CommitRecordOf<'standalone'>>;
  readonly pendingRestore: Stored<RestoreRecord>;
  readonly completeRestore: Stored<RestoreRecord>;
  readonly witness: Stored<WitnessRecord>;
};

type Key = keyof ReplicaMetadata;
type ReadingDisk = Pick<Disk, 'listDirectory' | 'openForReading'>;
type Reader<Result> = (snapDir: string, disk: ReadingDisk) => Promise<Result>;

/** Enough for a 64-bit number and a newline. */
const MAX_EPOCH_BYTES = 32;
const MAX_IDS_BYTES = 64 * 1024;

const READERS: { readonly [K in Key]: Reader<ReplicaMetadata[K]> } = {
  acceptedEpoch: file('acceptedEpoch', decodeEpoch, MAX_EPOCH_BYTES),
  currentEpoch: file('currentEpoch', decodeEpoch, MAX_EPOCH_BYTES),
  epochs: file('epochs', decodeEpochRecord, EPOCH_RECORD_BYTES),
  epochIds: file('epochIds', decodeEpochIds, MAX_IDS_BYTES),
  committed: file('committed', commitRecord('member'), COMMIT_RECORD_BYTES),
  repairs: file('repairs', decodeRepairRecord),
  standaloneEpoch: file('standaloneEpoch', commitRecord('standalone'), COMMIT_RECORD_BYTES),
  pendingRestore: file('pendingRestore', decodeRestoreRecord),
  completeRestore: file('completeRestore', decodeRestoreRecord),
  witness: readWitnessFiles,
};

/**
 * Reads the metadata of a replica. Never rejects: `storedValue` throws the error of a file when its
 * value is needed.
 *
 * @param snapDir the `version-2` directory of the snapshots
 * @param keys the files to read, in this order; all by default
 */
export async function readMetadata<K extends Key = Key>(
  snapDir: string,
  disk: ReadingDisk,
  keys: readonly K[] = Object.keys(READERS) as K[],
): Promise<Pick<ReplicaMetadata, K>> {
  const metadata: Partial<Record<Key, Stored<unknown>>> = {};
  for (const key of keys) {
    try {
      metadata[key] = await READERS[key](snapDir, disk);
    } catch (error) {
      metadata[key] = isLostContent(error)
        ? { kind: 'invalid', error: errorOfLost(key, snapDir) }
        : { kind: 'unreadable', error: error as Error };
    }
  }
  return metadata as Pick<ReplicaMetadata, K>;
}

/** Returns the error for a file that the disk has lost; null if a server can do without it. */
function errorOfLost(key: Key, snapDir: string): Error | null {
  const path = `${snapDir}/${METADATA.snapDir[key]}`;
  if (key === 'witness') return damagedWitnessFile(`${path}*`, snapDir);
  const isEpoch = key === 'acceptedEpoch' || key === 'currentEpoch';
  return isEpoch ? damagedEpochFile(path, 'the disk cannot read this file (EIO)') : null;
}

/** Reads one kind of metadata, and returns or throws as `storedValue` does. */
export async function readValue<K extends Key>(
  snapDir: string,
  key: K,
  disk: ReadingDisk,
): Promise<Extract<ReplicaMetadata[K], { kind: 'valid' }>['value'] | null> {
  return storedValue<unknown>((await readMetadata(snapDir, disk, [key]))[key]) as never;
}

/**
 * Returns the commit record, whether a member or a standalone server has written it.
 *
 * @throws the disk's errors, except for a lost file
 */
export async function readCommitRecord(
  snapDir: string,
  disk: ReadingDisk,
): Promise<Stored<CommitRecordOf<'member' | 'running' | 'stopped'>>> {
  const read = file('committed', commitRecord('member', 'running', 'stopped'), COMMIT_RECORD_BYTES);
  return read(snapDir, disk).catch((error: unknown) => {
    if (!isLostContent(error)) throw error;
    return { kind: 'invalid', error: null };
  });
}

/** @throws EpochFileError; the disk's errors */
export async function readEpochs(snapDir: string, disk: ReadingDisk): Promise<Epochs> {
  const accepted = await readValue(snapDir, 'acceptedEpoch', disk);
  return { accepted, current: await readValue(snapDir, 'currentEpoch', disk) };
}

/**
 * Returns the text of `myid`, which the configuration interprets; null if there is no such file.
 *
 * @throws the disk's errors
 */
export async function readMyid(dataDir: string, disk: ReadingDisk): Promise<string | null> {
  const bytes = await readSmallFile(disk, `${dataDir}/${METADATA.dataDir.myid}`);
  return bytes && decodeText(bytes);
}

function file<Result>(
  key: Key,
  decode: (bytes: Buffer, path: string) => Result,
  maxBytes?: number,
): Reader<Result | { readonly kind: 'absent' }> {
  return async (snapDir, disk) => {
    const path = `${snapDir}/${METADATA.snapDir[key]}`;
    const bytes = await readSmallFile(disk, path, maxBytes);
    return bytes === null ? { kind: 'absent' } : decode(bytes, path);
  };
}

function commitRecord<Kind extends CommitRecord['kind']>(...kinds: readonly Kind[]) {
  return (bytes: Buffer): Stored<CommitRecordOf<Kind>> => {
    const record = decodeCommitRecord(bytes);
    const isExpected = kinds.some((kind) => kind === record?.kind);
    return optional(isExpected ? (record as CommitRecordOf<Kind>) : null);
  };
}
