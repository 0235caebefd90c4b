import { once } from 'node:events';
import { type Int64, JuteWriter } from 'jute-ts';
import { WireClient } from '../support/wire-client.ts';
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

const ZERO: Int64 = { hi: 0, lo: 0 };

/** A connection to a server that writes down every frame of both directions. */
export class RecordingConnection {
  readonly #name: string;
  readonly #exchanges: ClientExchange[];
  readonly #wire: Promise<WireClient>;
  /** Frames that belong to no exchange yet. */
  readonly #frames: Buffer[] = [];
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
    const frame = written((w) => {
      w.writeInt(0);
      w.writeLong(options.lastZxidSeen ?? ZERO);
      w.writeInt(options.timeoutMs);
      w.writeLong(options.session?.id ?? ZERO);
      w.writeBuffer(options.session?.passwd ?? Buffer.alloc(16));
      if (options.readOnly !== undefined) w.writeBool(options.readOnly);
    });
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
    const frame = written((w) => {
      w.writeInt(xid);
      w.writeInt(request.op);
      request.write?.(w);
    });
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
    const prefix = Buffer.alloc(4);
    prefix.writeInt32BE(frame.length);
    const wire = await this.#wire;
    wire.send(Buffer.concat([prefix, frame]));
    const received: Buffer[] = [];
    if (isAnswered) {
      for (;;) {
        await wire.until(() => this.#frames.length + wire.peek().length > 0);
        this.#frames.push(...wire.take().frames);
        const next = this.#frames.shift();
        if (next === undefined) throw new Error(`${name}: the server has not answered`);
        received.push(next);
        if (isReply(next)) break;
      }
    }
    if (closes) {
      if (!(await wire.until(() => false))) throw new Error(`${name}: the connection stays open`);
      received.push(...this.#frames.splice(0), ...wire.take().frames);
    }
    this.#exchanges.push({
      name,
      connection: this.#name,
      op,
      malformed,
      sent: frame.toString('hex'),
      received: received.map((bytes) => bytes.toString('hex')),
      closed: closes,
    });
    return received;
  }
}

/** The bytes that `write` writes. */
export function written(write: (w: JuteWriter) => void): Buffer {
  const w = new JuteWriter().reset(Buffer.alloc(1 << 16));
  write(w);
  return w.buffer.subarray(0, w.offset);
}
