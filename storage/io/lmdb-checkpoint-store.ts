import { lstat, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Worker } from 'node:worker_threads';
import { asBuffer } from '../../lib/as-buffer.ts';
import { nullIfMissing } from '../../lib/error-code.ts';
import { exists } from '../../lib/io/exists.ts';
import { withholdNativeFiles } from '../../lib/io/native-files.ts';
import { siblingModule } from '../../lib/io/sibling-module.ts';
import {
  putBytes,
  REMOVAL_BYTES,
  readPuts,
  writePut,
  writeRemoval,
} from '../checkpoint/checkpoint-block.ts';
import { damagedCheckpoint } from '../checkpoint/checkpoint-reader.ts';
import { CheckpointsUnavailableError, type StoredMeta } from '../checkpoints-unavailable-error.ts';
import type {
  CheckpointStore,
  CheckpointTable,
  CheckpointTransaction,
  KeepMemory,
  VisitRecord,
} from '../ports.ts';
import { RecoveryError } from '../recovery-error.ts';
import { renameFile, syncDirectory } from './file-system.ts';
import {
  LISTS_AHEAD,
  type LmdbAnswer,
  type LmdbRequest,
  type LmdbWorkerData,
} from './lmdb-messages.ts';
import { readMetaOf } from './lmdb-meta-record.ts';
import type { LmdbAccess } from './lmdb-view.ts';

/**
 * Size of a table above which the worker is stopped after reading it. Otherwise the pages that were
 * read would stay mapped and count as memory of the process, and the memory used for merging
 * changes would stay in the worker's heap. A new worker is started when needed.
 */
const LARGE_TABLE_BYTES = 16 << 20;
/**
 * Memory that V8 may use for new objects of the worker, in MB. With the default of 48 MB, a
 * checkpoint would use most of it. The smaller size also takes less processor time.
 */
const YOUNG_MEGABYTES = 6;
/**
 * Address space for the machine code of the worker, in MB. By default V8 reserves up to 512, and
 * ends the process if a limit does not allow that.
 */
const CODE_MEGABYTES = 32;
/** Size of the lists in which changes are sent to the worker. */
const LIST_BYTES = 256 << 10;

type Waiting = {
  readonly resolve: (answer: LmdbAnswer) => void;
  readonly reject: (error: Error) => void;
};

/**
 * Implements CheckpointStore with an LMDB environment: `data.mdb` and `lock.mdb` in their own
 * directory. A worker does all the work, so that neither reading a page nor a commit blocks the
 * main thread.
 */
export class LmdbCheckpointStore implements CheckpointStore {
  readonly path: string;
  fileBytes = 0;
  unavailable: CheckpointsUnavailableError | null = null;
  readonly #access: LmdbAccess;
  #worker: Worker | null = null;
  #hasWorked = false;
  /** Requests that wait for an answer, in order. */
  readonly #waiting: Waiting[] = [];
  #transaction: LmdbTransaction | null = null;

  /**
   * @param directory created on the first write if it does not exist; its parent must exist.
   * @param access with read access, the store shows the checkpoint as it was when opened. It can
   *   neither begin a transaction nor be moved aside.
   */
  constructor(directory: string, access: LmdbAccess = 'write') {
    this.path = directory;
    this.#access = access;
    withholdNativeFiles();
  }

