/**
 * The interfaces between storage and the outside world. `io/` contains the real implementations,
 * and the simulator has its own. One test suite checks both
 * (`test/unit/storage/disk-conformance.ts`).
 *
 * Paths are those of the operating system, with `/`. Errors are Node's system errors or have the
 * same form: `code` is ENOSPC, EIO, ...
 */

import type { Int64 } from 'jute-ts';
import type { MonotonicClock } from '../lib/clock.ts';
import type { Log } from '../lib/log.ts';
import type { CheckpointsUnavailableError } from './checkpoints-unavailable-error.ts';
import type { GarbagePolicy } from './garbage-policy.ts';

/**
 * Receives the result of an operation. Never called before the function that started the operation
 * has returned.
 */
export type Done = (error: Error | null) => void;

/**
 * The disk, as the transaction log and recovery use it.
 *
 * Operations that the log uses while it writes take a callback, to avoid garbage for each batch.
 * Operations that happen only once, at start, return a promise.
 */
export interface Disk {
  /**
   * Creates a file and opens it for writing. Fails with EEXIST if the file exists: a log file may
   * contain acknowledged transactions, so no existing file is ever opened for writing. The new name
   * survives a power failure only after `syncDirectory`. After ENOSPC, an empty file may exist.
   */
  createFile(path: string, options: CreateFileOptions, done: CreateFileDone): void;

  /**
   * Makes the names in a directory durable: files that were created, renamed or removed stay so
   * after a power failure.
   */
  syncDirectory(path: string, done: Done): void;

  /**
   * Resolves after the device of a directory has completed a write. Changes no file and no name.
   */
  probe(path: string): Promise<void>;

  /**
   * Creates a directory and its parents. Resolves after they are durable. Does not fail if the
   * directory exists.
   */
  makeDirectory(path: string): Promise<void>;

  /**
   * Locks a directory against other servers on this machine, until `unlockDirectory` or the end of
   * the process for any reason. Rejects with EBUSY if another server has locked it; the message
   * names the process.
   */
  lockDirectory(path: string): Promise<void>;

  /** Releases the lock of `lockDirectory`; has no effect without one. */
  unlockDirectory(path: string, done: Done): void;

  /** Returns the entries of a directory, in no particular order; null if it does not exist. */
  listDirectory(path: string): Promise<readonly DirectoryEntry[] | null>;

  /** Opens a file for reading. Fails with ENOENT if it does not exist. */
  openForReading(path: string): Promise<ReadableFile>;

  /**
   * Makes the content of a file durable, whichever process wrote it. Fails with ENOENT if it does
   * not exist.
   */
  syncFile(path: string): Promise<void>;

  /**
   * Truncates a file to `bytes`, which must not exceed its size. Resolves after that is durable.
   */
  truncate(path: string, bytes: number): Promise<void>;

  /** Removes a file. Resolves after that is durable. Fails with ENOENT if it does not exist. */
  remove(path: string): Promise<void>;

  /**
   * Renames a file, also into another directory of the same file system, and replaces a file with
   * the new name. Resolves after that is durable. After a power failure during the call, the file
   * has one of the two names.
   */
  rename(from: string, to: string): Promise<void>;

  /**
   * Creates a hard link to a file, in any directory of the same file system. On a file system
   * without links, creates a copy. Neither file may be written to afterwards. Fails with EEXIST if
   * the new name exists. Resolves after the name is durable.
   */
  link(from: string, to: string): Promise<void>;

  /**
   * Removes an empty directory. Resolves after that is durable. Fails with ENOENT if it does not
   * exist.
   */
  removeDirectory(path: string): Promise<void>;

  /**
   * Returns the current space on the file system of a file or directory. Fails with ENOENT if it
   * does not exist.
   */
  space(path: string): Promise<DiskSpace>;
}

export type DiskSpace = {
  /**
   * Free space for ordinary processes, in bytes. A file system may reserve more for the
   * administrator.
   */
  readonly freeBytes: number;
  /** Size of the file system in bytes. */
  readonly totalBytes: number;
};

