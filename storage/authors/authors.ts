/**
 * The files of authors: which client has made a transaction. A transaction names only its session.
 *
 * The files are `version-2/authors/authors.<number>.<first zxid>` in dataDir. Each is complete in
 * itself, is only appended to, and has a line of JSON for each entry:
 *
 *     ["okapi-authors",1]
 *     ["client",session,zxid,wallMs,address,port,["scheme:user"]]  from zxid on, this client writes
 *     ["unknown",session,zxid]                                     from zxid on, another one does
 *     ["through",zxid]                                             the lines above hold up to zxid
 *
 * A file says nothing about a transaction after its last "through", and a reader stops at the first
 * damaged line. So lost lines make an author unknown, never wrong, and the answer of any one member
 * is certain without the files of the others.
 */

import type { Int64 } from 'jute-ts';
import { compareInt64, int64FromHex, int64ToHex } from '../../protocol/int64.ts';
import { readSmallFile } from '../disk/read-file.ts';
import type { Disk } from '../ports.ts';

export type AuthorUser = {
  /** As in `digest`, `sasl`, `x509`. */
  readonly scheme: string;
  /** Chosen by the client, so it can contain control characters. Empty if there is none. */
  readonly name: string;
  /** Whether the server accepts this name with any password, as it does for `digest`. */
  readonly isClaim: boolean;
};

/** The client of a session, from one transaction on. */
export type Author = {
  readonly session: Int64;
  /** First transaction of this client in the file. */
  readonly zxid: Int64;
  /** Time of that transaction, in ms since 1970. */
  readonly wallMs: number;
  /** IP address; null if another member has forwarded the write without it. */
  readonly address: string | null;
  /** Null if another member has forwarded the write. */
  readonly port: number | null;
  readonly users: readonly AuthorUser[];
};

export type AuthorFile = {
  readonly name: string;
  readonly path: string;
  /** Ascends in the order in which the files were begun. */
  readonly number: number;
  /** First transaction. */
  readonly zxid: Int64;
};

/** What a file says. */
type AuthorEntries = {
  /** The lines of each session, by its id in hexadecimal. */
  readonly sessions: ReadonlyMap<string, readonly string[]>;
  /** Last transaction for which the entries hold; null if there is none. */
  readonly through: Int64 | null;
};

type Entry = { readonly zxid: Int64; readonly author: Author | null };

/** First line of a file. A file with another one is ignored. */
export const AUTHORS_HEADER = '["okapi-authors",1]\n';
/** Size at which a server begins the next file, in bytes. */
export const AUTHOR_FILE_BYTES: number = 4 << 20;
/** Number of parsed files that a reader caches. */
const CACHED_FILES = 2;

/** Returns the directory of authors, given the `version-2` directory of the snapshots. */
export function authorsDirectory(snapDir: string): string {
  return `${snapDir}/authors`;
}

export function authorFileName(number: number, zxid: Int64): string {
  return `authors.${number}.${int64ToHex(zxid)}`;
}

/** Returns the files in a directory of authors, the oldest first; none if it does not exist. */
export async function findAuthorFiles(dir: string, disk: Disk): Promise<AuthorFile[]> {
  const files: AuthorFile[] = [];
  for (const { name, kind } of (await disk.listDirectory(dir)) ?? []) {
    const match = /^authors\.(\d{1,15})\.([0-9a-f]{1,16})$/.exec(name);
    const zxid = int64Of(match?.[2]);
    if (kind !== 'file' || zxid === null) continue;
    files.push({ name, path: `${dir}/${name}`, number: Number(match?.[1]), zxid });
  }
  return files.sort((a, b) => a.number - b.number);
}

/**
 * Returns the line that names the client of a session.
 *
 * @param client `port` is 0 if it is unknown; `users` are `scheme:user`
 */
export function clientLine(
  session: Int64,
  zxid: Int64,
  wallMs: number,
  client: { address: string | null; port: number; users: readonly string[] },
): string {
  const { address, port, users } = client;
  const fields = ['client', int64ToHex(session), int64ToHex(zxid), wallMs, address, port, users];
  return `${JSON.stringify(fields)}\n`;
}

/** Returns the line that says that the client of a session is unknown from `zxid` on. */
export function unknownLine(session: Int64, zxid: Int64): string {
  return `["unknown","${int64ToHex(session)}","${int64ToHex(zxid)}"]\n`;
}

/** Returns the line that says that the earlier lines hold up to `zxid`. */
export function throughLine(zxid: Int64): string {
  return `["through","${int64ToHex(zxid)}"]\n`;
}

