import { copyLong, LONG_COPY_BYTES } from '../../../lib/copy-bytes.ts';
import { Fifo } from '../../../lib/fifo.ts';
import { overwrite } from '../../../lib/reused-buffers.ts';
import { TurnBudget } from '../../turn-budgets.ts';
import type { ByteRing } from './byte-ring.ts';

export type ThreadLinkParts = {
  /** The ring of which this thread is the consumer. */
  readonly inbound: ByteRing;
  /** The ring of which this thread is the producer. */
  readonly outbound: ByteRing;
  /** Lets the other thread call `onWake`. */
  readonly wake: () => void;
  /**
   * Calls `run` after the events that this thread handles together. The other thread is woken then,
   * so that it finds all their records.
   */
  readonly afterBatch: (run: () => void) => void;
  /** Calls `run` in the next pass of the event loop. */
  readonly afterTurn: (run: () => void) => void;
  /** Receives the records in order. `bytes` belong to the receiver, unless there is a `buffer`. */
  readonly onRecord: (id: number, kind: number, bytes: Buffer) => void;
  /** Memory for the records that are received. It is overwritten after each `onRecord`. */
  readonly buffer?: Buffer;
  /** Called when `isCongested` has become false. */
  readonly onSpace: () => void;
};

/** A record that did not fit into the ring. */
type Waiting = { readonly id: number; readonly kind: number; readonly bytes: Buffer };

const EMPTY: Buffer = Buffer.alloc(0);

/**
 * One thread's end of a connection to another thread. Records arrive in the order in which they
 * were sent.
 *
 * A thread that has received records looks for more in the next pass of its event loop. Only when
 * there are none must the sender wake it, which costs both threads several microseconds.
 */
export class ThreadLink {
  readonly #parts: ThreadLinkParts;
  readonly #waiting = new Fifo<Waiting>();
  /** Callers of `afterSpace`. */
  readonly #senders = new Fifo<() => void>();
  /** Whether one of them is being called, and the ring has had space for it until now. */
  #isSendersTurn = false;
  #willReceive = false;

  constructor(parts: ThreadLinkParts) {
    this.#parts = parts;
  }

  /** Whether records wait because the other thread is slower. The sender should pause. */
  get isCongested(): boolean {
    return this.#waiting.count > 0;
  }

  /** Length above which `send` divides its bytes. */
  get maxRecordBytes(): number {
    return this.#parts.outbound.maxRecordBytes;
  }

  /** Sends `bytes[start, end)`, which is copied; as several records if it is long. */
  send(
    id: number,
    kind: number,
    bytes: Buffer = EMPTY,
    start = 0,
    end: number = bytes.length,
  ): void {
    const { outbound, wake, afterBatch } = this.#parts;
    const { maxRecordBytes } = outbound;
    const wasCongested = this.isCongested;
    let from = start;
    do {
      const to = Math.min(end, from + maxRecordBytes);
      if (this.isCongested || !outbound.push(id, kind, bytes, from, to)) {
        this.#waiting.push({ id, kind, bytes: Buffer.from(bytes.subarray(from, to)) });
      }
      from = to;
    } while (from < end);
    if (this.isCongested && !wasCongested) this.#sendWaiting();
    if (outbound.takeSleep()) afterBatch(wake);
  }

