import assert from 'node:assert';
import { hasCode } from '../../lib/error-code.ts';
import { isDiskFull, isTemporary } from '../disk/disk-full.ts';
import { logFileName } from '../files/log-file-name.ts';
import type { Disk, Done, WritableFile } from '../ports.ts';
import type { DiskFullRetry } from './disk-full-retry.ts';
import type { TxnLogBatch } from './txn-log-batch.ts';
import { LOG_HEADER_BYTES, preallocatedSize } from './txn-log-format.ts';

export type TxnLogFileOptions = {
  /** The `version-2` directory of the logs. It must exist. */
  readonly dir: string;
  /** Number of bytes by which the file is extended at a time; 0 disables preallocation. */
  readonly preAllocBytes: number;
  /** Whether a write completes only after the batch is on disk. */
  readonly forceSync: boolean;
};

/**
 * Number of zeros that a write appends when it reaches a part of the file that was never written.
 * If a file is only extended, the first write to each block makes the file system commit its
 * journal in addition to the data. A block that already contains zeros avoids this. On ext4 this
 * reduces the time for a 13 KB batch from 396 to 229 µs, and for a 40 KB batch from 462 to 269 µs,
 * while about one write in 20 is longer.
 */
const ZEROS_AHEAD_BYTES = 256 << 10;
/**
 * Size above which a batch is written without zeros, because its own bytes are most of its cost.
 */
const SMALL_WRITE_BYTES = 64 << 10;
const PAGE_BYTES = 4096;

/** Space that a batch needs after its entries, for the zeros. */
export const MAX_ZEROS_BYTES: number = ZEROS_AHEAD_BYTES + PAGE_BYTES;

/**
 * One file of the transaction log while it is written. It is created with its first batch, named
 * after its first zxid, and extended in large pieces. There is one operation at a time; each ends
 * with a call of its `done`. Each step can be retried, because none depends on what a failed
 * attempt may have left.
 */
export class TxnLogFile {
  readonly #options: TxnLogFileOptions;
  readonly #disk: Disk;
  readonly #hold: DiskFullRetry;
  #file: WritableFile | null = null;
  #name: string | null = null;
  #nameIsDurable = false;
  /** Size of the header and entries in bytes, which is the position of the next batch. */
  #position = 0;
  /**
   * Size to which the file was extended. It starts with the header's size, because Apache's server
   * writes the header before it checks whether to extend the file.
   */
  #bytes: number = LOG_HEADER_BYTES;
  /** End of the part that has been written, with entries or zeros. */
  #writtenBytes = 0;
  /** Number of zeros after the batch in flight. */
  #zeroCount = 0;
  /**
   * Whether the disk was full. If so, no zeros are written, because they would use up free space.
   */
  #wasDiskFull = false;
  /**
   * Whether creating the file has failed because the disk was full. An empty file of that name is
   * then a leftover of this server.
   */
  #mayHaveLeftover = false;
  #batch: TxnLogBatch | null = null;
  #done: Done | null = null;

  /** @param hold decides whether a step that fails because the disk is full is retried */
  constructor(options: TxnLogFileOptions, disk: Disk, hold: DiskFullRetry) {
    this.#options = options;
    this.#disk = disk;
    this.#hold = hold;
  }

  /** Size of the header and entries in bytes, without preallocated space. */
  get position(): number {
    return this.#position;
  }

