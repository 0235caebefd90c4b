import { Fifo } from '../../../lib/fifo.ts';
import type { AnsweredReads, Transport, TransportTls } from '../../ports.ts';
import type { KeptWriteIndex } from './kept-writes.ts';
import { aclIdOfQuery } from './read-grants.ts';
import {
  decodeReads,
  encodeCount,
  type Peer,
  RecordKind,
  SMALL_WINDOW_BYTES,
  WINDOW_BYTES,
} from './records.ts';
import type { ThreadLink } from './thread-link.ts';

/** Receives what a socket thread reports about a connection. */
export interface ConnectionEvents {
  /** As in TransportHandler. */
  onData(chunk: Buffer): void;
  /** The client has closed its side. */
  onEnd(): void;
  /** The connection is closed. Nothing follows. */
  onClose(): void;
  /** The thread has answered reads. */
  onReads(reads: AnsweredReads): void;
  /** Returns whether the thread may answer reads of znodes with an ACL. Absent: with none. */
  mayRead?(aclId: number): boolean;
}

type Write = {
  readonly bytes: Buffer;
  /** As in `Transport.write`; absent unless the bytes fit into one record. */
  readonly key: string | undefined;
  /** Number of bytes that the socket thread has. */
  passedBytes: number;
};

/** A write that is not done, and the number of bytes of the connection up to its end. */
type Unfinished = { readonly done: () => void; readonly endBytes: number };

/** Time for which a client may take to accept the last bytes of a closed connection. */
const LINGER_MS = 5000;

/** A connection whose socket is on a socket thread. */
export class ThreadConnection implements Transport {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly tls?: TransportTls;
  readonly windowBytes: number = WINDOW_BYTES;
  /** Null if the connection was rejected. */
  events: ConnectionEvents | null = null;
  readonly #id: number;
  readonly #link: ThreadLink;
  readonly #kept: KeptWriteIndex;
  /** Writes that the socket thread does not have as a whole. */
  readonly #waiting = new Fifo<Write>();
  readonly #unfinished = new Fifo<Unfinished>();
  /** Numbers of bytes that were written, passed to the socket thread, and reported as sent. */
  #writtenBytes = 0;
  #passedBytes = 0;
  #sentBytes = 0;
  /** Whether the writer has more, and whether the socket thread was told that anything waits. */
  #hasMore = false;
  #isBehind = false;
  #awaitsLink = false;
  /** Number of received bytes that the socket thread was not told of. */
  #takenBytes = 0;
  #isPaused = false;
  /** Whether `end` or `destroy` was called, or the connection is closed. */
  #isOver = false;
  /** Whether the id was released, and may belong to another connection. */
  #isReleased = false;
  #lingerTimer: NodeJS.Timeout | null = null;

  constructor(
    id: number,
    { remoteAddress, remotePort, tls }: Peer,
    link: ThreadLink,
    kept: KeptWriteIndex,
  ) {
    this.#kept = kept;
    this.#id = id;
    this.#link = link;
    this.remotePort = remotePort;
    this.remoteAddress = remoteAddress;
    if (tls !== undefined) this.tls = tls;
  }

  write(bytes: Buffer, done: () => void, key?: string): void {
    if (this.#isOver) {
      done();
      return;
    }
    this.#writtenBytes += bytes.length;
    if (this.#writtenBytes - this.#sentBytes <= SMALL_WINDOW_BYTES && this.#waiting.count === 0) {
      this.#link.send(this.#id, RecordKind.DATA, bytes);
      this.#passedBytes += bytes.length;
      process.nextTick(done);
      return;
    }
    const isOneRecord =
      bytes.length <= Math.min(this.#link.maxRecordBytes, WINDOW_BYTES - SMALL_WINDOW_BYTES);
    this.#waiting.push({ bytes, key: isOneRecord ? key : undefined, passedBytes: 0 });
    this.#unfinished.push({ done, endBytes: this.#writtenBytes });
    this.#passWaiting();
  }

  setBehind(isBehind: boolean): void {
    this.#hasMore = isBehind;
    this.#reportBehind();
  }

  #reportBehind(): void {
    const isBehind = this.#hasMore || this.#waiting.count > 0;
    // The session of an ending connection may be over, so its thread must answer no more reads.
    if (isBehind === this.#isBehind || this.#isOver) return;
    this.#isBehind = isBehind;
    this.#link.send(this.#id, isBehind ? RecordKind.BEHIND : RecordKind.CAUGHT_UP);
  }

  pause(): void {
    this.#isPaused = true;
    this.#control(RecordKind.PAUSE);
  }

  resume(): void {
    this.#isPaused = false;
    this.#control(RecordKind.RESUME);
    this.#reportTaken();
  }

  #reportTaken(): void {
    if (this.#takenBytes < SMALL_WINDOW_BYTES / 2 || this.#isPaused || this.#isReleased) return;
    this.#link.send(this.#id, RecordKind.TAKEN, encodeCount(this.#takenBytes));
    this.#takenBytes = 0;
  }

  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    if (this.#waiting.count === 0) {
      this.#link.send(this.#id, RecordKind.END);
      return;
    }
    this.#lingerTimer = setTimeout(() => this.#abort(), LINGER_MS);
    this.#lingerTimer.unref();
  }

