import { crc32 } from 'node:zlib';
import { compareInt64, int64FromHex, int64ToHex } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { readSmallFile } from '../disk/read-small-file.ts';
import type { Disk } from '../ports.ts';
import { METADATA } from './metadata-names.ts';
import type { Stored } from './stored.ts';

/** The position that a witness has acknowledged: the epoch of its last leader, and a txn. */
export type WitnessRecord = { readonly epoch: number; readonly zxid: Zxid };

/** The position is written to two blocks in turn, so that a power failure damages only one. */
export const BLOCK_BYTES = 4096;
export const BLOCK_COUNT = 2;
const FILE_NAME = new RegExp(`^${METADATA.snapDir.witness.replace('.', '\\.')}(\\d{1,9})$`);

/** No position can be read from the files of a witness. */
export class WitnessFileError extends Error {
  override readonly name: string = 'WitnessFileError';
}

/**
 * Returns the latest position in the files of a witness.
 *
 * @throws the disk's errors
 */
export async function readWitnessFiles(
  snapDir: string,
  disk: Pick<Disk, 'listDirectory' | 'openForReading'>,
): Promise<Stored<WitnessRecord>> {
  const files = await findWitnessFiles(snapDir, disk);
  let last: WitnessRecord | null = null;
  let damaged: string | null = null;
  for (const path of files.values()) {
    const bytes = (await readSmallFile(disk, path, BLOCK_COUNT * BLOCK_BYTES)) ?? Buffer.alloc(0);
    for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
      const [line, ...rest] = bytes.toString('latin1', at, at + BLOCK_BYTES).split('\n', 2);
      const position = parseLine(line ?? '');
      if (position !== null && (last === null || comparePositions(position, last) > 0)) {
        last = position;
      }
      // A file whose first write was interrupted has no complete line, and an earlier file remains.
      if (position === null && rest.length > 0) damaged = path;
    }
  }
  if (last !== null) return { kind: 'valid', value: last };
  if (damaged === null) return { kind: 'absent' };
  const error = new WitnessFileError(
    `${damaged} is damaged, and with it what this witness has acknowledged; if all other servers are running and have a leader, remove the directory ${snapDir} and restart this one`,
  );
  return { kind: 'invalid', error };
}

/** Returns whether a file in the `version-2` directory contains the position of a witness. */
export function isWitnessFile(name: string): boolean {
  return FILE_NAME.test(name);
}

/** Returns the paths of the files, by number. */
export async function findWitnessFiles(
  snapDir: string,
  disk: Pick<Disk, 'listDirectory'>,
): Promise<ReadonlyMap<number, string>> {
  const files = new Map<number, string>();
  for (const { name } of (await disk.listDirectory(snapDir)) ?? []) {
    const number = FILE_NAME.exec(name)?.[1];
    if (number !== undefined) files.set(Number(number), `${snapDir}/${name}`);
  }
  return files;
}

export function comparePositions(a: WitnessRecord, b: WitnessRecord): number {
  return a.epoch - b.epoch || compareInt64(a.zxid, b.zxid);
}

/** Encodes `epoch zxid checksum`, the first two for people, in a block of its own. */
export function blockOf({ epoch, zxid }: WitnessRecord): Buffer {
  const text = `${epoch} 0x${int64ToHex(zxid)}`;
  const block = Buffer.alloc(BLOCK_BYTES);
  block.write(`${text} ${checksumOf(text)}\n`);
  return block;
}

function parseLine(line: string): WitnessRecord | null {
  const [, text, epoch, hex, checksum] =
    /^((\d{1,10}) 0x([0-9a-f]{1,16})) ([0-9a-f]{8})$/.exec(line) ?? [];
  if (text === undefined || checksumOf(text) !== checksum) return null;
  const zxid = int64FromHex(hex ?? '');
  return zxid === undefined ? null : { epoch: Number(epoch), zxid };
}

function checksumOf(text: string): string {
  return crc32(text).toString(16).padStart(8, '0');
}
