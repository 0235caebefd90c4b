import assert from 'node:assert';
import { compareInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { DataDirectories } from '../../storage/files/data-directories.ts';
import { logFileName } from '../../storage/files/log-file-name.ts';
import { ENTRY_OVERHEAD_BYTES, zxidOf } from '../../storage/log/txn-log-format.ts';
import { TxnLogReader } from '../../storage/log/txn-log-reader.ts';
import type { Disk, ReadableFile } from '../../storage/ports.ts';
import { BackupError, isBackupError, unlessDamaged } from '../backup-error.ts';
import { Catalog } from '../store/catalog.ts';
import { Checksum, checkSum, readPart, readWhole } from '../store/checksum.ts';
import { type BackupFile, MANIFEST_NAME, shortLogs } from '../store/manifest.ts';
import type { BackupStore } from '../store/store.ts';

export type StoredTxn = {
  readonly txn: Buffer;
  readonly file: BackupFile;
  /** Offset in the file of the entry after it. */
  readonly endOffset: number;
};

const CACHED_BLOCKS = 6;
/** Limit of attempts in a row at which a job has removed a file before it was read. */
const MAX_ATTEMPTS = 5;

/**
 * Reads a backup, while a job may continue it. `use` is called again if it has failed because that
 * job has removed a file.
 *
 * @param hasFailed whether a result counts as a failure, too
 * @throws BackupError; errors of `use`
 */
export async function readBackup<T>(
  store: BackupStore,
  use: (reader: BackupReader) => Promise<T>,
  hasFailed: (result: T) => boolean = () => false,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    const reader = await BackupReader.open(store);
    const isFinal = async (): Promise<boolean> =>
      attempt === MAX_ATTEMPTS || !(await reader.isOutdated());
    try {
      const result = await use(reader);
      if (!hasFailed(result) || (await isFinal())) return result;
    } catch (error) {
      if (!isBackupError(error, 'DAMAGED') || (await isFinal())) throw error;
    }
  }
}

/** The files of a backup as a data directory, without a local copy. */
export class BackupReader {
  readonly catalog: Catalog;
  /** Where `disk` has the files. */
  readonly directories: DataDirectories;
  readonly #blockBytes: number;
  readonly #blocks: Map<string, Buffer> = new Map();
  /** Content of the short logs, which a job replaces within seconds. */
  readonly #pinned: Map<string, Buffer> = new Map();
  readonly #failed: BackupFile[] = [];

  constructor(catalog: Catalog) {
    this.catalog = catalog;
    const version = `${catalog.store.name}/version-2`;
    this.directories = { logDir: version, snapDir: version };
    this.#blockBytes = catalog.store.isFolder ? 1 << 20 : 8 << 20;
  }

  /** @throws BackupError if there is no backup */
  static async open(store: BackupStore): Promise<BackupReader> {
    const reader = new BackupReader(new Catalog(store));
    if ((await reader.catalog.load()) === null) {
      throw new BackupError(
        'UNUSABLE',
        `${store.name} is not a backup: it has no ${MANIFEST_NAME}; name a directory or URL that okapi backup wrote`,
      );
    }
    for (const log of shortLogs(reader.catalog.manifest)) {
      // Whoever needs a damaged log gets the error.
      const bytes = await unlessDamaged(readWhole(store, log));
      if (bytes !== null) reader.#pinned.set(log.key, bytes);
    }
    return reader;
  }

  /** Returns whether something that could not be read may no longer be part of the backup. */
  async isOutdated(): Promise<boolean> {
    const now = new Catalog(this.catalog.store);
    await now.load();
    for (const { key, bytes, firstZxid } of this.#failed) {
      const files = await now.files(firstZxid, firstZxid);
      if (!files.some((file) => file.key === key && file.bytes === bytes)) return true;
    }
    const pages = new Set(now.manifest.pages.map(({ key }) => key));
    return (
      this.#failed.length === 0 && this.catalog.manifest.pages.some(({ key }) => !pages.has(key))
    );
  }

