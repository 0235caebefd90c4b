import { compareInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import {
  closeFile,
  createFile,
  removeIfThere,
  syncDirectoryOf,
  writeBytes,
} from '../../../storage/disk/disk-promises.ts';
import { retryWhileDiskFull } from '../../../storage/disk/retry-while-disk-full.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import {
  BLOCK_BYTES,
  BLOCK_COUNT,
  blockOf,
  comparePositions,
  findWitnessFiles,
} from '../../../storage/metadata/witness-files.ts';
import type { Disk, WritableFile } from '../../../storage/ports.ts';
import type { HistoryPosition } from '../../server-status.ts';
import type { EpochsPorts } from './epochs.ts';

const CANNOT_STORE =
  'cannot store what this witness acknowledges yet: the disk is full, or too many files are open';

/**
 * Position of a witness, on disk. A witness writes nothing else while it follows a leader: one
 * block for each acknowledgement.
 */
export class WitnessPosition {
  readonly #file: WritableFile;
  readonly #ports: Omit<EpochsPorts, 'disk'>;
  #stored: HistoryPosition;
  #wanted: HistoryPosition;
  #blockIndex = 0;
  #isWriting = false;
  #pausedSinceMs: number | null = null;
  #written: Promise<void> = Promise.resolve();
  #waiters: (() => void)[] = [];

  private constructor(
    file: WritableFile,
    position: HistoryPosition,
    ports: Omit<EpochsPorts, 'disk'>,
  ) {
    this.#file = file;
    this.#ports = ports;
    this.#stored = position;
    this.#wanted = position;
  }

  /**
   * Creates the file in which this process stores the position, and removes earlier ones.
   *
   * @throws the disk's errors
   */
  static async open(
    snapDir: string,
    position: HistoryPosition,
    ports: EpochsPorts,
  ): Promise<WitnessPosition> {
    const { disk } = ports;
    const earlier = await findWitnessFiles(snapDir, disk);
    const path = `${snapDir}/${METADATA.snapDir.witness}${Math.max(0, ...earlier.keys()) + 1}`;
    const file = await retryWhileDiskFull(
      () => createPositionFile(path, position, disk),
      ports.clock,
      (error) => ports.log.error({ path, error: error.message }, CANNOT_STORE),
    );
    for (const before of earlier.values()) await disk.remove(before);
    return new WitnessPosition(file, position, ports);
  }

  /** The position on disk. */
  get current(): HistoryPosition {
    return this.#stored;
  }

  /** Time for which a position has been waiting for free disk space, in ms; 0 if none waits. */
  get pausedMs(): number {
    const sinceMs = this.#pausedSinceMs;
    return sinceMs === null ? 0 : this.#ports.clock.monotonicMs() - sinceMs;
  }

  /** Whether this witness has acknowledged any transaction. */
  get hasAcknowledged(): boolean {
    return compareInt64(this.#stored.zxid, INT64_ZERO) > 0;
  }

  /**
   * Stores a position, unless a later one is stored. Calls `done` when it is durable. Positions
   * that arrive during a write are stored together.
   */
  advance(position: HistoryPosition, done: () => void): void {
    if (comparePositions(position, this.#wanted) > 0) this.#wanted = position;
    this.#waiters.push(done);
    if (!this.#isWriting) this.#written = this.#write();
  }

  /** Resolves when everything is stored. */
  settled(): Promise<void> {
    return this.#written;
  }

  /**
   * Closes the file after pending writes. An error has no effect, because each write was durable.
   */
  async close(): Promise<void> {
    await this.settled();
    await closeFile(this.#file).catch(() => {});
  }

  async #write(): Promise<void> {
    const { clock, log, onFatal } = this.#ports;
    this.#isWriting = true;
    try {
      while (this.#waiters.length > 0) {
        const waiters = this.#waiters;
        this.#waiters = [];
        const position = this.#wanted;
        if (comparePositions(position, this.#stored) > 0) {
          const offset = this.#blockIndex * BLOCK_BYTES;
          this.#blockIndex = (this.#blockIndex + 1) % BLOCK_COUNT;
          await retryWhileDiskFull(
            () => writeBytes(this.#file, blockOf(position), offset),
            clock,
            (error) => {
              this.#pausedSinceMs = clock.monotonicMs();
              log.error({ error: error.message }, CANNOT_STORE);
            },
          );
          this.#pausedSinceMs = null;
          this.#stored = position;
        }
        for (const done of waiters) done();
      }
      this.#isWriting = false;
    } catch (error) {
      onFatal(error as Error);
    }
  }
}

async function createPositionFile(
  path: string,
  position: HistoryPosition,
  disk: Disk,
): Promise<WritableFile> {
  await removeIfThere(disk, path);
  const file = await createFile(disk, path, { synchronous: true });
  try {
    await writeBytes(file, Buffer.concat(Array(BLOCK_COUNT).fill(blockOf(position))), 0);
    await syncDirectoryOf(disk, path);
    return file;
  } catch (error) {
    await closeFile(file).catch(() => {});
    throw error;
  }
}
