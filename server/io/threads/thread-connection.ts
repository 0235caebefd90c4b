import { Fifo } from '../../../lib/fifo.ts';
import type { AnsweredReads, Transport, TransportTls } from '../../ports.ts';
import { decodeReads } from './answered-reads.ts';
import type { Peer } from './peer-record.ts';
import { aclIdOfQuery } from './read-grants.ts';
import { encodeCount, INPUT_WINDOW_BYTES, RecordKind, WINDOW_BYTES } from './record-kind.ts';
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
  readonly done: () => void;
  /** Number of bytes that the socket thread has. */
  passedBytes: number;
};

/** Time for which a client may take to accept the last bytes of a closed connection. */
const LINGER_MS = 5000;

/** A connection whose socket is on a socket thread. */
export class ThreadConnection implements Transport {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly tls?: TransportTls;
  /** Null if the connection was rejected. */
  events: ConnectionEvents | null = null;
  readonly #id: number;
  readonly #link: ThreadLink;
  /** Writes that the socket thread does not have as a whole. */
  readonly #waiting = new Fifo<Write>();
  /** Number of bytes that the socket thread has and has not reported as sent. */
  #passedBytes = 0;
  /** Number of received bytes that the socket thread was not told of. */
  #takenBytes = 0;
  #isPaused = false;
  /** Whether `end` or `destroy` was called, or the connection is closed. */
  #isOver = false;
  /** Whether the id was released, and may belong to another connection. */
  #isReleased = false;
  #lingerTimer: NodeJS.Timeout | null = null;

  constructor(id: number, { remoteAddress, remotePort, tls }: Peer, link: ThreadLink) {
    this.#id = id;
    this.#link = link;
    this.remotePort = remotePort;
    this.remoteAddress = remoteAddress;
    if (tls !== undefined) this.tls = tls;
  }

  write(bytes: Buffer, done: () => void): void {
    if (this.#isOver) {
      done();
      return;
    }
    if (this.#waiting.count === 0 && this.#passedBytes + bytes.length <= WINDOW_BYTES) {
      this.#link.send(this.#id, RecordKind.DATA, bytes);
      this.#passedBytes += bytes.length;
      process.nextTick(done);
      return;
    }
    if (this.#waiting.count === 0) this.#link.send(this.#id, RecordKind.BEHIND);
    this.#waiting.push({ bytes, done, passedBytes: 0 });
    this.#passWaiting();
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
    if (this.#takenBytes < INPUT_WINDOW_BYTES / 2 || this.#isPaused || this.#isReleased) return;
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
        this.#passedBytes -= bytes.readInt32LE();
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

  /** Passes waiting writes on as far as the window permits. */
  #passWaiting(): void {
    for (;;) {
      const first = this.#waiting.first;
      if (first === undefined) break;
      const { bytes, done, passedBytes: start } = first;
      const end = Math.min(bytes.length, start + WINDOW_BYTES - this.#passedBytes);
      if (end <= start) return;
      this.#link.send(this.#id, RecordKind.DATA, bytes, start, end);
      this.#passedBytes += end - start;
      first.passedBytes = end;
      if (end < bytes.length) return;
      this.#waiting.shift();
      // The session of an ending connection may be over, so its thread must answer no more reads.
      const isCaughtUp = this.#waiting.count === 0 && !this.#isOver;
      if (isCaughtUp) this.#link.send(this.#id, RecordKind.CAUGHT_UP);
      process.nextTick(done);
    }
    if (this.#lingerTimer === null) return;
    clearTimeout(this.#lingerTimer);
    this.#lingerTimer = null;
    this.#link.send(this.#id, RecordKind.END);
  }

  #discardWaiting(): void {
    if (this.#lingerTimer !== null) clearTimeout(this.#lingerTimer);
    this.#lingerTimer = null;
    for (const { done } of this.#waiting.drain()) process.nextTick(done);
  }
}
