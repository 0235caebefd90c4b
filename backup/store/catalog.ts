import { compareInt64, INT64_ZERO, incrementInt64 } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { isBackupError } from '../backup-error.ts';
import { readWhole } from './checksum.ts';
import {
  type BackupFile,
  type BackupManifest,
  byZxid,
  EMPTY_MANIFEST,
  type IndexPage,
  MANIFEST_NAME,
  type StoredObject,
} from './manifest.ts';
import { parseManifest, parsePage } from './manifest-codec.ts';
import type { BackupStore } from './store.ts';

/** Enough for both ends of a backup, which retention and copying use. */
const CACHED_PAGES = 8;

/** The list of a backup's files. It reads only the index pages that a question needs. */
export class Catalog {
  readonly store: BackupStore;
  /** Only a `BackupWriter` sets it. */
  manifest: BackupManifest = EMPTY_MANIFEST;
  /**
   * Whether answers leave out the files of a damaged page, instead of failing. Whoever sets this
   * must consult `lostPages`.
   */
  skipsLostPages = false;
  /** The pages that were skipped since `load`, with the problem of each. */
  readonly lostPages: Map<IndexPage, string> = new Map();
  readonly #pages: Map<string, readonly BackupFile[]> = new Map();

  constructor(store: BackupStore) {
    this.store = store;
  }

  /** Reads the manifest. Returns its version; null if there is none. @throws BackupError */
  async load(): Promise<string | null> {
    const { store } = this;
    this.lostPages.clear();
    const record = await store.readRecord(MANIFEST_NAME);
    if (record === null) {
      this.manifest = EMPTY_MANIFEST;
      return null;
    }
    const manifest = parseManifest(record.bytes, `${store.name}/${MANIFEST_NAME}`);
    this.manifest = manifest.sequence === 0 ? await store.migrate(manifest) : manifest;
    return record.version;
  }

  /** Returns the files with any zxid from `from` to `to`, ascending. Null is no limit. */
  async files(from: Zxid = INT64_ZERO, to: Zxid | null = null): Promise<BackupFile[]> {
    const isWanted = (object: StoredObject): boolean => overlaps(object, from, to);
    const { pages, files } = this.manifest;
    const lists = [files];
    for (const page of pages.filter(isWanted)) lists.push(await this.#filesUnlessLost(page));
    return lists.flat().filter(isWanted).sort(byZxid);
  }

  /** Yields the snapshots that are not above `upTo`. They were added in ascending order. */
  async *snapshots(
    order: 'oldest first' | 'newest first',
    upTo: Zxid | null = null,
  ): AsyncGenerator<BackupFile> {
    const inOrder = <T>(list: T[]): T[] => (order === 'oldest first' ? list : list.reverse());
    const isWanted = (object: StoredObject): boolean => overlaps(object, INT64_ZERO, upTo);
    const { pages, files } = this.manifest;
    const withSnapshots = pages.filter((page) => page.snapshotCount > 0 && isWanted(page));
    for (const page of inOrder([...withSnapshots, null])) {
      const list = page === null ? files : await this.#filesUnlessLost(page);
      yield* inOrder(list.filter((file) => file.kind === 'snapshot' && isWanted(file)));
    }
  }

  async newestSnapshot(): Promise<BackupFile | null> {
    for await (const snapshot of this.snapshots('newest first')) return snapshot;
    return null;
  }

  /** Yields the states from which the logs lead to a zxid, newest first. Null is the empty tree. */
  async *basesOf(zxid: Zxid): AsyncGenerator<BackupFile | null> {
    const { pieces } = this.manifest;
    const index = pieces.findLastIndex(({ fromZxid }) => compareInt64(fromZxid, zxid) <= 0);
    const gapAfter = pieces[index - 1]?.toZxid ?? null;
    for await (const snapshot of this.snapshots('newest first', zxid)) {
      if (gapAfter !== null && compareInt64(snapshot.firstZxid, gapAfter) <= 0) return;
      if (compareInt64(snapshot.lastZxid, zxid) <= 0) yield snapshot;
      if (compareInt64(snapshot.firstZxid, INT64_ZERO) === 0) return;
    }
    if (index === 0 && compareInt64(pieces[0]!.fromZxid, INT64_ZERO) === 0) yield null;
  }

  /** Returns a base and the logs that lead from it to a zxid. */
  async chain(base: BackupFile | null, zxid: Zxid): Promise<BackupFile[]> {
    const after = base?.firstZxid ?? INT64_ZERO;
    const logs = logsBetween(await this.files(after, zxid), after, zxid);
    return base === null ? logs : [base, ...logs];
  }

  async filesIn(page: IndexPage): Promise<readonly BackupFile[]> {
    const files =
      this.#pages.get(page.key) ??
      parsePage(await readWhole(this.store, page), this.store.pathOf(page.key));
    this.#pages.delete(page.key);
    this.#pages.set(page.key, files);
    if (this.#pages.size > CACHED_PAGES) this.#pages.delete(this.#pages.keys().next().value!);
    return files;
  }

  /** Returns whether a skipped page may name a file with a zxid from `from` to `to`. */
  hasLost(from: Zxid, to: Zxid | null): boolean {
    return [...this.lostPages.keys()].some((page) => overlaps(page, from, to));
  }

  /** Makes the next questions read their pages from the store. */
  forgetPages(): void {
    this.#pages.clear();
  }

  async #filesUnlessLost(page: IndexPage): Promise<readonly BackupFile[]> {
    try {
      return this.lostPages.has(page) ? [] : await this.filesIn(page);
    } catch (error) {
      if (!this.skipsLostPages || !isBackupError(error, 'DAMAGED')) throw error;
      this.lostPages.set(page, error.message);
      return [];
    }
  }
}

export function overlaps(object: StoredObject, from: Zxid, to: Zxid | null): boolean {
  if (compareInt64(object.lastZxid, from) < 0) return false;
  return to === null || compareInt64(object.firstZxid, to) <= 0;
}

/** Returns the logs with txns above `after`, up to `upTo`. */
export function logsBetween(files: readonly BackupFile[], after: Zxid, upTo: Zxid): BackupFile[] {
  if (compareInt64(after, upTo) >= 0) return [];
  return files.filter((it) => it.kind === 'log' && overlaps(it, incrementInt64(after), upTo));
}