  destroy(): void {
    this.#isOver = true;
    this.#abort();
  }

  /** Handles a record of the socket thread. */
  receive(kind: number, bytes: Buffer): void {
    switch (kind) {
      case RecordKind.DATA:
        this.#takenBytes += bytes.length;
        this.events?.onData(bytes);
        this.#reportTaken();
        break;
      case RecordKind.SENT:
        this.#sentBytes += bytes.readInt32LE();
        this.#passWaiting();
        break;
      case RecordKind.READS:
        this.events?.onReads(decodeReads(bytes));
        break;
      case RecordKind.MAY_READ:
        if (this.events?.mayRead?.(aclIdOfQuery(bytes)) === true) {
          this.#link.send(this.#id, RecordKind.READ_GRANTED, bytes);
        }
        break;
      case RecordKind.ENDED:
        // The replies to requests that arrived together with the end are sent at the end of this
        // turn.
        setImmediate(() => this.events?.onEnd());
        break;
      case RecordKind.CLOSED:
        this.#isOver = true;
        this.#isReleased = true;
        this.#link.send(this.#id, RecordKind.RELEASE);
        this.#discardWaiting();
        this.events?.onClose();
        break;
    }
  }

  /** Sends a record that is also possible after `end`. */
  #control(kind: number): void {
    if (!this.#isReleased) this.#link.send(this.#id, kind);
  }

  #abort(): void {
    this.#control(RecordKind.DESTROY);
    this.#discardWaiting();
  }

  /** Passes waiting writes on, as far as the window and the link permit. */
  #passWaiting(): void {
    const link = this.#link;
    for (let first = this.#waiting.first; first !== undefined; first = this.#waiting.first) {
      const { bytes, key, passedBytes: start } = first;
      const roomBytes = WINDOW_BYTES - (this.#passedBytes - this.#sentBytes);
      if (roomBytes < (key === undefined ? 1 : bytes.length)) break;
      const end = Math.min(bytes.length, start + Math.min(roomBytes, link.maxRecordBytes));
      if (!this.#tryPass(first, end)) {
        if (!this.#awaitsLink) link.afterSpace(this.#onLinkFree);
        this.#awaitsLink = true;
        break;
      }
      this.#passedBytes += end - start;
      first.passedBytes = end;
      if (end === bytes.length) this.#waiting.shift();
    }
    this.#reportBehind();
    const doneBytes = Math.min(this.#passedBytes, this.#sentBytes + SMALL_WINDOW_BYTES);
    while ((this.#unfinished.first?.endBytes ?? Infinity) <= doneBytes) {
      process.nextTick(this.#unfinished.shift()!.done);
    }
    if (this.#lingerTimer === null || this.#waiting.count > 0) return;
    clearTimeout(this.#lingerTimer);
    this.#lingerTimer = null;
    this.#link.send(this.#id, RecordKind.END);
  }

  #tryPass({ bytes, key, passedBytes }: Write, end: number): boolean {
    const link = this.#link;
    if (key === undefined) return link.trySend(this.#id, RecordKind.DATA, bytes, passedBytes, end);
    const slot = this.#kept.slotOf(key);
    if (slot !== undefined) link.send(this.#id, RecordKind.SAME_DATA, encodeCount(slot));
    else if (link.trySend(this.#id, RecordKind.KEPT_DATA, bytes, 0, end)) this.#kept.add(key);
    else return false;
    return true;
  }

  readonly #onLinkFree = (): void => {
    this.#awaitsLink = false;
    this.#passWaiting();
  };

  #discardWaiting(): void {
    if (this.#lingerTimer !== null) clearTimeout(this.#lingerTimer);
    this.#lingerTimer = null;
    this.#waiting.clear();
    for (const { done } of this.#unfinished.drain()) process.nextTick(done);
  }
}
