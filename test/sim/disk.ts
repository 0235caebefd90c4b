/**
 * A disk in memory that can lose power, become full and fail, all determined by one seed.
 *
 * It guarantees no more than the interface `Disk`. After `crash`, data that was not durable may be
 * lost completely or in part. Operations wait until `step` executes one, so that a test controls
 * what happens during a write.
 */
import type {
  CreateFileDone,
  CreateFileOptions,
  DirectoryEntry,
  Disk,
  DiskSpace,
  Done,
  ReadableFile,
  WritableFile,
} from '../../storage/ports.ts';
import type { Random } from '../support/random.ts';

/** Parts of an incomplete write that reach the disk in a power failure. */
export type TearMode =
  /** A prefix of any length. */
  | 'prefix'
  /** Any subset of its sectors, each of them complete. */
  | 'sectors';

export type SimDiskOptions = {
  readonly random: Random;
  /** Defaults to 'prefix'. */
  readonly tearMode?: TearMode;
  /** Capacity of the disk. Defaults to 1 TiB. */
  readonly totalBytes?: number;
};

const SECTOR_BYTES = 512;
const TIB = 2 ** 40;

/** Returns an error like those of Node's `fs`. */
export function diskError(
  code: 'EIO' | 'ENOSPC' | 'EDQUOT' | 'ENOENT' | 'EEXIST' | 'EBUSY' | 'ENOTEMPTY',
  what: string,
): Error {
  return Object.assign(new Error(`${code}: ${what}`), { code });
}

/** A change of a file: bytes at a position, or a new size. */
type Change =
  | { readonly kind: 'write'; readonly position: number; readonly bytes: Buffer }
  | { readonly kind: 'resize'; readonly bytes: number };

class Inode {
  /** Content for readers. */
  current: Buffer;
  /** Content that survives a power failure. */
  durable: Buffer;
  /** Changes from `durable` to `current`, in order. */
  unsynced: Change[] = [];
  /** Changes that were in progress when the machine or process stopped. */
  readonly interrupted: Change[] = [];
  /** Offset of a byte that cannot be read; null if there is none. */
  badOffset: number | null = null;
  /** Disk space that the file uses, up to the last written byte. The rest of the file is a hole. */
  usedBytes: number;
  /**
   * Buffer that contains `current` and free space after it. It is used only while no other disk
   * shares the content and all of it is durable. Null otherwise.
   */
  #room: Buffer | null = null;

  constructor(content: Buffer, usedBytes: number = content.length) {
    this.current = content;
    this.durable = content;
    this.usedBytes = usedBytes;
  }

  change(change: Change): void {
    this.current = changed(this.current, change);
    this.unsynced.push(change);
    this.usedBytes =
      change.kind === 'resize'
        ? Math.min(this.usedBytes, change.bytes)
        : Math.max(this.usedBytes, change.position + change.bytes.length);
  }

  sync(): void {
    this.durable = this.current;
    this.unsynced = [];
  }

