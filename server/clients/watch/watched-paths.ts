import { createHash } from 'node:crypto';
import { copyWords } from '../../../lib/copy-bytes.ts';
import { hashPathIn } from '../../../storage/tree/memory/path-hash.ts';
import { CHAIN, HASH, RecordIndex } from './record-index.ts';
import { NONE, type Records } from './records.ts';

/** Fields of the record of a path, after those of the index. The table maintains FIRST_WATCH. */
export const FIRST_WATCH = 2;
const KEY_BYTES = 3;
/** Offset of the key in bytes. */
const KEY = 16;

/**
 * A longer path stays a string on the heap, and its key is a digest. So each record fits into a
 * slab, whose memory is reused.
 */
const MAX_KEY_LENGTH = 16_383;

/** Scratch space for the key of one call. A character has at most three bytes. */
const SCRATCH = Buffer.alloc(3 * MAX_KEY_LENGTH);
const SCRATCH_VIEW = new DataView(SCRATCH.buffer, SCRATCH.byteOffset, SCRATCH.length);

/** A set of paths outside the heap. Each has a record with its key, which is the path in UTF-8. */
export class WatchedPaths {
  readonly #records: Records;
  readonly #index: RecordIndex;
  readonly #hashSeed: number;
  /** The paths that are not their own key, by record. */
  readonly #digested = new Map<number, string>();
  /** The last call of `intern`. After an event, all watchers of a path ask for the same one. */
  #lastPath: string | null = null;
  #lastRecord = NONE;

  constructor(records: Records, hashSeed: number) {
    this.#records = records;
    this.#index = new RecordIndex(records);
    this.#hashSeed = hashSeed;
  }

  get count(): number {
    return this.#index.count;
  }

  /** Returns the record of a path; NONE if there is none. */
  find(path: string): number {
    if (this.#index.count === 0) return NONE;
    const bytes = SCRATCH.write(keyOf(path));
    return this.#findScratch(bytes, hashPathIn(SCRATCH_VIEW, 0, bytes, this.#hashSeed));
  }

  /** Returns the record of a path, which it adds if there is none. */
  intern(path: string): number {
    if (path !== this.#lastPath) {
      this.#lastRecord = this.#findOrAdd(path);
      this.#lastPath = path;
    }
    return this.#lastRecord;
  }

  #findOrAdd(path: string): number {
    const key = keyOf(path);
    const bytes = SCRATCH.write(key);
    const hash = hashPathIn(SCRATCH_VIEW, 0, bytes, this.#hashSeed);
    const found = this.#findScratch(bytes, hash);
    if (found !== NONE) return found;
    const records = this.#records;
    const record = records.allocate(KEY + bytes);
    records.set(record, FIRST_WATCH, NONE);
    records.set(record, KEY_BYTES, bytes);
    copyWords(SCRATCH_VIEW, 0, records.view(record), records.offset(record) + KEY, bytes);
    this.#index.insert(record, hash);
    if (key !== path) this.#digested.set(record, path);
    return record;
  }

  delete(record: number): void {
    if (record === this.#lastRecord) this.#lastPath = null;
    if (this.#digested.size > 0) this.#digested.delete(record);
    this.#index.remove(record);
    this.#records.free(record);
  }

  pathOf(record: number): string {
    const records = this.#records;
    const start = records.offset(record) + KEY;
    const end = start + records.get(record, KEY_BYTES);
    return this.#digested.get(record) ?? records.buffer(record).toString('utf8', start, end);
  }

  #findScratch(bytes: number, hash: number): number {
    const records = this.#records;
    let record = this.#index.first(hash);
    for (; record !== NONE; record = records.get(record, CHAIN)) {
      if (records.get(record, HASH) === hash && this.#equalsScratch(record, bytes)) break;
    }
    return record;
  }

  #equalsScratch(record: number, bytes: number): boolean {
    if (this.#records.get(record, KEY_BYTES) !== bytes) return false;
    const view = this.#records.view(record);
    const start = this.#records.offset(record) + KEY;
    let i = 0;
    for (; i + 4 <= bytes; i += 4) {
      if (view.getInt32(start + i, true) !== SCRATCH_VIEW.getInt32(i, true)) return false;
    }
    for (; i < bytes; i++) if (view.getUint8(start + i) !== SCRATCH_VIEW.getUint8(i)) return false;
    return true;
  }
}

/** Returns a path itself, or a digest in place of a long one. Digests alone begin with NUL. */
function keyOf(path: string): string {
  if (path.length <= MAX_KEY_LENGTH && path.charCodeAt(0) !== 0) return path;
  return `\0${createHash('sha256').update(path, 'utf16le').digest('base64')}`;
}
