/**
 * The client of tests and benchmarks that work below a client library. `WireClient` sends any bytes
 * and records frames. `WireSession` adds the handshake, and pairs replies with requests. Neither
 * retries, reconnects or pings.
 */

import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type ConnectionOptions, connect as connectTls, TLSSocket } from 'node:tls';
import { type Int64, JuteReader } from 'jute-ts';
import { readConnectResponse } from '../../protocol/client-codec.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { Xid } from '../../protocol/watch-event.ts';
import { FrameSplitter, handshakeFrame, requestFrame, type SentOperation } from './frames.ts';

export type Target = {
  /** Default: 127.0.0.1. */
  readonly host?: string;
  readonly port: number;
  /** Absent for plain text. */
  readonly tls?: ConnectionOptions | undefined;
  /** An address of the loopback, which makes the client another machine. */
  readonly from?: string;
};

/** What arrived on a connection since it was last asked. */
export type Arrived = {
  /** Payloads of whole frames, in order. */
  readonly frames: readonly Buffer[];
  /** Bytes that are not a whole frame; only looked at once the connection is closed. */
  readonly rest: Buffer;
  /**
   * Whether the server ended the connection (FIN or reset; which one depends on what it had not
   * read yet).
   */
  readonly closed: boolean;
};

/**
 * How long a server may take for anything; a server that does not answer is a finding, not a slow
 * test.
 */
export const ANSWER_TIMEOUT_MS = 20_000;

export function openSocket({ host = '127.0.0.1', port, tls, from }: Target): Socket {
  const options = { host, port, localAddress: from };
  return (tls === undefined ? connect(options) : connectTls({ ...options, ...tls })).setNoDelay();
}

export class WireClient {
  readonly socket: Socket;
  /** Called after bytes have arrived, or the connection was closed. */
  onChange: (() => void) | undefined;
  readonly #splitter = new FrameSplitter();
  #frames: Buffer[] = [];
  #totalFrames = 0;
  #totalBytes = 0;
  #closed = false;
  #wake: (() => void) | undefined;