  /**
   * Appends a batch. Calls `done` after the batch and the file's name are durable (with
   * `forceSync`).
   */
  write(batch: TxnLogBatch, done: Done): void {
    assert(this.#batch === null, 'a log file has one write in flight');
    this.#batch = batch;
    this.#done = done;
    if (this.#file === null) this.#create();
    else this.#extend();
  }

  /**
   * Cuts off preallocated space and the leftovers of a failed write, and closes the file. The file
   * would also be valid without this, as Apache's server leaves it, but a restart would search all
   * of it for damage, and a backup would copy it.
   */
  close(done: Done): void {
    const file = this.#file;
    this.#file = null;
    if (file === null) done(null);
    else this.#cutOffAndClose(file, done);
  }

  #cutOffAndClose(file: WritableFile, done: Done): void {
    file.resize(this.#position, (error) => {
      if (error !== null && this.#hold.retry(error, () => this.#cutOffAndClose(file, done))) return;
      // Some file systems need free space to shrink a file. The file then keeps its size, as with
      // Apache's server.
      const resizeError = error !== null && isDiskFull(error) ? null : error;
      file.close((closeError) => done(resizeError ?? closeError));
    });
  }

  // -- the steps of a write, in order -----------------------------------------------------------

  readonly #create = (): void => {
    const batch = this.#batchInFlight();
    const { dir, forceSync } = this.#options;
    this.#name = logFileName(batch.firstZxid);
    const path = `${dir}/${this.#name}`;
    // deviates: Apache's server empties an existing file of that name. Here such a file would be a
    // log that recovery has not read, so the disk refuses to open it, and the server stops.
    this.#disk.createFile(path, { synchronous: forceSync }, (error, file) => {
      this.#file = file;
      if (file !== null) {
        this.#extend();
      } else if (this.#mayHaveLeftover && hasCode(error, 'EEXIST')) {
        this.#removeLeftover(path, error);
      } else {
        this.#mayHaveLeftover = error !== null && isTemporary(error);
        this.#failed(error ?? new Error(`cannot create ${path}`), this.#create);
      }
    });
  };

  /**
   * Removes the empty file that a failed attempt to create it has left. An attempt that fails with
   * ENOSPC should not create the file, but on some file systems it does, and the next attempt fails
   * because the file exists. The file cannot be older: the first attempt would have failed with
   * EEXIST, and no other server uses the directory. A file with content is not a leftover, and is
   * kept.
   */
  #removeLeftover(path: string, exists: Error | null): void {
    const remove = async (): Promise<Error | null> => {
      const file = await this.#disk.openForReading(path);
      await file.close();
      if (file.bytes > 0) return exists;
      await this.#disk.remove(path);
      return null;
    };
    const again = (): void => this.#removeLeftover(path, exists);
    remove().then(
      (error) => (error === null ? this.#create() : this.#finish(error)),
      // An attempt that removed the file but failed to sync the directory leaves nothing to remove.
      (error: Error) => (hasCode(error, 'ENOENT') ? this.#create() : this.#failed(error, again)),
    );
  }

  readonly #extend = (): void => {
    const position = Math.max(this.#position, LOG_HEADER_BYTES);
    const bytes = preallocatedSize(position, this.#bytes, this.#options.preAllocBytes);
    if (bytes === this.#bytes) {
      this.#write();
      return;
    }
    this.#openFile().resize(bytes, (error) => {
      if (error !== null) {
        this.#failed(error, this.#extend);
        return;
      }
      this.#bytes = bytes;
      this.#write();
    });
  };

  readonly #write = (): void => {
    const batch = this.#batchInFlight();
    const position = this.#position;
    const offset = position === 0 ? 0 : LOG_HEADER_BYTES;
    const length = batch.end - offset;
    const zeros = this.#zeroCountAfter(position + length, length);
    batch.appendZeros(zeros);
    this.#zeroCount = zeros;
    this.#openFile().write(batch.bytes, offset, length + zeros, position, this.#onWritten);
  };

  /**
   * Returns how many zeros to write after `length` bytes that end at `end`; see ZEROS_AHEAD_BYTES.
   */
  #zeroCountAfter(end: number, length: number): number {
    if (!this.#options.forceSync || this.#wasDiskFull) return 0;
    if (length > SMALL_WRITE_BYTES || end <= this.#writtenBytes) return 0;
    const pageEnd = Math.ceil((end + ZEROS_AHEAD_BYTES) / PAGE_BYTES) * PAGE_BYTES;
    // Zeros never exceed the preallocated size: the file keeps the size that Apache's server would
    // give it. Without preallocation there are no zeros.
    return Math.max(0, Math.min(pageEnd, this.#bytes) - end);
  }

  readonly #onWritten: Done = (error) => {
    if (error !== null) {
      // Any part of the batch may be in the file. The next attempt writes all of it again, at the
      // same position.
      this.#failed(error, this.#write);
    } else if (this.#nameIsDurable || !this.#options.forceSync) {
      this.#finish(null);
    } else {
      this.#syncName();
    }
  };

  /**
   * Makes the name of the file durable, without which its content could not be found after a crash.
   */
  readonly #syncName = (): void => {
    this.#disk.syncDirectory(this.#options.dir, (error) => {
      if (error !== null) {
        this.#failed(error, this.#syncName);
        return;
      }
      this.#nameIsDurable = true;
      this.#finish(null);
    });
  };

  #failed(error: Error, again: () => void): void {
    this.#wasDiskFull ||= isDiskFull(error);
    if (!this.#hold.retry(error, again)) this.#finish(error);
  }

  #finish(error: Error | null): void {
    const done = this.#done;
    const batch = this.#batchInFlight();
    assert(done !== null, 'a completion must belong to a write');
    if (error === null) {
      this.#position += batch.end - (this.#position === 0 ? 0 : LOG_HEADER_BYTES);
      this.#writtenBytes = Math.max(this.#writtenBytes, this.#position + this.#zeroCount);
    }
    this.#batch = null;
    this.#done = null;
    done(error);
  }

  #batchInFlight(): TxnLogBatch {
    assert(this.#batch !== null, 'a write must have a batch');
    return this.#batch;
  }

  #openFile(): WritableFile {
    assert(this.#file !== null, 'a file must be created before it is written');
    return this.#file;
  }
}
