import { type BigIntStats, close, closeSync, fstat, open, promises } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { promisify } from 'node:util';
import { findJavaWriter } from './java-writer.ts';

/** Maximum time to wait for the holder of a lock to send its pid, in ms. */
const ANSWER_TIMEOUT_MS = 1000;
/** Linux's flag for a descriptor that only refers to a file, and needs no permission on it. */
const O_PATH = 0o1000_0000;

/** The socket of a lock, and a descriptor of its directory. */
type Held = { readonly server: Server; readonly fd: number };

/**
 * A lock on a directory that ends with its process, even if that is killed, and leaves no file
 * behind.
 *
 * Node.js has no file locks. On Linux, the lock is a listening socket in the abstract namespace,
 * named after the directory's device and inode: only one process can bind the name, and the kernel
 * releases it. The directory stays open, so that no other gets its inode if it is removed. The lock
 * has no effect on other machines and in other network namespaces (most containers). Other systems
 * have no such sockets; there `acquire` always succeeds.
 */
export class DirectoryLock {
  #held: Held | null;

  private constructor(held: Held | null) {
    this.#held = held;
  }

  /**
   * Acquires the lock. Rejects with EBUSY if this or another process has locked the directory, or
   * if Apache ZooKeeper writes to it; and with the system's error if it does not exist.
   */
  static async acquire(directory: string): Promise<DirectoryLock> {
    if (process.platform !== 'linux') {
      await promises.stat(directory);
      return new DirectoryLock(null);
    }
    const writer = await findJavaWriter(directory);
    if (writer !== null) throw inUse(directory, `${writer} (Apache ZooKeeper)`);
    const fd = await promisify(open)(directory, O_PATH);
    let server: Server | null = null;
    try {
      server = await bind(directory, nameOf(await promisify(fstat)(fd, { bigint: true })));
      return new DirectoryLock(server === null ? null : { server, fd });
    } finally {
      if (server === null) closeSync(fd);
    }
  }

  /**
   * Returns the holder of the lock, as in `process 4711`, without acquiring the lock even for a
   * moment. Null if the directory is not locked or does not exist.
   */
  static async holder(directory: string): Promise<string | null> {
    if (process.platform !== 'linux') return null;
    try {
      const name = nameOf(await promises.stat(directory, { bigint: true }));
      const { isThere, pid } = await askHolder(name);
      return isThere ? named(pid) : null;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
      throw error;
    }
  }

  release(done: () => void): void {
    const held = this.#held;
    this.#held = null;
    if (held === null) setImmediate(done);
    else held.server.close(() => close(held.fd, () => done()));
  }
}

/**
 * Returns the socket of a lock. Null if it is forbidden, as in some sandboxes; the server then runs
 * without the lock.
 */
async function bind(directory: string, name: string): Promise<Server | null> {
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy());
    socket.end(String(process.pid));
  });
  // The lock alone must not keep the process running.
  server.unref();
  const code = await listen(server, name);
  if (code === 'EADDRINUSE') throw inUse(directory, (await askHolder(name)).pid);
  return code === null ? server : null;
}

/** Returns null, or the code of the error. */
function listen(server: Server, name: string): Promise<string | null> {
  return new Promise((resolve) => {
    // The listener stays: later errors concern connections that could not be accepted, and do not
    // affect the lock.
    server.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? 'UNKNOWN'));
    server.listen({ path: name, exclusive: true }, () => resolve(null));
  });
}

/** Returns the name of a directory's lock. */
function nameOf({ dev, ino }: BigIntStats): string {
  return `\0okapi-directory-lock:${dev}:${ino}`;
}

/**
 * Returns whether the lock is held, and the pid that its holder sends; empty if it does not
 * respond.
 */
function askHolder(name: string): Promise<{ readonly isThere: boolean; readonly pid: string }> {
  return new Promise((resolve) => {
    let pid = '';
    let isThere = false;
    const socket = connect({ path: name });
    socket.setTimeout(ANSWER_TIMEOUT_MS, () => socket.destroy());
    socket.setEncoding('latin1');
    socket.on('connect', () => {
      isThere = true;
    });
    socket.on('data', (text: string) => {
      pid += text;
    });
    // The bytes received so far are the result, even after an error.
    socket.on('error', () => socket.destroy());
    socket.on('close', () => resolve({ isThere, pid }));
  });
}

function named(pid: string): string {
  return pid === '' ? 'another process' : `process ${pid}`;
}

function inUse(directory: string, pid: string): Error {
  const error = new Error(`EBUSY: ${directory} is in use by ${named(pid)}`);
  return Object.assign(error, { code: 'EBUSY' });
}
