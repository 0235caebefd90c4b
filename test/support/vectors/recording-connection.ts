import { once } from 'node:events';
import type { Int64, JuteWriter } from 'jute-ts';
import { handshakeFrame, requestFrame } from '../frames.ts';
import { WireClient } from '../wire-client.ts';
import type { ClientExchange } from './client-vectors.ts';

/** A request to be sent; `write` writes the body behind the header, and nothing if it is absent. */
export type RecordedRequest = {
  readonly name: string;
  readonly op: number;
  readonly xid?: number;
  readonly write?: (w: JuteWriter) => void;
  readonly malformed?: boolean;
  /** The server is to close the connection after the answer, which must come if `isAnswered`. */
  readonly closes?: boolean;
  readonly isAnswered?: boolean;
};

export type Handshake = {
  readonly name: string;
  /** Undefined leaves the byte out. */
  readonly readOnly: boolean | undefined;
  readonly timeoutMs: number;
  readonly lastZxidSeen?: Int64;
  readonly session?: { readonly id: Int64; readonly passwd: Uint8Array };
  readonly closes?: boolean;
  readonly isAnswered?: boolean;
};

/** A connection to a server that writes down every frame of both directions. */
export class RecordingConnection {
  readonly #name: string;
  readonly #exchanges: ClientExchange[];
  readonly #wire: Promise<WireClient>;
  #xid = 0;

  /** Frames go to `exchanges`, in the order in which they are answered. */
  constructor(name: string, port: number, exchanges: ClientExchange[]) {
    this.#name = name;
    this.#exchanges = exchanges;
    this.#wire = WireClient.open({ port });
  }

  /**
   * Opens a session, or resumes one; answers the ConnectResponse, or null if the server just
   * closed.
   */
  async handshake(options: Handshake): Promise<Buffer | null> {
    const { timeoutMs: timeOutMs, lastZxidSeen, session, readOnly } = options;
    const [sessionId, passwd] = [session?.id, session && Buffer.from(session.passwd)];
    const frame = handshakeFrame({ timeOutMs, lastZxidSeen, sessionId, passwd, readOnly });
    const { name, closes = false, isAnswered = true } = options;
    const received = await this.#exchange(
      { name, op: null, malformed: false, closes, isAnswered },
      frame,
      () => true,
    );
    return received.at(-1) ?? null;
  }

  /** Sends a request and answers the frames that came up to its reply. */
  request(request: RecordedRequest): Promise<Buffer[]> {
    const xid = request.xid ?? ++this.#xid;
    const frame = requestFrame(request, xid);
    const { name, op, malformed = false, closes = false, isAnswered = true } = request;
    return this.#exchange(
      { name, op, malformed, closes, isAnswered },
      frame,
      (reply) => reply.readInt32BE(0) === xid,
    );
  }

  /** Cuts the connection without a word, as a client does that dies. */
  async cut(): Promise<void> {
    const wire = await this.#wire;
    if (wire.closed) throw new Error(`${this.#name}: the server has closed the connection before`);
    const closed = once(wire.socket, 'close');
    wire.disconnect('fin');
    await closed;
  }

  async #exchange(
    facts: {
      readonly name: string;
      readonly op: number | null;
      readonly malformed: boolean;
      readonly closes: boolean;
      readonly isAnswered: boolean;
    },
    frame: Buffer,
    isReply: (frame: Buffer) => boolean,
  ): Promise<Buffer[]> {
    const { name, op, malformed, closes, isAnswered } = facts;
    const wire = await this.#wire;
    wire.send(frame);
    const received: Buffer[] = [];
    if (isAnswered) {
      for (;;) {
        const next = await wire.next();
        if (next === undefined) throw new Error(`${name}: the server has not answered`);
        received.push(next);
        if (isReply(next)) break;
      }
    }
    if (closes) {
      if (!(await wire.until(() => false))) throw new Error(`${name}: the connection stays open`);
      received.push(...wire.takeFrames());
    }
    this.#exchanges.push({
      name,
      connection: this.#name,
      op,
      malformed,
      sent: frame.toString('hex', 4),
      received: received.map((bytes) => bytes.toString('hex')),
      closed: closes,
    });
    return received;
  }
}
