import { randomUUID } from 'node:crypto';
import { type FileHandle, open, unlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ScratchFile } from '../spool.ts';

/**
 * Bytes that are written to the disk, or freed, at a time. If the kernel does that for 400 MB at
 * once, the log of a server on the same disk waits for 100 to 400 ms.
 */
const STEP_BYTES = 4 << 20;

/** Opens a file without a name, which only this process can read. */
export async function openScratchFile(directory: string = tmpdir()): Promise<ScratchFile> {
  const path = join(directory, `okapi-scratch-${randomUUID()}`);
  const handle = await open(path, 'wx+', 0o600);
  await unlink(path);
  let [size, syncedSize] = [0, 0];
  let closing: Promise<void> | undefined;
  return {
    append: async (bytes) => {
      await handle.appendFile(bytes);
      size += bytes.length;
      if (size - syncedSize < STEP_BYTES) return;
      syncedSize = size;
      await handle.datasync();
    },
    read: (position, length) => readAt(handle, position, length),
    close: () => (closing ??= closeInSteps(handle, size)),
  };
}

async function closeInSteps(handle: FileHandle, size: number): Promise<void> {
  try {
    for (let rest = size - STEP_BYTES; rest > 0; rest -= STEP_BYTES) {
      await handle.truncate(rest);
      await handle.datasync();
    }
  } catch {
    // Closing frees the rest.
  }
  await handle.close();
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
