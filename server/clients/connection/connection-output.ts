import type { Int64 } from 'jute-ts';
import { Fifo } from '../../../lib/fifo.ts';
import { writeInt32 } from '../../../lib/int32.ts';
import type { Transport } from '../../ports.ts';
import type { StreamedReply } from '../request/request.ts';
import { ChunkQueue } from './chunk-queue.ts';
import type { MemoryBudget } from './memory-budget.ts';
import { Block, type Chunk, type OutputPool } from './output-pool.ts';
import { ReplyBuffer } from './reply-buffer.ts';
import type { Reader } from './slow-readers.ts';

/** Longest write, and the unfinished writes from which on the transport gets no more. */
const WRITE_BYTES = 256 << 10;

/** The ReplyLimiter of the connection whose output is sent. */
export interface OutputOwner {
  readonly transport: Transport;
  /** Called when the transport has sent these bytes. */
  onSent(bytes: number): void;
  /** Called when a streamed reply of this length is written. `flush` must follow. */
  onStreamedReply(frameBytes: number): void;
  /** Called when the budget has discarded the output. The connection must be closed. */
  onDropped(unsentBytes: number): void;
}

/** The place of a reply whose body takes several turns. */
type Gap = {
  /** Number of bytes that `frames` has received before it. */
  readonly position: number;
  readonly header: Buffer;
  readonly reply: StreamedReply;
  isStarted: boolean;
};

/** Streamed replies in their order, and what is left of the last one that was written. */
type Streamed = { readonly gaps: Fifo<Gap>; readonly body: ChunkQueue; expectedBytes: number };

/**
 * Passes the replies and watch events of one connection to its transport, as fast as the client
 * reads them. What the transport cannot send yet stays here, where it is compact, can be shared,
 * and counts against the budget.
 */
export class ConnectionOutput implements Reader {
  /** Where frames are written. `onWritten` must follow each. */
  readonly frames: ReplyBuffer;
  readonly #owner: OutputOwner;
  readonly #pool: OutputPool;
  readonly #budget: MemoryBudget;
  /** The writes that the transport has not finished. */
  readonly #passed: ChunkQueue;
  /** Null until the first streamed reply. */
  #streamed: Streamed | null = null;
  /** Number of bytes of `frames` that were taken, and that may be taken. */
  #takenBytes = 0;
  #flushedBytes = 0;
  sentBytes = 0;
  /** Length of the longest frame since all output was sent. */
  #longestBytes = 0;
  /** The part of `#passed` that the transport has copied. */
  #copiedBytes = 0;
  #isPassing = false;
  /** In the last two states, further frames are discarded. */
  #state: 'open' | 'ended' | 'discarded' = 'open';

  constructor(owner: OutputOwner, pool: OutputPool, budget: MemoryBudget) {
    this.#owner = owner;
    this.#pool = pool;
    this.#budget = budget;
    this.frames = new ReplyBuffer(pool);
    this.#passed = new ChunkQueue(pool);
    budget.readers.add(this);
  }

  /** Size of the output that was written and is not sent yet, in bytes. */
  get unsentBytes(): number {
    return this.#passed.bytes + this.frames.bytes + this.#streamedBytes;
  }

