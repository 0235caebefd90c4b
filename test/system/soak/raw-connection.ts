/** Sessions of the soak, whose connections check each byte that a server sends. */
import type { Socket } from 'node:net';
import { int64FromNumber } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { handshakeFrame, requestOf } from '../../support/frames.ts';
import { openSocket } from '../../support/wire-client.ts';
import type { Reply } from './checks/read-reply.ts';
import { ReplyStream } from './checks/reply-stream.ts';
import { Violation, violationAt } from './checks/violation.ts';

export const HOST = '127.0.0.1';

/** What a client needs for the port with TLS, in PEM. */
export type ClientTls = {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  readonly servername: string;
};

export type Target = {
  readonly port: number;
  readonly tls?: ClientTls;
  /** An address of the loopback, which makes the client another machine. */
  readonly from?: string;
};

/** A session. Its connections update it. */
export type RawSession = {
  readonly timeoutMs: number;
  /** Zeros until a server has opened the session. */
  readonly id: Buffer;
  readonly password: Buffer;
  lastZxid: number;
};

/** The connection has ended, as it may at any time. */
export class ConnectionLost extends Error {}

/** After so much silence, a further request shows whether the server has skipped a reply. */
const NUDGE_MS = 5000;
/** After so many such requests, the server counts as unreachable. */
const NUDGE_COUNT = 6;

export function newSession(timeoutMs: number, lastZxid = 0): RawSession {
  return { timeoutMs, id: Buffer.alloc(8), password: Buffer.alloc(16), lastZxid };
}

export function handshakeOf({ id, password, lastZxid, timeoutMs }: RawSession): Buffer {
  const sessionId = { hi: id.readInt32BE(0), lo: id.readInt32BE(4) };
  const lastZxidSeen = int64FromNumber(lastZxid);
  return handshakeFrame({ timeOutMs: timeoutMs, lastZxidSeen, sessionId, passwd: password });
}

const NUDGE = requestOf(OpCode.exists, '/', false);

type Batch = {
  readonly firstXid: number;
  readonly count: number;
  readonly onReply: (reply: Reply, index: number) => void;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
};

/** It has one batch of requests in flight. Its promises reject with ConnectionLost or Violation. */
export class RawConnection {
  /** Resolves with false if the session has expired. */
  readonly opened: Promise<boolean>;
  /** Paths of the watch events so far. */
  readonly events: string[] = [];
  readonly #socket: Socket;
  readonly #stream: ReplyStream;
  readonly #session: RawSession;
  #batch: Batch | null = null;
  #end: Error | null = null;

  constructor(target: Target, session: RawSession) {
    this.#session = session;
    let onOpened: (isAlive: boolean) => void;
    let onRefused: (error: Error) => void;
    this.opened = new Promise((resolve, reject) => {
      [onOpened, onRefused] = [resolve, reject];
    });
    this.#stream = new ReplyStream(session.lastZxid, {
      onHandshake: (frame) => onOpened(this.#onHandshake(frame)),
      onReply: (code, bytes, start, end) =>
        this.#onReply({ code, zxid: this.#stream.lastZxid, bytes, start, end }),
      // WatcherEvent = type, state, path
      onEvent: (body) => this.events.push(body.toString('utf8', 12)),
    });
    let silenceCount = 0;
    const nudges = setInterval(() => {
      silenceCount += 1;
      if (silenceCount > NUDGE_COUNT) this.destroy();
      else if (silenceCount > 1 && this.#batch !== null) this.#send([NUDGE]);
    }, NUDGE_MS);
    this.#socket = openSocket(target)
      .on('data', (chunk) => {
        silenceCount = 0;
        try {
          this.#stream.push(chunk);
        } catch (error) {
          this.#end = violationAt(`port ${target.port}`, error);
          this.destroy();
        }
      })
      .on('error', (error: NodeJS.ErrnoException) => {
        if (/BAD_RECORD|DECRYPTION|WRONG_VERSION/.test(error.code ?? '')) {
          this.#end = new Violation('Frame', `port ${target.port}: ${error.message}`);
        }
      })
      .on('close', () => {
        clearInterval(nudges);
        this.#end ??= new ConnectionLost();
        onRefused(this.#end);
        this.#batch?.reject(this.#end);
      });
    this.#socket.write(handshakeOf(session));
  }

  /** Sends requests in one write, and resolves after the last reply. */
  ask(requests: readonly Buffer[], onReply: Batch['onReply']): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#end !== null) throw this.#end;
      const firstXid = this.#stream.sentCount + 1;
      this.#batch = { firstXid, count: requests.length, onReply, resolve, reject };
      this.#send(requests);
    });
  }

  /** Resolves with the error code of one request. */
  async codeOf(request: Buffer): Promise<number> {
    let result = 0;
    await this.ask([request], ({ code }) => {
      result = code;
    });
    return result;
  }

  /** Closes the connection, but not the session. */
  destroy(): void {
    this.#socket.destroy();
  }

  #send(requests: readonly Buffer[]): void {
    const bytes = Buffer.concat(requests);
    for (let at = 0; at < bytes.length; at += 4 + bytes.readInt32BE(at)) {
      bytes.writeInt32BE(++this.#stream.sentCount, at + 4);
    }
    this.#socket.write(bytes);
  }

  /** ConnectResponse = version, timeOut, sessionId, passwd, readOnly */
  #onHandshake(frame: Buffer): boolean {
    const { id, password } = this.#session;
    const isNew = id.every((byte) => byte === 0);
    const isWellFormed = frame.length === 37 && frame.readInt32BE(16) === 16;
    const isAlive = frame.readInt32BE(4) > 0;
    const isSame = id.equals(frame.subarray(8, 16)) && password.equals(frame.subarray(20, 36));
    if (!isWellFormed || (isNew ? !isAlive || isSame : isAlive && !isSame)) {
      const session = `0x${id.toString('hex')}`;
      throw new Violation('Frame', `the handshake of ${session} got ${frame.toString('hex')}`);
    }
    frame.copy(id, 0, 8, 16);
    frame.copy(password, 0, 20, 36);
    return isAlive;
  }

  #onReply(reply: Reply): void {
    this.#session.lastZxid = reply.zxid;
    const batch = this.#batch;
    const index = batch === null ? -1 : this.#stream.answeredCount - batch.firstXid;
    // The reply to a nudge.
    if (batch === null || index < 0) return;
    batch.onReply(reply, index);
    if (index < batch.count - 1) return;
    this.#batch = null;
    batch.resolve();
  }
}
