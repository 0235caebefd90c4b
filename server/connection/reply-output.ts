import { type Int64, JuteWriter } from 'jute-ts';
import { writeInt32 } from '../../lib/int32.ts';
import { WIDE_XID_EXTRA_BYTES, type WideXids } from './wide-xids.ts';

const EMPTY: Buffer = Buffer.alloc(0);
/** Size of the longest buffer that is kept for long replies, in bytes. */
const MAX_LONG_BYTES = 2 << 20;

/** Pool of buffers for the replies of connections. */
export class SlabPool {
  readonly slabBytes: number;
  readonly #maxFree: number;
  readonly #free: Buffer[] = [];
  /** Buffer for a reply that is longer than a slab. One suffices if each is sent at once. */
  #long: Buffer = EMPTY;
  #isLongFree = true;
  /** The last result of `viewOf` until it is released, and its buffer. */
  #view: Buffer = EMPTY;
  #viewed: Buffer = EMPTY;

  constructor(options: { readonly slabBytes: number; readonly maxFree: number }) {
    this.slabBytes = options.slabBytes;
    this.#maxFree = options.maxFree;
  }

  take(): Buffer {
    return this.#free.pop() ?? Buffer.allocUnsafeSlow(this.slabBytes);
  }

  /** Returns a buffer of at least this size, which is larger than a slab. */
  takeLong(bytes: number): Buffer {
    if (!this.#isLongFree || bytes > MAX_LONG_BYTES) return Buffer.allocUnsafeSlow(bytes);
    if (this.#long.length < bytes) this.#long = Buffer.allocUnsafeSlow(bytes);
    this.#isLongFree = false;
    return this.#long;
  }

  /**
   * Returns a buffer to the pool. If the buffer is not from here or the pool is full, the garbage
   * collector frees it.
   */
  give(slab: Buffer): void {
    if (slab.length === this.slabBytes) {
      if (this.#free.length < this.#maxFree) this.#free.push(slab);
    } else if (slab.buffer === this.#long.buffer) {
      this.#isLongFree = true;
    }
  }

  /** Returns the first bytes of a buffer, for `release`. */
  viewOf(buffer: Buffer, bytes: number): Buffer {
    this.#viewed = buffer;
    this.#view = buffer.subarray(0, bytes);
    return this.#view;
  }

  /**
   * Returns the buffer of a view to the pool. Nearly always it is the last view, because the system
   * accepts the bytes at once. Finding the buffer of another one takes several calls into V8.
   */
  release(view: Buffer): void {
    if (view === this.#view) {
      this.give(this.#viewed);
      this.#view = EMPTY;
      this.#viewed = EMPTY;
    } else if (view.buffer.byteLength >= this.slabBytes) {
      this.give(Buffer.from(view.buffer));
    }
  }
}

/** Header of a reply: int32 length, int xid, long zxid, int err. */
const HEADER_BYTES = 20;
/** Longest frame that is sent without a copy. Memory of its own could have the size of a slab. */
const MAX_SHARED_BYTES = 1024;

/**
 * Unsent replies of one connection. Frames are written one after the other into one buffer, which
 * `take` returns as a whole. A connection without output has no buffer.
 */
export class ReplyOutput {
  readonly #pool: SlabPool;
  readonly #writer: JuteWriter;
  #frameStart = 0;
  #bodyStart = 0;
  /** Null unless the client's xids have eight bytes. */
  wideXids: WideXids | null = null;
  /** The only output, if it is a frame that other connections send too. */
  #shared: Buffer | null = null;

  constructor(pool: SlabPool) {
    this.#pool = pool;
    this.#writer = new JuteWriter({
      grow: (current, used, needed) => this.#grow(current, used, needed),
    }).reset(EMPTY);
  }

  /** Number of bytes written since the last `take`. */
  get bytes(): number {
    return this.#shared === null ? this.#writer.offset : this.#shared.length;
  }

  /**
   * Starts a reply and returns the writer for its body. `end` must follow.
   *
   *   reply = int32 length, int xid, long zxid, int err, [body]
   */
  begin(xid: number, zxid: Int64): JuteWriter {
    if (this.#shared !== null) this.#copyShared(this.#shared);
    const writer = this.#writer;
    writer.reserve(HEADER_BYTES);
    this.#frameStart = writer.offset;
    writer.writeInt(0);
    if (this.wideXids === null) writer.writeInt(xid);
    else writer.writeLong(this.wideXids.widen(xid));
    writer.writeLongParts(zxid.hi, zxid.lo);
    writer.writeInt(0);
    this.#bodyStart = writer.offset;
    return writer;
  }

  /**
   * Completes the reply; if there is an error, discards its body. Returns the number of bytes after
   * the frame's length.
   */
  end(err: number): number {
    if (err !== 0) this.#writer.offset = this.#bodyStart;
    return this.endWithBody(err);
  }

  /** Completes the reply and keeps its body, whatever `err` is. */
  endWithBody(err: number): number {
    writeInt32(this.#writer.buffer, this.#bodyStart - 4, err);
    return this.#endFrame();
  }

  /** Starts a frame without a reply header. `endPlain` must follow. */
  beginPlain(): JuteWriter {
    if (this.#shared !== null) this.#copyShared(this.#shared);
    this.#writer.reserve(4);
    this.#frameStart = this.#writer.offset;
    this.#writer.writeInt(0);
    return this.#writer;
  }

  endPlain(): number {
    return this.#endFrame();
  }

  /** Writes bytes unchanged, such as the reply to a four-letter word. */
  writeRaw(bytes: Uint8Array): void {
    if (this.#shared !== null) this.#copyShared(this.#shared);
    this.#writer.writeBytes(bytes);
  }

  /**
   * Writes a watch event that many connections send. Its bytes must never change. It needs neither
   * a copy nor a slab if it is the only output of the turn.
   */
  writeShared(frame: Buffer): void {
    if (this.wideXids !== null) this.#writeWideEvent(frame);
    else if (this.bytes === 0 && frame.length <= MAX_SHARED_BYTES) this.#shared = frame;
    else this.writeRaw(frame);
  }

  /** The xid of an event is −1, in both halves. */
  #writeWideEvent(frame: Buffer): void {
    this.#writer.writeInt(frame.length - 4 + WIDE_XID_EXTRA_BYTES);
    this.#writer.writeInt(-1);
    this.#writer.writeBytes(frame.subarray(4));
  }

  /**
   * Returns the bytes to send. The buffer belongs to the caller until it is returned with
   * `release`.
   */
  take(): Buffer {
    if (this.#shared !== null) {
      const frame = this.#shared;
      this.#shared = null;
      return frame;
    }
    const bytes = this.#pool.viewOf(this.#writer.buffer, this.#writer.offset);
    this.#writer.reset(EMPTY);
    return bytes;
  }

  /** Like `take`, for bytes that must wait long. They need no `release`. */
  takeCopy(): Buffer {
    if (this.bytes === 0) return EMPTY;
    const bytes = this.take();
    const copy = Buffer.from(bytes);
    this.release(bytes);
    return copy;
  }

  /** Returns the buffer of `take` to the pool, once the bytes are sent. */
  release(bytes: Buffer): void {
    this.#pool.release(bytes);
  }

  #copyShared(frame: Buffer): void {
    this.#shared = null;
    this.#writer.writeBytes(frame);
  }

  #endFrame(): number {
    const writer = this.#writer;
    const length = writer.offset - this.#frameStart - 4;
    writeInt32(writer.buffer, this.#frameStart, length);
    return length;
  }

  #grow(current: Buffer, used: number, needed: number): Buffer {
    if (current.length === 0 && needed <= this.#pool.slabBytes) return this.#pool.take();
    // More may follow, such as the Stat of a node.
    const grown = this.#pool.takeLong(Math.max(needed + this.#pool.slabBytes, 2 * current.length));
    current.copy(grown, 0, 0, used);
    this.#pool.give(current);
    return grown;
  }
}