  /**
   * Returns a disk that has these files, and can only be read.
   *
   * @param checkedUpTo the files that end by this zxid are compared with their checksums
   */
  disk(files: readonly BackupFile[], checkedUpTo: Zxid = INT64_MINUS_ONE): Disk {
    const { logDir } = this.directories;
    const byName = new Map(
      files.map((it) => [it.kind === 'dropped' ? logFileName(it.firstZxid) : it.name, it]),
    );
    const refuse = (): never => assert.fail('a reader must not change a backup');
    return {
      listDirectory: async (path) =>
        path === logDir ? [...byName.keys()].map((name) => ({ name, kind: 'file' })) : null,
      openForReading: async (path) => {
        const file = byName.get(path.slice(logDir.length + 1));
        if (file === undefined)
          throw Object.assign(new Error(`${path} does not exist`), { code: 'ENOENT' });
        return this.open(file, { isChecked: compareInt64(file.lastZxid, checkedUpTo) <= 0 });
      },
      createFile: refuse,
      syncDirectory: refuse,
      makeDirectory: refuse,
      lockDirectory: refuse,
      unlockDirectory: refuse,
      syncFile: refuse,
      probe: refuse,
      truncate: refuse,
      remove: refuse,
      rename: refuse,
      link: refuse,
      removeDirectory: refuse,
      space: refuse,
    };
  }

  /** With `isChecked`, a file that is read from start to end is compared with its checksum. */
  open(file: BackupFile, { isChecked }: { readonly isChecked: boolean }): ReadableFile {
    const sum = new Checksum();
    const read: ReadableFile['read'] = async (target, offset, length, position) => {
      const end = Math.min(position + length, file.bytes);
      for (let at = position; at < end;) {
        const start = at - (at % this.#blockBytes);
        const block = await this.#block(file, start);
        if (isChecked && sum.bytes === start) sum.add(block);
        if (sum.bytes === file.bytes) checkSum(this.catalog.store, file, sum);
        at += block.copy(
          target,
          offset + at - position,
          at - start,
          Math.min(end - start, block.length),
        );
      }
      return Math.max(0, end - position);
    };
    return {
      bytes: file.bytes,
      read: (...range) =>
        read(...range).catch((error: unknown) => {
          this.#failed.push(file);
          throw error;
        }),
      close: async () => {},
    };
  }

  /** Returns a txn of the logs; null if they do not have it. */
  async findTxn(zxid: Zxid): Promise<StoredTxn | null> {
    const file = (await this.catalog.files(zxid, zxid)).find(({ kind }) => kind === 'log');
    if (file === undefined) return null;
    return this.searchLog(file, (txn) => compareInt64(zxidOf(txn), zxid) === 0);
  }

  /** Returns the first txn of a log that is wanted; null if none is. */
  async searchLog(file: BackupFile, isWanted: (txn: Buffer) => boolean): Promise<StoredTxn | null> {
    const disk = { openForReading: async () => this.open(file, { isChecked: false }) };
    const path = this.catalog.store.pathOf(file.key);
    const log = await TxnLogReader.open(path, disk, { afterZxid: INT64_MINUS_ONE });
    do {
      while (log.next()) {
        const { txn, offset } = log;
        if (!isWanted(txn)) continue;
        return { txn, file, endOffset: offset + txn.length + ENTRY_OVERHEAD_BYTES };
      }
    } while (await log.fill());
    return null;
  }

  async #block(file: BackupFile, start: number): Promise<Buffer> {
    const id = `${file.key} ${start}`;
    const block =
      this.#pinned.get(file.key)?.subarray(start, start + this.#blockBytes) ??
      this.#blocks.get(id) ??
      (await readPart(this.catalog.store, file, start, this.#blockBytes));
    this.#blocks.delete(id);
    this.#blocks.set(id, block);
    if (this.#blocks.size > CACHED_BLOCKS) this.#blocks.delete(this.#blocks.keys().next().value!);
    return block;
  }
}