export type CreateFileOptions = {
  /**
   * Whether a completed write is durable. Otherwise, the operating system decides when to write it
   * to disk.
   */
  readonly synchronous: boolean;
  /**
   * File that the new one copies or replaces. If it exists, the new file gets its mode and, as far
   * as this user may, its owner and group, and is never more open than it.
   */
  readonly like?: string;
  /** Present if the file has no data of znodes and no secret, so that its group may read it. */
  readonly isShared?: true;
  /** Present if the file is meant for a program of another user, so that every user may read it. */
  readonly isPublic?: true;
  /** Present if only its owner may read the file, whatever the mode of its directory is. */
  readonly isPrivate?: true;
};

/** Exactly one of the two arguments is null. */
export type CreateFileDone = (error: Error | null, file: WritableFile | null) => void;

/**
 * A file that is open for writing, by its only writer. Operations are not queued: each must be
 * started after the previous one has completed, otherwise their order is undefined.
 */
export interface WritableFile {
  /**
   * Writes bytes [offset, offset + length) of `bytes` at `position`, completely or with an error.
   * After an error, any part of them may be in the file. `bytes` must not change until `done` is
   * called. If the file is synchronous, the bytes and a file size that includes them are durable
   * after completion. A power failure before that may leave any part of the bytes.
   */
  write(bytes: Buffer, offset: number, length: number, position: number, done: Done): void;

  /**
   * Sets the size. The new part reads as zeros and need not be allocated on the disk. Durable with
   * the next write.
   */
  resize(bytes: number, done: Done): void;

  /** Closes the file. No operation may follow. */
  close(done: Done): void;
}

export interface ReadableFile {
  /** Size of the file when it was opened, in bytes. */
  readonly bytes: number;
  /**
   * Reads up to `length` bytes at `position` into `target` at `offset`. Resolves with the number of
   * bytes read, which is smaller only at the end of the file.
   */
  read(target: Buffer, offset: number, length: number, position: number): Promise<number>;
  close(): Promise<void>;
}

export type DirectoryEntry = {
  readonly name: string;
  readonly kind: 'file' | 'directory' | 'other';
};

/** The kind of records to which a key belongs. The tables are read in this order. */
export const CheckpointTable = {
  /** Keys are ACL ids. */
  ACLS: 1,
  /** Keys are session ids. */
  SESSIONS: 2,
  /** Keys are node ids, so that a parent comes before its children. */
  NODES: 3,
} as const;
export type CheckpointTable = (typeof CheckpointTable)[keyof typeof CheckpointTable];

/**
 * Stores one checkpoint: records, each with a table and a 64-bit key, and a record `meta` that
 * describes the whole. The store accepts any content, and may only check whether the records match
 * the checksums of record-checksum.ts. One test suite checks all implementations
 * (`test/unit/storage/checkpoint-store-conformance.ts`).
 *
 * A store belongs to one server at a time. The lock of the data directory ensures that.
 */
export interface CheckpointStore {
  /** Path of the store, for messages. */
  readonly path: string;

  /** The last known reason why checkpoints cannot be used here; null if there is none. */
  readonly unavailable: CheckpointsUnavailableError | null;

  /** Disk space that a removal frees, as of the last commit of this object; 0 before the first. */
  readonly fileBytes: number;

  /**
   * Opens the store. Must be called first, and only once. Resolves with the meta of the current
   * checkpoint, as it was passed to the last successful `commit`; null if there never was one.
   * Rejects with RecoveryError DAMAGED_CHECKPOINT if the store cannot be read, and with
   * CheckpointsUnavailableError if checkpoints cannot be used here.
   */
  open(): Promise<Buffer | null>;

  /**
   * Prepares for a transaction. A caller whose store was unavailable can use this to check whether
   * it is available again. Rejects with CheckpointsUnavailableError if it is not.
   */
  prepare(): Promise<void>;

  /**
   * Reads the records of a table in the order of their keys (as unsigned numbers). Rejects with
   * RecoveryError DAMAGED_CHECKPOINT if they are damaged, or with the error that `visit` throws.
   *
   * @param keep may be called with memory that contained visited records. Returns whether the
   *   caller keeps it; otherwise the store uses it again. By default, the store keeps all memory.
   */
  read(table: CheckpointTable, visit: VisitRecord, keep?: KeepMemory): Promise<void>;

