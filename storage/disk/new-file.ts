import type { Chunks, Disk, ReadableFile, WritableFile } from '../ports.ts';
import {
  closeFile,
  createFile,
  removeIfThere,
  syncDirectoryOf,
  writeBytes,
} from './disk-promises.ts';

/**
 * Number of bytes after which the file is synced. This limits the data that the system collects in
 * memory, so that other syncs, especially those of the transaction log, do not have to wait for it.
 */
const SYNC_BYTES = 8 << 20;

/**
 * Writes a new file durably, including its name. Removes it after an error.
 *
 * @param like file whose mode and owner the new one gets, if it exists
 * @returns the number of bytes written.
 * @throws EEXIST if a file with this name exists; the disk's errors; errors of the chunks
 */
export async function writeNewFile(
  path: string,
  chunks: Chunks | readonly Buffer[],
  disk: Disk,
  like: string | null = null,
): Promise<number> {
  const file = await createFile(disk, path, {
    synchronous: false,
    ...(like === null ? {} : { like }),
  });
  try {
    const bytes = await writeAll(file, path, chunks, disk);
    await disk.syncFile(path);
    await syncDirectoryOf(disk, path);
    return bytes;
  } catch (error) {
    // If the removal fails too, the name shows that the file is a leftover.
    await removeIfThere(disk, path).catch(() => {});
    throw error;
  }
}

async function writeAll(
  file: WritableFile,
  path: string,
  chunks: Chunks | readonly Buffer[],
  disk: Disk,
): Promise<number> {
  let bytes = 0;
  let unsynced = 0;
  /** Runs beside the next writes, so that the disk and the producer do not wait for each other. */
  let syncing = Promise.resolve();
  try {
    for await (const chunk of chunks) {
      await writeBytes(file, chunk, bytes);
      bytes += chunk.length;
      unsynced += chunk.length;
      if (unsynced < SYNC_BYTES) continue;
      await syncing;
      syncing = disk.syncFile(path);
      // It is awaited later.
      syncing.catch(() => {});
      unsynced = 0;
    }
    await syncing;
  } catch (error) {
    await syncing.catch(() => {});
    await closeFile(file).catch(() => {});
    throw error;
  }
  await closeFile(file);
  return bytes;
}

/**
 * Returns bytes [0, `bytes`) of a file in chunks. Each chunk is valid until the next one is
 * requested.
 */
export async function* firstBytes(file: ReadableFile, bytes: number): AsyncGenerator<Buffer> {
  const buffer = Buffer.allocUnsafeSlow(Math.max(1, Math.min(bytes, PIECE_BYTES)));
  for (let at = 0; at < bytes;) {
    const read = await file.read(buffer, 0, Math.min(buffer.length, bytes - at), at);
    if (read === 0) return;
    at += read;
    yield buffer.subarray(0, read);
  }
}

const PIECE_BYTES = 1 << 20;
