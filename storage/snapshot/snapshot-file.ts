import type { Int64 } from 'jute-ts';
import type { Database } from '../database.ts';
import { removeIfThere } from '../disk/disk-promises.ts';
import { writeNewFile } from '../disk/new-file.ts';
import { TEMPORARY_PREFIX, temporaryPath } from '../disk/replace-file.ts';
import type { Chunks } from '../ports.ts';
import { type Disk, type LogClock, type Progress, SILENT_PROGRESS } from '../ports.ts';
import { PAUSE_MS, TimeSlices } from '../time-slices.ts';
import { SnapshotCut } from './snapshot-cut.ts';
import { NODE_TAIL_BYTES, type SnapshotCompression, snapshotFileName } from './snapshot-format.ts';
import { compressed, type GzipCodec } from './snapshot-stream.ts';

export type SnapshotFileOptions = {
  /** The `version-2` directory for the file. */
  readonly dir: string;
  /** `snapshot.compression.method`. */
  readonly compression: SnapshotCompression;
  /** `serializeLastProcessedZxid.enabled`. */
  readonly namesLastZxid: boolean;
  /**
   * Changed nodes, in bytes, that may wait for the disk; with more the snapshot fails. Default
   * 64 MiB.
   */
  readonly maxWaitingBytes?: number;
};

/** A complete and durable snapshot file. */
export type SnapshotFile = {
  readonly path: string;
  /** zxid of the last transaction in it. It contains nothing of later ones. */
  readonly zxid: Int64;
  readonly nodeCount: number;
  /** Size of the file in bytes. */
  readonly bytes: number;
};

export type SnapshotFilePorts = { readonly disk: Disk; readonly gzip: GzipCodec };

/**
 * Maximum size of the chunks that wait for the disk. Enough for the nodes that change while a chunk
 * is written, unless the disk hangs.
 */
const MAX_WAITING_BYTES = 64 << 20;
/**
 * Size of the chunks for snappy, which runs on the main thread. Compressing one takes less than a
 * millisecond.
 */
const SNAPPY_CHUNK_BYTES = 64 << 10;
const CHUNK_BYTES = 256 << 10;
/** Number of nodes per step if no other work needs the main thread. */
const STEP_NODES = 1024;

/**
 * Writes a snapshot file of a database while it continues to change. The snapshot is a cut at the
 * moment of construction, and is made in slices. It is produced only as fast as the disk accepts
 * it, except for nodes that are about to change and must be copied first.
 *
 * The file has a temporary name until it is complete and durable (see `temporaryPath`). Then it
 * replaces any file with the final name. A crash can leave the temporary file; an error or `cancel`
 * removes it.
 */
export class SnapshotFileWriter {
  readonly #cut: CutChunks;
  readonly #options: SnapshotFileOptions;
  readonly #ports: SnapshotFilePorts & { readonly clock: LogClock };
  readonly #slices: TimeSlices;

  /** @param sliceNodes see TimeSlices. */
  constructor(
    database: Database,
    options: SnapshotFileOptions & { readonly sliceNodes?: number },
    ports: SnapshotFilePorts & { readonly clock: LogClock },
  ) {
    this.#options = options;
    this.#ports = ports;
    this.#slices = new TimeSlices(ports.clock, options.sliceNodes);
    this.#cut = new CutChunks(database, options);
  }

  /** zxid of the cut. */
  get zxid(): Int64 {
    return this.#cut.zxid;
  }

