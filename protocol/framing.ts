import { ChunkBuffer } from '../lib/chunk-buffer.ts';
import { readInt32 } from '../lib/int32.ts';
import type { BufferPool } from '../lib/reused-buffers.ts';

/**
 * Longest frame of a client that `jute.maxbuffer` can permit. The transaction of a request must fit
 * into a log entry, a snapshot, and a packet between servers (`MAX_PACKET_DATA_BYTES`).
 */
export const MAX_FRAME_BYTES: number = 512 << 20;

/** Length from which `pushCopy` gives a frame a buffer of the pool. */
export const POOLED_FRAME_BYTES: number = 16 << 10;

/**
 * Splits a byte stream into length-prefixed frames.
 *
 *   frame = int32 length, length bytes
 *
 * A frame within one chunk is a view of the chunk. Only a frame that arrives in several chunks is
 * copied; see ChunkBuffer.
 */
export class FrameReader {
  readonly #maxFrameBytes: number;
  /** The limit of the last call of `next`. */
  #acceptedBytes: number;
  #received = new ChunkBuffer();
  /** If `#received` is one frame in a buffer of the pool, the bytes that follow it; else null. */
  #following: ChunkBuffer | null = null;
  /**
   * The frame that `next` has found: `buffer[start, end)`, until `next` is called again. No later
   * call writes below `end`.
   */
  buffer: Buffer = EMPTY;
  start = 0;
  end = 0;

  /** @param maxFrameBytes largest accepted length, without the prefix */
  constructor(maxFrameBytes: number) {
    this.#maxFrameBytes = maxFrameBytes;
    this.#acceptedBytes = maxFrameBytes;
  }

  /** Number of received bytes that are not part of a returned frame. */
  get bufferedBytes(): number {
    return this.#received.length + (this.#following?.length ?? 0);
  }

  /** Adds received bytes. The reader keeps the chunk, and frames are views of it. */
  push(chunk: Buffer): void {
    const length = this.peekInt();
    this.#received.push(chunk, length === undefined || length < 0 ? undefined : 4 + length);
  }

  /**
   * Like `push`, for a chunk that is valid only during the call. A reader uses only one of the two.
   *
   * A long frame can get a buffer of `pool` for itself alone. When `next` has returned that frame,
   * the reader does not use the buffer any more, and the caller may release it.
   */
  pushCopy(chunk: Buffer, pool: BufferPool | null): void {
    const received = this.#received;
    const isFirst = received.length === 0 && chunk.length >= 4;
    const length = (isFirst ? readInt32(chunk, 0) : this.peekInt()) ?? -1;
    const missingBytes = 4 + length - received.length;
    if (this.#following === null) {
      // A mere length must not make the server take memory.
      const isDue = missingBytes > 0 && 4 * (received.length + chunk.length) >= length;
      if (length < POOLED_FRAME_BYTES || length > this.#acceptedBytes || !isDue || pool === null) {
        received.pushCopy(chunk, length < 0 ? undefined : 4 + length);
        return;
      }
      received.moveTo(pool.take(4 + length));
      this.#following = new ChunkBuffer();
    }
    received.append(chunk, Math.min(missingBytes, chunk.length));
    if (missingBytes < chunk.length) this.#following.pushCopy(chunk.subarray(missingBytes));
  }

  /**
   * Returns the next four bytes as a signed int without consuming them; undefined if fewer have
   * arrived.
   */
  peekInt(): number | undefined {
    const { buffer, start, length } = this.#received;
    return length < 4 ? undefined : readInt32(buffer, start);
  }

  /**
   * Returns the `length` bytes at `offset` of the next frame, with its prefix, without consuming
   * them; undefined if fewer have arrived.
   */
  peek(offset: number, length: number): Buffer | undefined {
    const received = this.#received;
    if (received.length < offset + length) return undefined;
    const at = received.start + offset;
    return received.buffer.subarray(at, at + length);
  }

  /** Returns how many frames have begun to arrive, but at most `maxCount`. */
  countFrames(maxCount: number): number {
    const { buffer, start, end } = this.#received;
    let count = 0;
    for (let at = start; at + 4 <= end && count < maxCount; count++) {
      at += 4 + Math.max(0, readInt32(buffer, at));
    }
    return count;
  }

  /** Consumes bytes that `peek` has returned. They must not be part of a pooled frame. */
  skip(length: number): void {
    this.#received.start += length;
  }

  /**
   * Finds the next frame and stores it in `buffer`, `start`, `end`. `invalid` means a length that
   * is negative or above the limit: the stream is unusable from then on.
   *
   * @param maxFrameBytes another limit for this call
   */
  next(maxFrameBytes: number = this.#maxFrameBytes): 'frame' | 'more' | 'invalid' {
    const received = this.#received;
    const available = received.length;
    this.#acceptedBytes = maxFrameBytes;
    if (available === 0) {
      // An idle connection must not keep a chunk, which can have 64 KB.
      received.release();
      this.buffer = EMPTY;
    }
    if (available < 4) return 'more';
    const length = readInt32(received.buffer, received.start);
    if (length < 0 || length > maxFrameBytes) return 'invalid';
    if (available < 4 + length) return 'more';
    this.buffer = received.buffer;
    this.start = received.start + 4;
    this.end = this.start + length;
    received.start = this.end;
    if (this.#following !== null) {
      this.#received = this.#following;
      this.#following = null;
    }
    return 'frame';
  }

  /** Drops the reference to the frame that `next` has found. */
  forgetFrame(): void {
    this.buffer = EMPTY;
  }
}

const EMPTY: Buffer = Buffer.alloc(0);
