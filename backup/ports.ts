/** Where a backup comes from, and where it goes. The simulation has its own implementations. */

import type { Int64 } from 'jute-ts';
import type { EpochIds } from '../election/membership/lineage.ts';
import type { Zxid } from '../protocol/zxid.ts';
import type { DataFiles, ZxidFile } from '../storage/files/data-directories.ts';
import type { Epochs } from '../storage/metadata/epoch-files.ts';
import type { Chunks, ReadableFile } from '../storage/ports.ts';

/** A data directory, or a member of an ensemble that is reached over the network. */
export interface SourceServer {
  /** Its path or address. */
  readonly name: string;
  /**
   * Begins to read. Rejects with BackupError UNAVAILABLE if the server cannot be backed up now.
   *
   * @param neededAfter the history after this zxid should not be purged meanwhile
   */
  open(neededAfter: Zxid): Promise<ServerFiles>;
}

/**
 * The snapshots and logs of one server. A file that was purged fails with the code ENOENT. Over the
 * network, all other failures are BackupError UNAVAILABLE, also a restart of the server or a
 * replacement of its history since `open`.
 */
export interface ServerFiles {
  /** Returns the present state. It is determined before the files are listed. */
  survey(): Promise<ServerSurvey>;
  /** Opens a `path` of the survey. */
  openForReading(path: string): Promise<ReadableFile>;
  /**
   * Makes what was read from a log, up to `zxid`, durable on the server. Returns a zxid that is
   * known to be committed; null if none is.
   */
  confirm(log: ZxidFile, zxid: Zxid): Promise<Zxid | null>;
  /** Makes a snapshot of `atLeast` or later, for `openForReading`; null if that is impossible. */
  takeSnapshot(atLeast: Zxid): Promise<ZxidFile | null>;
  /** Tells the server that a backup is up to date, for its metrics. */
  report(done: BackupReport): Promise<void>;
  /** Never rejects. */
  close(): Promise<void>;
}

export type ServerSurvey = DataFiles & {
  /**
   * The last committed txn, or the snapshot after which the server has had none, with the digest of
   * the tree there. The files have everything up to it durably, and nothing after it is copied.
   * Null for a data directory, which is copied to its end.
   */
  readonly committed: { readonly zxid: Zxid; readonly digest: Int64 | null } | null;
  readonly currency: Currency;
  readonly epochs: Epochs;
  /** None for a standalone server, and for Apache's. */
  readonly epochIds: EpochIds;
  /** Null over the network. */
  readonly directory: {
    readonly dataDir: string;
    readonly dataLogDir: string;
    /** Content of the file; null if there is none. */
    readonly myid: string | null;
  } | null;
};

/**
 * Whether the files have all that was committed before a survey. They do if they reach `zxid`, or
 * wherever they end if that is null. `doubt` has the reason why nothing confirms it, and a remedy.
 */
export type Currency = { readonly zxid: Zxid | null } | { readonly doubt: string };

export type BackupReport = {
  /** Folder or URL of the backup. */
  readonly destination: string;
  /** The backup has all that was committed this long ago. No two clocks are compared. */
  readonly ageMs: number;
  /** Age from which the backup counts as stale; 0 for never, null to keep the last limit. */
  readonly maxAgeMs: number | null;
};

/** A small object, and a token that changes with its content. */
export type Versioned = { readonly bytes: Buffer; readonly version: string };

/**
 * The objects below a prefix of an S3 bucket; keys are relative to it. Every failure is a
 * BackupError UNAVAILABLE, after a bounded time, or UNUSABLE if the process needs a restart to get
 * new credentials. A write that has failed can still take effect.
 */
export interface Bucket {
  /** As in `s3://bucket/prod`. */
  readonly url: string;
  /** Returns a small object; null if it does not exist. */
  get(key: string): Promise<Versioned | null>;
  /** Returns a part of an object, shorter or empty at its end; null if it does not exist. */
  getRange(key: string, offset: number, length: number): Promise<Buffer | null>;
  /**
   * Writes an object of any size, in bounded memory. The store checks what it receives. If `chunks`
   * throws, so does this call, and no object appears. `chunks` may use the bucket meanwhile.
   */
  put(key: string, chunks: Chunks): Promise<void>;
  /**
   * Writes a small object if it has the version `expected`, or does not exist and that is null.
   * Returns the new version; null if the condition has failed. Some stores ignore the condition,
   * and some expect the version without its quotes; it is sent as given.
   */
  putIf(key: string, bytes: Buffer, expected: string | null): Promise<string | null>;
  /** Removes an object, if it exists. */
  remove(key: string): Promise<void>;
  /** Lists the objects whose keys begin with `prefix`, and sort after the key `after`. */
  list(prefix: string, after: string): AsyncIterable<ListedObject>;
}

export type ListedObject = { readonly key: string; readonly bytes: number };
