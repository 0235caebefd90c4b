import type { Chunks } from '../../storage/ports.ts';
import { BackupError } from '../backup-error.ts';
import type { Bucket, ListedObject, Versioned } from '../ports.ts';
import { type BackupManifest, MANIFEST_NAME } from './manifest.ts';
import { type BackupStore, LOCK_NAME, placeOf, sequenceText } from './store.ts';

const DATA = 'data/';
/** An ETag that no object has. */
const STALE_VERSION = `"${'0'.repeat(32)}"`;

/**
 * A backup in S3. No key of an object is used twice. So a writer that was paused, or a request that
 * arrives late, can neither replace nor remove anything that a later manifest names.
 */
export class BucketStore implements BackupStore {
  readonly name: string;
  readonly isFolder: boolean = false;
  readonly #bucket: Bucket;

  constructor(bucket: Bucket) {
    this.name = bucket.url;
    this.#bucket = bucket;
  }

  pathOf(key: string): string {
    return `${this.name}/${placeOf(key)}`;
  }

  keyFor(name: string, stamp: string): string {
    return `${stamp}/${name}`;
  }

  readRecord(name: string): Promise<Versioned | null> {
    return this.#bucket.get(name);
  }

  read(key: string, offset: number, length: number): Promise<Buffer | null> {
    return this.#bucket.getRange(placeOf(key), offset, length);
  }

  async list({ sequence }: { readonly sequence: number }): Promise<ListedObject[]> {
    const objects: ListedObject[] = [];
    for await (const { key, bytes } of this.#bucket.list(DATA, DATA + sequenceText(sequence))) {
      if (/^data\/\d+-\w+-\d+\/[^/]+$/.test(key))
        objects.push({ key: key.slice(DATA.length), bytes });
    }
    return objects;
  }

  async migrate(manifest: BackupManifest): Promise<BackupManifest> {
    return manifest;
  }

  async open(): Promise<void> {
    if ((await this.readRecord(MANIFEST_NAME)) !== null) return;
    for await (const { key } of this.#bucket.list('', '')) {
      // Consoles make a folder as an object whose key ends with a slash.
      if (key === LOCK_NAME || key === '' || key.endsWith('/')) continue;
      // Another job can have begun meanwhile.
      if ((await this.readRecord(MANIFEST_NAME)) !== null) return;
      throw new BackupError(
        'UNUSABLE',
        `${this.name} is not a backup: it contains ${key}, but no ${MANIFEST_NAME}; name a new prefix, or put that object back`,
      );
    }
  }

  async close(): Promise<void> {}

  async writeRecord(name: string, bytes: Buffer, expected: string | null): Promise<string | null> {
    const version = await this.#bucket.putIf(name, bytes, expected);
    if (version !== null) return version;
    // A proxy can repeat a request, which then fails because the first one has succeeded.
    const found = await this.#bucket.get(name);
    return found?.bytes.equals(bytes) === true ? found.version : null;
  }

  /** A store that ignores conditions gives no sign of it, so both kinds are tried. */
  async onLocked(lock: Buffer): Promise<void> {
    for (const expected of [null, STALE_VERSION]) {
      if ((await this.#bucket.putIf(LOCK_NAME, lock, expected)) === null) continue;
      throw new BackupError(
        'UNUSABLE',
        `cannot back up to ${this.name}: the store ignores conditional writes (${expected === null ? 'If-None-Match' : 'If-Match'}), so two jobs could destroy the backup; use a store that supports them, or a directory`,
      );
    }
  }

  async onCommitted(): Promise<void> {}

  write(key: string, chunks: Chunks): Promise<void> {
    return this.#bucket.put(placeOf(key), chunks);
  }

  async trim(): Promise<void> {}

  remove(key: string): Promise<void> {
    return this.#bucket.remove(placeOf(key));
  }
}
