import { appendFileSync, rmSync, statSync, truncateSync } from 'node:fs';
import { FILE_MODE } from './file-access.ts';

/**
 * Contains one byte for each operation during which a process ended. It is beside `data.mdb`, so
 * that both are moved together.
 */
const FILE_NAME = 'unfinished';
/**
 * Number of crashes in a row after which the file is checked. A single process may have been killed
 * by chance during the operation.
 */
const SUSPICIOUS_COUNT = 2;

/**
 * Counts how many processes in a row have ended during an LMDB operation. LMDB reads its file
 * through a memory map and trusts its content: a sector that cannot be read ends the process with
 * SIGBUS, a damaged page with SIGABRT or SIGSEGV. Without this check, the same would happen at each
 * start.
 *
 * If the file of the count cannot be written, nothing is counted.
 */
export class LmdbCrashGuard {
  readonly #file: string;
  /** Number of operations that earlier processes did not finish. */
  #count: number;

  /** @param directory the directory of `data.mdb`; it need not exist yet */
  constructor(directory: string) {
    this.#file = `${directory}/${FILE_NAME}`;
    this.#count = statSync(this.#file, { throwIfNoEntry: false })?.size ?? 0;
  }

  get isSuspicious(): boolean {
    return this.#count >= SUSPICIOUS_COUNT;
  }

  /** Runs an operation that may end the process. */
  run<T>(work: () => T): T {
    this.#try(() => appendFileSync(this.#file, '.', { mode: FILE_MODE }));
    try {
      return work();
    } finally {
      this.#try(() => truncateSync(this.#file, this.#count));
    }
  }

  /** Resets the count after a checkpoint was written. */
  clear(): void {
    this.#count = 0;
    this.#try(() => rmSync(this.#file, { force: true }));
  }

  #try(note: () => void): void {
    try {
      note();
    } catch {
      // The disk is full, or the directory does not exist yet.
    }
  }
}
