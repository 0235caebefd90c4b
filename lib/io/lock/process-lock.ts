/**
 * Named locks of this machine that end with their process, even if it is killed. Node.js has no
 * file locks, so each is a listening socket. On Linux, names must be ASCII without `@`.
 */
import path from 'node:path';
import { ABSTRACT_LOCK } from './abstract-lock.ts';
import {
  isForbidden,
  type LockHolder,
  type LockMethod,
  type LockOptions,
  type OwnLock,
} from './lock-socket.ts';
import { PIPE_LOCK } from './pipe-lock.ts';
import { SOCKET_FILE_LOCK } from './socket-file-lock.ts';

export type TakeOptions = Partial<LockOptions> & {
  /** What the lock protects, for messages, as in `port 2181`. */
  readonly subject: string;
  /** Whether to continue with a warning if the system forbids locks, and no holder can be seen. */
  readonly isOptional?: boolean;
};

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
