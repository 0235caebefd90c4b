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
 * Earlier releases bind the short name. Against them, the holder also binds both spellings of it.
 * A spelling that this Node.js cannot bind is looked up in /proc/net/unix, at the start and then
 * periodically, because nothing keeps an earlier release from binding it later.
 */
import { randomUUID } from 'node:crypto';
import { readdir, readFile, readlink } from 'node:fs/promises';
import {
  ask,
  bind,
  digestOf,
  hasCode,
  isForbidden,
  type LockHolder,
  type LockMethod,
  type LockOptions,
  type OwnLock,
} from './lock-socket.ts';

/** Size of `sun_path`. */
const ADDRESS_BYTES = 108;
/** Limits the time for which two processes have a lock without knowing it. */
const RIVAL_CHECK_MS = 1000;

export const ABSTRACT_LOCK: LockMethod = { take, findHolder };

async function take(name: string, options: LockOptions): Promise<OwnLock | LockHolder> {
  const { usable, unusable } = await addressesOf(name);
  const undo: (() => void)[] = [];
  // The common address is bound first and closed last, so contenders meet only there.
  const release = (): void => {
    for (const step of undo.splice(0).reverse()) step();
  };
  try {
    for (const path of usable) {
      const socket = await bind({ path }, options.answer);
      if (socket === null) {
        release();
        return (await identify(path).catch(() => null)) ?? { kind: 'holder', pid: null };
      }
      undo.push(socket.release);
    }
    const holder = await findEarlierRelease(unusable);
    if (holder !== null) release();
    else if (unusable.length > 0) undo.push(watch(unusable, options.onRival));
    return holder ?? { kind: 'own', release };
  } catch (error) {
    release();
    throw error;
  }
}

async function findHolder(name: string): Promise<LockHolder | null> {
  try {
    const { usable, unusable } = await addressesOf(name);
    for (const path of usable) {
      const holder = await identify(path);
      if (holder !== null) return holder;
    }
    return await findEarlierRelease(unusable);
  } catch (error) {
    if (!isForbidden(error)) throw error;
    return findListed(spellingsOf(name));
  }
}

/** Returns the names with a prefix that any process has locked. Rejects without /proc. */
export async function listAbstractLocks(prefix: string): Promise<readonly string[]> {
  const names = [...(await listSockets()).keys()].map((it) => it.replaceAll('\0', ''));
  return [...new Set(names.filter((name) => name.startsWith(prefix)))];
}

/** Returns the addresses of a lock, by whether this Node.js can bind them and connect to them. */
async function addressesOf(name: string): Promise<{ usable: string[]; unusable: string[] }> {
  const common = `\0okapi-lock-${digestOf(name)}`.padEnd(ADDRESS_BYTES, '.');
  const [short, padded] = spellingsOf(name);
  if (short === padded) return { usable: [common, short], unusable: [] };
  // A trial, because distributions combine Node.js with other versions of libuv.
  const trial = spellingsOf(`okapi-trial-${randomUUID()}`);
  const first = await bind({ path: trial[0] }, '');
  try {
    const second = await bind({ path: trial[1] }, '');
    if (second === null) return { usable: [common, padded], unusable: [short] };
    second.release();
    return { usable: [common, short, padded], unusable: [] };
  } catch (error) {
    if (!hasCode(error, 'EINVAL')) throw error;
    return { usable: [common, short], unusable: [padded] };
  } finally {
    first?.release();
  }
}

function spellingsOf(name: string): readonly [short: string, padded: string] {
  const short = `\0${name}`.slice(0, ADDRESS_BYTES);
  return [short, short.padEnd(ADDRESS_BYTES, '\0')];
}

/** Like `ask`, but also finds the pid of a holder that is paused or busy. */
async function identify(path: string): Promise<LockHolder | null> {
  const holder = await ask(path);
  if (holder === null || holder.pid !== null) return holder;
  return (await findListed([path]).catch(() => null)) ?? ask(path);
}

async function findEarlierRelease(addresses: readonly string[]): Promise<LockHolder | null> {
  if (addresses.length === 0) return null;
  try {
    return await findListed(addresses);
  } catch (error) {
    if (!hasCode(error, 'ENOENT') && !isForbidden(error)) throw error;
    process.emitWarning(
      'cannot see the locks of earlier Okapi releases on other versions of Node.js: /proc/net/unix cannot be read; make sure that none runs, or use Node.js 24',
    );
    return null;
  }
}

/** Reports each time that one of the addresses gets bound, until the result is called. */
function watch(addresses: readonly string[], onRival: LockOptions['onRival']): () => void {
  let isWatching = true;
  let reported: string | undefined;
  const check = async (): Promise<void> => {
    // After a failure, as for lack of descriptors, the next check tries again.
    const inode = await findInode(addresses).catch(() => reported);
    if (inode !== undefined && inode !== reported) {
      reported = inode;
      const pid = await findOwner(inode);
      if (isWatching) onRival({ kind: 'holder', pid });
    }
    if (isWatching) timer.refresh();
  };
  const timer = setTimeout(() => void check(), RIVAL_CHECK_MS).unref();
  return () => {
    isWatching = false;
    clearTimeout(timer);
  };
}

async function findListed(addresses: readonly string[]): Promise<LockHolder | null> {
  const inode = await findInode(addresses);
  return inode === undefined ? null : { kind: 'holder', pid: await findOwner(inode) };
}

async function findInode(addresses: readonly string[]): Promise<string | undefined> {
  const sockets = await listSockets();
  return addresses.flatMap((address) => sockets.get(address) ?? [])[0];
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