  /**
   * Writes durably. It does not copy the existing content, because a log consists of many small
   * writes.
   */
  writeThrough(position: number, bytes: Buffer): void {
    const { current } = this;
    if (this.durable !== current || this.unsynced.length > 0) {
      this.change({ kind: 'write', position, bytes });
      this.sync();
      return;
    }
    const endBytes = position + bytes.length;
    const size = Math.max(current.length, endBytes);
    if (this.#room?.buffer !== current.buffer || this.#room.length < size) {
      this.#room = Buffer.alloc(4 * size);
      current.copy(this.#room);
    }
    bytes.copy(this.#room, position);
    this.current = this.#room.subarray(0, size);
    this.durable = this.current;
    this.usedBytes = Math.max(this.usedBytes, endBytes);
  }

  /** Returns an independent copy. */
  clone(): Inode {
    this.#room = null;
    const clone = new Inode(this.current, this.usedBytes);
    clone.durable = this.durable;
    clone.badOffset = this.badOffset;
    clone.unsynced = [...this.unsynced];
    clone.interrupted.push(...this.interrupted);
    return clone;
  }

  /** Restores the state at the time of `clone`. */
  restore(clone: Inode): void {
    this.#room = null;
    this.current = clone.current;
    this.durable = clone.durable;
    this.unsynced = clone.unsynced;
    this.usedBytes = clone.usedBytes;
    this.interrupted.splice(0, this.interrupted.length, ...clone.interrupted);
  }
}

function changed(content: Buffer, change: Change): Buffer {
  const size =
    change.kind === 'resize'
      ? change.bytes
      : Math.max(content.length, change.position + change.bytes.length);
  const next = Buffer.alloc(size);
  content.copy(next);
  if (change.kind === 'write') change.bytes.copy(next, change.position);
  return next;
}

/** A requested operation that was not executed. */
type Pending = {
  /** Length of a write. */
  readonly bytes?: number;
  /** Executes the operation and reports success. */
  complete(): void;
  /** Reports failure. A part of a write may be executed. */
  fail(error: Error): void;
  /** Executes a random part of the operation, as a power failure may. */
  tear(): void;
};

export class SimDisk implements Disk {
  #random: Random;
  #tearMode: TearMode;
  /** Files by name, in the present state and in the state after a power failure. */
  readonly #names: Map<string, Inode> = new Map();
  readonly #durableNames: Map<string, Inode> = new Map();
  readonly #directories: Set<string>;
  readonly #locks: Set<string> = new Set();
  readonly #pending: Pending[] = [];
  #failAt: { step: number; error: Error } | null = null;
  #steps = 0;
  readonly #totalBytes: number;
  /** Space used by other programs, in bytes. It can fill the disk, so that no file can grow. */
  alienBytes = 0;

  /** @param directories initial directories, which are durable */
  constructor(options: SimDiskOptions, directories: Iterable<string> = []) {
    this.#random = options.random;
    this.#tearMode = options.tearMode ?? 'prefix';
    this.#totalBytes = options.totalBytes ?? TIB;
    this.#directories = new Set(directories);
  }

  /** Free space, in bytes. */
  get freeBytes(): number {
    let usedBytes = this.alienBytes;
    for (const inode of new Set(this.#names.values())) usedBytes += inode.usedBytes;
    return Math.max(0, this.#totalBytes - usedBytes);
  }

  /** Number of executed operations. */
  get steps(): number {
    return this.#steps;
  }

  get pendingCount(): number {
    return this.#pending.length;
  }

  /** Total length of the pending writes. */
  get pendingBytes(): number {
    return this.#pending.reduce((sum, { bytes = 0 }) => sum + bytes, 0);
  }

  /** Makes the operation with the number `step`, counted from 0, fail with `error`. */
  failAt(step: number, error: Error): void {
    this.#failAt = { step, error };
  }

  /** Cancels a failure planned by `failAt` that has not occurred. */
  failNoMore(): void {
    this.#failAt = null;
  }

  /** Executes one pending operation, chosen at random. Returns false if there is none. */
  step(): boolean {
    if (this.#pending.length === 0) return false;
    const index = this.#random.below(this.#pending.length);
    const operation = this.#pending.splice(index, 1)[0];
    const step = this.#steps++;
    if (this.#failAt?.step === step) operation?.fail(this.#failAt.error);
    else operation?.complete();
    return true;
  }

  /** Executes the operation that was requested last, for a second process on this disk. */
  stepNewest(): void {
    this.#pending.pop()?.complete();
  }

  /** Executes operations until `promise` is settled. */
  async run<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
    };
    promise.then(settled, settled);
    for (let idle = 0; !isSettled; idle++) {
      if (idle > 1000) throw new Error('the disk has nothing to do, and still the promise waits');
      await null;
      if (this.step()) idle = 0;
    }
    return promise;
  }

  /** Returns the disk as it is after a power failure. This disk must not be used afterwards. */
  crash(): SimDisk {
    this.#tearPending();
    const next = this.#successor();
    // A file with several names remains one file.
    const made = new Map<Inode, string>();
    for (const path of new Set([...this.#names.keys(), ...this.#durableNames.keys()])) {
      // If a name was created or removed but not synced, its state is random.
      const isDurable = this.#names.get(path) === this.#durableNames.get(path);
      const names = isDurable || this.#random.chance(50) ? this.#names : this.#durableNames;
      const inode = names.get(path);
      if (inode === undefined) continue;
      const first = made.get(inode);
      if (first !== undefined) {
        next.#shareFile(first, path);
        continue;
      }
      made.set(inode, path);
      const changes = [...inode.unsynced, ...inode.interrupted];
      const content = changes
        .flatMap((change) => this.#partOf(change))
        .reduce(changed, inode.durable);
      next.putFile(path, content, Math.min(inode.usedBytes, content.length));
      next.#inode(path).badOffset = inode.badOffset;
    }
    return next;
  }

  /**
   * Returns the disk as it is after the process was killed. This disk must not be used afterwards.
   * All written data is readable, but data that was not durable still is not.
   */
  kill(): SimDisk {
    this.#tearPending();
    const next = this.#successor();
    for (const inode of new Set(this.#names.values())) {
      for (const change of inode.interrupted.splice(0)) {
        for (const part of this.#partOf(change)) inode.change(part);
      }
    }
    for (const [path, inode] of this.#names) next.#names.set(path, inode);
    for (const [path, inode] of this.#durableNames) next.#durableNames.set(path, inode);
    return next;
  }

  /**
   * Returns the disk as it would be after a power failure or a kill at this moment. This disk
   * remains usable. A test can thus try all results of one moment.
   *
   * @param how source of randomness and tear mode for the image
   */
  imageAfter(event: 'crash' | 'kill', how: Required<Omit<SimDiskOptions, 'totalBytes'>>): SimDisk {
    const pending = [...this.#pending];
    const names = new Map(this.#names);
    const durableNames = new Map(this.#durableNames);
    const directories = new Set(this.#directories);
    const inodes = new Set([...names.values(), ...durableNames.values()]);
    const saved = [...inodes].map((inode) => [inode, inode.clone()] as const);
    const own = { random: this.#random, tearMode: this.#tearMode };
    this.#random = how.random;
    this.#tearMode = how.tearMode;
    const image = event === 'crash' ? this.crash() : this.kill();
    image.#detach();
    this.#random = own.random;
    this.#tearMode = own.tearMode;
    this.#pending.push(...pending);
    replace(this.#names, names);
    replace(this.#durableNames, durableNames);
    this.#directories.clear();
    for (const directory of directories) this.#directories.add(directory);
    for (const [inode, clone] of saved) inode.restore(clone);
    return image;
  }

  /** Replaces files that are shared with another disk by copies. */
  #detach(): void {
    const clones = new Map<Inode, Inode>();
    for (const names of [this.#names, this.#durableNames]) {
      for (const [path, inode] of names) {
        const clone = clones.get(inode) ?? inode.clone();
        clones.set(inode, clone);
        names.set(path, clone);
      }
    }
  }

  #tearPending(): void {
    for (const operation of this.#pending) operation.tear();
    this.#pending.length = 0;
  }

  #successor(): SimDisk {
    const options = {
      random: this.#random,
      tearMode: this.#tearMode,
      totalBytes: this.#totalBytes,
    };
    const next = new SimDisk(options, this.#directories);
    next.alienBytes = this.alienBytes;
    return next;
  }

  /** Creates a durable file directly, for tests with their own content. */
  putFile(path: string, bytes: Buffer, usedBytes: number = bytes.length): void {
    const inode = new Inode(Buffer.from(bytes), usedBytes);
    this.#names.set(path, inode);
    this.#durableNames.set(path, inode);
  }

  /** Makes each read of a byte fail with EIO, as on a bad sector, under any name of its file. */
  spoil(path: string, offset: number): void {
    this.#inode(path).badOffset = offset;
  }

  isSpoiled(path: string): boolean {
    return (this.#names.get(path)?.badOffset ?? null) !== null;
  }

  /** Makes the content of all files, and their names, durable. */
  syncAll(): void {
    for (const inode of this.#names.values()) inode.sync();
    replace(this.#durableNames, this.#names);
  }

  /** Gives a file a second, durable name. */
  #shareFile(path: string, name: string): void {
    const inode = this.#inode(path);
    this.#names.set(name, inode);
    this.#durableNames.set(name, inode);
  }

  /** Returns the content of a file as readers see it; undefined if it does not exist. */
  contentOf(path: string): Buffer | undefined {
    const content = this.#names.get(path)?.current;
    return content === undefined ? undefined : Buffer.from(content);
  }

  /** Paths of all files, sorted. */
  get paths(): string[] {
    return [...this.#names.keys()].sort();
  }

  // -- Disk -------------------------------------------------------------------------------------

  createFile(path: string, options: CreateFileOptions, done: CreateFileDone): void {
    const create = (): WritableFile => {
      const inode = new Inode(Buffer.alloc(0));
      this.#names.set(path, inode);
      return new SimFile(inode, options.synchronous, this.#context);
    };
    this.#pending.push({
      complete: () => {
        if (this.#names.has(path)) done(diskError('EEXIST', path), null);
        else if (!this.#directories.has(directoryOf(path))) done(diskError('ENOENT', path), null);
        else if (this.freeBytes === 0) done(diskError('ENOSPC', path), null);
        else done(null, create());
      },
      fail: (error) => {
        // On some file systems, the name exists even if the creation fails because the disk is
        // full.
        if (isDiskFullError(error) && this.#random.chance(50) && !this.#names.has(path)) create();
        done(error, null);
      },
      tear: () => {
        if (this.#random.chance(50) && !this.#names.has(path)) create();
      },
    });
  }

  syncDirectory(path: string, done: Done): void {
    this.#pending.push({
      complete: () => {
        this.#syncNames(path);
        done(null);
      },
      fail: done,
      tear: () => {},
    });
  }

  probe(_path: string): Promise<void> {
    return this.#operation(() => {});
  }

  makeDirectory(path: string): Promise<void> {
    return this.#operation(() => {
      const parts = path.split('/');
      for (let count = 1; count <= parts.length; count++) {
        this.#directories.add(parts.slice(0, count).join('/'));
      }
    });
  }

  async lockDirectory(path: string): Promise<void> {
    if (!this.#directories.has(path)) throw diskError('ENOENT', path);
    if (this.#locks.has(path)) throw diskError('EBUSY', `${path} is in use by this process`);
    this.#locks.add(path);
  }

  /** An injected error is reported, but no error keeps a real lock. */
  unlockDirectory(path: string, done: Done): void {
    const release: Done = (error) => {
      this.#locks.delete(path);
      done(error);
    };
    this.#pending.push({ complete: () => release(null), fail: release, tear: () => {} });
  }

  async listDirectory(path: string): Promise<readonly DirectoryEntry[] | null> {
    if (!this.#directories.has(path)) return null;
    const nameOf = (full: string): string => full.slice(path.length + 1);
    const files = [...this.#names.keys()].filter((file) => directoryOf(file) === path);
    const directories = [...this.#directories].filter((dir) => directoryOf(dir) === path);
    return [
      ...files.map((file) => ({ name: nameOf(file), kind: 'file' as const })),
      ...directories.map((dir) => ({ name: nameOf(dir), kind: 'directory' as const })),
    ];
  }

  async openForReading(path: string): Promise<ReadableFile> {
    const { current: content, badOffset } = this.#inode(path);
    return {
      bytes: content.length,
      read: async (target, offset, length, position) => {
        const end = Math.min(position + length, content.length);
        if (badOffset !== null && position <= badOffset && badOffset < end) {
          throw diskError('EIO', `read ${path}`);
        }
        return content.copy(target, offset, position, end);
      },
      close: async () => {},
    };
  }

  syncFile(path: string): Promise<void> {
    return this.#operation(() => this.#inode(path).sync());
  }

  truncate(path: string, bytes: number): Promise<void> {
    return this.#operation(() => {
      const inode = this.#inode(path);
      inode.change({ kind: 'resize', bytes });
      inode.sync();
    });
  }

  remove(path: string): Promise<void> {
    return this.#operation(() => {
      this.#inode(path);
      this.#names.delete(path);
      this.#durableNames.delete(path);
    });
  }

  rename(from: string, to: string): Promise<void> {
    return this.#operation(() => {
      if (this.#directories.has(from)) return this.#renameDirectory(from, to);
      const inode = this.#inode(from);
      this.#checkDirectoryOf(to);
      for (const names of [this.#names, this.#durableNames]) {
        names.delete(from);
        names.set(to, inode);
      }
    });
  }

  #renameDirectory(from: string, to: string): void {
    this.#checkDirectoryOf(to);
    const directories = [...this.#directories];
    if ([...this.#names.keys(), ...directories].some((path) => directoryOf(path) === to)) {
      throw diskError('ENOTEMPTY', to);
    }
    const moved = (path: string): string =>
      `${path}/`.startsWith(`${from}/`) ? to + path.slice(from.length) : path;
    for (const names of [this.#names, this.#durableNames]) {
      replace(names, new Map([...names].map(([path, inode]) => [moved(path), inode])));
    }
    this.#directories.clear();
    for (const path of directories) this.#directories.add(moved(path));
  }

  link(from: string, to: string): Promise<void> {
    return this.#operation(() => {
      const inode = this.#inode(from);
      this.#checkDirectoryOf(to);
      if (this.#names.has(to)) throw diskError('EEXIST', to);
      this.#names.set(to, inode);
      this.#durableNames.set(to, inode);
    });
  }

  removeDirectory(path: string): Promise<void> {
    return this.#operation(() => {
      if (!this.#directories.has(path)) throw diskError('ENOENT', path);
      const others = [...this.#names.keys(), ...this.#directories];
      if (others.some((other) => directoryOf(other) === path)) throw diskError('ENOTEMPTY', path);
      this.#directories.delete(path);
    });
  }

  async space(path: string): Promise<DiskSpace> {
    const isThere = this.#directories.has(path) || this.#names.has(path);
    if (!isThere) throw diskError('ENOENT', path);
    return { freeBytes: this.freeBytes, totalBytes: this.#totalBytes };
  }

  // -- helpers ----------------------------------------------------------------------------------

  /**
   * Adds an operation that is durable when it completes. A power failure leaves it either completed
   * or not started.
   */
  #operation(carryOut: () => void): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#pending.push({
        complete: () => {
          try {
            carryOut();
            resolve();
          } catch (error) {
            reject(error);
          }
        },
        fail: reject,
        tear: () => {
          if (!this.#random.chance(50)) return;
          try {
            carryOut();
          } catch {
            // The operation would have failed, and no caller is left to receive the error. With
            // imageAfter, this disk still executes it later.
          }
        },
      });
    });
  }

  #inode(path: string): Inode {
    const inode = this.#names.get(path);
    if (inode === undefined) throw diskError('ENOENT', path);
    return inode;
  }

  #checkDirectoryOf(path: string): void {
    if (!this.#directories.has(directoryOf(path))) throw diskError('ENOENT', path);
  }

  #syncNames(directory: string): void {
    for (const path of this.#durableNames.keys()) {
      if (directoryOf(path) === directory && !this.#names.has(path))
        this.#durableNames.delete(path);
    }
    for (const [path, inode] of this.#names) {
      if (directoryOf(path) === directory) this.#durableNames.set(path, inode);
    }
  }

  /** Returns the part of an incomplete or non-durable change that has reached the disk. */
  #partOf(change: Change): Change[] {
    if (change.kind === 'resize') return this.#random.chance(50) ? [change] : [];
    const { position, bytes } = change;
    if (this.#tearMode === 'prefix') {
      // All or nothing is chosen often, because a uniformly random length would make these cases
      // rare.
      const cut = this.#random.pick([0, bytes.length, this.#random.below(bytes.length + 1)]);
      return cut === 0 ? [] : [{ ...change, bytes: bytes.subarray(0, cut) }];
    }
    const sectors: Change[] = [];
    for (let start = 0; start < bytes.length;) {
      const toSectorEnd = SECTOR_BYTES - ((position + start) % SECTOR_BYTES);
      const end = Math.min(start + toSectorEnd, bytes.length);
      if (this.#random.chance(50)) {
        sectors.push({
          kind: 'write',
          position: position + start,
          bytes: bytes.subarray(start, end),
        });
      }
      start = end;
    }
    return sectors;
  }

  get #context(): FileContext {
    return {
      pending: this.#pending,
      random: this.#random,
      freeBytes: () => this.freeBytes,
    };
  }
}

type FileContext = {
  readonly pending: Pending[];
  readonly random: Random;
  readonly freeBytes: () => number;
};

class SimFile implements WritableFile {
  readonly #inode: Inode;
  readonly #synchronous: boolean;
  readonly #context: FileContext;

  constructor(inode: Inode, synchronous: boolean, context: FileContext) {
    this.#inode = inode;
    this.#synchronous = synchronous;
    this.#context = context;
  }

  write(source: Buffer, offset: number, length: number, position: number, done: Done): void {
    const inode = this.#inode;
    // The buffer is read when the write is executed, to detect callers that reuse it too early.
    const bytes = (): Buffer => Buffer.from(source.subarray(offset, offset + length));
    const writePart = (partBytes: number, error: Error): void => {
      inode.change({ kind: 'write', position, bytes: bytes().subarray(0, partBytes) });
      done(error);
    };
    this.#context.pending.push({
      bytes: length,
      complete: () => {
        const room = Math.max(0, inode.usedBytes - position) + this.#context.freeBytes();
        if (room < length) {
          writePart(room, diskError('ENOSPC', 'write'));
          return;
        }
        if (this.#synchronous)
          inode.writeThrough(position, source.subarray(offset, offset + length));
        else inode.change({ kind: 'write', position, bytes: bytes() });
        done(null);
      },
      fail: (error) => writePart(this.#context.random.below(length + 1), error),
      tear: () => inode.interrupted.push({ kind: 'write', position, bytes: bytes() }),
    });
  }

  resize(bytes: number, done: Done): void {
    this.#context.pending.push({
      complete: () => {
        this.#inode.change({ kind: 'resize', bytes });
        done(null);
      },
      fail: done,
      tear: () => this.#inode.interrupted.push({ kind: 'resize', bytes }),
    });
  }

  close(done: Done): void {
    this.#context.pending.push({ complete: () => done(null), fail: done, tear: () => {} });
  }
}

function replace<K, V>(map: Map<K, V>, entries: ReadonlyMap<K, V>): void {
  map.clear();
  for (const [key, value] of entries) map.set(key, value);
}

function isDiskFullError(error: Error): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'ENOSPC' || code === 'EDQUOT';
}

function directoryOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/'));
}
