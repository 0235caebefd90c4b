import { type BigIntStats, close, closeSync, fstat, open, promises } from 'node:fs';
import { promisify } from 'node:util';
import { hasCode } from '../../lib/error-code.ts';
import type { OwnLock } from '../../lib/io/lock/lock-socket.ts';
import { findLockHolder, holderText, takeLock } from '../../lib/io/lock/process-lock.ts';
import { findJavaWriter } from './java-writer.ts';

/** Linux's flag for a descriptor that only refers to a file, and needs no permission on it. */
const O_PATH = 0o1000_0000;

/** A lock, and a descriptor of its directory. */
type Held = { readonly lock: OwnLock; readonly fd: number | null };

/**
 * A lock on a directory that ends with its process, even if that is killed, and puts no file into
 * the directory. It has no effect on other machines and in other network namespaces (most
 * containers).
 *
 * It is named after the directory's device and inode. The directory stays open, so that no other
 * gets its inode if it is removed. On Windows that would prevent the removal, so the name includes
 * the path instead.
 */
export class DirectoryLock {
  #held: Held | null;

  private constructor(held: Held) {
    this.#held = held;
  }

  /**
   * Acquires the lock. Rejects with EBUSY if this or another process has locked the directory, or
   * if Apache ZooKeeper writes to it; with ENOENT if it does not exist; with ENOLCK if it cannot be
   * locked. Where a sandbox forbids locks, it succeeds with a warning.
   */
  static async acquire(directory: string): Promise<DirectoryLock> {
    const writer = await findJavaWriter(directory);
    if (writer !== null) throw inUse(directory, `process ${writer} (Apache ZooKeeper)`);
    const flags = process.platform === 'linux' ? O_PATH : 'r';
    const fd = process.platform === 'win32' ? null : await promisify(open)(directory, flags);
    try {
      const stats = await (fd === null
        ? promises.stat(directory, { bigint: true })
        : promisify(fstat)(fd, { bigint: true }));
      const lock = await takeLock(await nameOf(directory, stats), {
        subject: directory,
        isOptional: true,
      });
      if (lock.kind === 'holder') throw inUse(directory, holderText(lock));
      return new DirectoryLock({ lock, fd });
    } catch (error) {
      if (fd !== null) closeSync(fd);
      throw error;
    }
  }

  /**
   * Returns the holder of the lock, as in `process 4711`, without acquiring the lock even for a
   * moment. Null if the directory is not locked or does not exist. Rejects if it cannot tell.
   */
  static async holder(directory: string): Promise<string | null> {
    let name: string;
    try {
      name = await nameOf(directory, await promises.stat(directory, { bigint: true }));
    } catch (error) {
      if (hasCode(error, 'ENOENT')) return null;
      throw error;
    }
    const holder = await findLockHolder(name, { subject: directory });
    return holder === null ? null : holderText(holder);
  }

  release(done: () => void): void {
    const held = this.#held;
    this.#held = null;
    held?.lock.release();
    if (held === null || held.fd === null) setImmediate(done);
    else close(held.fd, () => done());
  }
}

/** Returns the name of a directory's lock. It must be the same in all releases. */
async function nameOf(directory: string, { dev, ino }: BigIntStats): Promise<string> {
  const name = `okapi-directory-lock:${dev}:${ino}`;
  return process.platform === 'win32' ? `${name}:${await promises.realpath(directory)}` : name;
}

function inUse(directory: string, holder: string): Error {
  return Object.assign(new Error(`EBUSY: ${directory} is in use by ${holder}`), { code: 'EBUSY' });
}
