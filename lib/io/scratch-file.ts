import { randomUUID } from 'node:crypto';
import { type FileHandle, open, unlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ScratchFile } from '../spool.ts';

/** Opens a file without a name, which only this process can read. */
export async function openScratchFile(
  directory: string = tmpdir(),
): Promise<ScratchFile & { sync(): Promise<void> }> {
  const path = join(directory, `okapi-scratch-${randomUUID()}`);
  const handle = await open(path, 'wx+', 0o600);
  await unlink(path);
  return {
    append: (bytes) => handle.appendFile(bytes),
    read: (position, length) => readAt(handle, position, length),
    sync: () => handle.datasync(),
    close: () => handle.close(),
  };
}

/** Resolves with fewer bytes only at the end of the file. */
export async function readAt(
  handle: FileHandle,
  position: number,
  length: number,
): Promise<Buffer> {
  const buffer = Buffer.allocUnsafe(length);
  let filled = 0;
  while (filled < length) {
    const { bytesRead } = await handle.read(buffer, filled, length - filled, position + filled);
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return buffer.subarray(0, filled);
}
