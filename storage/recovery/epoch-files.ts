import { decodeText } from '../../lib/decode-text.ts';
import { epochOf, type Zxid, zxidToString } from '../../protocol/zxid.ts';
import { readSmallFile } from '../disk/read-small-file.ts';
import { replaceFile } from '../disk/replace-file.ts';
import type { Disk } from '../ports.ts';

/**
 * The epochs that a member of an ensemble has recorded (`acceptedEpoch` and `currentEpoch` beside
 * the snapshots, a decimal number each): the highest epoch that it has promised to follow, and the
 * epoch of the leader whose history it has. Null if there is no such file, as in the directory of a
 * standalone server.
 */
export type Epochs = { readonly accepted: number | null; readonly current: number | null };

/** File names. Only servers write these files, so anything other than a number is damage. */
export const EPOCH_FILES: readonly string[] = ['acceptedEpoch', 'currentEpoch'];

/** Enough for a 64-bit number and a newline. */
const MAX_BYTES = 32;

/**
 * File beside the epochs that distinguishes the histories of different ensembles. Apache's server
 * does not use it.
 */
export const EPOCH_IDS_FILE = 'epochIds';
const MAX_IDS_BYTES = 64 * 1024;

/** A file exists, but does not contain an epoch. */
export class EpochFileError extends Error {
  override readonly name: string = 'EpochFileError';
}

/**
 * Reads the epochs.
 *
 * @param snapDir the `version-2` directory of the snapshots.
 * @throws EpochFileError; the disk's errors
 */
export async function readEpochs(
  snapDir: string,
  disk: Pick<Disk, 'openForReading'>,
): Promise<Epochs> {
  const [accepted, current] = [
    await readEpoch(`${snapDir}/acceptedEpoch`, disk),
    await readEpoch(`${snapDir}/currentEpoch`, disk),
  ];
  return { accepted, current };
}

/** Which of the two files to write. */
export type EpochFile = 'acceptedEpoch' | 'currentEpoch';

/**
 * Writes one of the epochs. Resolves after it is durable; after an earlier crash, the file contains
 * the old or the new epoch.
 */
export function writeEpoch(
  snapDir: string,
  name: EpochFile,
  epoch: number,
  disk: Disk,
): Promise<void> {
  return replaceFile(disk, `${snapDir}/${name}`, Buffer.from(String(epoch)));
}

/**
 * Writes the current epoch a second time, for Apache's server. A history receives transactions of
 * later epochs before `currentEpoch` is updated. A member that runs Apache's server starts in that
 * state only if there is a file `currentEpoch.tmp`, which its own interrupted writes leave behind,
 * and continues with the epoch in it (QuorumPeer.loadDataBase).
 */
export function writeSpareEpoch(snapDir: string, epoch: number, disk: Disk): Promise<void> {
  return replaceFile(disk, `${snapDir}/currentEpoch.tmp`, Buffer.from(String(epoch)));
}

/**
 * Reads the text with the ids of epochs; '' if there is none.
 *
 * @throws the disk's errors
 */
export async function readEpochIds(
  snapDir: string,
  disk: Pick<Disk, 'openForReading'>,
): Promise<string> {
  return (await readText(`${snapDir}/${EPOCH_IDS_FILE}`, MAX_IDS_BYTES, disk)) ?? '';
}

/** Writes the text with the ids of epochs, atomically like `writeEpoch`. */
export function writeEpochIds(snapDir: string, text: string, disk: Disk): Promise<void> {
  return replaceFile(disk, `${snapDir}/${EPOCH_IDS_FILE}`, Buffer.from(text));
}

/** The epochs with which a member of an ensemble starts. */
export type StartEpochs = {
  readonly accepted: number;
  readonly current: number;
  /** See `readEpochIds`. */
  readonly ids?: string;
};

/**
 * Returns the epochs in the files. If a file is missing, the epoch of the last transaction is
 * used: the server was standalone, or in an ensemble before 3.4.6, and has followed the leader of
 * that transaction.
 *
 * The last transaction may be of a later epoch than the current one. This happens if the server
 * received the history of a leader and stopped before it acknowledged it. The server then continues
 * with the epoch that it has acknowledged, which can make its vote weaker than its history, but
 * never stronger. deviates: Apache's server writes in the same order, and then does not start
 * (QuorumPeer.loadDataBase).
 *
 * @throws EpochFileError if this server cannot have written the files
 */
export function startEpochs({ accepted, current }: Epochs, lastZxid: Zxid): StartEpochs {
  const ofHistory = Math.max(0, epochOf(lastZxid));
  const start = {
    current: current ?? Math.min(ofHistory, accepted ?? ofHistory),
    accepted: accepted ?? Math.max(ofHistory, current ?? ofHistory),
  };
  if (start.accepted < start.current) {
    throw new EpochFileError(
      `acceptedEpoch is ${start.accepted}, which is less than currentEpoch, ${start.current}: a server accepts an epoch before it follows its leader; restore both files from a backup, or write ${start.current} into acceptedEpoch if they were edited by hand`,
    );
  }
  if (start.accepted < ofHistory) {
    throw new EpochFileError(
      `acceptedEpoch is ${start.accepted}, but the last txn, ${zxidToString(lastZxid)}, is of a later epoch; restore the file from a backup, or write ${ofHistory} into it if the logs were copied there by hand`,
    );
  }
  return start;
}

async function readEpoch(path: string, disk: Pick<Disk, 'openForReading'>): Promise<number | null> {
  const text = await readText(path, MAX_BYTES, disk);
  if (text === null) return null;
  const epoch = /^\s*(\d{1,10})\s*$/.exec(text)?.[1];
  if (epoch !== undefined) return Number(epoch);
  throw new EpochFileError(
    `${path}: expected a decimal number, found ${JSON.stringify(text)}; restore the file from a backup, or write the epoch of the newest txn, which is the upper half of its zxid`,
  );
}

async function readText(
  path: string,
  maxBytes: number,
  disk: Pick<Disk, 'openForReading'>,
): Promise<string | null> {
  const bytes = await readSmallFile(disk, path, maxBytes);
  return bytes === null ? null : decodeText(bytes).text;
}
