import { nullIfMissing } from '../../lib/error-code.ts';
import type { Disk, ReadableFile } from '../ports.ts';

type Opener = Pick<Disk, 'openForReading'>;

/**
 * Returns the content of a file, up to `maxBytes`; null if the file does not exist.
 *
 * @throws the disk's errors
 */
export function readSmallFile(
  disk: Opener,
  path: string,
  maxBytes: number = Number.POSITIVE_INFINITY,
): Promise<Buffer | null> {
  return withOpenFile(disk, path, async (file) => {
    const bytes = Buffer.alloc(Math.min(file.bytes, maxBytes));
    return bytes.subarray(0, await file.read(bytes, 0, bytes.length, 0));
  }).catch(nullIfMissing);
}

/** Opens a file for one use, and closes it afterwards. @throws the disk's errors */
export async function withOpenFile<T>(
  disk: Opener,
  path: string,
  use: (file: ReadableFile) => T | Promise<T>,
): Promise<T> {
  const file = await disk.openForReading(path);
  try {
    return await use(file);
  } finally {
    await file.close();
  }
}

/** Returns the size of a file in bytes; null if the file does not exist. */
export function fileSize(disk: Opener, path: string): Promise<number | null> {
  return withOpenFile(disk, path, ({ bytes }) => bytes).catch(nullIfMissing);
}

/** Returns `length` bytes of a file from `position` on. Those after its end are zero. */
export async function readAt(
  file: ReadableFile,
  position: number,
  length: number,
): Promise<Buffer> {
  const bytes = Buffer.alloc(length);
  await file.read(bytes, 0, length, position);
  return bytes;
}
