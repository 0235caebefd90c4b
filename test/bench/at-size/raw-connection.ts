import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { JuteWriter } from 'jute-ts';
import { FrameReader, MAX_FRAME_BYTES } from '../../../protocol/framing.ts';
import { writeConnectRequest } from '../../../protocol/generated/proto.ts';
import { Xid } from '../../../protocol/watch-event.ts';

const SESSION_TIMEOUT_MS = 30_000;
const REPLY_ERR_OFFSET = 12;
const LONG_ZERO = { hi: 0, lo: 0 };

/**
 * Called with the error code of a reply. Replies come in the order of the requests; watch events
 * are ignored.
 */
export type OnReply = (err: number) => void;

/**
 * A session on a connection of its own, as thin as can be, so that a bench measures the server and
 * not its client.
 */
export class RawConnection {
  readonly #socket: Socket;
  readonly #frames: FrameReader = new FrameReader(MAX_FRAME_BYTES);
  readonly #waiting: OnReply[] = [];
  #next = 0;
  #hasSession = false;
  #onSession: (error: Error | null) => void = () => {};
  #onClosed: (error: Error) => void = () => {};
  /** Rejects when the server goes away; never resolves. */
  readonly closed: Promise<never>;

  private constructor(socket: Socket) {
    this.#socket = socket;
    this.closed = new Promise((_, reject) => {
      this.#onClosed = reject;
    });
    this.closed.catch(() => {});
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('error', (error) => this.#onEnd(error));
    socket.on('close', () => this.#onEnd(new Error('the server closed the connection')));
  }

  /** Connects and makes a session. Rejects if that does not come to anything within `timeoutMs`. */
  static open(port: number, timeoutMs = 30_000, localAddress?: string): Promise<RawConnection> {
    const socket = connect({ host: '127.0.0.1', port, localAddress, noDelay: true });
    return RawConnection.over(socket, timeoutMs);
  }

  /** Makes a session on a new socket, such as one with TLS. */
  static async over(socket: Socket, timeoutMs = 30_000): Promise<RawConnection> {
    const connection = new RawConnection(socket);
    const timer = setTimeout(() => socket.destroy(new Error('no answer')), timeoutMs);
    try {
      const session = new Promise<void>((resolve, reject) => {
        connection.#onSession = (error) => (error === null ? resolve() : reject(error));
      });
      socket.write(connectFrame());
      await session;
      return connection;
    } finally {
      clearTimeout(timer);
    }
  }

  /** Requests without an answer. */
  get outstanding(): number {
    return this.#waiting.length - this.#next;
  }

  send(frame: Buffer, onReply: OnReply): void {
    this.#waiting.push(onReply);
    this.#socket.write(frame);
  }

  /**
   * Sends a request and resolves with the error code of its reply. Rejects when the server goes
   * away.
   */
  request(frame: Buffer): Promise<number> {
    return Promise.race([new Promise<number>((resolve) => this.send(frame, resolve)), this.closed]);
  }

  /** Writes of one turn leave together between these two. */
  cork(): void {
    this.#socket.cork();
  }

  uncork(): void {
    this.#socket.uncork();
  }

  /** Leaves the session to the server. */
  async close(): Promise<void> {
    if (this.#socket.destroyed) return;
    const closed = once(this.#socket, 'close');
    this.#socket.destroy();
    await closed;
  }

  #onData(chunk: Buffer): void {
    const frames = this.#frames;
    frames.push(chunk);
    while (frames.next() === 'frame') {
      if (!this.#hasSession) {
        this.#hasSession = true;
        this.#onSession(null);
      } else if (frames.buffer.readInt32BE(frames.start) !== Xid.NOTIFICATION) {
        this.#takeWaiting()(frames.buffer.readInt32BE(frames.start + REPLY_ERR_OFFSET));
      }
    }
  }

  #takeWaiting(): OnReply {
    const onReply = this.#waiting[this.#next++];
    if (onReply === undefined) throw new Error('a reply without a request');
    if (this.#next > 1024 && this.#next * 2 > this.#waiting.length) {
      this.#waiting.splice(0, this.#next);
      this.#next = 0;
    }
    return onReply;
  }

  #onEnd(error: Error): void {
    this.#onSession(error);
    this.#onClosed(error);
  }
}

function connectFrame(): Buffer {
  const writer = new JuteWriter().reset(Buffer.alloc(64), 4);
  writeConnectRequest(writer, {
    protocolVersion: 0,
    lastZxidSeen: LONG_ZERO,
    timeOut: SESSION_TIMEOUT_MS,
    sessionId: LONG_ZERO,
    passwd: Buffer.alloc(16),
    readOnly: false,
  });
  writer.buffer.writeInt32BE(writer.offset - 4, 0);
  return writer.buffer.subarray(0, writer.offset);
}
