/**
 * Locks on macOS and the BSDs. Each contender listens on a socket file of its own, and then has the
 * lock if no other file of that lock accepts connections. Of two contenders, the later one sees the
 * earlier one. No file name is used twice, so the removal of a stale file cannot hit a new holder.
 */

import { randomBytes, randomInt } from 'node:crypto';
import { readdir, unlink } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { hasCode } from '../../error-code.ts';
import { isRunning } from '../is-running.ts';
import {
  ask,
  bind,
  digestOf,
  type LockHolder,
  type LockMethod,
  type LockOptions,
  type OwnLock,
} from './lock-socket.ts';

/** Unlike TMPDIR, it is the same for all users, and fits into the 104 bytes of an address. */
const FOLDER = '/tmp';
const FILE_NAME = /^okapi-lock-(\w{32})-(\d+)-\w+\.sock$/;
/** Contenders that have seen each other try again after a random time up to this. */
const MAX_BACKOFF_MS = 50;

export const SOCKET_FILE_LOCK: LockMethod = { take, findHolder };

async function take(name: string, { answer }: LockOptions): Promise<OwnLock | LockHolder> {
  await removeStaleFiles();
  for (;;) {
    const holder = await findHolder(name);
    if (holder !== null) return holder;
    const unique = `${process.pid}-${randomBytes(8).toString('hex')}`;
    const path = `${FOLDER}/okapi-lock-${digestOf(name)}-${unique}.sock`;
    const own = await bind({ path, writableAll: true }, answer);
    try {
      if (own !== null && (await findHolder(name, path)) === null) return own;
    } catch (error) {
      own?.release();
      throw error;
    }
    own?.release();
    await delay(randomInt(MAX_BACKOFF_MS));
  }
}

async function findHolder(name: string, ownPath?: string): Promise<LockHolder | null> {
  const wanted = digestOf(name);
  for (const { path, digest, pid } of await listFiles()) {
    if (digest !== wanted || path === ownPath) continue;
    const holder = await ask(path).catch((error: unknown) => {
      // Another user has not yet made the file writable.
      if (hasCode(error, 'EACCES')) return isRunning(pid) ? {} : null;
      throw error;
    });
    if (holder !== null) return { ...holder, kind: 'holder', pid };
  }
  return null;
}

async function removeStaleFiles(): Promise<void> {
  for (const { path, pid } of await listFiles()) {
    // A running process can be between bind and listen.
    if (isRunning(pid)) continue;
    try {
      if ((await ask(path)) === null) await unlink(path);
    } catch {
      // Another contender was faster, or the file is another user's. A stale file locks nothing.
    }
  }
}

async function listFiles(): Promise<{ path: string; digest: string; pid: number }[]> {
  return (await readdir(FOLDER)).flatMap((file) => {
    const [, digest, pid] = FILE_NAME.exec(file) ?? [];
    return digest === undefined ? [] : [{ path: `${FOLDER}/${file}`, digest, pid: Number(pid) }];
  });
}
