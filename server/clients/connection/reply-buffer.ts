import assert from 'node:assert';
import { type Int64, JuteWriter } from 'jute-ts';
import { unpooledCopy } from '../../../lib/copy-bytes.ts';
import { writeInt32 } from '../../../lib/int32.ts';
import { ChunkQueue } from './chunk-queue.ts';
import type { EventFrame } from './event-encoder.ts';
import { Block, type Chunk, type OutputPool, SLAB_BYTES } from './output-pool.ts';
import { WIDE_XID_EXTRA_BYTES, type WideXids } from './wide-xids.ts';

const EMPTY: Buffer = Buffer.alloc(0);
/** Header of a reply: int32 length, int xid, long zxid, int err. */
const HEADER_BYTES = 20;
/** Length from which on a block gets no further frames. */
export const LONG_OUTPUT_BYTES: number = 64 << 10;

/**
 * The frames of one connection that its transport does not have yet. Short ones are written one
 * after the other into a block. Long replies and runs of watch events share their bytes with other
 * connections. A connection without output has no block.
 */
export class ReplyBuffer {
  readonly #pool: OutputPool;
  /** Output before that of `#writer` or `#run`. At most one of those two has any. */
  readonly #sealed: ChunkQueue;
  readonly #writer: JuteWriter;
  /** The memory of `#writer`; null if it has none. */
  #block: Block | null = null;
  /** Consecutive events in the memory of the EventEncoder, and the sequence of the last one. */
  #run: Chunk | null = null;
  #sequence = 0;
  #frameStart = 0;
  #bodyStart = 0;
  /** What `shareBody` has found for the current reply, or else the key under which to offer it. */
  #body: Chunk | string | null = null;
  /** Null unless the client's xids have eight bytes. */
  wideXids: WideXids | null = null;

