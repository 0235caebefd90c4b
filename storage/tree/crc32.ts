import { crc32 as nativeCrc32 } from 'node:zlib';

/** Tables for eight bytes at a time; table k has the effect of a byte k bytes before the end. */
const TABLES: Int32Array = buildTables();
/** Number of bytes above which the call of zlib is faster (measured with Node.js 20). */
const NATIVE_BYTES = 256;

/**
 * Continues a CRC-32 (IEEE 802.3, as java.util.zip.CRC32) with bytes [start, end). Start with 0.
 * Returns a signed int32; `>>> 0` converts it to the usual form.
 */
export function crc32Bytes(crc: number, bytes: Uint8Array, start: number, end: number): number {
  if (end - start > NATIVE_BYTES) {
    const isWhole = start === 0 && end === bytes.length;
    return nativeCrc32(isWhole ? bytes : bytes.subarray(start, end), crc >>> 0) | 0;
  }
  let state = ~crc;
  let i = start;
  for (const last = end - 7; i < last; i += 8) {
    state = afterWords(state, wordAt(bytes, i), wordAt(bytes, i + 4));
  }
  for (; i < end; i++) state = (state >>> 8) ^ TABLES[(state ^ bytes[i]!) & 0xff]!;
  return ~state;
}

/** Like `crc32Bytes`, and faster, for callers that have a view of the bytes. */
export function crc32View(crc: number, view: DataView, start: number, end: number): number {
  if (end - start > NATIVE_BYTES) {
    const bytes = new Uint8Array(view.buffer, view.byteOffset + start, end - start);
    return nativeCrc32(bytes, crc >>> 0) | 0;
  }
  let state = ~crc;
  let i = start;
  for (const last = end - 7; i < last; i += 8) {
    state = afterWords(state, view.getInt32(i, true), view.getInt32(i + 4, true));
  }
  if (i < end - 3) {
    state = ~crc32Int(~state, view.getInt32(i));
    i += 4;
  }
  for (; i < end; i++) state = (state >>> 8) ^ TABLES[(state ^ view.getUint8(i)) & 0xff]!;
  return ~state;
}

/** Returns the inverted state after two little-endian words. */
function afterWords(state: number, first: number, second: number): number {
  const t = TABLES;
  const low = state ^ first;
  // The lookups for `second` do not wait for the state.
  const later =
    t[768 + (second & 0xff)]! ^
    t[512 + ((second >>> 8) & 0xff)]! ^
    (t[256 + ((second >>> 16) & 0xff)]! ^ t[second >>> 24]!);
  const early = t[1792 + (low & 0xff)]! ^ t[1536 + ((low >>> 8) & 0xff)]!;
  return later ^ early ^ (t[1280 + ((low >>> 16) & 0xff)]! ^ t[1024 + (low >>> 24)]!);
}

function wordAt(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}

/** Like `crc32Bytes`, for the four big-endian bytes of the int32 `value`. */
export function crc32Int(crc: number, value: number): number {
  const t = TABLES;
  const state = ~crc;
  return ~(
    t[768 + ((state & 0xff) ^ (value >>> 24))]! ^
    t[512 + (((state >>> 8) & 0xff) ^ ((value >>> 16) & 0xff))]! ^
    t[256 + (((state >>> 16) & 0xff) ^ ((value >>> 8) & 0xff))]! ^
    t[(state >>> 24) ^ (value & 0xff)]!
  );
}

/**
 * Like `crc32Int` for `hi` and then `lo`, in half the time: the lookups for `lo` do not wait for
 * those for `hi`.
 */
export function crc32Long(crc: number, hi: number, lo: number): number {
  const t = TABLES;
  const state = ~crc;
  return ~(
    t[1792 + ((state & 0xff) ^ (hi >>> 24))]! ^
    t[1536 + (((state >>> 8) & 0xff) ^ ((hi >>> 16) & 0xff))]! ^
    t[1280 + (((state >>> 16) & 0xff) ^ ((hi >>> 8) & 0xff))]! ^
    t[1024 + ((state >>> 24) ^ (hi & 0xff))]! ^
    t[768 + (lo >>> 24)]! ^
    t[512 + ((lo >>> 16) & 0xff)]! ^
    t[256 + ((lo >>> 8) & 0xff)]! ^
    t[lo & 0xff]!
  );
}

/** Like `crc32Long`, for the long at `at`. */
export function crc32At(crc: number, view: DataView, at: number): number {
  return ~afterWords(~crc, view.getInt32(at, true), view.getInt32(at + 4, true));
}

function buildTables(): Int32Array {
  const tables = new Int32Array(8 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0xedb8_8320 : crc >>> 1;
    tables[byte] = crc;
  }
  for (let i = 256; i < tables.length; i++) {
    const before = tables[i - 256]!;
    tables[i] = (before >>> 8) ^ tables[before & 0xff]!;
  }
  return tables;
}
