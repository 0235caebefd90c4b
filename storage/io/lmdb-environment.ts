import { fstatSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { RootDatabase } from 'lmdb';
import { openNativeFiles } from '../../lib/io/native-files.ts';
import { FILE_MODE } from './file-access.ts';
import { systemCodeOf } from './lmdb-error.ts';
import { readMetaPage, withOpenFileSync } from './lmdb-file.ts';

/** The package has one file for `require`, which loads in half the time of its modules. */
const { open } = createRequire(import.meta.url)('lmdb') as typeof import('lmdb');

/**
 * The preferred map, which is larger than any tree in memory, and so never changes. On Node.js 20
 * and 22, the binding remembers the size of the first map at each address, and throws a RangeError
 * for a value of 16 MiB or more that ends beyond it.
 */
const LARGE_MAP_BYTES = 2 ** 38;
/**
 * Part of the map that stays free beyond the estimate of a transaction. It exceeds all pages of the
 * full blocks that one transaction can rewrite.
 */
const MARGIN_BYTES = 64 << 20;
/** Size of a new map in relation to what is needed, so that few transactions need a new one. */
const GROWTH = 1.25;
/** The size of a map is a multiple of this, and so of the page size of every system. */
const UNIT_BYTES = 1 << 20;

export type LmdbDatabase = RootDatabase<Buffer, Buffer>;

export type LmdbEnvironmentOptions = {
  readonly readOnly: boolean;
  /** Size of the map that is tried first. Default 256 GiB. */
  readonly largeMapBytes?: number;
};

type Stats = Readonly<Record<'mapSize' | 'pageSize' | 'lastPageNumber' | 'lastTxnId', number>>;

/**
 * An LMDB environment with its memory map. Where address space is limited, the map is little larger
 * than the data. The size of the map that the file records is ignored.
 *
 * Such a map grows between transactions, by opening the file again. LMDB (3.5.9, `mdb_page_alloc`)
 * would enlarge a full map itself, but it keeps all earlier maps, and if the system refuses the new
 * one, it continues with a null pointer.
 */
export class LmdbEnvironment {
  readonly #directory: string;
  readonly #readOnly: boolean;
  /** Null after a larger map was refused. */
  #db: LmdbDatabase | null;
  /** The last transaction before the file was closed for a larger map. */
  #txnId = 0;

  constructor(directory: string, options: LmdbEnvironmentOptions) {
    this.#directory = directory;
    this.#readOnly = options.readOnly;
    try {
      this.#db = this.#open(options.largeMapBytes ?? LARGE_MAP_BYTES);
    } catch (error) {
      if (systemCodeOf((error as { code?: unknown }).code) !== 'ENOMEM') throw error;
      this.#db = this.#open(this.#mapBytesFor(0));
    }
  }

  /** The database. It and its cursors are valid until the next `write`. */
  get db(): LmdbDatabase {
    this.#db ??= this.#reopen(0);
    return this.#db;
  }

  /**
   * Runs a transaction that adds about `bytes` bytes to the file, or less.
   *
   * @throws LMDB's errors; ENOMEM, before anything is written, if the map cannot grow
   */
  write(bytes: number, action: () => void): void {
    const { mapSize, pageSize, lastPageNumber, lastTxnId } = statsOf(this.db);
    if ((lastPageNumber + 1) * pageSize + bytes + MARGIN_BYTES > mapSize) {
      this.#txnId = lastTxnId;
      // Without asynchronous reads and writes, the file is closed within this call.
      void this.db.close();
      this.#db = null;
      this.#db = this.#reopen(bytes);
    }
    this.db.transactionSync(action);
    this.db.resetReadTxn();
  }

  async close(): Promise<void> {
    await this.#db?.close();
  }

  #reopen(addedBytes: number): LmdbDatabase {
    const db = this.#open(this.#mapBytesFor(addedBytes));
    if (statsOf(db).lastTxnId === this.#txnId) return db;
    // The file was removed or replaced. The rest of a commit would make it appear complete.
    void db.close();
    throw new Error('another process has changed the checkpoint');
  }

  #mapBytesFor(addedBytes: number): number {
    const neededBytes = usedBytesOf(join(this.#directory, 'data.mdb')) + addedBytes + MARGIN_BYTES;
    return Math.ceil((neededBytes * GROWTH) / UNIT_BYTES) * UNIT_BYTES;
  }

  #open(mapSize: number): LmdbDatabase {
    return openNativeFiles(() =>
      open<Buffer, Buffer>({
        // The types of the package lack this option, which applies to the data and the lock file.
        ...{ permissionsMode: FILE_MODE },
        path: this.#directory,
        encoding: 'binary',
        keyEncoding: 'binary',
        mapSize,
        maxDbs: 1,
        // A commit must be on disk when it returns, as in plain LMDB.
        overlappingSync: false,
        readOnly: this.#readOnly,
      }),
    );
  }
}

function statsOf(db: LmdbDatabase): Stats {
  const stats = db.getStats() as Stats;
  db.resetReadTxn();
  return stats;
}

function usedBytesOf(file: string): number {
  const read = (fd: number): number => (fstatSync(fd).size === 0 ? 0 : readMetaPage(fd).usedBytes);
  return withOpenFileSync(file, read) ?? 0;
}