  constructor(pool: OutputPool) {
    this.#pool = pool;
    this.#sealed = new ChunkQueue(pool);
    this.#writer = new JuteWriter({
      grow: (current, used, needed) => this.#grow(current, used, needed),
    }).reset(EMPTY);
  }

  /** Number of bytes that were written and not taken. */
  get bytes(): number {
    const run = this.#run;
    return this.#sealed.bytes + (run === null ? this.#writer.offset : run.end - run.start);
  }

  /** Whether all output is in one block, to which more can be added. */
  get isShort(): boolean {
    return this.#sealed.bytes === 0 && this.bytes < SLAB_BYTES;
  }

  /**
   * Starts a reply and returns the writer for its body. `end` must follow.
   *
   *   reply = int32 length, int xid, long zxid, int err, [body]
   */
  begin(xid: number, zxid: Int64): JuteWriter {
    const writer = this.#beginFrame(HEADER_BYTES);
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
    assert(err === 0 || this.#body === null, 'a shared body belongs to a successful reply');
    if (err !== 0) this.#writer.offset = this.#bodyStart;
    return this.endWithBody(err);
  }

  /** Completes the reply and keeps its body, whatever `err` is. */
  endWithBody(err: number): number {
    writeInt32(this.#writer.buffer, this.#bodyStart - 4, err);
    const body = this.#body;
    if (body === null) return this.endPlain();
    this.#body = null;
    return typeof body === 'string' ? this.#endOffered(body) : this.#endShared(body);
  }

  /**
   * Lets the current reply, which must succeed, share its body with all that have this key. Returns
   * false if it is the first of them, so that the caller must write the body.
   */
  shareBody(key: string): boolean {
    this.#body = this.#pool.find(key) ?? key;
    return this.#body !== key;
  }

  /** Returns the header of a reply that is sent by other means. */
  headerOf(xid: number, zxid: Int64): Buffer {
    const writer = this.begin(xid, zxid);
    const header = Buffer.from(writer.buffer.subarray(this.#frameStart, writer.offset));
    writer.offset = this.#frameStart;
    this.#seal();
    return header;
  }

  /** Starts a frame without a reply header. `endPlain` must follow. */
  beginPlain(): JuteWriter {
    return this.#beginFrame(4);
  }

  endPlain(): number {
    const writer = this.#writer;
    const length = writer.offset - this.#frameStart - 4;
    writeInt32(writer.buffer, this.#frameStart, length);
    return length;
  }

  /** Writes bytes unchanged, such as the reply to a four-letter word. */
  writeRaw(bytes: Uint8Array): void {
    this.#prepare(bytes.length).writeBytes(bytes);
  }

  /** Writes a watch event. It needs no copy while the connection gets every event. */
  writeEvent(frame: EventFrame): void {
    const { block, start, end, sequence } = frame;
    const run = this.#run;
    if (this.wideXids !== null) {
      // The xid of an event is −1, in both halves.
      const writer = this.#prepare(end - start + WIDE_XID_EXTRA_BYTES);
      writer.writeInt(end - start - 4 + WIDE_XID_EXTRA_BYTES);
      writer.writeInt(-1);
      writer.writeBytes(block.buffer.subarray(start + 4, end));
      return;
    }
    const continuesRun = run !== null && sequence === this.#sequence + 1;
    this.#sequence = sequence;
    if (continuesRun && run.block === block) {
      run.end = end;
      return;
    }
    const { offset, buffer } = this.#writer;
    const fits = offset > 0 && offset + end - start <= Math.max(buffer.length, SLAB_BYTES);
    if (run === null ? fits : !continuesRun) {
      this.writeRaw(block.buffer.subarray(start, end));
      return;
    }
    this.#seal();
    this.#pool.retain(block);
    this.#run = { block, start, end };
  }

  /** Removes the first bytes, at most `maxBytes`. The caller must release their block. */
  take(maxBytes: number): Chunk {
    if (this.#sealed.bytes === 0) this.#seal();
    return this.#sealed.take(maxBytes);
  }

  /** Discards all output. */
  clear(): void {
    this.#seal();
    this.#sealed.clear();
  }

  #beginFrame(bytes: number): JuteWriter {
    const writer = this.#prepare(bytes);
    writer.reserve(bytes);
    this.#frameStart = writer.offset;
    writer.writeInt(0);
    return writer;
  }

  /** Returns the writer, for about `bytes` more. */
  #prepare(bytes: number): JuteWriter {
    const writer = this.#writer;
    const run = this.#run;
    if (run !== null && 2 * (run.end - run.start) < SLAB_BYTES) {
      // A few events are copied, so that they need neither a block nor a write of their own.
      this.#run = null;
      writer.writeBytes(run.block.buffer.subarray(run.start, run.end));
      this.#pool.release(run.block);
    } else if (run !== null || writer.offset + bytes > LONG_OUTPUT_BYTES) {
      this.#seal();
    }
    return writer;
  }

  /** Lets the next frame begin in another block. */
  #seal(): void {
    const block = this.#block;
    if (block !== null) {
      const end = this.#writer.offset;
      if (end > 0) this.#sealed.push({ block, start: 0, end });
      else this.#pool.release(block);
      this.#block = null;
      this.#writer.reset(EMPTY);
    } else if (this.#run !== null) {
      this.#sealed.push(this.#run);
      this.#run = null;
    }
  }

  #endOffered(key: string): number {
    const length = this.endPlain();
    const block = this.#block!;
    assert(block.buffer.length > SLAB_BYTES, 'only long bodies are shared');
    this.#pool.offer(key, { block, start: this.#bodyStart, end: this.#writer.offset });
    this.#seal();
    return length;
  }

  #endShared(body: Chunk): number {
    const writer = this.#writer;
    const length = this.endPlain() + body.end - body.start;
    writeInt32(writer.buffer, this.#frameStart, length);
    // Each client of a herd would otherwise keep a slab for its header.
    const head = new Block(unpooledCopy(writer.buffer.subarray(0, writer.offset)));
    writer.offset = 0;
    this.#seal();
    this.#pool.retain(head);
    this.#sealed.push({ block: head, start: 0, end: head.buffer.length });
    this.#sealed.push(body);
    return length;
  }

  #grow(current: Buffer, used: number, needed: number): Buffer {
    const before = this.#block;
    // More may follow, such as the Stat of a node.
    const bytes = needed <= SLAB_BYTES ? needed : Math.max(needed, 2 * used) + SLAB_BYTES;
    this.#block = this.#pool.take(bytes);
    if (before === null) return this.#block.buffer;
    current.copy(this.#block.buffer, 0, 0, used);
    this.#pool.release(before);
    return this.#block.buffer;
  }
}
