const { set, copyWithin } = Uint8Array.prototype;

/**
 * Like `to.set(from, at)`, in half the time: V8 in Node.js 20 looks up the methods of a Buffer on
 * every call.
 */
export function setBytes(to: Uint8Array, from: Uint8Array, at: number): void {
  set.call(to, from, at);
}

/**
 * Length from which a second copy pays off if shared memory and the other place are aligned
 * differently. V8 then copies byte by byte, which takes eight times as long.
 */
const ALIGNED_BYTES = 128;
const WORD = 8;

/**
 * Copies bytes out of shared memory. Long ones are copied up to 7 bytes too far, where they have
 * the same alignment, and then moved back. Only `to` from `at` on may be changed by that.
 */
export function copyFromShared(from: Uint8Array, to: Uint8Array, at: number): void {
  const bytes = from.length;
  const shift = (from.byteOffset - to.byteOffset - at) & (WORD - 1);
  if (shift === 0 || bytes < ALIGNED_BYTES || at + shift + bytes > to.length) {
    set.call(to, from, at);
    return;
  }
  set.call(to, from, at + shift);
  copyWithin.call(to, at, at + shift, at + shift + bytes);
}

/** Bytes with the alignment of their place in shared memory. */
const aligned = new Uint8Array((16 << 10) + WORD);

/** Copies bytes into shared memory; long ones by way of a place with the same alignment. */
export function copyToShared(from: Uint8Array, to: Uint8Array, at: number): void {
  const bytes = from.length;
  const shift = (to.byteOffset + at) & (WORD - 1);
  if (bytes < 2 * ALIGNED_BYTES || (from.byteOffset & (WORD - 1)) === shift) {
    set.call(to, from, at);
    return;
  }
  const step = aligned.length - WORD;
  for (let i = 0; i < bytes; i += step) {
    const part = from.subarray(i, i + step);
    set.call(aligned, part, shift);
    set.call(to, aligned.subarray(shift, shift + part.length), at + i);
  }
}

/** Length from which `copyLong` is faster than other copies to or from shared memory. */
export const LONG_COPY_BYTES = 1024;

/**
 * Copies at the speed of `memcpy`, however shared memory is aligned. `fill` is the only method that
 * does so in all versions of Node.js.
 */
export function copyLong(from: Uint8Array, to: Buffer, at: number): void {
  to.fill(from, at, at + from.length);
}

/** Length up to which `copyShort` is faster than `setBytes`, which needs a view (on Node 20). */
export const LOOP_COPY_BYTES = 48;
/** Length up to which it is faster than the `copy` of a Buffer. */
export const BUFFER_COPY_BYTES = 80;
/** Length up to which `copyWords` is faster than that. */
export const WORD_COPY_BYTES = 1024;

/**
 * Copies four words a step. They are read as little-endian numbers, because most processors then
 * need not swap their bytes.
 */
export function copyWords(
  from: DataView,
  start: number,
  to: DataView,
  at: number,
  bytes: number,
): void {
  let i = 0;
  for (const last = bytes - 15; i < last; i += 16) {
    to.setInt32(at + i, from.getInt32(start + i, true), true);
    to.setInt32(at + i + 4, from.getInt32(start + i + 4, true), true);
    to.setInt32(at + i + 8, from.getInt32(start + i + 8, true), true);
    to.setInt32(at + i + 12, from.getInt32(start + i + 12, true), true);
  }
  for (const last = bytes - 3; i < last; i += 4) {
    to.setInt32(at + i, from.getInt32(start + i, true), true);
  }
  for (; i < bytes; i++) to.setUint8(at + i, from.getUint8(start + i));
}

/** Copies byte by byte. */
export function copyShort(
  from: Buffer,
  start: number,
  to: Buffer,
  at: number,
  bytes: number,
): void {
  for (let i = 0; i < bytes; i++) to[at + i] = from[start + i]!;
}

/**
 * Returns a copy with memory of its own, for bytes that outlive a request. A short result of
 * `Buffer.from` keeps a whole slab of Node.js's pool alive, which has up to 64 KiB.
 */
export function unpooledCopy(bytes: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes.length);
  setBytes(copy, bytes, 0);
  return copy;
}
