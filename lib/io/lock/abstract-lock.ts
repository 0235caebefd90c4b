/**
 * Locks on Linux: sockets in the abstract namespace, which belongs to the network namespace.
 *
 * The length of an address is part of it, and versions of Node.js disagree about that length:
 *
 *   Node.js (libuv)       a short name               the name, padded with zero bytes
 *   20 (1.46)             is padded to 108 bytes     works
 *   22.3 (1.48)           works                      EINVAL
 *   24 and 26 (1.52)      works                      works
 *
 * So the lock is an address of 108 bytes without padding, which is the same in all versions.
 * That address is a digest, so the holder also binds the name itself, for `listAbstractLocks`.
 */
import { readdir, readFile, readlink } from 'node:fs/promises';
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

/** Size of `sun_path`. */
const ADDRESS_BYTES = 108;

export const ABSTRACT_LOCK: LockMethod = { take, findHolder };

async function take(name: string, options: LockOptions): Promise<OwnLock | LockHolder> {
  const undo: (() => void)[] = [];
  // The lock's address is bound first and closed last, so contenders meet only there.
  const release = (): void => {
    for (const step of undo.splice(0).reverse()) step();
  };
  try {
    for (const path of [addressOf(name), `\0${name}`.slice(0, ADDRESS_BYTES)]) {
      const socket = await bind({ path }, options.answer);
      if (socket === null) {
        release();
        return (await identify(path).catch(() => null)) ?? { kind: 'holder', pid: null };
      }
      undo.push(socket.release);
    }
    return { kind: 'own', release };
  } catch (error) {
    release();
    throw error;
  }
}

async function findHolder(name: string): Promise<LockHolder | null> {
  try {
    return await identify(addressOf(name));
  } catch (error) {
    if (!isForbidden(error)) throw error;
    return findListed(addressOf(name));
  }
}

/** Returns the names with a prefix that any process has locked. Rejects without /proc. */
export async function listAbstractLocks(prefix: string): Promise<readonly string[]> {
  const names = [...(await listSockets()).keys()].map((it) => it.replaceAll('\0', ''));
  return [...new Set(names.filter((name) => name.startsWith(prefix)))];
}

function addressOf(name: string): string {
  return `\0okapi-lock-${digestOf(name)}`.padEnd(ADDRESS_BYTES, '.');
}

/** Like `ask`, but also finds the pid of a holder that is paused or busy. */
async function identify(path: string): Promise<LockHolder | null> {
  const holder = await ask(path);
  if (holder === null || holder.pid !== null) return holder;
  return (await findListed(path).catch(() => null)) ?? ask(path);
}

async function findListed(address: string): Promise<LockHolder | null> {
  const inode = (await listSockets()).get(address);
  return inode === undefined ? null : { kind: 'holder', pid: await findOwner(inode) };
}

/** Returns the inodes of the listening abstract sockets, by address. */
async function listSockets(): Promise<ReadonlyMap<string, string>> {
  // The columns are flags, type, state, inode and address, with `@` for each zero byte.
  const rows = (await readFile('/proc/net/unix', 'utf8')).matchAll(
    / 00010000 0001 \w+ +(\d+) (@.*)$/gm,
  );
  return new Map([...rows].map((row) => [row[2]!.replaceAll('@', '\0'), row[1]!]));
}

/** Returns the process that has a socket; null if this user cannot see it. */
async function findOwner(inode: string): Promise<number | null> {
  const list = (folder: string): Promise<string[]> => readdir(folder).catch(() => []);
  for (const pid of (await list('/proc')).map(Number).filter(Boolean)) {
    const links = (await list(`/proc/${pid}/fd`)).map((fd) => `/proc/${pid}/fd/${fd}`);
    const files = await Promise.all(links.map((link) => readlink(link).catch(() => '')));
    if (files.includes(`socket:[${inode}]`)) return pid;
  }
  return null;
}
