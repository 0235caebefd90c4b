/**
 * Named locks of this machine that end with their process, even if it is killed. Node.js has no
 * file locks, so each is a listening socket. On Linux, names must be ASCII without `@`.
 */

import { closeSync, constants, openSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { hasCode } from '../../error-code.ts';
import { ABSTRACT_LOCK } from './abstract-lock.ts';
import {
  ask,
  bind,
  digestOf,
  isForbidden,
  type LockHolder,
  type LockMethod,
  type LockOptions,
  type OwnLock,
} from './lock-socket.ts';
import { SOCKET_FILE_LOCK } from './socket-file-lock.ts';

export type TakeOptions = Partial<LockOptions> & {
  /** What the lock protects, for messages, as in `port 2181`. */
  readonly subject: string;
  /** Whether to continue with a warning if the system forbids locks, and no holder can be seen. */
  readonly isOptional?: boolean;
};

/** libuv's flags for a share mode of 0, and for deletion when the file is closed. */
const UV_FS_O_EXLOCK = 0x1000_0000;
const UV_FS_O_TEMPORARY = 0x40;
const UNKNOWN_HOLDER: LockHolder = { kind: 'holder', pid: null };

const PIPE_LOCK: LockMethod = { take, findHolder };

/**
 * Takes a lock, or returns its holder, which can be this process. Release it at most once.
 *
 * @throws ENOLCK if neither is possible
 */
export async function takeLock(name: string, options: TakeOptions): Promise<OwnLock | LockHolder> {
  const { subject, isOptional = false, answer = String(process.pid) } = options;
  try {
    return await method().take(name, { answer });
  } catch (cause) {
    const error = failure(`cannot lock ${subject}`, cause);
    if (!isOptional || !isForbidden(cause)) throw error;
    const holder = await method()
      .findHolder(name)
      .catch(() => null);
    if (holder !== null) return holder;
    process.emitWarning(`${error.message}. Until then, a second process is not refused`);
    return { kind: 'own', release: () => {} };
  }
}

/** Returns the holder of a lock without taking it; null if free. ENOLCK if it cannot tell. */
export async function findLockHolder(
  name: string,
  { subject }: Pick<TakeOptions, 'subject'>,
): Promise<LockHolder | null> {
  try {
    return await method().findHolder(name);
  } catch (cause) {
    throw failure(`cannot check whether ${subject} is in use`, cause);
  }
}

/** Returns `process 4711` or `another process`. */
export function holderText({ pid }: LockHolder): string {
  return pid === null ? 'another process' : `process ${pid}`;
}

function method(): LockMethod {
  if (process.platform === 'linux') return ABSTRACT_LOCK;
  // Without Windows' paths, the name of a pipe would be a file in the working directory.
  return path.sep === '\\' ? PIPE_LOCK : SOCKET_FILE_LOCK;
}

function failure(what: string, cause: unknown): Error {
  const { code, syscall, path: file } = cause as NodeJS.ErrnoException;
  if (code === undefined) return cause as Error;
  const remedy = isForbidden(cause)
    ? 'allow this process to use local sockets (AF_UNIX)'
    : 'check the limit of open files and the restrictions of this process';
  // The system's message would show the zero bytes of an address.
  const why = `${syscall}${file === undefined ? '' : ` ${file}`} fails with ${code}`;
  return Object.assign(new Error(`${what}: ${why}; ${remedy}`, { cause }), { code: 'ENOLCK' });
}

/**
 * Locks on Windows: a named pipe, which only one process can create. Wine 8 ignores
 * FILE_FLAG_FIRST_PIPE_INSTANCE, so the holder also keeps a file open without sharing it. That file
 * alone would not suffice, because each user has a temporary folder of their own.
 */
async function take(name: string, { answer }: LockOptions): Promise<OwnLock | LockHolder> {
  const file = openUnshared(path.join(tmpdir(), `okapi-lock-${digestOf(name)}`));
  let pipe: OwnLock | null = null;
  try {
    if (file !== null) pipe = await bind({ path: pipeOf(name) }, answer);
  } finally {
    if (file !== null && pipe === null) closeSync(file);
  }
  if (file === null || pipe === null) return (await findHolder(name)) ?? UNKNOWN_HOLDER;
  const release = (): void => {
    pipe.release();
    closeSync(file);
  };
  return { kind: 'own', release };
}

async function findHolder(name: string): Promise<LockHolder | null> {
  try {
    return await ask(pipeOf(name));
  } catch (error) {
    // The pipe belongs to another user.
    if (hasCode(error, 'EPERM', 'EACCES')) return UNKNOWN_HOLDER;
    throw error;
  }
}

function pipeOf(name: string): string {
  return `\\\\.\\pipe\\okapi-lock-${digestOf(name)}`;
}

/** Returns null if another process has the file open. */
function openUnshared(file: string): number | null {
  try {
    return openSync(
      file,
      constants.O_CREAT | constants.O_RDWR | UV_FS_O_EXLOCK | UV_FS_O_TEMPORARY,
    );
  } catch (error) {
    if (hasCode(error, 'EBUSY')) return null;
    throw error;
  }
}
