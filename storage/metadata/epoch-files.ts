import { decodeText } from '../../lib/decode-text.ts';
import { epochOf, type Zxid, zxidToString } from '../../protocol/zxid.ts';
import { removeIfThere } from '../disk/disk-promises.ts';
import { replaceFile } from '../disk/replace-file.ts';
import type { Disk } from '../ports.ts';
import { checksumOf } from './checksum.ts';
import { METADATA } from './metadata-names.ts';
import { optional, type Stored } from './stored.ts';

/**
 * The epochs that a member of an ensemble has recorded (`acceptedEpoch` and `currentEpoch` beside
 * the snapshots, a decimal number each): the highest epoch that it has promised to follow, and the
 * epoch of the leader whose history it has. Null if there is no such file, as in the directory of a
 * standalone server.
 */
export type Epochs = { readonly accepted: number | null; readonly current: number | null };

/** A file exists, but does not contain an epoch. */
export class EpochFileError extends Error {
  override readonly name: string = 'EpochFileError';
}

/** Only servers write the epochs, so anything other than a number is damage. */
export function decodeEpoch(bytes: Buffer, path: string): Stored<number> {
  const text = decodeText(bytes);
  const epoch = /^\s*(\d{1,10})\s*$/.exec(text)?.[1];
  if (epoch !== undefined) return { kind: 'valid', value: Number(epoch) };
  const problem = `expected a decimal number, found ${JSON.stringify(text)}`;
  return { kind: 'invalid', error: damagedEpochFile(path, problem) };
}

export function damagedEpochFile(path: string, problem: string): EpochFileError {
  return new EpochFileError(
    `${path}: ${problem}; restore the file from a backup, or write the epoch of the newest txn, which is the upper half of its zxid`,
  );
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
  return replaceFile(disk, `${snapDir}/${METADATA.snapDir[name]}`, Buffer.from(String(epoch)));
}

/** Writes a current epoch below the stored one, which the epoch record would show as damage. */
export async function lowerCurrentEpoch(snapDir: string, epoch: number, disk: Disk): Promise<void> {
  await removeIfThere(disk, `${snapDir}/${METADATA.snapDir.epochs}`);
  await writeEpoch(snapDir, 'currentEpoch', epoch, disk);
}

/**
 * A copy of both epochs with a checksum, for which Apache's format has no room. It is written after
 * the two files, and other servers only raise those, so they are never below it.
 */
export type EpochRecord = { readonly accepted: number; readonly current: number };

/** All records have one size, so that each overwrites the previous one. */
export const EPOCH_RECORD_BYTES = 40;

/** `1 <accepted> <current> <crc32>`, padded with spaces. */
export function encodeEpochRecord({ accepted, current }: EpochRecord): Buffer {
  const text = `1 ${accepted} ${current}`;
  return Buffer.from(`${`${text} ${checksumOf(text)}`.padEnd(EPOCH_RECORD_BYTES - 1)}\n`);
}

/** A torn write is invalid, and so is a record of a later version. */
export function decodeEpochRecord(bytes: Buffer): Stored<EpochRecord> {
  const [, accepted, current] = /^1 (\d{1,10}) (\d{1,10}) /.exec(bytes.toString('latin1')) ?? [];
  const record = { accepted: Number(accepted), current: Number(current) };
  return optional(current !== undefined && encodeEpochRecord(record).equals(bytes) ? record : null);
}

/**
 * Writes the current epoch a second time, for Apache's server. A history receives transactions of
 * later epochs before `currentEpoch` is updated. A member that runs Apache's server starts in that
 * state only if there is a file `currentEpoch.tmp`, which its own interrupted writes leave behind,
 * and continues with the epoch in it (QuorumPeer.loadDataBase).
 */
export function writeSpareEpoch(snapDir: string, epoch: number, disk: Disk): Promise<void> {
  return replaceFile(disk, `${snapDir}/${METADATA.snapDir.spareEpoch}`, Buffer.from(String(epoch)));
}

/** Splits the text of `epochIds` into its `epoch:word` pairs; returns null if it is invalid. */
export function splitEpochIds(text: string): (readonly [epoch: number, word: string])[] | null {
  const parts = text.split(' ').filter((part) => part !== '');
  if (!parts.every((part) => /^\d{1,10}:[0-9a-f]{8}$/.test(part))) return null;
  return parts.map((part) => [Number.parseInt(part, 10), part.slice(-8)]);
}

/**
 * Writes the text with the ids of epochs, atomically like `writeEpoch`. It follows
 * `<first epoch>:<crc32>`, which is marked by a space before it and two after it. It has the
 * form of one more word of the first epoch, which its later words overrule.
 */
export function writeEpochIds(snapDir: string, text: string, disk: Disk): Promise<void> {
  const path = `${snapDir}/${METADATA.snapDir.epochIds}`;
  return replaceFile(disk, path, Buffer.from(text && checksumOfIds(text) + text));
}

/** The content of `epochIds`: the text for `parseEpochIds`. */
export type StoredEpochIds = Stored<string> & { readonly lacksChecksum?: true };

export function decodeEpochIds(bytes: Buffer): StoredEpochIds {
  const text = decodeText(bytes);
  if (splitEpochIds(text) === null) return optional<string>(null);
  const ids = text.split('  ')[1] ?? '';
  if (/^ | {2}/.test(text)) return optional(text === checksumOfIds(ids) + ids ? ids : null);
  return { ...optional(text), ...(text !== '' && { lacksChecksum: true }) };
}

function checksumOfIds(text: string): string {
  return ` ${Number.parseInt(text, 10)}:${checksumOf(text)}  `;
}

/** The epochs with which a member of an ensemble starts. */
export type StartEpochs = {
  readonly accepted: number;
  readonly current: number;
  /** Text of the file `epochIds`. */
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
