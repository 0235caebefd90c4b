/**
 * The thread of an LmdbCheckpointStore. All operations that wait for LMDB or for its file run here.
 *
 * The thread keeps the priority of the process. Starts, stops and synchronizations wait for it, a
 * thread with a lower priority starves on a busy machine, and only root could raise it again.
 */
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { asBuffer } from '../../lib/as-buffer.ts';
import { DamagedPackError } from '../checkpoint/checkpoint-block.ts';
import { isListIntact } from '../checkpoint/record-checksum.ts';
import { isDiskFull, isLostContent } from '../disk/disk-full.ts';
import type { CheckpointTable } from '../ports.ts';
import { DIRECTORY_MODE } from './file-access.ts';
import { syncDirectorySync } from './file-system.ts';
import { createGarbagePolicy } from './garbage-collector.ts';
import { ListMemory } from './list-memory.ts';
import { LmdbCrashGuard } from './lmdb-crash-guard.ts';
import { systemCodeOf } from './lmdb-error.ts';
import { DamagedFileError } from './lmdb-file.ts';
import type { LmdbAnswer, LmdbRequest, LmdbWorkerData } from './lmdb-messages.ts';
import { readMetaOf } from './lmdb-meta-record.ts';
import { probeCheckpoint, probePlace } from './lmdb-probe.ts';
import { LmdbRecords, type LmdbRecordsOptions } from './lmdb-records.ts';
import { type LmdbAccess, type LmdbView, viewForReading } from './lmdb-view.ts';
import { memoryBytes } from './memory-size.ts';

/**
 * Size of the changes that are written together, in bytes. It is a compromise between the number of
 * waits for the disk and their length, which also delays a transaction log on that disk.
 */
const WRITE_BYTES = 1 << 20;
/** Maximum part of the memory for changes that are not in the blocks yet. */
const LIST_MEMORY_PART = 1 / 32;
/** Size of the garbage after which it is collected, in bytes. */
const GARBAGE_BYTES = 8 << 20;
/** Approximate number of bytes that one step of folding reads and writes. */
const FOLD_STEP_BYTES = 2 << 20;
/** Steps for which a checkpoint waits, so that a small file never has more lists than it needs. */
const AWAITED_FOLD_STEPS = 32;
/**
 * Error codes of LMDB that mean damage (MDB_PAGE_NOTFOUND, MDB_CORRUPTED, MDB_PANIC,
 * MDB_VERSION_MISMATCH, MDB_INVALID).
 */
const LMDB_DAMAGE_CODES: readonly number[] = [-30797, -30796, -30795, -30794, -30793];

/** LMDB cannot open its files in this place, whatever their content is. */
class CannotOpenError extends Error {
  override readonly name: string = 'CannotOpenError';
  readonly code: unknown;

  constructor(message: string, code: unknown) {
    super(message);
    this.code = code;
  }
}

type Reading = {
  readonly table: CheckpointTable;
  readonly memory: ListMemory;
  readonly lists: Iterator<Buffer>;
};

