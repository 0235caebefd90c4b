import type {
  CreateFileDone,
  CreateFileOptions,
  DirectoryEntry,
  Disk,
  DiskSpace,
  Done,
  ReadableFile,
  WritableFile,
} from '../ports.ts';

/** An operation that the disk has not completed. */
export type PendingOperation = {
  /** A verb, as `write`. */
  readonly action: string;
  readonly path: string;
  /** Time for which it has been pending, as counted by `advance`. */
  readonly ageMs: number;
  /** Part of `ageMs` that the size of its file does not explain. */
  readonly lateMs: number;
};

type Entry = {
  readonly action: string;
  readonly path: string;
  readonly allowedMs: number;
  /** Null until the first `advance`, of whose time an unknown part has passed before it began. */
  ageMs: number | null;
};

/** Time that a working disk may need to copy or remove a snapshot of several GiB. */
const WHOLE_FILE_MS = 60_000;
/** Each role begins by replacing these small files, so a leader's start waits for their removal. */
const EPOCH_FILE = /(acceptedEpoch|currentEpoch(\.tmp)?|epochIds)$/;

/** A disk that knows its pending operations, so that one which never ends can be noticed. */
export class WatchedDisk implements Disk {
  readonly #disk: Disk;
  readonly #pending = new Set<Entry>();
  readonly #isBesideLog: (path: string) => boolean;
  #lastQuery: Promise<unknown> = Promise.resolve();

  /** @param isBesideLog whether a path is in a `dataDir` that the log does not use */
  constructor(disk: Disk, isBesideLog: (path: string) => boolean = () => false) {
    this.#disk = disk;
    this.#isBesideLog = isBesideLog;
  }

  /** The operation that is most overdue; null if none is late. */
  get slowest(): PendingOperation | null {
    return this.slowestBelow('');
  }

  /** As `slowest`, among the operations whose paths begin with `prefix`. */
  slowestBelow(prefix: string): PendingOperation | null {
    let slowest: PendingOperation | null = null;
    for (const { action, path, allowedMs, ageMs } of this.#pending) {
      if (ageMs === null || ageMs - allowedMs <= (slowest?.lateMs ?? 0)) continue;
      if (path.startsWith(prefix)) slowest = { action, path, ageMs, lateMs: ageMs - allowedMs };
    }
    return slowest;
  }

  /** Records that the process has run for `ms` since the previous call. */
  advance(ms: number): void {
    for (const entry of this.#pending) entry.ageMs = entry.ageMs === null ? 0 : entry.ageMs + ms;
  }

  createFile(path: string, options: CreateFileOptions, done: CreateFileDone): void {
    const entry = this.#begin('create', path, 0);
    this.#disk.createFile(path, options, (error, file) => {
      this.#pending.delete(entry);
      done(error, file && this.#writable(file, path));
    });
  }

  syncDirectory(path: string, done: Done): void {
    this.#disk.syncDirectory(path, this.#until('sync', path, done));
  }

  probe(path: string): Promise<void> {
    return this.#watch('sync', path, this.#disk.probe(path));
  }

  makeDirectory(path: string): Promise<void> {
    return this.#watch('create', path, this.#disk.makeDirectory(path));
  }

  lockDirectory(path: string): Promise<void> {
    return this.#watch('lock', path, this.#disk.lockDirectory(path));
  }

  unlockDirectory(path: string, done: Done): void {
    this.#disk.unlockDirectory(path, this.#until('unlock', path, done));
  }

  listDirectory(path: string): Promise<readonly DirectoryEntry[] | null> {
    return this.#query('list', path, () => this.#disk.listDirectory(path));
  }

  async openForReading(path: string): Promise<ReadableFile> {
    const file = await this.#watch('open', path, this.#disk.openForReading(path));
    return {
      bytes: file.bytes,
      read: (...range) => this.#watch('read', path, file.read(...range)),
      // The last reader of a removed file frees its blocks.
      close: () => this.#watch('close', path, file.close(), WHOLE_FILE_MS),
    };
  }

  syncFile(path: string): Promise<void> {
    return this.#watch('sync', path, this.#disk.syncFile(path));
  }

  truncate(path: string, bytes: number): Promise<void> {
    return this.#watch('truncate', path, this.#disk.truncate(path, bytes));
  }

  remove(path: string): Promise<void> {
    const allowedMs = EPOCH_FILE.test(path) ? 0 : WHOLE_FILE_MS;
    return this.#watch('remove', path, this.#disk.remove(path), allowedMs);
  }

  rename(from: string, to: string): Promise<void> {
    return this.#watch('rename', from, this.#disk.rename(from, to));
  }

  link(from: string, to: string): Promise<void> {
    return this.#watch('link', from, this.#disk.link(from, to), WHOLE_FILE_MS);
  }

  removeDirectory(path: string): Promise<void> {
    return this.#watch('remove', path, this.#disk.removeDirectory(path));
  }

  space(path: string): Promise<DiskSpace> {
    return this.#query('measure', path, () => this.#disk.space(path));
  }

  #query<T>(action: string, path: string, ask: () => Promise<T>): Promise<T> {
    return this.inTurn(path, () => this.#watch(action, path, ask()));
  }

  /**
   * Periodic work on a separate `dataDir` takes turns. If that hangs, it would otherwise occupy all
   * four threads of libuv, and stop a log whose disk works. `begin` must not list or measure.
   */
  inTurn<T>(path: string, begin: () => Promise<T>): Promise<T> {
    if (!this.#isBesideLog(path)) return begin();
    const result = this.#lastQuery.then(begin, begin);
    this.#lastQuery = result;
    return result;
  }

  #writable(file: WritableFile, path: string): WritableFile {
    return {
      write: (bytes, offset, length, position, done) =>
        file.write(bytes, offset, length, position, this.#until('write', path, done)),
      resize: (bytes, done) => file.resize(bytes, this.#until('resize', path, done)),
      close: (done) => file.close(this.#until('close', path, done)),
    };
  }

  #until(action: string, path: string, done: Done): Done {
    const entry = this.#begin(action, path, 0);
    return (error) => {
      this.#pending.delete(entry);
      done(error);
    };
  }

  #watch<T>(action: string, path: string, result: Promise<T>, allowedMs = 0): Promise<T> {
    const entry = this.#begin(action, path, allowedMs);
    const end = (): void => void this.#pending.delete(entry);
    result.then(end, end);
    return result;
  }

  #begin(action: string, path: string, allowedMs: number): Entry {
    const entry = { action, path, allowedMs, ageMs: null };
    this.#pending.add(entry);
    return entry;
  }
}
