/**
 * Named sockets on which a process answers one question of any other on this machine. They can be
 * listed, and need no writable directory on Linux and Windows. Any user can take any name, so an
 * answer proves nothing by itself.
 */
import { randomBytes } from 'node:crypto';
import { readdir, unlink } from 'node:fs/promises';
import { connect, createServer, type Socket } from 'node:net';
import path from 'node:path';
import { isRunning } from './is-running.ts';
import { openServer } from './listening-sockets.ts';
import { listAbstractLocks } from './lock/abstract-lock.ts';

/** Versions of Node.js agree only on abstract addresses of the full length. */
const ADDRESS_BYTES = 108;
const MAX_QUESTION_LENGTH = 256;
const MAX_ANSWER_LENGTH = 1 << 20;
/** These limit the descriptors that local users can take from the answering process. */
const MAX_CONNECTIONS = 64;
const QUESTION_TIMEOUT_MS = 10_000;

/**
 * Answers a line with a line, until the result is called. It does not keep the process alive.
 *
 * @param prefix of the name: up to 40 letters, digits and dashes
 * @throws if the socket cannot be opened
 */
export async function serveLocally(
  prefix: string,
  answer: (question: string) => string,
): Promise<() => void> {
  const server = createServer((socket) => {
    readLine(socket.unref(), MAX_QUESTION_LENGTH, QUESTION_TIMEOUT_MS)
      .then((question) => question !== null && socket.end(`${answer(question)}\n`))
      .catch(() => socket.destroy());
  }).unref();
  server.maxConnections = MAX_CONNECTIONS;
  const name = `${prefix}${randomBytes(8).toString('hex')}-${process.pid}`;
  const options = { path: addressOf(name), exclusive: true, writableAll: hasSocketFiles() };
  return (await openServer(server, options)).close;
}

/** Returns a monotonic time in whole ms that is the same for all processes of this machine. */
export function machineMs(): number {
  return Number(process.hrtime.bigint() / 1_000_000n);
}

/** Returns the names that begin with `prefix`. None if the system does not tell. */
export async function listLocalServices(prefix: string): Promise<readonly string[]> {
  if (process.platform === 'linux') {
    return (await listAbstractLocks(prefix).catch(() => [])).map((it) => it.replace(/\.+$/, ''));
  }
  const names = (await readdir(addressOf('')).catch(() => [])).filter((it) =>
    it.startsWith(prefix),
  );
  const stale = names.filter((name) => !isRunning(Number(name.split('-').at(-1))));
  // A killed process leaves its file. That of another user cannot be removed.
  if (hasSocketFiles()) await Promise.allSettled(stale.map((name) => unlink(addressOf(name))));
  return names.filter((name) => !stale.includes(name));
}

/** Resolves with the answer; null if there is none in time. */
export async function askLocalService(
  name: string,
  question: string,
  timeoutMs: number,
): Promise<string | null> {
  // A name from the list can be any text.
  if (!/^[\w-]{1,90}$/.test(name)) return null;
  const socket = connect({ path: addressOf(name) });
  socket.write(`${question}\n`);
  return readLine(socket, MAX_ANSWER_LENGTH, timeoutMs).finally(() => socket.destroy());
}

/** Resolves with null if the socket closes first, as it does at either limit. */
function readLine(socket: Socket, maxLength: number, timeoutMs: number): Promise<string | null> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => socket.destroy(), timeoutMs).unref();
    let text = '';
    socket.setEncoding('utf8').on('data', (chunk: string) => {
      text += chunk;
      if (text.length > maxLength) socket.destroy();
      else if (text.endsWith('\n')) resolve(text.slice(0, -1));
    });
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      clearTimeout(timer);
      resolve(null);
    });
  });
}

function hasSocketFiles(): boolean {
  return process.platform !== 'linux' && path.sep === '/';
}

function addressOf(name: string): string {
  if (process.platform === 'linux') return `\0${name}`.padEnd(ADDRESS_BYTES, '.');
  // Unlike TMPDIR, /tmp is the same for all users.
  return hasSocketFiles() ? `/tmp/${name}` : `\\\\.\\pipe\\${name}`;
}
