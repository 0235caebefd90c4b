import { crc32 } from 'node:zlib';
import { compareHistories } from '../../election/vote/vote.ts';
import {
  compareInt64,
  INT64_ZERO,
  int64FromHex,
  int64FromNumber,
  int64ToHex,
} from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import {
  closeFile,
  createFile,
  removeIfThere,
  syncDirectoryOf,
  writeBytes,
} from '../../storage/disk/disk-promises.ts';
import { readSmallFile } from '../../storage/disk/read-small-file.ts';
import { retryWhileDiskFull } from '../../storage/disk/retry-while-disk-full.ts';
import type { Disk, WritableFile } from '../../storage/ports.ts';
import type { HistoryPosition } from '../admin/server-status.ts';
import type { EpochsPorts } from './epochs.ts';

/** The position is written to two blocks in turn, so that a power failure damages only one. */
const BLOCK_BYTES = 4096;
const BLOCK_COUNT = 2;
const FILE_NAME = /^witness\.(\d{1,9})$/;
const CANNOT_STORE =
  'cannot store what this witness acknowledges yet: the disk is full, or too many files are open';

/** No position can be read from the files of a witness. */
export class WitnessFileError extends Error {
  override readonly name: string = 'WitnessFileError';
}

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
    const earlier = await findFiles(snapDir, disk);
    const path = `${snapDir}/witness.${Math.max(0, ...earlier.keys()) + 1}`;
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

/**
 * Returns the position in the files of a witness; null if there is none.
 *
 * @param snapDir the `version-2` directory of the snapshots
 * @throws WitnessFileError; the disk's errors
 */
export async function readWitnessPosition(
  snapDir: string,
  disk: Pick<Disk, 'listDirectory' | 'openForReading'>,
): Promise<HistoryPosition | null> {
  const files = await findFiles(snapDir, disk);
  let last: HistoryPosition | null = null;
  let damaged: string | null = null;
  for (const path of files.values()) {
    const bytes = (await readSmallFile(disk, path, BLOCK_COUNT * BLOCK_BYTES)) ?? Buffer.alloc(0);
    for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
      const [line, ...rest] = bytes.toString('latin1', at, at + BLOCK_BYTES).split('\n', 2);
      const position = parseLine(line ?? '');
      if (position !== null && (last === null || comparePositions(position, last) > 0)) {
        last = position;
      }
      // A file whose first write was interrupted has no complete line, and an earlier file remains.
      if (position === null && rest.length > 0) damaged = path;
    }
  }
  if (last !== null || damaged === null) return last;
  throw new WitnessFileError(
    `${damaged} is damaged, and with it what this witness has acknowledged; if all other servers are running and have a leader, remove the directory ${snapDir} and restart this one`,
  );
}

/** Returns whether a file in the `version-2` directory contains the position of a witness. */
export function isWitnessFile(name: string): boolean {
  return FILE_NAME.test(name);
}

/** Returns the paths of the files, by number. */
async function findFiles(
  snapDir: string,
  disk: Pick<Disk, 'listDirectory'>,
): Promise<ReadonlyMap<number, string>> {
  const files = new Map<number, string>();
  for (const { name } of (await disk.listDirectory(snapDir)) ?? []) {
    const number = FILE_NAME.exec(name)?.[1];
    if (number !== undefined) files.set(Number(number), `${snapDir}/${name}`);
  }
  return files;
}

function comparePositions(a: HistoryPosition, b: HistoryPosition): number {
  return compareHistories(historyOf(a), historyOf(b));
}

function historyOf({ epoch, zxid }: HistoryPosition): { peerEpoch: Zxid; zxid: Zxid } {
  return { peerEpoch: int64FromNumber(epoch), zxid };
}

/** Encodes `epoch zxid checksum`, the first two for people, in a block of its own. */
function blockOf({ epoch, zxid }: HistoryPosition): Buffer {
  const text = `${epoch} 0x${int64ToHex(zxid)}`;
  const block = Buffer.alloc(BLOCK_BYTES);
  block.write(`${text} ${checksumOf(text)}\n`);
  return block;
}

function parseLine(line: string): HistoryPosition | null {
  const [, text, epoch, hex, checksum] =
    /^((\d{1,10}) 0x([0-9a-f]{1,16})) ([0-9a-f]{8})$/.exec(line) ?? [];
  if (text === undefined || checksumOf(text) !== checksum) return null;
  const zxid = int64FromHex(hex ?? '');
  return zxid === undefined ? null : { epoch: Number(epoch), zxid };
}

function checksumOf(text: string): string {
  return crc32(text).toString(16).padStart(8, '0');
}
