import { compareInt64, INT64_ZERO, int64FromHex, int64ToHex } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { readSmallFile } from '../disk/read-file.ts';
import type { Disk } from '../ports.ts';
import { checksumOf } from './checksum.ts';
import { METADATA } from './metadata-names.ts';
import type { Stored } from './stored.ts';

/** The position that a witness has acknowledged: the epoch of its last leader, and a txn. */
export type WitnessRecord = { readonly epoch: number; readonly zxid: Zxid };

/** The position is written to two blocks in turn, so that a power failure damages only one. */
export const BLOCK_BYTES = 4096;
export const BLOCK_COUNT = 2;
/** A block has its line twice, in different sectors, so that a flipped bit loses nothing. */
const COPY_OFFSET = BLOCK_BYTES / 2;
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
    const blocks = Array.from({ length: BLOCK_COUNT }, (_, index) =>
      [0, COPY_OFFSET].map((offset) => parseLine(bytes, index * BLOCK_BYTES + offset)),
    );
    for (const position of blocks.flat()) {
      if (position !== null && (last === null || comparePositions(position, last) > 0)) {
        last = position;
      }
    }
    // A file whose first write was interrupted has no complete line, and an earlier file remains.
    if (bytes.includes('\n') && last === null) damaged = path;
    // A torn write leaves a line in its block, so the block without one may have had a later
    // position. Only the first write of a file can leave such a block: beside an earlier file, or
    // before any acknowledgement. Earlier releases write no copy.
    const hasCopy = blocks.some(([, copy]) => copy && compareInt64(copy.zxid, INT64_ZERO) > 0);
    const lacksBlock = blocks.some((lines) => lines.every((it) => it === null));
    if (files.size === 1 && hasCopy && lacksBlock) {
      return { kind: 'invalid', error: damagedWitnessFile(path, snapDir) };
    }
  }
  if (last !== null) return { kind: 'valid', value: last };
  if (damaged === null) return { kind: 'absent' };
  return { kind: 'invalid', error: damagedWitnessFile(damaged, snapDir) };
}

export function damagedWitnessFile(path: string, snapDir: string): WitnessFileError {
  return new WitnessFileError(
    `${path} is damaged, and with it what this witness has acknowledged; if all other servers are running and have a leader, remove the directory ${snapDir} and restart this one`,
  );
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
  for (const offset of [0, COPY_OFFSET]) block.write(`${text} ${checksumOf(text)}\n`, offset);
  return block;
}

function parseLine(bytes: Buffer, at: number): WitnessRecord | null {
  const [line = ''] = bytes.toString('latin1', at, at + COPY_OFFSET).split('\n', 1);
  const [, text, epoch, hex, checksum] =
    /^((\d{1,10}) 0x([0-9a-f]{1,16})) ([0-9a-f]{8})$/.exec(line) ?? [];
  if (text === undefined || checksumOf(text) !== checksum) return null;
  const zxid = int64FromHex(hex ?? '');
  return zxid === undefined ? null : { epoch: Number(epoch), zxid };
}