  /**
   * Begins to change the checkpoint. There is one transaction at a time.
   *
   * @param base the expected current meta; null if there is none. If the store has another one, the
   *   commit fails, because another process has changed the checkpoint and the caller's knowledge
   *   of it is outdated.
   */
  begin(base: Buffer | null): CheckpointTransaction;

  /**
   * Moves the current checkpoint to `path`, where it can be opened as a store, and opens an empty
   * one. Can also be called after `open` or `read` has rejected. `path` must not exist, and its
   * directory must be on the same file system.
   *
   * @param path null to remove the checkpoint.
   */
  setAside(path: string | null): Promise<void>;

  /**
   * Closes the store and releases its resources. A transaction that was not committed has no
   * effect.
   */
  close(): Promise<void>;
}

/**
 * Receives a record: its key in two signed halves, and bytes [start, end) of `bytes`, which are
 * valid until the call returns. `isIntact` is true if the store has found that the record matches
 * its checksum, and false if the store has not checked it or it does not match.
 */
export type VisitRecord = (
  hi: number,
  lo: number,
  bytes: Buffer,
  start: number,
  end: number,
  isIntact: boolean,
) => void;

/** Receives memory that another component no longer needs, and returns whether it is kept. */
export type KeepMemory = (memory: ArrayBufferLike) => boolean;

/**
 * Changes of a checkpoint. They are atomic: after a crash at any time, all of them are stored or
 * none. `put` and `remove` neither wait nor fail; `commit` reports their errors.
 */
export interface CheckpointTransaction {
  /**
   * Stores bytes [start, end) of `bytes`, which are copied, and replaces any record with the same
   * key.
   */
  put(
    table: CheckpointTable,
    hi: number,
    lo: number,
    bytes: Buffer,
    start: number,
    end: number,
  ): void;

  /** Removes a record; has no effect if it does not exist. */
  remove(table: CheckpointTable, hi: number, lo: number): void;

  /**
   * Number of bytes in memory that wait for a slow disk. Callers should pause while it is large, if
   * they can.
   */
  readonly queuedBytes: number;

  /**
   * Commits the changes, with this meta. Resolves after they are durable. If it rejects, nothing
   * has changed.
   */
  commit(meta: Buffer): Promise<void>;

  /** Ends the transaction without a change. */
  abort(): Promise<void>;
}

/** The clock functions that storage uses. */
export interface LogClock extends MonotonicClock {
  /** Returns the time in ms since 1970. */
  wallMs(): number;
}

/** The ports of most work on files. */
export type StoragePorts = { readonly disk: Disk; readonly clock: LogClock; readonly log: Log };

/** What a checkpoint or a snapshot needs of the transaction log. */
export interface CutEvents {
  /** Called when later transactions belong in a new log file. */
  onCut(): void;
  /** Resolves after the log has everything up to `zxid` on disk; rejects if it never will. */
  logged(zxid: Int64): Promise<void>;
}

/** Receives the progress of long operations, one at a time. */
export interface Progress {
  /**
   * Begins an operation, as in `reading snapshot.100000a3b`. `totalBytes` is null if it is not
   * known. With a `unit`, such as `znodes`, the numbers count these and not bytes.
   */
  begin(what: string, totalBytes: number | null, unit?: string): void;
  /** Reports the number of bytes processed since the beginning. May be called often. */
  advance(doneBytes: number): void;
  /** Ends the operation, whether it is complete or not. Has no effect without a `begin`. */
  end(): void;
}

/** Ignores the progress. */
export const SILENT_PROGRESS: Progress = { begin() {}, advance() {}, end() {} };

/** The garbage collector of the calling thread. */
export interface Garbage {
  /** Is told what becomes garbage on this thread. Absent in a simulation. */
  readonly garbage?: GarbagePolicy;
  /**
   * Collects garbage, which blocks the thread.
   *
   * @param when 'if quick' skips a collection that would delay clients
   */
  collectGarbage(when: 'always' | 'if quick'): void;
}

/**
 * A sequence of chunks. Each chunk is valid until the next one is requested; then its memory can be
 * reused.
 */
export type Chunks = AsyncIterable<Buffer>;
