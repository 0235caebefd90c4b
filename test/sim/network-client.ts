import assert from 'node:assert';
import { type Int64, JuteReader } from 'jute-ts';
import { type ConnectResponse, readConnectResponse } from '../../protocol/client-codec.ts';
import { readReplyHeader, readWatcherEvent } from '../../protocol/generated/proto.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { Xid } from '../../protocol/watch-event.ts';
import {
  FrameSplitter,
  type HandshakeOptions,
  handshakeFrame,
  requestFrame,
  type SentOperation,
} from '../support/frames.ts';
import type { SimConnection, SimConnectionEnd } from './network.ts';

/** A frame from the server. `body` is positioned after the parts that were already read. */
export type Received =
  | { readonly kind: 'connected'; readonly response: ConnectResponse }
  | {
      readonly kind: 'reply';
      readonly xid: number;
      readonly zxid: Int64;
      readonly err: number;
      readonly body: JuteReader;
    }
  | {
      readonly kind: 'event';
      readonly zxid: Int64;
      readonly type: number;
      readonly path: string | null;
    };

export type Reply = Extract<Received, { kind: 'reply' }>;

/** Runs the server, and everything connected to it, until there is nothing to do. */
export type Settle = () => void;

/**
 * A client at the level of frames, without logic of its own. It sends what the test requests, and
 * decodes received frames in order. Methods that wait for a reply (`handshake`, `request`) run the
 * server with `settle`; the others do not.
 */
export class NetworkClient {
  readonly connection: SimConnection;
  readonly #settle: Settle;
  readonly #frames: ReceivedFrames = new ReceivedFrames();
  #xid = 0;

  constructor(connection: SimConnection, settle: Settle) {
    this.connection = connection;
    this.#settle = settle;
  }

  get ended(): SimConnectionEnd | undefined {
    return this.connection.ended;
  }

  /** Sends a ConnectRequest. */
  sendHandshake(options: HandshakeOptions = {}): void {
    this.connection.send(handshakeFrame(options));
  }

  /** Sends a ConnectRequest and returns the ConnectResponse; undefined if there was none. */
  handshake(options: HandshakeOptions = {}): ConnectResponse | undefined {
    this.sendHandshake(options);
    this.#settle();
    const first = this.take()[0];
    if (first === undefined) return undefined;
    assert(first.kind === 'connected');
    return first.response;
  }

  /** Sends a request and returns its xid. The default is the next xid. */
  send(operation: SentOperation, xid?: number): number {
    const used = xid ?? ++this.#xid;
    this.connection.send(requestFrame(operation, used));
    return used;
  }

  /** Sends requests in one chunk, as a client with many requests does. Returns their xids. */
  sendTogether(operations: readonly SentOperation[]): number[] {
    const xids = operations.map(() => ++this.#xid);
    const frames = operations.map((operation, i) => requestFrame(operation, xids[i] as number));
    this.connection.send(Buffer.concat(frames));
    return xids;
  }

  ping(): void {
    this.send({ op: OpCode.ping }, Xid.PING);
  }

  /** Sends a request and returns its reply. Discards events and other replies before it. */
  request(operation: SentOperation, xid?: number): Reply {
    const sent = this.send(operation, xid);
    this.#settle();
    const received = this.take();
    const reply = received.find((frame) => frame.kind === 'reply' && frame.xid === sent);
    assert(reply?.kind === 'reply', `operation ${operation.op} was not answered`);
    return reply;
  }

  /** Returns the received frames, decoded, and removes them. */
  take(): Received[] {
    return this.#frames.push(this.connection.take());
  }

  /**
   * Returns the received frames in short form, and removes them: `reply <xid> <err>`, `event <type>
   * <path>`, `connected <timeout>`.
   */
  takeNotes(): string[] {
    return this.take().map(noteOf);
  }
}

/** Splits the data from a server on one connection into frames, and decodes them. */
export class ReceivedFrames {
  readonly #splitter = new FrameSplitter();
  #isConnected = false;

  /** Adds received bytes, and returns the frames that are complete. */
  push(bytes: Buffer): Received[] {
    // The copy keeps the frames valid if the sender reuses its buffer.
    return this.#splitter.push(Buffer.from(bytes)).map((payload) => this.decode(payload));
  }

  /** Decodes the next frame, which has been split off elsewhere. */
  decode(payload: Buffer): Received {
    const body = new JuteReader().reset(payload);
    if (!this.#isConnected) {
      this.#isConnected = true;
      return { kind: 'connected', response: readConnectResponse(body) };
    }
    const { xid, zxid, err } = readReplyHeader(body);
    if (xid !== Xid.NOTIFICATION) return { kind: 'reply', xid, zxid, err, body };
    const { type, path } = readWatcherEvent(body);
    return { kind: 'event', zxid, type, path };
  }
}

export function noteOf(frame: Received): string {
  switch (frame.kind) {
    case 'connected':
      return `connected ${frame.response.timeOut}`;
    case 'reply':
      return `reply ${frame.xid} ${frame.err}`;
    case 'event':
      return `event ${frame.type} ${frame.path}`;
  }
}
