import {
  close,
  constants,
  fdatasync,
  ftruncate,
  mkdir,
  open,
  promises,
  unlink,
  write,
} from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { hasCode, nullIfMissing } from '../../lib/error-code.ts';
import { isVolumeFailure } from '../disk/disk-full.ts';
import { syncDirectoryOf } from '../disk/disk-promises.ts';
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
import { blockBytesOf } from './block-size.ts';
import { DirectoryLock } from './directory-lock.ts';
import {
  accessOf,
  applyAccess,
  DIRECTORY_MODE,
  FILE_MODE,
  type FileAccess,
  PRIVATE_MODE,
} from './file-access.ts';
import { renameFile, syncDirectory, syncFile } from './file-system.ts';

/**
 * How a write is made durable: by the mode of the open file, or by a separate sync after each
 * write.
 */
export type SyncMethod = 'o_dsync' | 'fdatasync';

export type FileDiskOptions = {
  readonly syncMethod?: SyncMethod;
  /**
   * Whether only their owner can read new files with data. That is for copies outside of a data
   * directory, whose mode no longer protects them. Files and directories of root get the owner of
   * their parent, so that the server's user can use them.
   */
  readonly isPrivate?: boolean;
};

/**
 * O_DSYNC makes write and sync a single operation of libuv's thread pool. This saves a system call
 * and a switch between threads: 217 instead of 254 µs for 200 bytes (median of 1500 writes on ext4,
 * Linux 6.18), 388 instead of 412 µs for 20 KB. On other systems, it may not reach the disk (macOS)
 * or not exist (Windows), whereas Node's fdatasync works correctly.
 */
const DEFAULT_SYNC_METHOD: SyncMethod = process.platform === 'linux' ? 'o_dsync' : 'fdatasync';

const PUBLIC_MODE = 0o644;

/** Errors of a file system without links, or with no more for a file: exFAT, some network shares. */
const WITHOUT_LINKS = ['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EMLINK'];

/** Implements Disk with the files of this machine, through Node's `fs`. */
export class FileDisk implements Disk {
  readonly #syncMethod: SyncMethod;
  readonly #isPrivate: boolean;
  readonly #locks: Map<string, DirectoryLock> = new Map();

  constructor(options: FileDiskOptions = {}) {
    this.#syncMethod = options.syncMethod ?? DEFAULT_SYNC_METHOD;
    this.#isPrivate = options.isPrivate ?? false;
  }