  /**
   * Like `send`, for at most `maxRecordBytes`. Returns false instead of keeping a copy if the ring
   * is full, or others wait for it. `afterSpace` must follow then.
   */
  trySend(id: number, kind: number, bytes: Buffer, start: number, end: number): boolean {
    if (this.isCongested || (this.#senders.count > 0 && !this.#isSendersTurn)) return false;
    const { outbound, wake, afterBatch } = this.#parts;
    const isSent = this.#push(id, kind, bytes, start, end);
    if (!isSent) this.#isSendersTurn = false;
    if (outbound.takeSleep()) afterBatch(wake);
    return isSent;
  }

  /** Calls `send` when `trySend` may succeed, after the senders that have waited for longer. */
  afterSpace(send: () => void): void {
    this.#senders.push(send);
  }

  /** Lets the other thread receive what was sent, although this thread's turn does not end. */
  flush(): void {
    if (this.isCongested && this.#sendWaiting()) this.#parts.onSpace();
    this.#parts.wake();
  }

  /** A number that changes when either thread has received a record. */
  get position(): number {
    return this.#parts.inbound.consumedPosition + this.#parts.outbound.consumedPosition;
  }

  /** Whether all records that the other thread has sent were received. */
  get isCaughtUp(): boolean {
    return this.#parts.inbound.isEmpty;
  }

  /** Receives everything that the other thread has sent. Must not be called by `onRecord`. */
  catchUp(): void {
    const { inbound, wake } = this.#parts;
    while (inbound.next()) this.#receiveRecord();
    if (inbound.takeAwaitSpace()) wake();
  }

  /** Called when the other thread has sent records, or has made space for some. */
  onWake(): void {
    if (!this.#willReceive) this.#receive();
  }

  #receive(): void {
    const { inbound, onSpace, wake } = this.#parts;
    this.#willReceive = false;
    let bytes = 0;
    let count = 0;
    while (bytes < TurnBudget.RING_BYTES && inbound.next()) {
      count += 1;
      bytes += Math.min(inbound.end - inbound.start, MAX_COUNTED_BYTES) + RECORD_COST_BYTES;
      this.#receiveRecord();
    }
    if (inbound.takeAwaitSpace()) wake();
    if (this.isCongested && this.#sendWaiting()) onSpace();
    if (this.#senders.count > 0) this.#callSenders();
    if (count > 0 || !inbound.sleep()) {
      this.#willReceive = true;
      this.#parts.afterTurn(() => this.#receive());
    }
  }

  #callSenders(): void {
    this.#isSendersTurn = true;
    while (this.#isSendersTurn && !this.isCongested && this.#senders.count > 0) {
      this.#senders.shift()?.();
    }
    this.#isSendersTurn = false;
  }

  /** Passes the current record on. */
  #receiveRecord(): void {
    const { inbound, onRecord, buffer } = this.#parts;
    const { id, kind, start, end } = inbound;
    const length = end - start;
    if (length === 0) {
      onRecord(id, kind, EMPTY);
      return;
    }
    const content = buffer?.subarray(0, length) ?? Buffer.allocUnsafe(length);
    if (length < LONG_COPY_BYTES) inbound.bytes.copy(content, 0, start, end);
    else copyLong(inbound.bytes.subarray(start, end), content, 0);
    onRecord(id, kind, content);
    if (buffer !== undefined) overwrite(buffer, length);
  }

  /** Moves waiting records into the ring. Returns whether none is left. */
  #sendWaiting(): boolean {
    const { outbound, wake, afterBatch } = this.#parts;
    for (;;) {
      const first = this.#waiting.first;
      if (first === undefined) break;
      const { id, kind, bytes } = first;
      if (!this.#push(id, kind, bytes, 0, bytes.length)) break;
      this.#waiting.shift();
    }
    if (outbound.takeSleep()) afterBatch(wake);
    return !this.isCongested;
  }

  /** Returns false if the ring is full. The other thread then wakes this one when it has space. */
  #push(id: number, kind: number, bytes: Buffer, start: number, end: number): boolean {
    const { outbound } = this.#parts;
    if (outbound.push(id, kind, bytes, start, end)) return true;
    // Space that was made before this call is found now, later space by a wake-up.
    outbound.awaitSpace();
    return outbound.push(id, kind, bytes, start, end);
  }
}

/** Processing a short record costs as much as that of these bytes. */
const RECORD_COST_BYTES = 64;
/**
 * Bytes of a record that count for the budget of a turn. The receiver limits the time for longer
 * input itself, and the records behind it should not wait for that.
 */
const MAX_COUNTED_BYTES = TurnBudget.SHORT_INPUT_BYTES;