  async open(): Promise<Buffer | null> {
    // Without a file, there is nothing that the worker could open, and it takes as long to start as
    // a whole server.
    if (this.#worker === null && !(await exists(join(this.path, 'data.mdb')))) return null;
    const answer = await this.#ask({ kind: 'open' });
    if (answer.kind !== 'done' || answer.meta === null) return null;
    return asBuffer(answer.meta);
  }

  async prepare(): Promise<void> {
    await this.#ask({ kind: 'prepare' });
    this.unavailable = null;
  }

  async read(
    table: CheckpointTable,
    visit: VisitRecord,
    keep: KeepMemory = () => false,
  ): Promise<void> {
    this.#post({ kind: 'read', table });
    const lists: Promise<LmdbAnswer>[] = [];
    let bytes = 0;
    /** Whether `keep` has kept the memory of the last list that was read. */
    let isKept = false;
    const askMore = (): void => {
      const list = this.#ask({ kind: 'more', isKept });
      // The error is handled when this list is read. Until then, it must not count as an unhandled
      // rejection.
      list.catch(() => {});
      lists.push(list);
    };
    try {
      for (let ahead = 0; ahead < LISTS_AHEAD; ahead++) askMore();
      for (;;) {
        const answer = await lists.shift()?.catch((error: Error) => {
          throw this.#asUnreadable(error);
        });
        if (answer?.kind !== 'records' || answer.list.length === 0) break;
        askMore();
        bytes += answer.list.length;
        readPuts(asBuffer(answer.list), visit, answer.isIntact);
        isKept = keep(answer.list.buffer);
        // The next list is usually ready, so the loop would otherwise not let the event loop handle
        // sockets before the last list.
        await nextTurn();
      }
    } catch (error) {
      if ((error as Error).name === 'DamagedPackError') {
        throw damagedCheckpoint(this.path, (error as Error).message, error);
      }
      throw error;
    } finally {
      await Promise.allSettled(lists);
    }
    // With read access, the worker must stay, because a new one could see another state of the
    // checkpoint.
    if (bytes > LARGE_TABLE_BYTES && this.#access === 'write') await this.close();
  }

  begin(base: Buffer | null): CheckpointTransaction {
    if (this.#transaction !== null) throw new Error('one transaction at a time');
    const transaction = new LmdbTransaction({
      post: (request) => this.#post(request),
      ask: (request) => this.#ask(request),
      onCommitted: async () => {
        this.unavailable = null;
        // The commit is durable, so it must not fail any more.
        this.fileBytes = await this.#removableBytes().catch(() => 0);
        // A crash during `setAside` leaves it.
        if (base === null) await rm(this.#removedPath, { recursive: true }).catch(() => {});
      },
      onEnd: () => {
        if (this.#transaction === transaction) this.#transaction = null;
      },
    });
    this.#transaction = transaction;
    this.#post({ kind: 'begin', base });
    return transaction;
  }

  async setAside(path: string | null): Promise<void> {
    if (this.#access !== 'write')
      throw new Error(`cannot write ${this.path}: it is open for reading only`);
    await this.close();
    // A partly removed checkpoint could not be opened, so rename it before removing it.
    const target = path ?? this.#removedPath;
    if (path === null) await rm(target, { recursive: true, force: true });
    // The directory does not exist before the first checkpoint.
    await renameFile(this.path, target).catch(nullIfMissing);
    for (const directory of new Set([dirname(target), dirname(this.path)]))
      await promisify(syncDirectory)(directory);
    if (path === null) await rm(target, { recursive: true, force: true });
    await this.open();
  }

  async close(): Promise<void> {
    const worker = this.#worker;
    if (worker === null) return;
    await this.#ask({ kind: 'release' });
    this.#worker = null;
    this.#transaction = null;
    await worker.terminate();
  }

  get #removedPath(): string {
    return `${this.path}.removed`;
  }

  /** Returns 0 for a link or a mount point, with which an operator has chosen another disk. */
  async #removableBytes(): Promise<number> {
    const file = await lstat(join(this.path, 'data.mdb'));
    const isLinked = (await lstat(this.path)).isSymbolicLink() || file.isSymbolicLink();
    const isMounted = (await stat(this.path)).dev !== (await stat(dirname(this.path))).dev;
    return isLinked || isMounted ? 0 : file.size;
  }

  /**
   * Sends a request; its bytes are copied. Transferring the ArrayBuffer would be more expensive: V8
   * then discards all code that was optimized on the assumption that typed arrays never lose their
   * memory, which is most of a server's code, and generates slower code from then on.
   */
  #post(request: LmdbRequest): void {
    try {
      this.#worker ??= this.#start();
    } catch (error) {
      // The system does not allow another thread.
      this.#failAll(error as Error);
      return;
    }
    this.#worker.postMessage(request);
  }

  /** Sends a request that is answered with 'done', 'records' or 'failed'. */
  #ask(request: LmdbRequest): Promise<LmdbAnswer> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      this.#post(request);
      this.#worker?.ref();
    });
  }

  #start(): Worker {
    const worker = new Worker(siblingModule('./lmdb-worker', import.meta.url), {
      name: 'checkpoint',
      resourceLimits: {
        maxYoungGenerationSizeMb: YOUNG_MEGABYTES,
        codeRangeSizeMb: CODE_MEGABYTES,
      },
      workerData: {
        directory: this.path,
        access: this.#access,
        isFirst: !this.#hasWorked,
      } satisfies LmdbWorkerData,
    });
    this.#hasWorked = true;
    // The worker keeps the process running only while a request is waiting for an answer.
    worker.unref();
    worker.on('message', (answer: LmdbAnswer) => this.#onAnswer(answer));
    worker.on('error', (error) => this.#onWorkerGone(worker, error));
    worker.on('exit', () =>
      this.#onWorkerGone(worker, new Error('the checkpoint thread ended unexpectedly')),
    );
    return worker;
  }

  #onAnswer(answer: LmdbAnswer): void {
    if (answer.kind === 'written') {
      this.#transaction?.onWritten(answer.bytes);
      return;
    }
    const waiting = this.#waiting.shift();
    if (this.#waiting.length === 0) this.#worker?.unref();
    if (answer.kind !== 'failed') {
      waiting?.resolve(answer);
      return;
    }
    const { problem, isDamage, isUnavailable, code } = answer;
    if (isDamage) waiting?.reject(damagedCheckpoint(this.path, problem));
    else if (isUnavailable) waiting?.reject(this.#becomeUnavailable(problem, code));
    else waiting?.reject(this.#failure(problem, code));
  }

  #becomeUnavailable(problem: string, code: string | null): CheckpointsUnavailableError {
    const stored = this.#storedMeta();
    this.unavailable = new CheckpointsUnavailableError({ path: this.path, problem, code, stored });
    return this.unavailable;
  }

  /**
   * Converts an error of reading the stored records. The checkpoint could be opened before and is
   * not damaged, so it is unavailable.
   */
  #asUnreadable(error: Error & { readonly code?: string }): Error {
    const isKnown = error instanceof RecoveryError || error instanceof CheckpointsUnavailableError;
    return isKnown ? error : this.#becomeUnavailable(error.message, error.code ?? null);
  }

  #storedMeta(): StoredMeta {
    try {
      return { meta: readMetaOf(join(this.path, 'data.mdb')) };
    } catch {
      return 'unknown';
    }
  }

