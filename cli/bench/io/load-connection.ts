import type { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import { nodePorts } from '../../../client/io/node-ports.ts';
import type { Sockets } from '../../../client/io/sockets.ts';
import { auth } from '../../../client/operations.ts';
import type { ConnectionEvents, Dialer } from '../../../client/ports.ts';
import { setFrameXid } from '../../../client/request.ts';
import { SaslDialer } from '../../../client/session/sasl-dialer.ts';
import {
  encodeCloseSession,
  encodeConnectRequest,
  encodePing,
} from '../../../client/session/session-frames.ts';
import { INT64_ZERO } from '../../../protocol/int64.ts';
import { Xid } from '../../../protocol/watch-event.ts';
import type { SaslAttempt } from '../../../security/sasl/mechanism.ts';
import { CommandError } from '../../command/exit.ts';
import type { Identity } from '../../connect/login/login.ts';
import { ReplyScanner } from '../reply-scanner.ts';

/** Receives what happens on an open connection. */
export type LoadHandler = {
  /** Called for each frame, whose first 20 bytes are in `head` from `at` on, during the call. */
  onFrame(head: Buffer, at: number, nowMs: number): void;
  /** Called after all frames that arrived together: the time to send the next requests. */
  afterFrames(nowMs: number): void;
  /** Called if the server closes the connection. */
  onLost(reason: string): void;
};

export type LoadAddress = {
  readonly host: string;
  readonly port: number;
  readonly sockets: Sockets;
  /** Arguments of `addAuth` for each session. */
  readonly identity?: Identity | null;
  /** Prepares the SASL exchange of a connection. */
  readonly beginSasl?: (() => Promise<SaslAttempt>) | null;
};

/** Session timeout that is requested, in ms; the server grants one within its limits. */
const SESSION_TIMEOUT_MS = 30_000;
/** Time for a server to accept a session, or to close it. */
const REPLY_TIMEOUT_MS = 10_000;
const TIMEOUT_AT = 4;
const CONNECT = encodeConnectRequest({
  protocolVersion: 0,
  lastZxidSeen: INT64_ZERO,
  timeOut: SESSION_TIMEOUT_MS,
  sessionId: INT64_ZERO,
  passwd: Buffer.alloc(16),
  readOnly: false,
});
const PING = encodePing();
const CLOSE = encodeCloseSession(0x7fff_ffff);

/** The server has closed a connection before it opened a session: it accepts no more of them. */
export class SessionRefusedError extends Error {
  override readonly name: string = 'SessionRefusedError';
}

/**
 * A session that is cheap to use: received bytes stay in a single buffer, and requests are sent as
 * they are.
 */
export class LoadConnection {
  readonly #socket: Socket;
  readonly #scanner: ReplyScanner;
  readonly #whenClosed: Promise<void>;
  #handler: LoadHandler | null = null;
  /** Receives the data during a SASL exchange. */
  #exchange: ConnectionEvents | null = null;
  #nowMs = 0;
  #timeoutMs = 0;
  #onOpen: () => void = () => {};
  #lostReason = 'the server closed a connection';

  private constructor(address: LoadAddress, bufferBytes: number) {
    this.#scanner = new ReplyScanner((head, at) => {
      if (this.#handler !== null) this.#handler.onFrame(head, at, this.#nowMs);
      else if (this.#timeoutMs === 0) {
        this.#timeoutMs = head.readInt32BE(at + TIMEOUT_AT);
        if (address.identity) this.#socket.write(authFrame(address.identity));
        else this.#onOpen();
      } else if (head.readInt32BE(at) === Xid.AUTH) this.#onOpen();
    });
    this.#socket = address.sockets.open(address, {
      buffer: Buffer.allocUnsafeSlow(bufferBytes),
      callback: (byteCount, buffer) => this.#onData(buffer as Buffer, byteCount),
    });
    this.#socket.on('error', (error) => {
      this.#lostReason = `a connection to the server was lost: ${error.message}`;
    });
    this.#whenClosed = new Promise((resolve) => {
      this.#socket.once('close', () => {
        this.#handler?.onLost(this.#lostReason);
        resolve();
      });
    });
    this.#socket.write(CONNECT);
  }

  /**
   * Opens a session.
   *
   * @param bufferBytes most bytes that are read at once
   * @throws SessionRefusedError; Error if the server cannot be reached
   */
  static async open(address: LoadAddress, bufferBytes: number): Promise<LoadConnection> {
    const attempt = await address.beginSasl?.();
    const connection = new LoadConnection(address, bufferBytes);
    if (attempt !== undefined) connection.#authenticate(address, attempt);
    const socket = connection.#socket;
    socket.setTimeout(REPLY_TIMEOUT_MS, () => {
      socket.destroy(new CommandError(`no session within ${REPLY_TIMEOUT_MS / 1000} s`));
    });
    await new Promise<void>((resolve, reject) => {
      connection.#onOpen = resolve;
      void connection.#whenClosed.then(() => {
        const isRefused = socket.errored === null || isReset(socket.errored);
        reject(isRefused ? new SessionRefusedError() : socket.errored);
      });
    });
    socket.setTimeout(0);
    return connection;
  }

  /** Granted session timeout in ms. */
  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  /** Delivers everything that happens from now on; also the loss of the connection before. */
  attach(handler: LoadHandler): void {
    this.#handler = handler;
    if (this.#socket.closed) handler.onLost(this.#lostReason);
  }

  /** Sends whole requests, whose memory must not change any more. */
  send(bytes: Buffer): void {
    this.#socket.write(bytes);
  }

  ping(): void {
    this.#socket.write(PING);
  }

  /** Closes the session, and resolves when the server has closed the connection. Never rejects. */
  async close(): Promise<void> {
    this.#handler = null;
    this.#socket.setTimeout(REPLY_TIMEOUT_MS, () => this.#socket.destroy());
    this.#socket.write(CLOSE);
    await this.#whenClosed;
  }

  /** Lets the client's SASL exchange use the socket until it passes on the handshake's reply. */
  #authenticate(address: LoadAddress, attempt: SaslAttempt): void {
    const socket = this.#socket;
    const dialer: Dialer = {
      dial: (_endpoint, events) => {
        this.#exchange = events;
        return { send: (bytes) => void socket.write(bytes), close: () => void socket.destroy() };
      },
    };
    const options = { login: { begin: () => attempt }, countHosts: () => 1, ticketTimeoutMs: 0 };
    const fail = (reason: string): void => void socket.destroy(new CommandError(reason));
    new SaslDialer(options, { ...nodePorts(), dialer }).dial(address, {
      onOpen: () => {},
      onData: (chunk) => {
        this.#exchange = null;
        this.#onData(chunk, chunk.length);
      },
      onRejected: fail,
      onClosed: fail,
    });
  }

  #onData(buffer: Buffer, byteCount: number): boolean {
    if (this.#exchange !== null) {
      this.#exchange.onData(Buffer.from(buffer.subarray(0, byteCount)));
      return true;
    }
    this.#nowMs = performance.now();
    if (this.#scanner.scan(buffer, byteCount)) this.#handler?.afterFrames(this.#nowMs);
    else this.#socket.destroy(new CommandError('the replies are not those of a ZooKeeper server'));
    return true;
  }
}

function authFrame({ scheme, id }: Identity): Buffer {
  const { frame } = auth(scheme, Buffer.from(id));
  setFrameXid(frame, Xid.AUTH);
  return frame;
}

/** Apache's server resets connections above its limit. */
function isReset(error: NodeJS.ErrnoException): boolean {
  return error.code === 'ECONNRESET' || error.code === 'EPIPE';
}
