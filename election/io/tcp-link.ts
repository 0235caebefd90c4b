import type { Socket } from 'node:net';
import { Readable } from 'node:stream';
import { setBytes } from '../../lib/copy-bytes.ts';
import { tlsReason } from '../../security/tls/tls-reason.ts';
import type { Link, LinkEvents } from '../ports.ts';

/**
 * Idle time before TCP keep-alive probes, in ms. They close a connection whose other side has
 * vanished.
 */
const KEEP_ALIVE_DELAY_MS = 30_000;
/** Time for the other side to close the connection after this side has, in ms. */
const END_TIMEOUT_MS = 5000;
/**
 * Longest write that is copied into a buffer with others. To pass one more buffer to the operating
 * system takes about as long as to copy this many bytes.
 */
const MAX_COPIED_BYTES = 4096;
/** Sizes of these buffers. */
const MIN_BUFFER_BYTES = 1024;
const MAX_BUFFER_BYTES = 32 << 10;

/**
 * A TCP connection with another server. Data written in one turn of the event loop is sent
 * together.
 */
export class TcpLink implements Link {
  readonly #socket: Socket;
  #events: LinkEvents | null;
  #isScheduled = false;
  /** Most turns end with one buffer, which an uncorked socket sends with less work. */
  #isCorked = false;
  /** Short writes of this turn, one after the other. */
  #copies: Buffer = NOTHING;
  #copiedBytes = 0;
  /** Size of the next such buffer. */
  #bufferBytes = MIN_BUFFER_BYTES;

  constructor(socket: Socket, events: LinkEvents) {
    this.#socket = socket;
    this.#events = events;
    let reason = 'closed by the other side';
    socket.on('data', (chunk) => this.#events?.onData(chunk));
    socket.on('drain', () => this.#events?.onDrain?.());
    socket.on('error', (error) => {
      reason = tlsReason(error);
    });
    socket.on('close', () => {
      const told = this.#events;
      this.#events = null;
      told?.onClosed(reason);
    });
  }

  open(): void {
    this.#socket.setKeepAlive(true, KEEP_ALIVE_DELAY_MS);
    this.#events?.onOpen();
  }

  /**
   * Takes the input of a socket with the option `onread`, whose buffer the next read overwrites.
   * It skips the stream, except during a pause. Returns whether the socket may read on.
   */
  onRead(buffer: Buffer, length: number): boolean {
    const chunk = Buffer.allocUnsafe(length);
    buffer.copy(chunk, 0, 0, length);
    const socket = this.#socket;
    if (socket.isPaused() || socket.readableLength > 0) return socket.push(chunk);
    this.#events?.onData(chunk);
    return true;
  }

  get unsentBytes(): number {
    return this.#socket.writableLength + this.#copiedBytes;
  }

  write(bytes: Buffer, done?: () => void): void {
    if (!this.#isScheduled) {
      this.#isScheduled = true;
      setImmediate(this.#endTurn);
    }
    if (done === undefined && bytes.length <= MAX_COPIED_BYTES) {
      this.#copy(bytes);
      return;
    }
    this.#cork();
    this.#passCopies();
    if (done === undefined) {
      this.#socket.write(bytes);
      return;
    }
    this.#socket.write(bytes, () => {
      if (this.#events !== null) done();
    });
  }

  flush(): void {
    this.#passCopies();
    if (!this.#isCorked) return;
    this.#isCorked = false;
    this.#socket.uncork();
  }

  pause(): void {
    // With `onread`, the socket's own method stops reading, so that a close would go unnoticed.
    Readable.prototype.pause.call(this.#socket);
  }

  resume(): void {
    this.#socket.resume();
  }

  end(): void {
    this.#passCopies();
    this.#events = null;
    // Received data is read and discarded, because unread data would cause a reset instead of an
    // orderly close.
    this.#socket.resume();
    this.#socket.end();
    this.#socket.setTimeout(END_TIMEOUT_MS, () => this.#socket.destroy());
  }

  destroy(): void {
    this.#events = null;
    this.#copiedBytes = 0;
    this.#copies = NOTHING;
    this.#socket.destroy();
  }

  #copy(bytes: Buffer): void {
    if (bytes.length > this.#copies.length - this.#copiedBytes) {
      this.#cork();
      this.#passCopies();
      this.#copies = Buffer.allocUnsafe(Math.max(this.#bufferBytes, bytes.length));
      this.#bufferBytes = Math.min(2 * this.#bufferBytes, MAX_BUFFER_BYTES);
    }
    setBytes(this.#copies, bytes, this.#copiedBytes);
    this.#copiedBytes += bytes.length;
  }

  #cork(): void {
    if (!this.#isCorked) this.#socket.cork();
    this.#isCorked = true;
  }

  /** Passes the copies to the socket, which owns their buffer from then on. */
  #passCopies(): void {
    const bytes = this.#copiedBytes;
    if (bytes === 0) return;
    this.#socket.write(this.#copies.subarray(0, bytes));
    this.#copies = this.#copies.subarray(bytes);
    this.#copiedBytes = 0;
  }

  readonly #endTurn = (): void => {
    this.#isScheduled = false;
    this.flush();
  };
}

const NOTHING: Buffer = Buffer.alloc(0);