  /** Returns an error with the system's code, if there is one. */
  #failure(problem: string, code: string | null): Error {
    const error = new Error(`${this.path}: ${problem}`);
    return code === null ? error : Object.assign(error, { code, path: this.path });
  }

  #onWorkerGone(worker: Worker, error: Error): void {
    if (this.#worker !== worker) return;
    this.#worker = null;
    this.#failAll(error);
  }

  /** Handles the end of the worker: it could not be started or loaded, or has run out of memory. */
  #failAll({ message }: Error): void {
    const code = /\bE[A-Z]{3,}$/.exec(message)?.[0] ?? null;
    const error = this.#becomeUnavailable(message, code);
    // The worker's part of the transaction is lost. A new worker would commit the rest as if it
    // were complete.
    this.#transaction?.fail(error);
    for (const { reject } of this.#waiting.splice(0)) reject(error);
  }
}

type TransactionPorts = {
  post(request: LmdbRequest): void;
  ask(request: LmdbRequest): Promise<unknown>;
  onCommitted(): Promise<void>;
  /** Called when another transaction may begin. */
  onEnd(): void;
};

class LmdbTransaction implements CheckpointTransaction {
  queuedBytes = 0;
  readonly #ports: TransactionPorts;
  #list: Buffer = Buffer.alloc(0);
  #bytes = 0;
  /** Reason why the transaction cannot be committed: its worker has ended. */
  #failure: Error | null = null;

  constructor(ports: TransactionPorts) {
    this.#ports = ports;
  }

  put(
    table: CheckpointTable,
    hi: number,
    lo: number,
    bytes: Buffer,
    start: number,
    end: number,
  ): void {
    this.#reserve(putBytes(end - start));
    this.#bytes = writePut(this.#list, this.#bytes, table, hi, lo, bytes, start, end);
  }

  remove(table: CheckpointTable, hi: number, lo: number): void {
    this.#reserve(REMOVAL_BYTES);
    this.#bytes = writeRemoval(this.#list, this.#bytes, table, hi, lo);
  }

  async commit(meta: Buffer): Promise<void> {
    this.#send();
    await this.#end({ kind: 'commit', meta });
    await this.#ports.onCommitted();
  }

  async abort(): Promise<void> {
    this.#bytes = 0;
    // If the worker has ended, there is nothing to abort.
    if (this.#failure === null) await this.#end({ kind: 'abort' });
    else this.#ports.onEnd();
  }

  /**
   * Marks the transaction as failed after the worker has ended. None of its changes take effect.
   */
  fail(error: Error): void {
    this.#failure = error;
    this.queuedBytes = 0;
  }

  async #end(request: LmdbRequest): Promise<void> {
    try {
      if (this.#failure !== null) throw this.#failure;
      await this.#ports.ask(request);
    } finally {
      this.#ports.onEnd();
    }
  }

  /** Called when changes of `bytes` bytes have left the worker's memory. */
  onWritten(bytes: number): void {
    this.queuedBytes -= bytes;
  }

  #reserve(bytes: number): void {
    if (this.#bytes + bytes <= this.#list.length) return;
    this.#send();
    // Not from a shared pool, because the whole ArrayBuffer is copied to the worker.
    if (bytes > this.#list.length) this.#list = Buffer.allocUnsafeSlow(Math.max(bytes, LIST_BYTES));
  }

  #send(): void {
    if (this.#bytes === 0) return;
    const list = this.#list.subarray(0, this.#bytes);
    if (this.#failure === null) {
      this.queuedBytes += list.length;
      this.#ports.post({ kind: 'changes', list });
    }
    this.#bytes = 0;
  }
}
