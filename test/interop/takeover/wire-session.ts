/**
 * A session at the level of frames that keeps hundreds of requests in flight, and returns replies
 * as bytes.
 */
import { type Int64, JuteReader } from 'jute-ts';
import { readConnectResponse, writeConnectRequest } from '../../../protocol/client-codec.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { INT64_ZERO } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { WireClient } from '../../support/wire-client.ts';
import { auth, type Body, frame, requestFrame } from './requests.ts';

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

export type Address = { readonly host: string; readonly port: number };

/** The server no longer has the session. */
export class SessionGoneError extends Error {
  override readonly name = 'SessionGoneError';
}

/** The connection ended before all requests were answered. */
export class ConnectionLostError extends Error {
  override readonly name = 'ConnectionLostError';
}

/** Longer than any restart of a server in these tests, also on a slow machine. */
export const LONG_TIMEOUT_MS = 600_000;

const REPLY_HEADER_BYTES = 16;
const AUTH_XID = -4;
const NEW_SESSION: SessionIdentity = {
  id: INT64_ZERO,
  password: Buffer.alloc(16),
  timeoutMs: LONG_TIMEOUT_MS,
};

type Waiting = {
  readonly resolve: (reply: Reply) => void;
  readonly reject: (error: Error) => void;
};

export class WireSession {
  readonly #wire: WireClient;
  readonly #waiting: Waiting[] = [];
  /** Requests of this turn, which are sent in one write. */
  #gathered: Buffer[] = [];
  #nextXid = 1;
  #identity: SessionIdentity = NEW_SESSION;

  private constructor(wire: WireClient) {
    this.#wire = wire;
    wire.onChange = () => {
      for (const bytes of wire.take().frames) this.#onFrame(bytes);
      if (wire.closed) this.#onLost();
    };
  }

  /**
   * Opens or resumes a session.
   *
   * @throws SessionGoneError, ConnectionLostError; the errors of the socket
   */
  static async open(
    address: Address,
    identity: SessionIdentity = NEW_SESSION,
  ): Promise<WireSession> {
    const session = new WireSession(await WireClient.open(address));
    await session.#shakeHands(identity);
    return session;
  }

  get identity(): SessionIdentity {
    return this.#identity;
  }

  /** Sends a request and resolves with its reply, including errors. @throws ConnectionLostError */
  ask({ op, write }: Body): Promise<Reply> {
    return this.#send(requestFrame(op === OpCode.auth ? AUTH_XID : this.#nextXid++, op, write));
  }

  /** Sends a request that must succeed, and resolves with the body of the reply. */
  async get(body: Body): Promise<Buffer> {
    const { err, body: bytes } = await this.ask(body);
    if (err === ErrorCode.OK) return bytes;
    throw new Error(`${body.what} was answered with error ${err}`);
  }

  /** Closes the session. Its ephemerals are deleted when this resolves. */
  async close(): Promise<void> {
    await this.get({ op: OpCode.closeSession, what: 'closeSession', write: () => undefined });
    this.disconnect();
  }

  /** Closes the connection. The session stays open. */
  disconnect(): void {
    this.#wire.disconnect('fin');
  }

  async #shakeHands(identity: SessionIdentity): Promise<void> {
    const hello = frame((w) =>
      writeConnectRequest(w, {
        protocolVersion: 0,
        lastZxidSeen: INT64_ZERO,
        timeOut: identity.timeoutMs,
        sessionId: identity.id,
        passwd: identity.password,
        readOnly: false,
      }),
    );
    const answer = await new Promise<Buffer>((resolve, reject) => {
      this.#waiting.push({ resolve: ({ body }) => resolve(body), reject });
      this.#write(hello);
    });
    const { sessionId, timeOut, passwd } = readConnectResponse(new JuteReader().reset(answer));
    if (timeOut === 0) {
      this.disconnect();
      throw new SessionGoneError('the server does not have this session any more');
    }
    this.#identity = { id: sessionId, password: Buffer.from(passwd ?? []), timeoutMs: timeOut };
  }

  #send(bytes: Buffer): Promise<Reply> {
    if (this.#wire.closed) return Promise.reject(new ConnectionLostError('the connection is lost'));
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      this.#write(bytes);
    });
  }

  #write(bytes: Buffer): void {
    if (this.#gathered.length === 0) setImmediate(() => this.#flush());
    this.#gathered.push(bytes);
  }

  #flush(): void {
    this.#wire.send(Buffer.concat(this.#gathered));
    this.#gathered = [];
  }

  #onFrame(bytes: Buffer): void {
    // Replies arrive in the order of the requests, because these tests set no watches.
    const waiting = this.#waiting.shift();
    if (this.#identity === NEW_SESSION) {
      waiting?.resolve({ err: ErrorCode.OK, body: Buffer.from(bytes) });
      return;
    }
    const body = Buffer.from(bytes.subarray(REPLY_HEADER_BYTES));
    waiting?.resolve({ err: bytes.readInt32BE(REPLY_HEADER_BYTES - 4), body });
  }

  #onLost(): void {
    const error = new ConnectionLostError('the connection ended before the answer came');
    for (const { reject } of this.#waiting.splice(0)) reject(error);
  }
}

/** Opens a session of the superuser, who may do everything and sees unmasked digests. */
export async function openAsSuper(address: Address): Promise<WireSession> {
  const session = await WireSession.open(address);
  await session.get(auth('digest', 'super:test'));
  return session;
}

/**
 * Calls a function for each item, with a limited number of calls in flight, in the order of the
 * items.
 */
export async function forEachInFlight<T>(
  items: Iterable<T>,
  inFlight: number,
  action: (item: T) => Promise<void>,
): Promise<void> {
  const iterator = items[Symbol.iterator]();
  const work = async (): Promise<void> => {
    for (let next = iterator.next(); !next.done; next = iterator.next()) await action(next.value);
  };
  await Promise.all(Array.from({ length: inFlight }, work));
}