/** Indexes a file up to its first damaged or incomplete line. Never throws. */
function parseAuthors(text: string): AuthorEntries {
  const sessions = new Map<string, string[]>();
  if (!text.startsWith(AUTHORS_HEADER)) return { sessions, through: null };
  let through: string | undefined;
  // Only the lines of the sessions that are looked up are parsed as JSON.
  const next = /\["(through|client|unknown)","([0-9a-f]{1,16})"[ -\uffff]*\]\n/y;
  next.lastIndex = AUTHORS_HEADER.length;
  for (let match = next.exec(text); match !== null; match = next.exec(text)) {
    const hex = match[2]!;
    if (match[1] === 'through') through = hex;
    else if (sessions.get(hex)?.push(match[0]) === undefined) sessions.set(hex, [match[0]]);
  }
  return { sessions, through: int64Of(through) };
}

/**
 * Returns the number of the first damaged line of a file, from 1; null if there is none. An
 * incomplete last line is no damage. Lines have no checksum, so a changed name is not noticed.
 */
export function firstDamagedLine(text: string): number | null {
  const isWhole = (line: string, index: number): boolean => {
    if (index === 0) return `${line}\n` === AUTHORS_HEADER;
    const fields = fieldsOf(line);
    return (fields[0] === 'through' ? int64Of(fields[1]) : entryOf(fields)) !== null;
  };
  const lines = text.split('\n').slice(0, -1);
  const index = lines.findIndex((line, at) => !isWhole(line, at));
  return index < 0 ? null : index + 1;
}

/** Returns the zxid of the "through" with which a text ends; null if it ends otherwise. */
export function parseLastThrough(text: string): Int64 | null {
  return int64Of(/\n\["through","([0-9a-f]+)"\]\n$/.exec(text)?.[1]);
}

/**
 * Reads a file of authors. One that was purged meanwhile has no entries.
 *
 * @throws the disk's errors
 */
async function readAuthorFile(path: string, disk: Disk): Promise<AuthorEntries> {
  const bytes = await readSmallFile(disk, path, 2 * AUTHOR_FILE_BYTES);
  return parseAuthors(bytes?.toString() ?? '');
}

/**
 * Finds the authors of transactions in the files of one server or backup. A lookup reads one file,
 * so lookups in the order of their zxids, up or down, read each file once. The reader does not see
 * what is written after its first lookup: use a new one for each query.
 */
export class AuthorReader {
  readonly #dir: string;
  readonly #disk: Disk;
  #files: Promise<readonly AuthorFile[]> | null = null;
  readonly #cache = new Map<string, Promise<AuthorEntries>>();

  /** @param snapDir the `version-2` directory of the snapshots */
  constructor(snapDir: string, disk: Disk) {
    this.#dir = authorsDirectory(snapDir);
    this.#disk = disk;
  }

  /**
   * Returns the client that has made transaction `zxid` of `session`; null if these files do not
   * say. For the expiry of a session, it is the client that has written last.
   *
   * @throws the disk's errors, such as EACCES
   */
  async authorOf(session: Int64, zxid: Int64): Promise<Author | null> {
    this.#files ??= findAuthorFiles(this.#dir, this.#disk);
    const isReached = (first: { zxid: Int64 }): boolean => compareInt64(first.zxid, zxid) <= 0;
    // After a restore, zxids can repeat: the later file is that of the present history.
    const file = (await this.#files).findLast(isReached);
    if (file === undefined) return null;
    const { sessions, through } = await this.#read(file.path);
    if (through === null || compareInt64(zxid, through) > 0) return null;
    for (const line of sessions.get(int64ToHex(session))?.toReversed() ?? []) {
      const entry = entryOf(fieldsOf(line));
      if (entry === null || isReached(entry)) return entry?.author ?? null;
    }
    return null;
  }

  #read(path: string): Promise<AuthorEntries> {
    const entries = this.#cache.get(path) ?? readAuthorFile(path, this.#disk);
    this.#cache.delete(path);
    this.#cache.set(path, entries);
    if (this.#cache.size > CACHED_FILES) this.#cache.delete(this.#cache.keys().next().value!);
    return entries;
  }
}

function fieldsOf(line: string): readonly unknown[] {
  try {
    const fields: unknown = JSON.parse(line);
    return Array.isArray(fields) ? fields : [];
  } catch {
    return [];
  }
}

function entryOf(fields: readonly unknown[]): Entry | null {
  const [kind, , , wallMs, address, port, users] = fields;
  const session = int64Of(fields[1]);
  const zxid = int64Of(fields[2]);
  if (session === null || zxid === null) return null;
  if (kind === 'unknown') return { zxid, author: null };
  if (kind !== 'client' || typeof wallMs !== 'number' || typeof port !== 'number') return null;
  if (address !== null && typeof address !== 'string') return null;
  if (!Array.isArray(users) || !users.every((user) => typeof user === 'string')) return null;
  const author = { session, zxid, wallMs, address, port: port || null, users: users.map(userOf) };
  return { zxid, author };
}

function userOf(user: string): AuthorUser {
  const scheme = user.split(':', 1)[0]!;
  return { scheme, name: user.slice(scheme.length + 1), isClaim: scheme === 'digest' };
}

function int64Of(hex: unknown): Int64 | null {
  return typeof hex === 'string' ? (int64FromHex(hex) ?? null) : null;
}
