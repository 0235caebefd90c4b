import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { readInt32 } from '../../../lib/int32.ts';
import { certificateOf } from '../../../security/tls/io/tls-acceptor.ts';
import { toHostAddress } from '../../clients/connection/remote-address.ts';
import type { Transport, TransportTls } from '../../ports.ts';
import { separateTlsRecords } from '../tuning/tls-records.ts';
import type { SocketCloser } from './socket-closer.ts';

const LENGTH_BYTES = 4;

const NOTHING: Buffer = Buffer.alloc(0);
/** Time for which a client may take to accept the last bytes of a closed connection. */
const LINGER_MS = 5000;
/** Unsent bytes that are no backlog with TLS, whose writes complete at the end of the turn. */
const TLS_PENDING_BYTES = 16 * 1024;
/**
 * Longest write with TLS. Node.js encrypts a write as a whole, and the socket keeps a buffer of
 * that size for as long as it is open.
 */
const TLS_WRITE_BYTES = 32_000;

/**
 * A client's socket. Calls that can no longer have an effect are not passed to it, because Node.js
 * creates an error with a stack trace for each.
 */
export class TcpTransport implements Transport {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly tls?: TransportTls;
  readonly windowBytes: number = 0;
  readonly #socket: Socket;
  readonly #closer: SocketCloser;
  /** Null without TLS. */
  readonly #lastFrame: LastFrame | null = null;
  #lingerTimer: NodeJS.Timeout | null = null;
  /** Whether the server has closed its side. Further input is discarded. */
  isEnding = false;

  constructor(socket: Socket, closer: SocketCloser) {
    this.#socket = socket;
    this.#closer = closer;
    this.remoteAddress = toHostAddress(socket.remoteAddress ?? '');
    this.remotePort = socket.remotePort ?? 0;
    if (!(socket instanceof TLSSocket)) return;
    this.tls = { certificate: certificateOf(socket) };
    this.windowBytes = TLS_WRITE_BYTES;
    this.#lastFrame = new LastFrame();
    separateTlsRecords(socket);
  }

  /**
   * Whether bytes wait for the client to read earlier ones. Without TLS, false means that the
   * system has accepted all bytes that were written.
   */
  get isBacklogged(): boolean {
    return this.#socket.writableLength > (this.tls === undefined ? 0 : TLS_PENDING_BYTES);
  }

  write(bytes: Buffer, done: () => void): void {
    if (this.#socket.destroyed || this.isEnding) {
      done();
      return;
    }
    const socket = this.#socket;
    if (this.#lastFrame !== null) {
      // The last frame has a record of its own, so that the socket is readable until kazoo has read
      // the frames before it; see `separateTlsRecords`.
      const start = this.#lastFrame.startIn(bytes);
      if (start > 0) this.#writeTls(bytes.subarray(0, start));
      this.#writeTls(bytes.subarray(start), done);
      return;
    }
    socket.write(bytes);
    // Nearly always, the system takes the bytes at once. A callback would then take Node.js longer
    // than the write itself.
    if (socket.writableLength === 0) done();
    else socket.write(NOTHING, done);
  }

  #writeTls(bytes: Buffer, done?: () => void): void {
    let at = 0;
    for (; bytes.length - at > TLS_WRITE_BYTES; at += TLS_WRITE_BYTES) {
      this.#socket.write(bytes.subarray(at, at + TLS_WRITE_BYTES));
    }
    this.#socket.write(bytes.subarray(at), done);
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  end(mayReceive: boolean = true): void {
    const socket = this.#socket;
    if (this.isEnding || socket.destroyed) return;
    this.isEnding = true;
    // The system has all bytes, and the client has left or is about to. With TLS, it must also
    // learn that nothing is missing.
    const isDone = (socket.readableEnded || !mayReceive) && socket.writableLength === 0;
    if (isDone && this.tls === undefined) {
      this.#closer.close(socket);
      return;
    }
    // Further input is read and discarded, because Node.js closes the socket only after it has
    // received the client's FIN. A client that neither reads its bytes nor closes its side is
    // disconnected.
    socket.resume();
    this.#closer.add(() => {
      if (socket.destroyed) return;
      socket.end();
      this.#lingerTimer = setTimeout(() => this.#closer.close(socket), LINGER_MS).unref();
    });
  }

  destroy(): void {
    if (!this.#socket.destroyed) this.#closer.reset(this.#socket);
  }

  /** Called when the socket is closed. */
  onClose(): void {
    if (this.#lingerTimer !== null) clearTimeout(this.#lingerTimer);
  }
}

/**
 * Finds the last frame in each part of the output to a client. Frames can be split between parts.
 * Text, such as a reply to a four-letter word, counts as one frame: its first letters are a length
 * of more than 512 MiB.
 */
export class LastFrame {
  /** Number of known bytes of the current frame's length. */
  #lengthBytes = 0;
  #length = 0;
  /** Number of bytes of the current frame that follow, once its length is known. */
  #left = 0;

  /** Returns where the last frame begins in `bytes`; 0 if it has begun before. */
  startIn(bytes: Uint8Array): number {
    let start = 0;
    let at = 0;
    while (at < bytes.length) {
      if (this.#left > 0) {
        const taken = Math.min(this.#left, bytes.length - at);
        this.#left -= taken;
        at += taken;
        continue;
      }
      if (this.#lengthBytes === 0) start = at;
      at = this.#addLength(bytes, at);
    }
    return start;
  }

  /** Adds one byte of the length, or all at once, and returns the offset after it. */
  #addLength(bytes: Uint8Array, at: number): number {
    let next = at + 1;
    if (this.#lengthBytes === 0 && at + LENGTH_BYTES <= bytes.length) {
      this.#length = readInt32(bytes, at);
      this.#lengthBytes = LENGTH_BYTES;
      next = at + LENGTH_BYTES;
    } else {
      this.#length = (this.#length << 8) | bytes[at]!;
      this.#lengthBytes += 1;
    }
    if (this.#lengthBytes === LENGTH_BYTES) {
      this.#left = this.#length >>> 0;
      this.#lengthBytes = 0;
    }
    return next;
  }
}
