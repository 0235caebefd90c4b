import type { MonotonicClock } from '../../lib/clock.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { Chunks } from '../../storage/ports.ts';
import { unlessDamaged } from '../backup-error.ts';
import { Catalog, overlaps } from './catalog.ts';
import { Checksum } from './checksum.ts';
import {
  type BackupFile,
  type BackupManifest,
  type BackupPiece,
  byZxid,
  EMPTY_MANIFEST,
  type IndexPage,
  MANIFEST_NAME,
  type StoredObject,
} from './manifest.ts';
import { formatManifest, formatPage } from './manifest-codec.ts';
import { type BackupStore, sequenceText } from './store.ts';
import { otherWriter, WriterLock, type WriterName } from './writer-lock.ts';

export type IndexLimits = {
  /** Number of files in the manifest from which the older half moves to an index page. */
  readonly manifestFiles: number;
  readonly pageFiles: number;
};

/**
 * Changes a backup. Objects are written first; changes of the manifest collect in memory, and
 * `commit` makes them take effect at once. Objects are removed only after that. So an interruption
 * at any step leaves the last committed backup whole.
 */
export class BackupWriter {
  readonly catalog: Catalog;
  readonly lock: WriterLock;
  /** The files that commits have added and not removed again, by key. The job empties it. */
  readonly written: Map<string, BackupFile> = new Map();
  readonly #store: BackupStore;
  readonly #id: string;
  readonly #limits: IndexLimits;
  #version: string | null = null;
  #isOpen = false;
  #hasCommitted = false;
  #hasNewFiles = false;
  #added: BackupFile[] = [];
  #stampCount = 0;
  /** Garbage that this writer has removed since it has committed `version`. */
  #collected: { readonly version: string | null; readonly keys: Set<string> } = {
    version: null,
    keys: new Set(),
  };

  constructor(store: BackupStore, name: WriterName, limits: IndexLimits, clock: MonotonicClock) {
    this.catalog = new Catalog(store);
    // A damaged index must not keep new txns from the backup.
    this.catalog.skipsLostPages = true;
    this.lock = new WriterLock(store, name, clock);
    this.#store = store;
    this.#id = name.id;
    this.#limits = limits;
  }

  get manifest(): BackupManifest {
    return this.catalog.manifest;
  }

  /** Whether files were added or removed since the last commit. */
  get hasNewFiles(): boolean {
    return this.#hasNewFiles;
  }

  /** Whether this writer has committed since `load`, so that all earlier writers are fenced. */
  get hasCommitted(): boolean {
    return this.#hasCommitted;
  }

  /**
   * Reads the manifest, and forgets all changes that were not committed.
   *
   * @param locking 'if needed' writes nothing as long as nothing changes and no other writer is
   *   known
   */
  async load(locking: 'now' | 'if needed'): Promise<void> {
    const { lock } = this;
    const wasOpen = this.#isOpen;
    if (!wasOpen) await this.#store.open();
    this.#isOpen = true;
    if (!lock.isHeld && (locking === 'now' || (await lock.isTaken()))) await lock.acquire();
    this.#version = await this.catalog.load();
    // If only the manifest was deleted, a new backup would remove the files of the old one.
    if (this.#version === null && wasOpen) await this.#store.open();
    this.#hasCommitted = false;
    this.#hasNewFiles = false;
    this.#added = [];
    const { version, keys } = this.#collected;
    if (version === this.#version) this.#forget(keys);
  }

  async close(): Promise<void> {
    this.#isOpen = false;
    await this.lock.release();
    await this.#store.close();
  }

  /** Writes an object. It is part of the backup only after `replace` and `commit`. */
  async write(
    name: string,
    chunks: Chunks | Iterable<Buffer>,
  ): Promise<Pick<StoredObject, 'key' | 'bytes' | 'crc32'>> {
    await this.acquire();
    // A place with files but without a manifest is not accepted as a backup.
    if (this.#version === null) await this.#swap(EMPTY_MANIFEST);
    const key = this.#store.keyFor(name, this.newStamp());
    const sum = new Checksum();
    await this.#store.write(key, sum.passing(chunks));
    return { key, bytes: sum.bytes, crc32: sum.crc32 };
  }

  /** Returns a text that no writer of this backup uses again. */
  newStamp(): string {
    return `${sequenceText(this.manifest.sequence)}-${this.#id}-${this.#stampCount++}`;
  }

  set(fields: Partial<BackupManifest>): void {
    this.catalog.manifest = { ...this.manifest, ...fields };
  }

  setLastPiece(fields: Partial<BackupPiece>): void {
    const { pieces } = this.manifest;
    this.set({ pieces: pieces.with(-1, { ...pieces.at(-1)!, ...fields }) });
  }

  /** Removes files from the manifest, and adds others. */
  async replace(removed: readonly BackupFile[], added: readonly BackupFile[]): Promise<void> {
    const gone = new Set(removed.map(({ key }) => key));
    const stays = ({ key }: BackupFile): boolean => !gone.has(key);
    const paged = removed.filter((file) => !this.manifest.files.includes(file));
    const pages: IndexPage[] = [];
    for (const page of this.manifest.pages) {
      const isAffected = paged.some((file) => overlaps(page, file.firstZxid, file.lastZxid));
      if (isAffected && !this.catalog.lostPages.has(page)) {
        pages.push(...(await this.#writePages((await this.catalog.filesIn(page)).filter(stays))));
        gone.add(page.key);
      } else {
        pages.push(page);
      }
    }
    const files = [...this.manifest.files.filter(stays), ...added].sort(byZxid);
    this.set({ pages, files, garbage: [...this.manifest.garbage, ...gone] });
    // In a folder, a new file can have the key of an old one.
    this.#forget(new Set(added.map(({ key }) => key)));
    this.#added.push(...added);
    this.#hasNewFiles = true;
  }

  /** Removes the files after `zxid` from the manifest. Unlike `replace`, it writes nothing. */
  async removeAfter(zxid: Zxid): Promise<void> {
    const { pages, files, garbage } = this.manifest;
    const first = pages.findIndex(({ lastZxid }) => compareInt64(lastZxid, zxid) > 0);
    const opened = first < 0 ? [] : pages.slice(first);
    const all = [...files];
    for (const page of opened) all.push(...(await this.catalog.filesIn(page)));
    // Truncated txns are above the end of their epoch.
    const stays = ({ kind, lastZxid }: BackupFile): boolean =>
      kind === 'dropped' ? lastZxid.hi <= zxid.hi : compareInt64(lastZxid, zxid) <= 0;
    const gone = [...opened, ...all.filter((file) => !stays(file))];
    this.set({
      pages: pages.slice(0, pages.length - opened.length),
      files: all.filter(stays).sort(byZxid),
      garbage: [...garbage, ...gone.map(({ key }) => key)],
    });
    this.#hasNewFiles = true;
  }

  /** @throws BackupError OTHER_WRITER if the manifest has changed since `load` */
  async commit(): Promise<void> {
    await this.acquire();
    if (this.manifest.files.length > this.#limits.manifestFiles) await this.#spill();
    this.set({ sequence: this.manifest.sequence + 1 });
    await this.#swap(this.manifest);
    this.#hasCommitted = true;
    this.#hasNewFiles = false;
    for (const file of this.#added.splice(0)) this.written.set(file.key, file);
    for (const key of this.manifest.garbage) this.written.delete(key);
    await this.#store.onCommitted(this.manifest);
  }

  /**
   * Removes the objects that the last commit has given up.
   *
   * @param between called after each; it may commit
   */
  async collectGarbage(between: () => Promise<void>): Promise<void> {
    while (this.#hasCommitted && !this.#hasNewFiles && this.manifest.garbage.length > 0) {
      const { garbage } = this.manifest;
      await this.#store.remove(garbage[0]!);
      this.#collected.keys.add(garbage[0]!);
      this.set({ garbage: garbage.slice(1) });
      await between();
    }
  }

  /** Takes the lock, unless this writer has it. */
  async acquire(): Promise<void> {
    if (this.lock.isHeld) return;
    await this.lock.acquire();
    // Another writer can have come and gone since `load`.
    const record = await this.#store.readRecord(MANIFEST_NAME);
    if ((record?.version ?? null) !== this.#version) throw otherWriter(this.#store, null);
  }

  #forget(keys: ReadonlySet<string>): void {
    this.set({ garbage: this.manifest.garbage.filter((key) => !keys.has(key)) });
  }

  async #swap(manifest: BackupManifest): Promise<void> {
    const version = await this.#store.writeRecord(
      MANIFEST_NAME,
      formatManifest(manifest),
      this.#version,
    );
    if (version === null) throw otherWriter(this.#store, null);
    this.#version = version;
    this.#collected = { version, keys: new Set() };
  }

  async #spill(): Promise<void> {
    const { files, pages, garbage } = this.manifest;
    const count = files.length - Math.ceil(this.#limits.manifestFiles / 2);
    const last = pages.at(-1);
    const hasRoom = last !== undefined && last.fileCount + count <= this.#limits.pageFiles;
    // A page that cannot be read must not keep new txns from the backup; `--verify` reports it.
    const earlier = hasRoom ? await unlessDamaged(this.catalog.filesIn(last)) : null;
    const written = await this.#writePages([...(earlier ?? []), ...files.slice(0, count)]);
    this.set({
      files: files.slice(count),
      pages: [...(earlier === null ? pages : pages.slice(0, -1)), ...written],
      garbage: earlier === null ? garbage : [...garbage, last!.key],
    });
  }

  async #writePages(unsorted: readonly BackupFile[]): Promise<IndexPage[]> {
    const all = unsorted.toSorted(byZxid);
    const pages: IndexPage[] = [];
    while (all.length > 0) {
      const files = all.splice(0, this.#limits.pageFiles);
      pages.push({
        ...(await this.write(`index.${this.newStamp()}.json`, [formatPage(files)])),
        firstZxid: files[0]!.firstZxid,
        lastZxid: files
          .map(({ lastZxid }) => lastZxid)
          .sort(compareInt64)
          .at(-1)!,
        fileCount: files.length,
        snapshotCount: files.filter(({ kind }) => kind === 'snapshot').length,
      });
    }
    return pages;
  }
}
