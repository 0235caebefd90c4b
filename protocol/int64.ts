import type { Int64 } from 'jute-ts';

/** Zero; shared, since an Int64 is never changed in place. */
export const INT64_ZERO: Int64 = { hi: 0, lo: 0 };
/** −1, ZooKeeper's value for «no zxid». */
export const INT64_MINUS_ONE: Int64 = { hi: -1, lo: -1 };

/**
 * Returns a negative number, zero or a positive number if `a` is less than, equal to or greater
 * than `b`, as signed 64-bit values.
 */
export function compareInt64(a: Int64, b: Int64): number {
  return a.hi !== b.hi ? a.hi - b.hi : (a.lo >>> 0) - (b.lo >>> 0);
}

export function equalInt64(a: Int64, b: Int64): boolean {
  return a.hi === b.hi && a.lo === b.lo;
}

/** Returns the smaller of two values, in the order of `compareInt64`. */
export function minInt64(a: Int64, b: Int64): Int64 {
  return compareInt64(a, b) <= 0 ? a : b;
}

/** Returns `value + 1`, wrapping at 64 bits. */
export function incrementInt64(value: Int64): Int64 {
  const lo = (value.lo + 1) | 0;
  return { hi: lo === 0 ? (value.hi + 1) | 0 : value.hi, lo };
}

/** Converts a safe integer (|n| < 2^53). */
export function int64FromNumber(n: number): Int64 {
  return { hi: Math.floor(n / 0x1_0000_0000) | 0, lo: n | 0 };
}

/** Converts to a number; exact only while |value| < 2^53 (times, timeouts, counters; never ids). */
export function int64ToNumber(value: Int64): number {
  return value.hi * 0x1_0000_0000 + (value.lo >>> 0);
}

/**
 * Returns lower-case hexadecimal without `0x` or padding, as ZooKeeper prints ids and names files.
 */
export function int64ToHex(value: Int64): string {
  const lo = (value.lo >>> 0).toString(16);
  return value.hi === 0 ? lo : (value.hi >>> 0).toString(16) + lo.padStart(8, '0');
}

/** Parses the output of `int64ToHex`; undefined if `text` is not 1 to 16 hexadecimal digits. */
export function int64FromHex(text: string): Int64 | undefined {
  if (!/^[0-9a-fA-F]{1,16}$/.test(text)) return undefined;
  const padded = text.padStart(16, '0');
  return {
    hi: Number.parseInt(padded.slice(0, 8), 16) | 0,
    lo: Number.parseInt(padded.slice(8), 16) | 0,
  };
}

/** The methods of a Buffer, whose type the console lacks. */
type Int32Buffer = { readInt32BE(at: number): number; writeInt32BE(n: number, at: number): number };

/** Reads a big-endian long. @throws RangeError if it is not within the buffer */
export function readLong(buffer: Int32Buffer, at: number): Int64 {
  return { hi: buffer.readInt32BE(at), lo: buffer.readInt32BE(at + 4) };
}

/** Writes a big-endian long. @throws RangeError if it is not within the buffer */
export function writeLong(buffer: Int32Buffer, at: number, value: Int64): void {
  buffer.writeInt32BE(value.hi, at);
  buffer.writeInt32BE(value.lo, at + 4);
}

/** Returns a map key, equal for equal values: the text of `int64ToHex`. */
export function int64Key(value: Int64): string {
  const { hi, lo } = value;
  const place = (lo ^ (lo >>> 16) ^ hi) & (RECENT_KEYS - 1);
  if (recentHalves[2 * place] !== hi || recentHalves[2 * place + 1] !== lo) {
    recentHalves[2 * place] = hi;
    recentHalves[2 * place + 1] = lo;
    recentKeys[place] = int64ToHex(value);
  }
  return recentKeys[place]!;
}

/**
 * Recently returned keys, because each request looks up its session. Creating the text anew would
 * take longer than the look-up.
 */
const RECENT_KEYS = 1024;
const recentKeys: string[] = new Array<string>(RECENT_KEYS).fill('0');
const recentHalves: Int32Array = new Int32Array(2 * RECENT_KEYS);