  createFile(file: string, options: CreateFileOptions, done: CreateFileDone): void {
    const method = options.synchronous ? this.#syncMethod : null;
    const dsync = method === 'o_dsync' ? constants.O_DSYNC : 0;
    const flags = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | dsync;
    const create = (mode: number, access: FileAccess | null): void =>
      open(file, flags, mode, (error, fd) => {
        if (error !== null) return done(error, null);
        const opened = new OpenFile(fd, file, method === 'fdatasync');
        if (access === null) done(null, opened);
        else void applyAccess(fd, access).then(() => done(null, opened));
      });
    const isPrivate = options.isPrivate ?? (this.#isPrivate && options.isShared !== true);
    const mode = options.isPublic ? PUBLIC_MODE : isPrivate ? PRIVATE_MODE : FILE_MODE;
    const inheritsOwner = isPrivate || this.#isPrivate;
    if (options.like === undefined && !inheritsOwner) {
      create(mode, null);
      return;
    }
    accessForNew(file, { ...options, mode, inheritsOwner }).then(
      (access) => create(access === null ? mode : PRIVATE_MODE, access),
      (error: Error) => done(error, null),
    );
  }

  syncDirectory(directory: string, done: Done): void {
    syncDirectory(directory, done);
  }

  async probe(directory: string): Promise<void> {
    // The sync of an unchanged directory need not reach the device. Only its owner can set a time.
    const now = new Date();
    const [touch] = await Promise.allSettled([promises.utimes(directory, now, now)]);
    await promisify(syncDirectory)(directory);
    if (touch.status === 'rejected' && isVolumeFailure(touch.reason)) throw touch.reason;
  }

  async makeDirectory(directory: string): Promise<void> {
    const absolute = path.resolve(directory);
    const firstMade = await makeDirectories(absolute, { recursive: true, mode: DIRECTORY_MODE });
    if (firstMade === undefined) return;
    const isRoot = this.#isPrivate && process.getuid?.() === 0;
    if (isRoot) await inheritOwners(absolute, firstMade);
    // Each new directory is a new name in its parent, which must be synced too.
    for (let made = absolute; made.length >= firstMade.length; made = path.dirname(made)) {
      await syncDirectoryOf(this, made);
    }
  }

  async lockDirectory(directory: string): Promise<void> {
    this.#locks.set(directory, await DirectoryLock.acquire(directory));
  }

  unlockDirectory(directory: string, done: Done): void {
    const lock = this.#locks.get(directory);
    this.#locks.delete(directory);
    if (lock === undefined) setImmediate(done, null);
    else lock.release(() => done(null));
  }

  async listDirectory(directory: string): Promise<readonly DirectoryEntry[] | null> {
    const entries = await promises.readdir(directory, { withFileTypes: true }).catch(nullIfMissing);
    if (entries === null) return null;
    return Promise.all(
      entries.map(async (entry) => {
        const { name } = entry;
        if (!entry.isSymbolicLink()) return { name, kind: kindOf(entry) };
        // A log may have been moved to another disk, so links are followed. A broken link is
        // ignored.
        const target = await promises.stat(path.join(directory, name)).catch(nullIfMissing);
        return { name, kind: target === null ? 'other' : kindOf(target) };
      }),
    );
  }

  async openForReading(file: string): Promise<ReadableFile> {
    const handle = await promises.open(file, constants.O_RDONLY);
    try {
      const { size } = await handle.stat();
      return new OpenReadableFile(handle, file, size);
    } catch (error) {
      await handle.close();
      throw error;
    }
  }

  syncFile(file: string): Promise<void> {
    return syncFile(file);
  }

  async truncate(file: string, bytes: number): Promise<void> {
    const handle = await promises.open(file, constants.O_WRONLY);
    try {
      await handle.truncate(bytes);
      await handle.sync();
    } finally {
      await handle.close();
    }
  }

  async remove(file: string): Promise<void> {
    await removeFile(file);
    await syncDirectoryOf(this, file);
  }

  async rename(from: string, to: string): Promise<void> {
    await renameFile(from, to);
    await syncDirectoryOf(this, to);
    if (path.dirname(from) !== path.dirname(to)) await syncDirectoryOf(this, from);
  }

  async link(from: string, to: string): Promise<void> {
    try {
      await promises.link(from, to);
    } catch (error) {
      if (!hasCode(error, ...WITHOUT_LINKS)) throw error;
      await promises.copyFile(from, to, constants.COPYFILE_EXCL);
      await this.syncFile(to);
    }
    await syncDirectoryOf(this, to);
  }

  async removeDirectory(directory: string): Promise<void> {
    await promises.rmdir(directory);
    await syncDirectoryOf(this, directory);
  }

  async space(file: string): Promise<DiskSpace> {
    const stats = await promises.statfs(file);
    const blockBytes = await blockBytesOf(file, stats);
    return { freeBytes: stats.bavail * blockBytes, totalBytes: stats.blocks * blockBytes };
  }
}

/**
 * Gives the new directories from `first` down to `last` the owner of their parent. That user can
 * replace a part of the path by a link meanwhile, so on Linux the open directory names its parent.
 */
async function inheritOwners(last: string, first: string): Promise<void> {
  if (last.length > first.length) await inheritOwners(path.dirname(last), first);
  const handle = await promises.open(last, constants.O_DIRECTORY | constants.O_NOFOLLOW);
  try {
    const opened = process.platform === 'linux' ? `/proc/self/fd/${handle.fd}` : last;
    const parent = await accessOf(`${opened}/..`);
    // Some file systems have no owners.
    if (parent !== null) await handle.chown(parent.uid, parent.gid).catch(() => {});
  } finally {
    await handle.close();
  }
}

type NewFile = Pick<CreateFileOptions, 'like'> & {
  readonly mode: number;
  readonly inheritsOwner: boolean;
};

/** Returns the access that a new file gets after its creation; null if it needs no change. */
async function accessForNew(
  file: string,
  { like, mode, inheritsOwner }: NewFile,
): Promise<FileAccess | null> {
  const access = like === undefined ? null : await accessOf(like);
  if (access !== null || !inheritsOwner) return access;
  const uid = process.getuid?.();
  const directory = await accessOf(path.dirname(file));
  if (directory === null || uid === undefined) return null;
  // The server must read what another user of its group writes for it, such as a hold of a backup.
  const isForServer = mode === FILE_MODE && uid !== directory.uid;
  return uid === 0 || isForServer ? { ...directory, mode } : null;
}

function kindOf(entry: { isFile(): boolean; isDirectory(): boolean }): DirectoryEntry['kind'] {
  if (entry.isFile()) return 'file';
  return entry.isDirectory() ? 'directory' : 'other';
}

const makeDirectories = promisify(mkdir);
const removeFile = promisify(unlink);

class OpenFile implements WritableFile {
  readonly #fd: number;
  readonly #path: string;
  readonly #syncsAfterWrite: boolean;

  constructor(fd: number, file: string, syncsAfterWrite: boolean) {
    this.#fd = fd;
    this.#path = file;
    this.#syncsAfterWrite = syncsAfterWrite;
  }

  write(bytes: Buffer, offset: number, length: number, position: number, done: Done): void {
    write(this.#fd, bytes, offset, length, position, (error, written) => {
      if (error !== null) {
        done(error);
      } else if (written < length) {
        // The system may write fewer bytes than requested, usually because the disk is full.
        // Writing the rest then returns the error.
        const problem = `cannot write ${this.#path} at offset ${position}: the system accepted no bytes`;
        if (written === 0) done(new Error(problem));
        else this.write(bytes, offset + written, length - written, position + written, done);
      } else if (this.#syncsAfterWrite) {
        fdatasync(this.#fd, done);
      } else {
        done(null);
      }
    });
  }

  resize(bytes: number, done: Done): void {
    ftruncate(this.#fd, bytes, done);
  }

  close(done: Done): void {
    close(this.#fd, (error) => done(error ?? null));
  }
}

class OpenReadableFile implements ReadableFile {
  readonly bytes: number;
  readonly #handle: promises.FileHandle;
  readonly #path: string;

  constructor(handle: promises.FileHandle, file: string, bytes: number) {
    this.#handle = handle;
    this.#path = file;
    this.bytes = bytes;
  }

  async read(target: Buffer, offset: number, length: number, position: number): Promise<number> {
    let total = 0;
    while (total < length) {
      const { bytesRead } = await this.#handle
        .read(target, offset + total, length - total, position + total)
        .catch((error: Error) => {
          // Node.js names the file only in the errors of calls that take a path.
          error.message += ` '${this.#path}'`;
          throw Object.assign(error, { path: this.#path });
        });
      if (bytesRead === 0) break;
      total += bytesRead;
    }
    return total;
  }

  close(): Promise<void> {
    return this.#handle.close();
  }
}
