import { createHash } from 'node:crypto';
import { connect, createServer, type ListenOptions } from 'node:net';
import { hasCode } from '../../error-code.ts';
import { openServer } from '../listening-sockets.ts';

/** Maximum time to wait for the holder of a lock to send its pid. */
const ANSWER_TIMEOUT_MS = 1000;

/** A lock of this process. */
export type OwnLock = { readonly kind: 'own'; release(): void };
/** The process that has a lock; `pid` is null if it cannot be determined. */
export type LockHolder = {
  readonly kind: 'holder';
  readonly pid: number | null;
  /** What it has sent, if that is more than its pid. */
  readonly answer?: string;
};

export type LockOptions = {
  /** What the holder sends to those who connect; it ends with the pid. It must not reject. */
  readonly answer: string | (() => Promise<string>);
};

/** How one operating system locks a name. Both methods reject if they cannot tell. */
export interface LockMethod {
  take(name: string, options: LockOptions): Promise<OwnLock | LockHolder>;
  findHolder(name: string): Promise<LockHolder | null>;
}

/** Listens without keeping the process alive. Returns null if the address is in use. */
export async function bind(
  address: ListenOptions,
  answer: LockOptions['answer'],
): Promise<OwnLock | null> {
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy());
    const send = (text: string): void => void socket.end(text, () => socket.destroy());
    if (typeof answer === 'string') send(answer);
    else void answer().then(send);
  }).unref();
  try {
    const { close } = await openServer(server, { ...address, exclusive: true });
    return { kind: 'own', release: close };
  } catch (error) {
    if (hasCode(error, 'EADDRINUSE')) return null;
    throw error;
  }
}

/** Returns the process that listens at a path; null only if it is certain that none does. */
export function ask(path: string): Promise<LockHolder | null> {
  return new Promise((resolve, reject) => {
    let answer = '';
    const socket = connect({ path }).setEncoding('latin1');
    const timer = setTimeout(() => socket.destroy(), ANSWER_TIMEOUT_MS);
    socket.on('data', (text: string) => {
      answer += text;
    });
    socket.on('error', (error: NodeJS.ErrnoException) => {
      if (hasCode(error, 'ECONNREFUSED', 'ENOENT')) resolve(null);
      // These come from a holder whose backlog is full, or that is closing.
      else if (!hasCode(error, 'EAGAIN', 'ECONNRESET', 'EPIPE')) reject(error);
    });
    socket.on('close', () => {
      clearTimeout(timer);
      const pid = Number(/\d+$/.exec(answer)?.[0]) || null;
      resolve({ kind: 'holder', pid, ...(/\D/.test(answer) && { answer }) });
    });
  });
}

/** Returns 32 characters that stand for a name of any length in an address. */
export function digestOf(name: string): string {
  return createHash('sha256').update(name).digest('hex').slice(0, 32);
}

/** Whether the system never permits such a socket, as in a sandbox. */
export function isForbidden(error: unknown): boolean {
  return hasCode(error, 'EAFNOSUPPORT', 'EPROTONOSUPPORT', 'EACCES', 'EPERM', 'EROFS', 'ENOTSUP');
}
