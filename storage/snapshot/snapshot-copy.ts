import type { Database } from '../database.ts';
import { removeIfThere } from '../disk/disk-promises.ts';
import { writeNewFile } from '../disk/new-file.ts';
import { temporaryPath } from '../disk/replace-file.ts';
import { type Chunks, type Disk, type Progress, SILENT_PROGRESS } from '../ports.ts';
import { trailerOf } from './snapshot-cut.ts';
import {
  removeUnfinishedSnapshots,
  type SnapshotFileOptions,
  type SnapshotFilePorts,
} from './snapshot-file.ts';
import { compressed } from './snapshot-stream.ts';
import { SnapshotWriter } from './snapshot-writer.ts';

const NAME = 'snapshot.received-';
/** Above what one turn of the event loop receives, because each write takes a turn. */
const CHUNK_BYTES = 4 << 20;
/** Number of chunks that may wait for the disk before the sender must pause. */
const MAX_WAITING_CHUNKS = 3;

/**
 * A temporary snapshot file, written from the body that a leader sends while that is being loaded.
 * It only saves the time to encode and write the loaded database, which the caller does after any
 * failure, and for a snapshot that fits into one chunk.
 */
export class SnapshotCopy {
  readonly #path: string;
  readonly #namesLastZxid: boolean;
  readonly #disk: Disk;
  readonly #onProgress: () => void;
  readonly #writer: SnapshotWriter;
  readonly #write: () => Promise<void>;
  /** Resolves when the file is durable, or has failed and was removed; null before a chunk. */
  #written: Promise<void> | null = null;
  #waiting: Buffer[] = [];
  #state: 'receiving' | 'complete' | 'failed' = 'receiving';
  #progress: Progress = SILENT_PROGRESS;
  #wake: () => void = () => {};

  /**
   * @param options `id` differs from that of each earlier copy of this process
   * @param ports `onProgress` is called when `isBehind` may have become false
   */
  constructor(
    { dir, id, compression, namesLastZxid }: SnapshotFileOptions & { readonly id: number },
    { disk, gzip, onProgress }: SnapshotFilePorts & { readonly onProgress: () => void },
  ) {
    this.#path = temporaryPath(`${dir}/${NAME}${id}`);
    this.#namesLastZxid = namesLastZxid;
    this.#disk = disk;
    // An error of the caller must not count as one of the file.
    this.#onProgress = () => void Promise.resolve().then(onProgress);
    this.#writer = new SnapshotWriter(this.#add, { chunkBytes: CHUNK_BYTES });
    this.#write = () =>
      removeUnfinishedSnapshots(dir, disk, NAME)
        .then(() =>
          writeNewFile(this.#path, compressed(this.#chunks(), compression, { gzip }), disk),
        )
        .then(
          () => {},
          () => {
            this.#fail();
            this.#onProgress();
          },
        );
  }

  /** Whether so much waits for the disk that no more should be added. */
  get isBehind(): boolean {
    return this.#waiting.length > MAX_WAITING_CHUNKS;
  }

  /** Copies the next bytes of the body. */
  push(bytes: Buffer): void {
    if (this.#state === 'receiving') this.#writer.encoded(bytes);
  }

  /** Ends the file, after the whole body was loaded into this database. */
  end(database: Database): void {
    if (this.#written === null) this.#fail();
    if (this.#state !== 'receiving') return;
    const facts = { zxid: database.lastTxnZxid, digest: database.tree.digest };
    this.#writer.endEncoded(trailerOf(database, facts, this.#namesLastZxid));
    this.#state = 'complete';
    this.#wake();
  }

  /**
   * Gives the complete and durable file another name. Resolves with false if there is no such
   * file, also on a second call.
   *
   * @param progress is told of the remaining chunks, so that the leader keeps waiting
   */
  async moveTo(path: string, progress: Progress = SILENT_PROGRESS): Promise<boolean> {
    if (this.#written === null) return false;
    this.#progress = progress;
    progress.begin('writing the snapshot', this.#writer.bytes);
    await this.#written;
    progress.end();
    if (this.#state !== 'complete') return false;
    this.#fail();
    return this.#disk.rename(this.#path, path).then(
      () => true,
      () => this.discard().then(() => false),
    );
  }

  /** Removes the file, unless it was moved. Never rejects. */
  async discard(): Promise<void> {
    this.#fail();
    if (this.#written === null) return;
    await this.#written;
    await removeIfThere(this.#disk, this.#path).catch(() => {});
  }

  readonly #add = (chunk: Buffer): void => {
    this.#waiting.push(chunk);
    this.#written ??= this.#write();
    this.#wake();
  };

  #fail(): void {
    this.#state = 'failed';
    this.#waiting = [];
    this.#wake();
  }

  async *#chunks(): Chunks {
    for (let bytes = 0; this.#state !== 'failed';) {
      const chunk = this.#waiting.shift();
      if (chunk !== undefined) {
        this.#onProgress();
        yield chunk;
        bytes += chunk.length;
        this.#progress.advance(bytes);
        this.#writer.recycle(chunk);
      } else if (this.#state === 'complete') {
        return;
      } else {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
    }
    throw new Error('the copy of the snapshot was discarded');
  }
}
