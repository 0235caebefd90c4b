/**
 * The record that describes a checkpoint, and how to read it if LMDB cannot open the file. A start
 * needs it to determine up to which transaction the other files must lead.
 */
import { readSync } from 'node:fs';
import { DamagedFileError, NO_PAGE, readMetaPage, withOpenFileSync } from './lmdb-file.ts';

/** The last version of the format that `LmdbRecords` writes. */
const LAYOUT = 1;
const HEAD_BYTES = 12;
/** The key of the record, which is the lowest one. */
const META_KEY: Buffer = Buffer.alloc(9);

/** The content of the record: `layout:int lastList:long`, and the caller's meta. */
export type MetaRecord = {
  /** Number of the last committed list of changes. */
  readonly lastList: number;
  readonly meta: Buffer;
};

export function encodeMetaRecord({ lastList, meta }: MetaRecord): Buffer {
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeInt32BE(LAYOUT, 0);
  head.writeUInt32BE(Math.floor(lastList / 0x1_0000_0000), 4);
  head.writeUInt32BE(lastList >>> 0, 8);
  return Buffer.concat([head, meta]);
}

/**
 * Decodes a record, copying `meta`.
 *
 * @throws DamagedFileError
 */
export function decodeMetaRecord(value: Buffer): MetaRecord {
  if (value.length <= HEAD_BYTES) throw new DamagedFileError('its meta record is too short');
  const layout = value.readInt32BE(0);
  if (layout !== LAYOUT) throw new DamagedFileError(`it has layout ${layout}, not ${LAYOUT}`);
  const lastList = value.readUInt32BE(4) * 0x1_0000_0000 + value.readUInt32BE(8);
  return { lastList, meta: Buffer.from(value.subarray(HEAD_BYTES)) };
}

/** Offsets in an LMDB leaf or branch page, and in a node of such a page. */
const Page = { FLAGS: 18, NODES: 24 } as const;
const Node = { LOW: 0, HIGH: 2, FLAGS: 4, KEY_BYTES: 6, KEY: 8 } as const;
const BRANCH_PAGE = 0x01;
const LEAF_PAGE = 0x02;
/** Maximum height of a tree. LMDB never exceeds it; more levels mean a loop in a damaged file. */
const MAX_LEVELS = 32;

/**
 * Reads the meta of a checkpoint from `data.mdb` without LMDB, and without locking or mapping the
 * file. The file must not be written to meanwhile. Returns null if it does not exist, or if no
 * checkpoint was ever committed to it.
 *
 * @throws DamagedFileError; the system's errors
 */
export function readMetaOf(file: string): Buffer | null {
  const value = withOpenFileSync(file, readMetaRecord);
  return value === null ? null : decodeMetaRecord(value).meta;
}

/** Returns the value of the first record; null if it has another key or does not exist. */
function readMetaRecord(fd: number): Buffer | null {
  if (readSync(fd, Buffer.alloc(1), 0, 1, 0) === 0) return null;
  const { pageBytes, rootPage } = readMetaPage(fd);
  if (rootPage >= NO_PAGE) return null;
  const page = Buffer.alloc(pageBytes);
  let number = rootPage;
  for (let level = 0; level < MAX_LEVELS; level++) {
    if (readSync(fd, page, 0, pageBytes, number * pageBytes) < pageBytes) break;
    const flags = page.readUInt16LE(Page.FLAGS);
    const node = page.readUInt16LE(Page.NODES) + Page.NODES;
    if (node + Node.KEY > pageBytes) break;
    const size =
      page.readUInt16LE(node + Node.LOW) + page.readUInt16LE(node + Node.HIGH) * 0x1_0000;
    if ((flags & LEAF_PAGE) !== 0) {
      const start = node + Node.KEY + page.readUInt16LE(node + Node.KEY_BYTES);
      if (!page.subarray(node + Node.KEY, start).equals(META_KEY)) return null;
      // The record is small. A value on another page, or one that exceeds the page, is not this
      // record.
      if (page.readUInt16LE(node + Node.FLAGS) !== 0 || start + size > pageBytes) break;
      return page.subarray(start, start + size);
    }
    if ((flags & BRANCH_PAGE) === 0) break;
    number = size + page.readUInt16LE(node + Node.FLAGS) * 0x1_0000_0000;
  }
  throw new DamagedFileError('its first record cannot be found');
}
