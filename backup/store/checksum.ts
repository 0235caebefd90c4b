import { readLimited } from '../../lib/read-limited.ts';
import type { Chunks } from '../../storage/ports.ts';
import { crc32Bytes } from '../../storage/tree/crc32.ts';
import { BackupError } from '../backup-error.ts';
import type { StoredObject } from './manifest.ts';
import type { BackupStore } from './store.ts';

const READ_BYTES = 4 << 20;

/** Length and CRC-32 of a sequence of chunks. */
export class Checksum {
  bytes = 0;
  crc32 = 0;

  add(chunk: Buffer): void {
    this.crc32 = crc32Bytes(this.crc32, chunk, 0, chunk.length);
    this.bytes += chunk.length;
  }

  async *passing(chunks: Chunks | Iterable<Buffer>): Chunks {
    for await (const chunk of chunks) {
      this.add(chunk);
      yield chunk;
    }
  }
}

/** Reads a whole object. @throws BackupError DAMAGED, at the latest after the last chunk */
export async function* checkedChunks(store: BackupStore, object: StoredObject): Chunks {
  const sum = new Checksum();
  while (sum.bytes < object.bytes) {
    const chunk = await readPart(store, object, sum.bytes, READ_BYTES);
    sum.add(chunk);
    yield chunk;
  }
  checkSum(store, object, sum);
}

/** Returns a small object. @throws BackupError DAMAGED */
export async function readWhole(store: BackupStore, object: StoredObject): Promise<Buffer> {
  return readLimited(checkedChunks(store, object), object.bytes);
}

/** Reads up to `maxBytes`. @throws BackupError DAMAGED if the object is missing or too short */
export async function readPart(
  store: BackupStore,
  object: StoredObject,
  offset: number,
  maxBytes: number,
): Promise<Buffer> {
  const length = Math.min(maxBytes, object.bytes - offset);
  const part = await store.read(object.key, offset, length);
  if (part?.length === length) return part;
  throw incomplete(store, object, part === null ? null : offset + part.length);
}

/** @throws BackupError DAMAGED */
export function checkSum(store: BackupStore, object: StoredObject, sum: Checksum): void {
  if (sum.crc32 !== object.crc32) throw damage(store, object, 'has changed since it was copied');
}

/** @param bytes that the object has; null if it is missing */
export function incomplete(
  store: BackupStore,
  object: StoredObject,
  bytes: number | null,
): BackupError {
  const problem =
    bytes === null ? 'is missing' : `is truncated to ${bytes} of ${object.bytes} bytes`;
  return damage(store, object, problem);
}

function damage(store: BackupStore, { key }: StoredObject, problem: string): BackupError {
  return new BackupError(
    'DAMAGED',
    `${store.pathOf(key)} ${problem}; replace it from a copy, or restore a state that does not need it (okapi backup --verify lists them)`,
  );
}