  get #streamedBytes(): number {
    return this.#streamed?.body.bytes ?? 0;
  }

  get backlogBytes(): number {
    return Math.max(0, this.unsentBytes - this.#longestBytes);
  }

  /** Expected size of the streamed replies that are not written yet. */
  get expectedBytes(): number {
    return this.#streamed?.expectedBytes ?? 0;
  }

  /** Whether a reply takes further turns. All output after it waits. */
  get hasStreamedReply(): boolean {
    return this.#streamed !== null && this.#streamed.gaps.count > 0;
  }

  /** Whether the transport has not finished a write. */
  get isSending(): boolean {
    return this.#passed.bytes > 0;
  }

  onWritten(frameBytes: number): void {
    if (this.#state !== 'open') {
      this.frames.clear();
      return;
    }
    if (frameBytes > this.#longestBytes) this.#longestBytes = frameBytes;
    this.#budget.onWritten(frameBytes);
  }

  /** Reserves the place of a reply. It is written when everything before it is sent. */
  addStreamed(xid: number, zxid: Int64, reply: StreamedReply): void {
    if (this.#state !== 'open') {
      reply.cancel();
      return;
    }
    const header = this.frames.headerOf(xid, zxid);
    this.#streamed ??= { gaps: new Fifo(), body: new ChunkQueue(this.#pool), expectedBytes: 0 };
    const position = this.#takenBytes + this.frames.bytes;
    this.#streamed.gaps.push({ position, header, reply, isStarted: false });
    this.#expect(this.#streamed, reply.expectedBytes);
  }

  /** Sends what was written until now. Returns whether any of it is new. */
  flush(): boolean {
    const before = this.#flushedBytes;
    this.#flushedBytes = this.#takenBytes + this.frames.bytes;
    const isNew = this.#flushedBytes > before;
    if (isNew || this.#streamed !== null) this.#pass();
    return isNew;
  }

  /**
   * Gives the transport all that was flushed, up to a reply that is not written yet, and discards
   * the rest. That memory counts until the transport has finished with it.
   */
  end(): void {
    if (this.#state !== 'open') return;
    this.#state = 'ended';
    for (let chunk = this.#takeNext(); chunk !== null; chunk = this.#takeNext()) this.#write(chunk);
    this.#clear();
    this.#onPassed();
  }

  /** Frees all output. The transport must be destroyed. */
  discard(): void {
    this.#state = 'discarded';
    this.#passed.clear(false);
    this.#clear();
    this.#onPassed();
  }

  /** As in Reader. */
  drop(): void {
    const { unsentBytes } = this;
    this.discard();
    this.#owner.onDropped(unsentBytes);
  }

  #clear(): void {
    this.frames.clear();
    this.#flushedBytes = this.#takenBytes;
    const streamed = this.#streamed;
    if (streamed === null) return;
    this.#streamed = null;
    streamed.body.clear();
    this.#expect(streamed, -streamed.expectedBytes);
    for (const { reply } of streamed.gaps.drain()) reply.cancel();
  }

  #pass(): void {
    if (this.#isPassing || this.#state !== 'open') return;
    const sentBefore = this.sentBytes;
    this.#isPassing = true;
    while (!this.isSending || this.#mayPassMore) {
      const chunk = this.#takeNext();
      if (chunk === null) break;
      this.#write(chunk);
    }
    this.#isPassing = false;
    this.#owner.transport.setBehind?.(this.#flushedBytes > this.#takenBytes);
    this.#onPassed();
    this.#startStreamed();
    if (this.sentBytes > sentBefore) this.#owner.onSent(this.sentBytes - sentBefore);
  }

  /** Whether the transport gets another write before it has finished the earlier ones. */
  get #mayPassMore(): boolean {
    // Its copies take memory even where the output itself is shared.
    if (this.#passed.bytes >= WRITE_BYTES || this.#budget.isTight) return false;
    // Each write keeps its whole block, so short output waits for more.
    return !this.frames.isShort || this.#streamedBytes > 0;
  }

  /** Returns the next bytes that may be sent; null if there are none. */
  #takeNext(): Chunk | null {
    const streamed = this.#streamed;
    if (streamed !== null && streamed.body.bytes > 0) return streamed.body.take(WRITE_BYTES);
    const end = Math.min(this.#flushedBytes, streamed?.gaps.first?.position ?? Infinity);
    if (end === this.#takenBytes) return null;
    const chunk = this.frames.take(Math.min(end - this.#takenBytes, WRITE_BYTES));
    this.#takenBytes += chunk.end - chunk.start;
    return chunk;
  }

  #write(chunk: Chunk): void {
    this.#passed.push(chunk);
    const { block, start, end } = chunk;
    const key = block.sharedId === 0 ? undefined : `${block.sharedId} ${start} ${end}`;
    this.#owner.transport.write(block.buffer.subarray(start, end), this.#onDone, key);
  }

  readonly #onDone = (): void => {
    if (this.#state === 'discarded') return;
    const { block, start, end } = this.#passed.take(Infinity);
    this.#pool.release(block);
    this.sentBytes += end - start;
    if (this.#isPassing) return;
    if (this.#state === 'ended') {
      this.#onPassed();
      return;
    }
    this.#pass();
    this.#owner.onSent(end - start);
  };

  /** Called when `#passed` has changed. */
  #onPassed(): void {
    const copiedBytes = Math.min(this.#passed.bytes, this.#owner.transport.windowBytes ?? 0);
    if (copiedBytes !== this.#copiedBytes) this.#budget.addOutput(copiedBytes - this.#copiedBytes);
    this.#copiedBytes = copiedBytes;
    if (this.unsentBytes > 0) return;
    this.#longestBytes = 0;
    if (this.#state !== 'open') this.#budget.readers.delete(this);
  }

  /**
   * Lets the first streamed reply be written if its turn has come, so that one is held at a time.
   */
  #startStreamed(): void {
    const streamed = this.#streamed;
    const gap = streamed?.gaps.first;
    if (streamed === null || gap === undefined || gap.isStarted) return;
    if (gap.position > this.#takenBytes || this.isSending) return;
    gap.isStarted = true;
    const { header, reply } = gap;
    reply.write((err, body) => {
      const frameBytes = body.reduce((sum, { length }) => sum + length, header.length - 4);
      writeInt32(header, 0, frameBytes);
      writeInt32(header, header.length - 4, err);
      for (const buffer of [header, ...body]) {
        const block = new Block(buffer);
        this.#pool.retain(block);
        streamed.body.push({ block, start: 0, end: buffer.length });
      }
      streamed.gaps.shift();
      this.#expect(streamed, -reply.expectedBytes);
      this.#owner.onStreamedReply(frameBytes);
    });
  }

  #expect(streamed: Streamed, bytes: number): void {
    streamed.expectedBytes += bytes;
    this.#budget.expect(bytes);
  }
}
