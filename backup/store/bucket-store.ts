import type { Chunks } from '../../storage/ports.ts';
import { BackupError, type BackupErrorCode } from '../backup-error.ts';
import type { Bucket, ListedObject, Versioned } from '../ports.ts';
import { type BackupManifest, MANIFEST_NAME } from './manifest.ts';
import { type BackupStore, LOCK_NAME, placeOf, sequenceText } from './store.ts';
import { otherWriter } from './writer-lock.ts';

/** Returns an ETag as a store expects it in If-Match. */
type Spelling = (version: string) => string;

const DATA = 'data/';
/** An ETag that no object has. */
const STALE_VERSION = `"${'0'.repeat(32)}"`;
/** HTTP requires the quotes, but Ceph 16 compares If-Match with the ETag without them. */
const SPELLINGS: readonly Spelling[] = [(it) => it, (it) => it.replace(/^"(.*)"$/, '$1')];
/** The store has rejected a write, although the record has the expected version. */
const REJECTED = Symbol('rejected');
const REJECTS = 'rejects conditional writes although their condition holds';

/**
 * A backup in S3. No key of an object is used twice. So a writer that was paused, or a request that
 * arrives late, can neither replace nor remove anything that a later manifest names.
 */
export class BucketStore implements BackupStore {
  readonly name: string;
  readonly isFolder: boolean = false;
  readonly #bucket: Bucket;
  /** The one that has passed the probe. The store might ignore a condition in the other. */
  #spelling: Spelling | null = null;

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

  /** Returns null only if the record has changed, so a rejection alone never means a rival. */
  async writeRecord(name: string, bytes: Buffer, expected: string | null): Promise<string | null> {
    const isProbed = this.#spelling !== null;
    // Only the lock is written before the probe, and safety does not depend on it.
    const spellings = this.#spelling === null ? SPELLINGS : [this.#spelling];
    // Twice, because another job can take and free the lock between a rejection and the read.
    for (const spell of [...spellings, ...spellings]) {
      const outcome = await this.#swap(name, bytes, expected, spell);
      if (outcome !== REJECTED) return outcome;
    }
    throw this.#unfit(isProbed ? 'UNAVAILABLE' : 'UNUSABLE', REJECTS);
  }

  /**
   * Probes the store: it must accept a true condition, and reject both kinds of false ones. A store
   * that ignores conditions gives no other sign of it.
   */
  async onLocked(lock: Buffer): Promise<void> {
    // After a lost reply, only the content shows whether a write has taken effect.
    const padded = (spaces: number) => Buffer.concat([lock, Buffer.alloc(spaces, ' ')]);
    const mustFail = async (header: string, expected: string | null): Promise<void> => {
      if ((await this.#bucket.putIf(LOCK_NAME, padded(2), expected)) === null) return;
      throw this.#unfit(
        'UNUSABLE',
        `ignores conditional writes (${header}), so two jobs could destroy the backup`,
      );
    };
    await mustFail('If-None-Match', null);
    const held = await this.#bucket.get(LOCK_NAME);
    if (!held?.bytes.equals(lock)) throw otherWriter(this, null);
    for (const spell of SPELLINGS) {
      const outcome = await this.#swap(LOCK_NAME, padded(1), held.version, spell);
      if (outcome === REJECTED) continue;
      if (outcome === null) throw otherWriter(this, null);
      await mustFail('If-Match', spell(STALE_VERSION));
      this.#spelling = spell;
      return;
    }
    throw this.#unfit('UNUSABLE', REJECTS);
  }

  async onCommitted(): Promise<void> {}

  write(key: string, chunks: Chunks): Promise<void> {
    return this.#bucket.put(placeOf(key), chunks);
  }

  async trim(): Promise<void> {}

  remove(key: string): Promise<void> {
    return this.#bucket.remove(placeOf(key));
  }

  /** Returns the new version; null if the record has changed. */
  async #swap(
    name: string,
    bytes: Buffer,
    expected: string | null,
    spell: Spelling,
  ): Promise<string | null | typeof REJECTED> {
    const version = await this.#bucket.putIf(name, bytes, expected && spell(expected));
    if (version !== null) return version;
    // A proxy can repeat a request, which then fails because the first one has succeeded.
    const found = await this.#bucket.get(name);
    if (found?.bytes.equals(bytes)) return found.version;
    return (found?.version ?? null) === expected ? REJECTED : null;
  }

  #unfit(code: BackupErrorCode, fault: string): BackupError {
    return new BackupError(
      code,
      `cannot back up to ${this.name}: the store ${fault}; use a store that supports conditional writes, or a directory`,
    );
  }
}