  /**
   * Writes the file. Must be called only once. Rejects with the disk's errors, or if it was
   * cancelled.
   *
   * @param logged resolves after the log is durable up to the cut. The file gets its final name
   *   only after that. By default, the log is assumed to be durable.
   */
  write(logged: () => Promise<void> = async () => {}): Promise<SnapshotFile> {
    return writeFile(this.#cut, this.#paced(logged), this.#options, this.#ports);
  }

  /**
   * Cancels the writing, so that `write` rejects. Has no effect if all chunks were already taken.
   */
  cancel(): void {
    this.#cut.fail(new Error('the snapshot was cancelled'));
  }

  async *#paced(logged: () => Promise<void>): Chunks {
    const cut = this.#cut;
    for (;;) {
      yield* cut.take();
      if (cut.isComplete) break;
      this.#slices.run(cut.step);
      await new Promise<void>((resolve) => this.#ports.clock.setTimer(PAUSE_MS, resolve));
    }
    await logged();
  }
}

/**
 * Writes a snapshot file of a database that does not change, in one step and as fast as the disk
 * accepts it. For tools.
 *
 * @throws the disk's errors
 */
export async function writeSnapshotFile(
  database: Database,
  options: SnapshotFileOptions,
  ports: SnapshotFilePorts & { readonly progress?: Progress },
): Promise<SnapshotFile> {
  const { progress = SILENT_PROGRESS } = ports;
  const cut = new CutChunks(database, options);
  progress.begin(`writing ${cut.fileName}`, expectedSnapshotBytes(database));
  try {
    return await writeFile(cut, unpaced(cut, progress), options, ports);
  } finally {
    progress.end();
  }
}

/**
 * Returns the approximate size of a snapshot of the current state, before compression. Only nodes
 * are counted, because the rest is small.
 */
export function expectedSnapshotBytes({ tree }: Database): number {
  return tree.approximateDataSize + tree.nodeCount * (8 + NODE_TAIL_BYTES);
}

async function* unpaced(cut: CutChunks, progress: Progress): Chunks {
  for (;;) {
    yield* cut.take();
    progress.advance(cut.bytes);
    if (cut.isComplete) return;
    cut.step(STEP_NODES);
  }
}

/** Removes the incomplete snapshot files whose names begin with `prefix`, as a crash leaves them. */
export async function removeUnfinishedSnapshots(
  dir: string,
  disk: Disk,
  prefix: string = 'snapshot.',
): Promise<readonly string[]> {
  const removed: string[] = [];
  for (const { name, kind } of (await disk.listDirectory(dir)) ?? []) {
    if (kind !== 'file' || !name.startsWith(`${TEMPORARY_PREFIX}${prefix}`)) continue;
    if (await removeIfThere(disk, `${dir}/${name}`)) removed.push(name);
  }
  return removed;
}

async function writeFile(
  cut: CutChunks,
  chunks: Chunks,
  { dir, compression }: SnapshotFileOptions,
  { disk, gzip }: SnapshotFilePorts,
): Promise<SnapshotFile> {
  const path = `${dir}/${cut.fileName}`;
  const temporary = temporaryPath(path);
  try {
    await removeIfThere(disk, temporary);
    const bytes = await writeNewFile(temporary, compressed(chunks, compression, { gzip }), disk);
    await disk.rename(temporary, path);
    return { path, zxid: cut.zxid, nodeCount: cut.nodeCount, bytes };
  } catch (error) {
    // Remove the incomplete file. If that fails too, the next start removes it.
    await removeIfThere(disk, temporary).catch(() => {});
    throw error;
  } finally {
    cut.end();
  }
}

/** A cut, and its chunks that were not written yet. */
class CutChunks {
  readonly fileName: string;
  readonly #cut: SnapshotCut;
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  /**
   * Whether the next nodes are being added in order. Many waiting chunks are then no sign of a slow
   * disk, however large a node is.
   */
  #isStepping = false;
  #isDone = false;
  #failure: Error | null = null;
  readonly #maxWaitingBytes: number;

  constructor(database: Database, options: SnapshotFileOptions) {
    const { compression, namesLastZxid, maxWaitingBytes = MAX_WAITING_BYTES } = options;
    this.#maxWaitingBytes = maxWaitingBytes;
    const chunkBytes = compression === 'snappy' ? SNAPPY_CHUNK_BYTES : CHUNK_BYTES;
    this.#cut = new SnapshotCut(database, this.#add, { namesLastZxid, chunkBytes });
    this.fileName = snapshotFileName({ zxid: this.zxid, compression });
  }

  get zxid(): Int64 {
    return this.#cut.facts.zxid;
  }

  get nodeCount(): number {
    return this.#cut.nodeCount;
  }

  /** Size of the snapshot so far in bytes, before compression. */
  get bytes(): number {
    return this.#cut.bytes;
  }

  /** Whether all chunks were taken. */
  get isComplete(): boolean {
    return this.#isDone && this.#waiting.length === 0;
  }

  /**
   * Writes up to `count` nodes. Returns true if chunks can be taken or the snapshot is complete.
   */
  readonly step = (count: number): boolean => {
    this.#isStepping = this.#cut.hasReachedNodes;
    this.#isDone = this.#cut.step(count);
    this.#isStepping = false;
    return this.#isDone || this.#waiting.length > 0;
  };

  /**
   * Returns the waiting chunks.
   *
   * @throws the error passed to `fail`, if any
   */
  *take(): Generator<Buffer> {
    while (this.#failure === null && this.#waiting.length > 0) {
      const chunk = this.#waiting.shift()!;
      this.#waitingBytes -= chunk.length;
      yield chunk;
      this.#cut.recycle(chunk);
    }
    if (this.#failure !== null) throw this.#failure;
  }

  /** Discards the waiting chunks and makes `take` throw `error`. */
  fail(error: Error): void {
    if (this.isComplete) return;
    this.#failure ??= error;
    this.#waiting = [];
    this.#waitingBytes = 0;
  }

  /** Ends the cut, whether it is complete or not. */
  end(): void {
    if (!this.#isDone) this.#cut.cancel();
    this.#isDone = true;
  }

  /**
   * Called also while a transaction is being applied, so it does not throw and does not access the
   * cut.
   */
  readonly #add = (chunk: Buffer): void => {
    if (this.#failure !== null) return;
    this.#waiting.push(chunk);
    this.#waitingBytes += chunk.length;
    if (this.#isStepping || this.#waitingBytes <= this.#maxWaitingBytes) return;
    const mebibytes = this.#maxWaitingBytes >> 20;
    this.fail(
      new Error(
        `the disk is too slow: ${mebibytes} MiB of changed nodes were waiting to be written`,
      ),
    );
  };
}