  private constructor(socket: Socket) {
    this.socket = socket;
    socket.on('data', (chunk) => this.#onData(chunk));
    // A reset is a close like any other: see Arrived.closed.
    socket.on('error', () => this.#onClose());
    socket.on('end', () => this.#onClose());
    socket.on('close', () => this.#onClose());
  }

  /** Resolves when the connection is there; rejects if there is no server. */
  static open(target: Target): Promise<WireClient> {
    return WireClient.over(openSocket(target));
  }

  /** Like `open`, with a socket that is still connecting. */
  static async over(socket: Socket): Promise<WireClient> {
    await once(socket, socket instanceof TLSSocket ? 'secureConnect' : 'connect');
    return new WireClient(socket);
  }

  /** Opens a connection with a new session, and discards the reply to the handshake. */
  static async withSession(target: Target, timeOutMs = 10_000): Promise<WireClient> {
    const client = await WireClient.open(target);
    client.send(handshakeFrame({ timeOutMs }));
    if ((await client.next()) === undefined) throw new Error('the handshake was not answered');
    return client;
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** Frames that arrived since the connection was opened, taken or not. */
  get totalFrames(): number {
    return this.#totalFrames;
  }

  /** Bytes that arrived since the connection was opened, in whole frames or not. */
  get totalBytes(): number {
    return this.#totalBytes;
  }

  /** Writes bytes, unless the connection is closed. */
  send(bytes: Uint8Array): void {
    if (!this.#closed) this.socket.write(bytes);
  }

  /**
   * Writes bytes in `pieces` writes, each in a turn of its own so that they become TCP segments of
   * their own.
   */
  async write(bytes: Buffer, pieces: number = 1): Promise<void> {
    const size = Math.max(1, Math.ceil(bytes.length / pieces));
    for (let at = 0; at < bytes.length; at += size) {
      if (at > 0) await nextTurn();
      if (this.#closed) return;
      this.socket.write(bytes.subarray(at, at + size));
    }
  }

  /** Sends FIN; what the server still says is recorded. */
  finish(): void {
    this.socket.end();
  }

  /** Ends the connection from our side; nothing is recorded any more. */
  disconnect(how: 'fin' | 'rst'): void {
    if (how === 'rst') this.socket.resetAndDestroy();
    else this.socket.destroy();
    this.#onClose();
  }

  /** The frames that arrived and were not taken yet, without taking them. */
  peek(): readonly Buffer[] {
    return this.#frames;
  }

  take(): Arrived {
    return { frames: this.takeFrames(), rest: this.#splitter.rest, closed: this.#closed };
  }

  takeFrames(): readonly Buffer[] {
    return this.#frames.splice(0);
  }

  /** Takes the next frame. Resolves with undefined if the connection is closed before. */
  async next(): Promise<Buffer | undefined> {
    await this.expect(() => this.#frames.length > 0);
    return this.#frames.shift();
  }

  /**
   * Resolves true when `condition` holds or the connection is closed, false after `timeoutMs`
   * without either.
   */
  async until(condition: () => boolean, timeoutMs: number = ANSWER_TIMEOUT_MS): Promise<boolean> {
    const deadline = performance.now() + timeoutMs;
    while (!this.#closed && !condition()) {
      const leftMs = deadline - performance.now();
      if (leftMs <= 0) return false;
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, leftMs);
        this.#wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
    return true;
  }

  /** Like `until`, but rejects after the time limit. */
  async expect(condition: () => boolean): Promise<void> {
    if (await this.until(condition)) return;
    const got = [...this.#frames, this.#splitter.rest].map((bytes) =>
      bytes.toString('hex', 0, 100),
    );
    throw new Error(`neither an answer nor a close; got ${got.join(' ')}`);
  }

  #onData(chunk: Buffer): void {
    this.#totalBytes += chunk.length;
    for (const frame of this.#splitter.push(chunk)) {
      this.#frames.push(frame);
      this.#totalFrames += 1;
    }
    this.#wakeUp();
  }

  #onClose(): void {
    this.#closed = true;
    this.socket.destroy();
    this.#wakeUp();
  }

  #wakeUp(): void {
    this.onChange?.();
    const wake = this.#wake;
    this.#wake = undefined;
    wake?.();
  }
}

/** Credentials that resume the session on another server. */
export type SessionIdentity = {
  readonly id: Int64;
  readonly password: Buffer;
  /** Negotiated timeout in ms. */
  readonly timeoutMs: number;
};

export type Reply = {
  /** 0, or the error code. */
  readonly err: number;
  /** Bytes after the header. Empty after an error. The caller owns the buffer. */
  readonly body: Buffer;
};

/** The server no longer has the session. */
export class SessionGoneError extends Error {
  override readonly name = 'SessionGoneError';
}

/** The connection ended before all requests were answered. */
export class ConnectionLostError extends Error {
  override readonly name = 'ConnectionLostError';
}

/** The timeout is longer than any restart of a server in the tests, also on a slow machine. */
export const LONG_SESSION = { timeoutMs: 600_000 } as const;

const SESSION_TIMEOUT_MS = 30_000;
const ERR_OFFSET = 12;
const REPLY_HEADER_BYTES = 16;

type Waiting = {
  readonly onReply: (err: number, frame: Buffer) => void;
  readonly onLost: ((error: Error) => void) | undefined;
};

/** A session on one connection, with any number of requests in flight. It ignores watch events. */
export class WireSession {
  readonly identity: SessionIdentity;
  /** Rejects with a ConnectionLostError when the connection ends; never resolves. */
  readonly lost: Promise<never>;
  readonly #wire: WireClient;
  /** In the order of the requests. Those before `#answeredCount` have their replies. */
  readonly #waiting: Waiting[] = [];
  #answeredCount = 0;
  #nextXid = 1;

  private constructor(wire: WireClient, identity: SessionIdentity) {
    this.#wire = wire;
    this.identity = identity;
    this.lost = new Promise((_, reject) => {
      wire.onChange = () => {
        for (const frame of wire.takeFrames()) this.#onFrame(frame);
        if (!wire.closed) return;
        const error = new ConnectionLostError('the server or the test has closed the connection');
        for (const { onLost } of this.#waiting.splice(this.#answeredCount)) onLost?.(error);
        reject(error);
      };
    });
    this.lost.catch(() => {});
    wire.onChange?.();
  }

  /**
   * Opens a session, or resumes one. Gives up after `limitMs`.
   *
   * @throws SessionGoneError, ConnectionLostError; the errors of the socket
   */
  static async open(
    target: Target,
    { id, password, timeoutMs = SESSION_TIMEOUT_MS }: Partial<SessionIdentity> = {},
    limitMs: number = Math.max(timeoutMs, SESSION_TIMEOUT_MS),
  ): Promise<WireSession> {
    const socket = openSocket(target);
    const timer = setTimeout(() => socket.destroy(new Error('no answer')), limitMs);
    try {
      const wire = await WireClient.over(socket);
      wire.send(handshakeFrame({ timeOutMs: timeoutMs, sessionId: id, passwd: password }));
      await wire.until(() => wire.totalFrames > 0, limitMs);
      const [answer] = wire.takeFrames();
      if (answer === undefined) throw new ConnectionLostError('the handshake was not answered');
      const { sessionId, timeOut, passwd } = readConnectResponse(new JuteReader().reset(answer));
      if (timeOut === 0) throw new SessionGoneError('the server does not have this session');
      const identity = { id: sessionId, password: Buffer.from(passwd ?? []), timeoutMs: timeOut };
      return new WireSession(wire, identity);
    } catch (error) {
      socket.destroy();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  get socket(): Socket {
    return this.#wire.socket;
  }

  /** Sends an encoded request at once. This is the cheapest way, for benchmarks. */
  send(frame: Buffer, onReply: Waiting['onReply'], onLost?: (error: Error) => void): void {
    if (this.#wire.closed) onLost?.(new ConnectionLostError('one side has closed the connection'));
    else {
      this.#waiting.push({ onReply, onLost });
      this.#wire.send(frame);
    }
  }

  /** Sends an encoded request, and resolves with its error code. @throws ConnectionLostError */
  request(frame: Buffer): Promise<number> {
    return new Promise((resolve, reject) => this.send(frame, resolve, reject));
  }

  /**
   * Resolves with the reply to a request, including errors. The requests of one turn are sent in
   * one write.
   *
   * @throws ConnectionLostError
   */
  ask(operation: SentOperation): Promise<Reply> {
    const { socket } = this;
    if (socket.writableCorked === 0) {
      socket.cork();
      setImmediate(() => socket.uncork());
    }
    const xid = operation.op === OpCode.auth ? Xid.AUTH : this.#nextXid++;
    return new Promise((resolve, reject) => {
      const onReply = (err: number, frame: Buffer): void => {
        const body = Buffer.from(frame.subarray(REPLY_HEADER_BYTES));
        if (frame.readInt32BE(0) === xid) resolve({ err, body });
        else reject(new Error(`request ${xid} got the reply to ${frame.readInt32BE(0)}`));
      };
      this.send(requestFrame(operation, xid), onReply, reject);
    });
  }

  /** Sends a request that must succeed, and resolves with the body of the reply. */
  async get(operation: SentOperation & { readonly what?: string }): Promise<Buffer> {
    const { err, body } = await this.ask(operation);
    if (err === ErrorCode.OK) return body;
    const { what = `operation ${operation.op}` } = operation;
    throw new Error(`${what} was answered with error ${err}`);
  }

  /** Closes the session. Its ephemerals are deleted when this resolves. */
  async close(): Promise<void> {
    await this.get({ op: OpCode.closeSession });
    this.disconnect();
  }

  /** Closes the connection. The session stays open. */
  disconnect(): void {
    this.#wire.disconnect('fin');
  }

  #onFrame(frame: Buffer): void {
    if (frame.readInt32BE(0) === Xid.NOTIFICATION) return;
    const waiting = this.#waiting[this.#answeredCount++];
    // The callback of an earlier reply in the same read can have disconnected.
    if (waiting === undefined && this.#wire.closed) return;
    if (waiting === undefined) throw new Error('a reply without a request');
    // Removing each request by itself would move all others.
    if (this.#answeredCount * 2 > this.#waiting.length) {
      this.#waiting.splice(0, this.#answeredCount);
      this.#answeredCount = 0;
    }
    waiting.onReply(frame.readInt32BE(ERR_OFFSET), frame);
  }
}
