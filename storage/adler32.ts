import { viewOf } from '../lib/view-of.ts';

/** The largest prime below 2^16, the modulus in RFC 1950. */
const MODULUS = 65521;

/**
 * Largest number of words that `adler32Of` adds without separating their lanes: 22 · 23 / 2 bytes
 * of 255 still fit into 16 bits.
 */
const WORDS = 22;
const LANES = 0x00ff_00ff;

/**
 * Returns the Adler-32 checksum (RFC 1950) of bytes [offset, offset + length), as a signed int32.
 *
 * @param previous checksum of the bytes before these; 1 if there are none.
 */
export function adler32(
  bytes: Uint8Array,
  offset: number,
  length: number,
  previous: number = 1,
): number {
  return adler32Of(viewOf(bytes), offset, length, previous);
}

/**
 * Like `adler32`, for callers that already have a view of the bytes.
 *
 * The checksum consists of `a`, the sum of the bytes, and `b`, the sum of `a` after each byte. The
 * loop reads four bytes at a time, in half the time of one by one. It adds them in two numbers,
 * each of which has two lanes of 16 bits.
 */
export function adler32Of(
  view: DataView,
  offset: number,
  length: number,
  previous: number = 1,
): number {
  let a = previous & 0xffff;
  let b = previous >>> 16;
  let at = offset;
  const end = offset + length;
  while (end - at >= 4) {
    const words = Math.min((end - at) >>> 2, WORDS);
    // Sums of bytes 0 and 2, and of bytes 1 and 3, of the words; and the sums of these before each
    // word.
    let even = 0;
    let odd = 0;
    let evenBefore = 0;
    let oddBefore = 0;
    for (const last = at + 4 * words; at < last; at += 4) {
      const word = view.getInt32(at, true);
      evenBefore = (evenBefore + even) | 0;
      oddBefore = (oddBefore + odd) | 0;
      even = (even + (word & LANES)) | 0;
      odd = (odd + ((word >>> 8) & LANES)) | 0;
    }
    const before = lanesOf(evenBefore) + lanesOf(oddBefore);
    // A byte counts once for itself, once for each later byte of its word, and in all later words.
    const own = 4 * (even & 0xffff) + 3 * (odd & 0xffff) + 2 * (even >>> 16) + (odd >>> 16);
    b = (b + 4 * (words * a + before) + own) % MODULUS;
    a = (a + lanesOf(even) + lanesOf(odd)) % MODULUS;
  }
  for (; at < end; at++) {
    a += view.getUint8(at);
    b += a;
  }
  return ((b % MODULUS) << 16) | (a % MODULUS);
}

/** Returns the sum of both lanes. */
function lanesOf(sums: number): number {
  return (sums & 0xffff) + (sums >>> 16);
}
