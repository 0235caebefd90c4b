import { decodeText } from '../../lib/decode-text.ts';
import { readSmallFile } from '../disk/read-small-file.ts';
import type { Disk } from '../ports.ts';
import { COMMIT_RECORD_BYTES, type CommitRecordOf, decodeCommitRecord } from './commit-record.ts';
import { decodeEpoch, type Epochs, splitEpochIds } from './epoch-files.ts';
import { METADATA } from './metadata-names.ts';
import { decodeRepairRecord, type RepairRecord } from './repair-record.ts';
import { decodeRestoreRecord, type RestoreRecord } from './restore-record.ts';
import { optional, type Stored, storedValue } from './stored.ts';
import { readWitnessFiles, type WitnessRecord } from './witness-files.ts';

/**
 * What a replica has stored about its history, with the keys of `METADATA.snapDir`. Each file is
 * judged alone, so valid files can still contradict each other or the log.
 */
export type ReplicaMetadata = {
  readonly acceptedEpoch: Stored<number>;
  readonly currentEpoch: Stored<number>;
  /** The text for `parseEpochIds`. An invalid one is kept, so that the next write replaces it. */
  readonly epochIds: Stored<string> & { readonly text?: string };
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
  epochIds: file('epochIds', decodeIds, MAX_IDS_BYTES),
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
      metadata[key] = { kind: 'unreadable', error: error as Error };
    }
  }
  return metadata as Pick<ReplicaMetadata, K>;
}

/** Reads one kind of metadata, and returns or throws as `storedValue` does. */
export async function readValue<K extends Key>(
  snapDir: string,
  key: K,
  disk: ReadingDisk,
): Promise<Extract<ReplicaMetadata[K], { kind: 'valid' }>['value'] | null> {
  return storedValue<unknown>((await readMetadata(snapDir, disk, [key]))[key]) as never;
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
  return bytes && decodeText(bytes).text;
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

function decodeIds(bytes: Buffer): ReplicaMetadata['epochIds'] {
  const { text } = decodeText(bytes);
  return { ...optional(splitEpochIds(text) && text), text };
}

function commitRecord<Kind extends 'member' | 'standalone'>(kind: Kind) {
  return (bytes: Buffer): Stored<CommitRecordOf<Kind>> => {
    const record = decodeCommitRecord(bytes);
    return optional(record?.kind === kind ? (record as CommitRecordOf<Kind>) : null);
  };
}
