/**
 * Memory that is used again instead of being left to the garbage collector. All of it is
 * overwritten when it is released, also in production. So code that keeps a view for too long fails
 * in its first test, and not only when another client's bytes have arrived there.
 */

/** As a length it is negative, and as text it is not UTF-8. */
export const RELEASED_BYTE = 0xfd;

const { fill } = Uint8Array.prototype;

/** Overwrites the first `length` bytes, which nobody may use any more. */
export function overwrite(buffer: Buffer, length: number): void {
  fill.call(buffer, RELEASED_BYTE, 0, length);
}

/** Sizes are multiples of this, so that requests of about the same length share their buffers. */
const STEP_BYTES = 4096;

/**
 * Lends long buffers. One that is not released is garbage like any other, so only the place that is
 * sure to be its last user needs to release it.
 */
export class BufferPool {
  readonly #maxFreeBytes: number;
  /** The most recently released one is last. */
  readonly #free: Buffer[] = [];
  #freeBytes = 0;
  readonly #lent = new WeakSet<Buffer>();

  /** @param maxFreeBytes size of the buffers that are kept for the next `take` */
  constructor(maxFreeBytes: number) {
    this.#maxFreeBytes = maxFreeBytes;
  }

  /** Returns a buffer of at least `bytes`, with any content. It is at most a quarter too long. */
  take(bytes: number): Buffer {
    const free = this.#free;
    const size = Math.ceil(bytes / STEP_BYTES) * STEP_BYTES;
    let at = free.length - 1;
    while (at >= 0 && (free[at]!.length < size || free[at]!.length > 1.25 * size)) at--;
    const buffer = at < 0 ? Buffer.allocUnsafeSlow(size) : free.splice(at, 1)[0]!;
    if (at >= 0) this.#freeBytes -= buffer.length;
    this.#lent.add(buffer);
    return buffer;
  }

  /** Takes a buffer back, with all views of it. Ignores one that is not lent by this pool. */
  release(buffer: Buffer): void {
    if (!this.#lent.delete(buffer) || buffer.length > this.#maxFreeBytes) return;
    overwrite(buffer, buffer.length);
    this.#free.push(buffer);
    this.#freeBytes += buffer.length;
    while (this.#freeBytes > this.#maxFreeBytes) this.#freeBytes -= this.#free.shift()!.length;
  }

  /** Drops the buffers that are not lent, and returns their size. */
  clear(): number {
    const bytes = this.#freeBytes;
    this.#free.length = 0;
    this.#freeBytes = 0;
    return bytes;
  }
}
