import type { Int64 } from 'jute-ts';
import { compareInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { closeFile, createFile, writeBytes } from '../disk/disk-promises.ts';
import { type DataDirectories, findDataFiles } from '../files/data-directories.ts';
import type { StoragePorts, WritableFile } from '../ports.ts';
import { purgeAuthors } from './author-purge.ts';
import {
  AUTHOR_FILE_BYTES,
  AUTHORS_HEADER,
  authorFileName,
  authorsDirectory,
  findAuthorFiles,
  throughLine,
} from './authors.ts';

/** Minimum time between two writes, in ms. A killed process loses the lines of this time. */
const WRITE_INTERVAL_MS = 20;
/** The same from 1000 transactions a second on, when CPU time matters more. */
const BUSY_INTERVAL_MS = 100;
/** Time without recording after an error, in ms. */
const RETRY_MS = 10_000;
/** Files whose lines may wait for a slow disk. Further authors are not recorded. */
const MAX_PENDING_FILES = 3;
/** Limit of all files, in bytes and as a share of the disk: for a flood of short sessions. */
const MAX_BYTES = 256 << 20;
const MAX_DISK_SHARE = 0.02;

/** A file from its first line until it is closed. */
class PendingFile {
  readonly firstZxid: Int64;
  /** Lines that are not written yet. */
  text: string = AUTHORS_HEADER;
  /** Size of all lines, in bytes. */
  bytes = 0;
  /** Last transaction for which the lines hold, and whether the file lacks that fact. */
  through: Int64;
  isDirty = true;
  opened: { readonly file: WritableFile; readonly path: string; position: number } | null = null;

  constructor(firstZxid: Int64) {
    this.firstZxid = firstZxid;
    this.through = firstZxid;
  }
}

/**
 * Writes and purges the files of authors (see authors.ts) in the background. Nothing waits for it,
 * and it never syncs: after an error of the disk or a crash, some authors are unknown.
 */
export class AuthorWriter {
  readonly #directories: DataDirectories;
  readonly #dir: string;
  readonly #ports: StoragePorts;
  /** The oldest first. Only the last one can be `#current`. */
  readonly #pending: PendingFile[] = [];
  #current: PendingFile | null = null;
  /** Operations on the disk run one at a time. */
  #work: Promise<void> = Promise.resolve();
  /** Whether a write is in progress, or the interval after it. */
  #isBusy = false;
  #timer: { cancel(): void } | null = null;
  /** Transactions since the last write began, and the time to wait after it, in ms. */
  #txnCount = 0;
  #intervalMs: number = WRITE_INTERVAL_MS;
  #hasFailed = false;
  #isPaused = false;
  #isStopped = false;

  constructor(directories: DataDirectories, ports: StoragePorts) {
    this.#directories = directories;
    this.#dir = authorsDirectory(directories.snapDir);
    this.#ports = ports;
  }

  /** Whether a file accepts lines. If not, earlier lines do not count for later transactions. */
  get isOpen(): boolean {
    return this.#current !== null;
  }

  /** Begins a file with transaction `zxid`. Returns false if the disk fails or is too slow. */
  begin(zxid: Int64): boolean {
    this.end();
    if (this.#isPaused || this.#isStopped) return false;
    if (this.#pending.length >= MAX_PENDING_FILES) return false;
    this.#current = new PendingFile(zxid);
    this.#pending.push(this.#current);
    return true;
  }

  /**
   * Adds a line to the open file. `confirm` must follow.
   *
   * @param memoryBytes memory that the caller needs until the file ends; counts toward its size
   */
  add(line: string, memoryBytes: number = 0): void {
    const current = this.#current;
    if (current === null) return;
    current.text += line;
    current.bytes += Math.max(Buffer.byteLength(line), memoryBytes);
  }

  /** Records that the lines of the open file hold up to `zxid`. Called for every write. */
  confirm(zxid: Int64): void {
    const current = this.#current;
    if (current === null) return;
    current.through = zxid;
    current.isDirty = true;
    this.#txnCount += 1;
    if (current.bytes >= AUTHOR_FILE_BYTES) this.#current = null;
    if (!this.#isBusy) this.#writeSoon();
  }

  /** Ends the open file. */
  end(): void {
    if (this.#current === null) return;
    this.#current = null;
    if (!this.#isBusy) this.#writeSoon();
  }

  /** Resolves when the confirmed lines can be read, or were dropped. Never rejects. */
  flush(): Promise<void> {
    return this.#run(() => this.#writePending());
  }

  /** Removes the files whose transactions are in no log. Never rejects. */
  purge(): Promise<void> {
    return this.#isStopped ? this.#work : this.#run(() => this.#purge());
  }

  /** Writes the remaining lines, and closes the file. Never rejects. */
  stop(): Promise<void> {
    this.#isStopped = true;
    this.#current = null;
    this.#timer?.cancel();
    return this.flush();
  }

  #run(operation: () => Promise<void>): Promise<void> {
    this.#work = this.#work.then(operation).catch((error: unknown) => this.#onFailed(error));
    return this.#work;
  }

  #writeSoon(): void {
    this.#isBusy = true;
    this.#intervalMs = this.#txnCount >= this.#intervalMs ? BUSY_INTERVAL_MS : WRITE_INTERVAL_MS;
    this.#txnCount = 0;
    void this.flush().then(() => {
      if (this.#isStopped || this.#isPaused) return;
      this.#timer?.cancel();
      this.#timer = this.#ports.clock.setTimer(this.#intervalMs, () => {
        this.#isBusy = false;
        const [first] = this.#pending;
        if (first !== undefined && (first.isDirty || first !== this.#current)) this.#writeSoon();
      });
    });
  }

  async #writePending(): Promise<void> {
    for (let pending = this.#pending[0]; pending !== undefined; pending = this.#pending[0]) {
      if (pending.isDirty) await this.#write(pending);
      if (pending === this.#current) return;
      if (pending.isDirty) continue;
      this.#pending.shift();
      if (pending.opened !== null) await closeFile(pending.opened.file);
      if (!this.#isStopped) await this.#purge();
    }
  }

  async #write(pending: PendingFile): Promise<void> {
    pending.opened ??= await this.#create(pending.firstZxid);
    const { opened } = pending;
    const mark = throughLine(pending.through);
    const bytes = Buffer.from(pending.text + mark);
    pending.text = '';
    pending.bytes += mark.length;
    pending.isDirty = false;
    await writeBytes(opened.file, bytes, opened.position);
    opened.position += bytes.length;
    if (this.#hasFailed) this.#ports.log.info({ dir: this.#dir }, 'authors are recorded again');
    this.#hasFailed = false;
  }

  async #create(zxid: Int64): Promise<NonNullable<PendingFile['opened']>> {
    const { disk, clock } = this.#ports;
    await disk.makeDirectory(this.#dir);
    const last = (await findAuthorFiles(this.#dir, disk)).at(-1);
    // The time keeps the order in a backup, which can have files that were purged here.
    const number = Math.max((last?.number ?? 0) + 1, Math.floor(clock.wallMs() / 1000));
    const path = `${this.#dir}/${authorFileName(number, zxid)}`;
    const file = await createFile(disk, path, { synchronous: false, isPrivate: true });
    return { file, path, position: 0 };
  }

  async #purge(): Promise<void> {
    const { disk, log } = this.#ports;
    try {
      if ((await disk.listDirectory(this.#dir)) === null) return;
      const { logs } = await findDataFiles(this.#directories, disk);
      const firstZxid = logs[0]?.zxid ?? INT64_ZERO;
      // The file of a server whose own clients no longer write is purged once it is closed.
      if (this.#current !== null && compareInt64(this.#current.through, firstZxid) < 0) this.end();
      const { totalBytes } = await disk.space(this.#dir);
      const maxBytes = Math.min(MAX_BYTES, totalBytes * MAX_DISK_SHARE);
      const openPath = this.#pending[0]?.opened?.path ?? null;
      await purgeAuthors(this.#dir, { firstZxid, maxBytes, openPath }, disk);
    } catch (error) {
      if (this.#hasFailed) return;
      log.warn({ error: String(error) }, 'cannot purge old files of authors; the server retries');
    }
  }

  async #onFailed(error: unknown): Promise<void> {
    const { clock, log } = this.#ports;
    if (!this.#hasFailed) {
      log.warn(
        { dir: this.#dir, error: String(error) },
        'cannot record the authors of writes, so the history will not name them; no data is lost, and the server retries',
      );
    }
    this.#hasFailed = true;
    this.#isPaused = true;
    this.#current = null;
    this.#timer?.cancel();
    if (!this.#isStopped) {
      this.#timer = clock.setTimer(RETRY_MS, () => {
        this.#isPaused = false;
        this.#isBusy = false;
      });
    }
    for (const { opened } of this.#pending.splice(0)) {
      if (opened !== null) await closeFile(opened.file).catch(() => {});
    }
    if (!this.#isStopped) await this.#purge();
  }
}
