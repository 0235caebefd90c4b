import type { Zxid } from '../../protocol/zxid.ts';
import type { Chunks } from '../../storage/ports.ts';
import type { ListedObject, Versioned } from '../ports.ts';
import type { BackupManifest } from './manifest.ts';

/** Name of the record that names the writer; see `WriterLock`. */
export const LOCK_NAME = 'okapi-backup.lock';

/**
 * Where a backup is: a folder or a bucket. It has two *records*, the manifest and the lock, which
 * change by compare-and-swap, and *objects*, of which no byte changes while the manifest names it.
 */
export interface BackupStore {
  /** Its path or URL. */
  readonly name: string;
  /** Whether it is a folder, where reads and small writes cost nothing. */
  readonly isFolder: boolean;
  /** Returns the path or URL of an object. */
  pathOf(key: string): string;
  /** Returns the key for a new object. `stamp` is unique, and begins with the sequence number. */
  keyFor(name: string, stamp: string): string;

  readRecord(name: string): Promise<Versioned | null>;
  /** Returns a part of an object, shorter or empty at its end; null if it does not exist. */
  read(key: string, offset: number, length: number): Promise<Buffer | null>;
  /** Returns at least the objects that are not older than both limits. */
  list(since: { readonly sequence: number; readonly zxid: Zxid }): Promise<ListedObject[]>;
  /** Adds what earlier releases have kept outside their manifest. */
  migrate(manifest: BackupManifest): Promise<BackupManifest>;

  /** Prepares for writing, until `close`. @throws BackupError if this is no place for a backup */
  open(): Promise<void>;
  /** Never rejects. */
  close(): Promise<void>;
  /** As `Bucket.putIf`. An empty record may be removed instead. */
  writeRecord(name: string, bytes: Buffer, expected: string | null): Promise<string | null>;
  /**
   * Called when this writer has got the lock.
   *
   * @throws BackupError UNUSABLE if the store is unsafe; OTHER_WRITER if the lock has changed
   */
  onLocked(lock: Buffer): Promise<void>;
  /** Called when a manifest is durable. */
  onCommitted(manifest: BackupManifest): Promise<void>;
  /** Writes an object durably, and checks it. After an error, it is whole or unchanged. */
  write(key: string, chunks: Chunks): Promise<void>;
  /** Removes the bytes of an object after the first `bytes`, if other programs would read them. */
  trim(key: string, bytes: number): Promise<void>;
  /** Removes an object, if it exists. */
  remove(key: string): Promise<void>;
}

/** Returns a sequence number as keys begin with it, so that they sort by it. */
export function sequenceText(sequence: number): string {
  return String(sequence).padStart(12, '0');
}

/** Returns where an object is. A backup can thus be copied between a folder and a bucket. */
export function placeOf(key: string): string {
  return key.includes('/') ? `data/${key}` : `version-2/${key}`;
}
