import { setBytes } from './copy-bytes.ts';

/**
 * Received bytes that are not consumed yet: `buffer[start, end)`. The user advances `start`.
 *
 * A chunk is kept as it is. Bytes are copied only if the rest of an earlier chunk precedes them,
 * into a buffer that doubles until a message fits in it. So neither a malicious length nor a sender
 * of single bytes costs more than twice the bytes that were sent.
 */
export class ChunkBuffer {
  /** No later call writes below `end`, so views of consumed bytes stay valid. */
  buffer: Buffer = EMPTY;
  start = 0;
  end = 0;
  /** Whether `buffer` was allocated here and can be appended to. */
  #isOwned = false;

  get length(): number {
    return this.end - this.start;
  }

  /** Releases the memory. All bytes must be consumed. */
  release(): void {
    this.buffer = EMPTY;
    this.start = 0;
    this.end = 0;
    this.#isOwned = false;
  }

  /**
   * Adds received bytes, which must not be changed any more.
   *
   * @param messageBytes length of the message that `start` begins, if it is known
   */
  push(chunk: Buffer, messageBytes: number = Number.POSITIVE_INFINITY): void {
    const held = this.end - this.start;
    if (held === 0) {
      this.buffer = chunk;
      this.start = 0;
      this.end = chunk.length;
      this.#isOwned = false;
      return;
    }
    if (!this.#isOwned || this.buffer.length - this.end < chunk.length) {
      const bytes = held + chunk.length;
      // A message that is complete says nothing about the bytes that follow it.
      const mostBytes = messageBytes < bytes ? Number.POSITIVE_INFINITY : messageBytes;
      this.moveTo(Buffer.allocUnsafeSlow(Math.max(1024, Math.min(2 * bytes, mostBytes))));
    }
    this.append(chunk, chunk.length);
  }

  /** Like `push`, for a chunk that is valid only during the call. */
  pushCopy(chunk: Buffer, messageBytes?: number): void {
    if (this.start < this.end) {
      this.push(chunk, messageBytes);
      return;
    }
    // Short copies share their memory, and so need no allocation of their own.
    const copy = Buffer.allocUnsafe(chunk.length);
    setBytes(copy, chunk, 0);
    this.push(copy);
  }

  /** Continues in `buffer`, which must have room for the bytes that are not consumed. */
  moveTo(buffer: Buffer): void {
    const held = this.end - this.start;
    this.buffer.copy(buffer, 0, this.start, this.end);
    this.buffer = buffer;
    this.start = 0;
    this.end = held;
    this.#isOwned = true;
  }

  /** Copies the first `bytes` of a chunk into the room that `moveTo` has made. */
  append(chunk: Buffer, bytes: number): void {
    this.end += chunk.copy(this.buffer, this.end, 0, bytes);
  }
}

const EMPTY: Buffer = Buffer.alloc(0);