class LmdbWorker {
  readonly #port: MessagePort;
  readonly #directory: string;
  readonly #access: LmdbAccess;
  /** Null with read access, because a reader must not leave files behind. */
  readonly #guard: LmdbCrashGuard | null;
  #mayCrash: boolean;
  #records: LmdbRecords | null = null;
  #view: LmdbView | null = null;
  #reading: Reading | null = null;
  #lists: Buffer[] = [];
  #listBytes = 0;
  /** Reason why the current transaction cannot be committed. */
  #failure: Error | null = null;
  /** The remaining steps of folding after the last commit. */
  #folding: Iterator<void> | null = null;
  /** Size of the lists that it folds. */
  #foldedBytes = 0;
  /** Whether a transaction has begun and not ended. */
  #isWriting = false;
  /** Folding reads the whole file, which then stays mapped until it is closed. */
  #hasFolded = false;
  readonly #listOptions: LmdbRecordsOptions = {
    maxListBytes: memoryBytes() * LIST_MEMORY_PART,
  };
  readonly #garbage = createGarbagePolicy();
  /**
   * Resolves after the last request was handled. Requests are handled one after the other, even if
   * one has to wait.
   */
  #handled: Promise<void> = Promise.resolve();

  constructor(port: MessagePort, { directory, access, isFirst }: LmdbWorkerData) {
    this.#port = port;
    this.#directory = directory;
    this.#access = access;
    this.#guard = access === 'write' ? new LmdbCrashGuard(directory) : null;
    this.#mayCrash = isFirst && this.#guard?.isSuspicious === true;
    port.on('message', (request: LmdbRequest) => {
      this.#handled = this.#handled.then(() => this.#handle(request));
    });
  }

  async #handle(request: LmdbRequest): Promise<void> {
    try {
      switch (request.kind) {
        case 'open':
          this.#done(this.#toRead()?.meta ?? null);
          break;
        case 'prepare':
          void this.#open;
          this.#done(null);
          break;
        case 'read':
          this.#startReading(request.table);
          break;
        case 'more':
          this.#more(request.isKept);
          break;
        case 'begin':
          await this.#begin(request.base);
          break;
        case 'changes':
          this.#take(asBuffer(request.list));
          break;
        case 'commit':
          await this.#commit(asBuffer(request.meta));
          break;
        case 'abort':
          this.#forget();
          this.#done(null);
          break;
        case 'release': {
          this.#forget();
          await this.#closeRecords();
          this.#view?.remove();
          this.#done(null);
          break;
        }
      }
    } catch (error) {
      this.#fail(error, request);
    }
  }

  get #file(): string {
    return join(this.#directory, 'data.mdb');
  }

  /**
   * Whether there is a data file. It is created with the first checkpoint, so that a server that
   * cannot start from its data leaves no files behind.
   */
  get #isThere(): boolean {
    return existsSync(this.#file);
  }

  get #open(): LmdbRecords {
    if (this.#access !== 'write') throw new Error('the checkpoint is open for reading only');
    if (this.#records === null) {
      this.#checkCrashes();
      const isNew = !this.#isThere;
      this.#records = openRecords(() => {
        mkdirSync(this.#directory, { recursive: true, mode: DIRECTORY_MODE });
        return this.#guarded(() => new LmdbRecords(this.#directory, this.#listOptions));
      });
      if (isNew) {
        // LMDB makes the content of its file durable, but not the file's name.
        syncDirectorySync(this.#directory);
        syncDirectorySync(dirname(this.#directory));
      }
    }
    return this.#records;
  }

  /**
   * Returns the records for reading; null if there are none and the access does not allow creating
   * them.
   */
  #toRead(): LmdbRecords | null {
    if (this.#access === 'write')
      return this.#records !== null || this.#isThere ? this.#open : null;
    if (this.#records === null) {
      const view = this.#view ?? viewForReading(this.#directory, this.#access);
      if (view === null) return null;
      this.#view = view;
      this.#records = openRecords(
        () => new LmdbRecords(view.directory, { ...this.#listOptions, readOnly: true }),
      );
    }
    return this.#records;
  }

  #guarded<T>(work: () => T): T {
    return this.#guard === null ? work() : this.#guard.run(work);
  }

  /**
   * If earlier processes have ended during an LMDB operation, checks in another process whether
   * that happens again.
   *
   * @throws DamagedFileError if the stored checkpoint causes it; CannotOpenError if it happens with
   *   any file
   */
  #checkCrashes(): void {
    if (!this.#mayCrash) return;
    this.#mayCrash = false;
    const isStored = readMetaOf(this.#file) !== null;
    const found = isStored
      ? probeCheckpoint(this.#directory)
      : probePlace(dirname(this.#directory));
    // If LMDB reports an error instead of crashing, this process will receive the same error.
    if (found?.isCrash !== true) return;
    if (isStored) throw new DamagedFileError(found.problem);
    this.#mayCrash = true;
    throw new CannotOpenError(found.problem, found.code);
  }

  #startReading(table: CheckpointTable): void {
    // A write would invalidate the cursor. The next commit starts folding again.
    this.#folding = null;
    const memory = new ListMemory();
    this.#reading = { table, memory, lists: this.#read(table, memory) };
  }

  /** Errors at the beginning are reported with the request for the first records. */
  *#read(table: CheckpointTable, memory: ListMemory): Generator<Buffer> {
    yield* this.#toRead()?.read(table, memory) ?? [];
  }

  #more(isKept: boolean): void {
    const reading = this.#reading;
    if (isKept) reading?.memory.forgetNext();
    const next = this.#guarded(() => reading?.lists.next());
    if (reading === null || next === undefined || next.done === true) {
      this.#reading = null;
      this.#post({ kind: 'records', list: Buffer.alloc(0), isIntact: true });
      return;
    }
    const list = next.value;
    // The main thread has more to do than this one, so the checksums are checked here. If one does
    // not match, the main thread checks the list again and reports the error.
    this.#post({ kind: 'records', list, isIntact: isListIntact(reading.table, list) });
  }

  async #closeRecords(): Promise<void> {
    const records = this.#records;
    this.#records = null;
    this.#folding = null;
    this.#hasFolded = false;
    await records?.close();
  }

  async #begin(base: Uint8Array | null): Promise<void> {
    this.#forget();
    await this.#foldBeforeWriting();
    this.#isWriting = true;
    try {
      if (base === null) await this.#removeUnfinished();
      const { meta } = this.#open;
      const isSame = meta === null || base === null ? meta === base : meta.equals(base);
      if (!isSame) throw new Error('another process has changed the checkpoint');
      this.#guarded(() => this.#open.begin());
    } catch (error) {
      this.#failure = toError(error);
    }
  }

  /**
   * Removes the uncommitted remains of a first checkpoint. LMDB (3.5.9, `mdb_page_alloc`) can end
   * the process when it reuses the pages of a single large transaction.
   */
  async #removeUnfinished(): Promise<void> {
    if (!this.#isThere || readMetaOf(this.#file) !== null) return;
    await this.#closeRecords();
    for (const name of ['data.mdb', 'lock.mdb'])
      rmSync(join(this.#directory, name), { force: true });
  }

  #take(list: Buffer): void {
    this.#lists.push(list);
    this.#listBytes += list.length;
    if (this.#listBytes < WRITE_BYTES) return;
    const [lists, bytes] = this.#takeLists();
    try {
      if (this.#failure === null) this.#guarded(() => this.#open.write(lists));
    } catch (error) {
      this.#failure = toError(error);
    }
    this.#post({ kind: 'written', bytes });
    this.#addGarbage(bytes);
  }

  #addGarbage(bytes: number): void {
    this.#garbage.onProcessed(bytes, GARBAGE_BYTES, this.#folding === null ? 'always' : 'young');
  }

  async #commit(meta: Buffer): Promise<void> {
    const [lists, bytes] = this.#takeLists();
    this.#post({ kind: 'written', bytes });
    const failure = this.#failure;
    this.#failure = null;
    this.#isWriting = false;
    try {
      if (failure !== null) throw failure;
      this.#guarded(() => this.#open.commit(lists, meta));
      this.#guard?.clear();
    } catch (error) {
      // After an error it is unknown what the file contains, and whether LMDB can continue with it
      // (after EIO it cannot). Opening it again shows both.
      await this.#closeRecords();
      throw error;
    }
    this.#done(null);
    if (this.#folding !== null) return;
    if (this.#open.shouldFold) {
      this.#folding = this.#open.fold();
      this.#foldedBytes = this.#open.listBytes;
      this.#continueFolding(this.#folding);
    } else if (this.#hasFolded) {
      await this.#unmap();
    }
  }

  /**
   * Folds one step after the requests that have arrived meanwhile. A checkpoint must not wait for
   * all steps, because the log that a start replays would grow meanwhile.
   */
  #continueFolding(folding: Iterator<void>): void {
    setImmediate(() => {
      this.#handled = this.#handled.then(async () => {
        if (this.#folding === folding) await this.#foldStep(folding);
        if (this.#folding === folding) this.#continueFolding(folding);
      });
    });
  }

  /** If commits have outrun the folding, all of it comes first, or the file would fill the disk. */
  async #foldBeforeWriting(): Promise<void> {
    const isOutrun = (this.#records?.listBytes ?? 0) > 2 * this.#foldedBytes;
    for (let step = 0; this.#folding !== null && (isOutrun || step < AWAITED_FOLD_STEPS); step++) {
      await this.#foldStep(this.#folding);
    }
  }

  async #foldStep(folding: Iterator<void>): Promise<void> {
    try {
      if (this.#guarded(() => folding.next()).done !== true) {
        this.#addGarbage(FOLD_STEP_BYTES);
        return;
      }
      this.#folding = null;
      this.#hasFolded = true;
      if (!this.#isWriting) await this.#unmap();
    } catch {
      // The committed lists are unchanged. They are folded after a later commit.
      this.#folding = null;
    }
  }

  async #unmap(): Promise<void> {
    await this.#closeRecords();
    this.#garbage.collect('always');
  }

  #takeLists(): [Buffer[], number] {
    const taken: [Buffer[], number] = [this.#lists, this.#listBytes];
    this.#lists = [];
    this.#listBytes = 0;
    return taken;
  }

  #forget(): void {
    const [, bytes] = this.#takeLists();
    this.#failure = null;
    this.#isWriting = false;
    if (bytes > 0) this.#post({ kind: 'written', bytes });
  }

  #done(meta: Uint8Array | null): void {
    this.#post({ kind: 'done', meta });
  }

  #fail(error: unknown, { kind }: LmdbRequest): void {
    const { message, code } = toError(error) as Error & { code?: unknown };
    const isRead = kind === 'open' || kind === 'more';
    this.#post({
      kind: 'failed',
      problem: message,
      isDamage: isDamage(error) || (isRead && isLostContent({ code: systemCodeOf(code) })),
      // A checkpoint that has outgrown the address space would fail each time.
      isUnavailable: error instanceof CannotOpenError || systemCodeOf(code) === 'ENOMEM',
      code: systemCodeOf(code),
    });
  }

  #post(answer: LmdbAnswer): void {
    this.#port.postMessage(answer);
  }
}

/**
 * Opens the records. Errors other than damage and a full disk mean that LMDB cannot be used in this
 * place. A full disk is excluded, because it is temporary.
 */
function openRecords(open: () => LmdbRecords): LmdbRecords {
  try {
    return open();
  } catch (error) {
    const { message, code } = toError(error) as Error & { code?: unknown };
    const isFull = isDiskFull(Object.assign(new Error(message), { code: systemCodeOf(code) }));
    throw isFull || isDamage(error) ? error : new CannotOpenError(message, code);
  }
}

function isDamage(error: unknown): boolean {
  if (error instanceof DamagedFileError || error instanceof DamagedPackError) return true;
  return LMDB_DAMAGE_CODES.includes((error as { code?: unknown } | null)?.code as number);
}

function toError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}

if (parentPort !== null) {
  new LmdbWorker(parentPort, workerData as LmdbWorkerData);
}
