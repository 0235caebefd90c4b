/** Checks of the file of an LMDB environment that are needed before it is mapped. */
import { closeSync, fstatSync, openSync, readSync, truncateSync } from 'node:fs';
import { nullIfMissing } from '../../lib/error-code.ts';

/** The file is damaged. */
export class DamagedFileError extends Error {
  override readonly name: string = 'DamagedFileError';
}

/** Offsets of fields in a meta page of LMDB (format 2), including the page header. */
const LmdbMeta = {
  MAGIC: 24,
  VERSION: 28,
  PAGE_BYTES: 48,
  ROOT_PAGE: 136,
  LAST_PAGE: 144,
  TXN_ID: 152,
  BYTES: 160,
};
const LMDB_MAGIC = 0xbeef_c0de;
const LMDB_VERSION = 2;
/**
 * Maximum number of pages that may be missing at the end. LMDB does not write pages that were
 * allocated and freed in the same transaction.
 */
const UNWRITTEN_PAGES = 64;

/**
 * Checks that a file is complete, because reading past its end through the map would end the
 * process. If only a few pages are missing at the end, which can be normal, the file is extended.
 * If those pages are in use, their zeros are detected as damage later.
 *
 * @throws DamagedFileError if more is missing
 */
export function checkSize(file: string): void {
  const bytes = lackingSize(file);
  if (bytes !== null) truncateSync(file, bytes);
}

/**
 * Returns the size that the file should have if a few pages are missing at its end. Null if nothing
 * is missing or the file does not exist.
 *
 * @throws DamagedFileError if more is missing
 */
export function lackingSize(file: string): number | null {
  return withOpenFileSync(file, (fd) => {
    if (fstatSync(fd).size === 0) return null;
    const { usedBytes, pageBytes } = readMetaPage(fd);
    // Read the size last: a server that has the file open extends it before it updates the meta
    // page.
    const { size } = fstatSync(fd);
    if (size >= usedBytes) return null;
    if (usedBytes - size > UNWRITTEN_PAGES * pageBytes) {
      throw new DamagedFileError(`it is truncated to ${size} of ${usedBytes} bytes`);
    }
    return usedBytes;
  });
}

/** Opens a file for one use. Returns null if it does not exist. */
export function withOpenFileSync<T>(file: string, use: (fd: number) => T): T | null {
  let fd: number;
  try {
    fd = openSync(file, 'r');
  } catch (error) {
    return nullIfMissing(error);
  }
  try {
    return use(fd);
  } finally {
    closeSync(fd);
  }
}

/** Facts about the file as of the last committed LMDB transaction. */
export type LmdbMetaPage = {
  readonly pageBytes: number;
  /** Root page of the records; `NO_PAGE` if there are none. */
  readonly rootPage: number;
  /** Not the size of the file, which can have uncommitted pages at its end. */
  readonly usedBytes: number;
  readonly txnId: number;
};

/** The page number that means "none", converted to a double. */
export const NO_PAGE: number = 2 ** 64;

/**
 * Reads the valid meta page with the latest transaction.
 *
 * @throws DamagedFileError; the system's errors
 */
export function readMetaPage(fd: number): LmdbMetaPage {
  const first = readMeta(fd, 0);
  const second = first === null ? null : readMeta(fd, first.pageBytes);
  if (first === null || second === null) throw new DamagedFileError('it is not an LMDB data file');
  return second.txnId > first.txnId ? second : first;
}

function readMeta(fd: number, position: number): LmdbMetaPage | null {
  const page = Buffer.alloc(LmdbMeta.BYTES);
  if (readSync(fd, page, 0, page.length, position) < page.length) return null;
  if (page.readUInt32LE(LmdbMeta.MAGIC) !== LMDB_MAGIC) return null;
  if (page.readUInt32LE(LmdbMeta.VERSION) !== LMDB_VERSION) return null;
  const pageBytes = page.readUInt32LE(LmdbMeta.PAGE_BYTES);
  return {
    pageBytes,
    rootPage: readLongLE(page, LmdbMeta.ROOT_PAGE),
    usedBytes: (readLongLE(page, LmdbMeta.LAST_PAGE) + 1) * pageBytes,
    txnId: readLongLE(page, LmdbMeta.TXN_ID),
  };
}

function readLongLE(bytes: Buffer, at: number): number {
  return bytes.readUInt32LE(at + 4) * 0x1_0000_0000 + bytes.readUInt32LE(at);
}
