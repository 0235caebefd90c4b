import type { Int64 } from 'jute-ts';
import { type SessionTiming, sessionTiming } from '../../../client/session/session-timing.ts';
import type { Link } from '../../../election/ports.ts';
import { ErrorCode, errorCodeName } from '../../../protocol/error-code.ts';
import { type SetWatches, writeSetWatches } from '../../../protocol/generated/proto.ts';
import { compareInt64, INT64_ZERO, int64ToHex } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { EventType, Xid } from '../../../protocol/watch-event.ts';
import { handshakeFrame, requestFrame } from '../../support/frames.ts';
import { watchesOf } from '../../support/keeper-model.ts';
import { decodeOutcome, type Outcome } from '../../support/keeper-requests.ts';
import type { Random } from '../../support/random.ts';
import { type Received, ReceivedFrames } from '../network-client.ts';
import type { SimLink, SimPeerHost, SimPeerNetwork } from '../peer-network.ts';
import {
  type ClientOperation,
  decodeReply,
  describeOperation,
  encodeOperation,
  isRead,
  keeperRequestOf,
  type OperationResult,
} from './client-operation.ts';
import { CLIENT_PORT } from './sim-process.ts';
import type { World } from './world.ts';

export type SimClientOptions = {
  /** Address of the client. */
  readonly name: string;
  readonly sessionTimeoutMs: number;
  /** Hosts to which the client may connect. */
  readonly servers: readonly string[];
  /** Whether it tries them in turn, as real clients do, and not at random. */
  readonly takesTurns?: boolean;
  /**
   * Whether xids start again with each connection, as with kazoo. Otherwise they start again with
   * each session, as with ZooKeeper's own client.
   */
  readonly restartsXids: boolean;
};

/** A pending request. */
export type SentRequest = {
  readonly operation: ClientOperation;
  readonly xid: number;
  readonly sessionId: Int64;
  readonly sentAtMs: number;
  /** The watches that the request has set. */
  readonly watches: readonly WatchKey[];
  readonly onAnswer: (answer: Answer) => void;
};

export type Answer = {
  readonly zxid: Int64;
  readonly err: number;
  /** Null if there was an error. */
  readonly result: OperationResult | null;
  /** The whole reply to an operation of the kind `keeper` or `flags`; null for others. */
  readonly outcome: Outcome | null;
};

export type WatchKind = 'data' | 'exist' | 'child';
export type WatchKey = { readonly kind: WatchKind; readonly path: string };

export type OpenedSession = {
  readonly isNew: boolean;
  readonly server: string;
  /** Time at which the client requested the session. */
  readonly askedAtMs: number;
};

/** Events of a client, in the order in which the client observes them. */
export interface ClientObserver {
  onSession(client: SimClient, session: OpenedSession): void;
  /** A server has answered a request, PING or handshake that was sent at `askedAtMs`. */
  onConfirmed(client: SimClient, askedAtMs: number): void;
  onExpired(client: SimClient, sessionId: Int64): void;
  /** A server has neither accepted nor rejected the client in time. */
  onNoAnswer(client: SimClient): void;
  onSent(client: SimClient, request: SentRequest): void;
  onAnswer(client: SimClient, request: SentRequest, answer: Answer): void;
  /** The connection was closed before the reply. It is unknown whether the request was executed. */
  onLost(client: SimClient, request: SentRequest): void;
  onEvent(client: SimClient, event: { readonly type: number; readonly path: string }): void;
  /**
   * A server has set the watches again in the state `zxid`. Events for earlier changes arrived
   * before.
   */
  onWatchesSet(client: SimClient, zxid: Int64): void;
  /** Whether its server has `clickhouse.enabled`, without which a multiRead sets no watch. */
  isOnKeeper?(client: SimClient): boolean;
}

const MAX_RECONNECT_DELAY_MS = 100;
/** Pause of the Java client when it has tried all servers. */
const ROUND_DELAY_MS = 1000;

/**
 * A client with one session. It follows the rules of ZooKeeper's own client; see
 * `client/session/session.ts`.
 */
export class SimClient {
  readonly name: string;
  /** Whether the client waits for its server without a timeout. */
  isPatient = false;
  readonly #options: SimClientOptions;
  readonly #world: World;
  readonly #random: Random;
  readonly #observer: ClientObserver;
  readonly #host: SimPeerHost;
  readonly #watches: Record<WatchKind, Set<string>> = {
    data: new Set(),
    exist: new Set(),
    child: new Set(),
  };
  #timing: SessionTiming;
  #sessionId: Int64 = INT64_ZERO;
  #passwd: Buffer = Buffer.alloc(16);
  #timeoutMs: number;
  #lastZxid: Int64 = INT64_ZERO;
  #xid = 0;
  #link: SimLink | null = null;
  #server = '';
  #isConnected = false;
  #sent: (SentRequest & { readonly frameBytes: number })[] = [];
  /** Sent part of a request that is never completed; 0 if the client does not stall. */
  #stalledBytes = 0;
  /** Times at which the PINGs without a reply were sent. */
  #pings: number[] = [];
  #heardAtMs = 0;
  #spokeAtMs = 0;
  #restMs = 0;
  /** Number of connections that have ended since the last handshake. */
  #failedCount = 0;
  #isOver = false;

  constructor(
    options: SimClientOptions,
    world: World,
    network: SimPeerNetwork,
    observer: ClientObserver,
  ) {
    this.name = options.name;
    this.#options = options;
    this.#world = world;
    this.#random = world.random.fork();
    this.#observer = observer;
    this.#timeoutMs = options.sessionTimeoutMs;
    this.#timing = this.#timingOf(options.sessionTimeoutMs);
    this.#host = network.startHost(options.name);
  }

  /** Whether requests can be sent. */
  get isConnected(): boolean {
    return this.#isConnected;
  }

  /** Id of the session; 0 if there is none. */
  get sessionId(): Int64 {
    return this.#sessionId;
  }

  /** Session timeout granted by the server, in ms. */
  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  get lastZxid(): Int64 {
    return this.#lastZxid;
  }

  /** Number of requests without a reply. */
  get sentCount(): number {
    return this.#sent.length;
  }

  /** The present or last server. */
  get server(): string {
    return this.#server;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Number of bytes that the operating system has not taken. */
  get unsentBytes(): number {
    return this.#link?.unsentBytes ?? 0;
  }

  /** Number of bytes of requests that the server has read and not answered. */
  get heldBytes(): number {
    const sentBytes = this.#sent.reduce((sum, it) => sum + it.frameBytes, this.#stalledBytes);
    return Math.max(0, sentBytes - (this.#link?.outgoing?.unreadBytes ?? 0));
  }

  start(firstServer?: string): void {
    this.#connect(firstServer);
  }

  /** Sends the first bytes of a request, and then nothing until the server disconnects. */
  stallIn(operation: ClientOperation, sentBytes: number): void {
    if (!this.#isConnected) return;
    this.#tell(`stalls after ${sentBytes} bytes of a request`);
    this.#write(requestFrame(encodeOperation(operation), ++this.#xid).subarray(0, sentBytes));
    this.#stalledBytes = sentBytes;
  }

  /** Reads nothing more from the present connection. */
  stopReading(): void {
    this.#tell('stops reading');
    this.#link?.pause();
  }

  /** Time at which the oldest request without a reply was sent; infinite if there is none. */
  get waitsSinceMs(): number {
    return this.#sent[0]?.sentAtMs ?? Number.POSITIVE_INFINITY;
  }

  /** Whether the client has sent a request after a closeSession that has no reply yet. */
  get hasSentAfterClose(): boolean {
    return this.#sent.slice(0, -1).some(({ operation }) => operation.kind === 'close');
  }

  /**
   * Sends a request on the present connection. `onAnswer` is not called if the connection closes
   * first.
   */
  send(operation: ClientOperation, onAnswer: (answer: Answer) => void = () => {}): void {
    const request: SentRequest = {
      operation,
      xid: ++this.#xid,
      sessionId: this.#sessionId,
      sentAtMs: this.#world.nowMs,
      watches: [],
      onAnswer,
    };
    const frame = requestFrame(encodeOperation(operation), request.xid);
    this.#sent.push(Object.assign(request, { frameBytes: frame.length }));
    this.#write(frame);
    this.#observer.onSent(this, request);
  }

  /** Disconnects and connects to another server. */
  move(): void {
    this.#abandonConnection();
  }

  /** Pauses the client for `ms`. Its session may have expired after that. */
  rest(ms: number): void {
    this.#tell(`rests for ${ms} ms`);
    this.#restMs = ms;
    this.#abandonConnection();
  }

  /** Stops the client without closing its session, which then expires. */
  die(): void {
    this.#tell('dies');
    this.#isOver = true;
    this.#isConnected = false;
    this.#host.crash();
  }

  // -- connection ---------------------------------------------------------------------------------

  #connect(server = this.#nextServer()): void {
    const frames = new ReceivedFrames();
    const { connectTimeoutMs } = this.#timing;
    this.#server = server;
    this.#heardAtMs = this.#world.nowMs;
    const link = this.#host.dial({ host: server, port: CLIENT_PORT }, connectTimeoutMs, {
      onOpen: () => this.#greet(),
      onData: (chunk) => {
        for (const frame of frames.push(chunk)) if (this.#link === link) this.#onFrame(frame);
      },
      onClosed: () => this.#disconnected(link),
    });
    this.#link = link;
    this.#world.in(connectTimeoutMs, () => {
      if (this.#link !== link || this.#isConnected || this.#isOver) return;
      this.#observer.onNoAnswer(this);
      this.#abandonConnection();
    });
  }

  #backOff(): number {
    const { servers, takesTurns = false } = this.#options;
    return takesTurns && ++this.#failedCount % servers.length === 0 ? ROUND_DELAY_MS : 0;
  }

  #nextServer(): string {
    const { servers, takesTurns = false } = this.#options;
    if (!takesTurns) return this.#random.pick(servers);
    return servers[(servers.indexOf(this.#server) + 1) % servers.length]!;
  }

  #greet(): void {
    this.#write(
      handshakeFrame({
        timeOutMs: this.#options.sessionTimeoutMs,
        lastZxidSeen: this.#lastZxid,
        sessionId: this.#sessionId,
        passwd: this.#passwd,
      }),
    );
  }

  #abandonConnection(): void {
    const link = this.#link;
    if (link === null) return;
    link.destroy();
    this.#disconnected(link);
  }

  #disconnected(link: Link): void {
    if (this.#link !== link || this.#isOver) return;
    this.#link = null;
    if (this.#isConnected) this.#tell(`loses its connection to ${this.#server}`);
    this.#isConnected = false;
    const sent = this.#sent;
    this.#sent = [];
    this.#pings = [];
    this.#stalledBytes = 0;
    for (const request of sent) this.#observer.onLost(this, request);
    const delayMs = this.#restMs + this.#random.below(MAX_RECONNECT_DELAY_MS) + this.#backOff();
    this.#restMs = 0;
    this.#world.in(delayMs, () => {
      if (!this.#isOver) this.#connect();
    });
  }

  #write(bytes: Buffer): void {
    this.#spokeAtMs = this.#world.nowMs;
    this.#link?.write(bytes);
  }

  /** Sends PINGs, and disconnects if the server sends nothing for too long. */
  #watchOver(link: Link): void {
    const { readTimeoutMs, pingIntervalMs } = this.#timing;
    this.#world.in(pingIntervalMs / 2, () => {
      if (this.#link !== link || this.#isOver || this.#stalledBytes > 0) return;
      const { nowMs } = this.#world;
      if (nowMs - this.#heardAtMs >= readTimeoutMs && !this.isPatient) {
        this.#abandonConnection();
        return;
      }
      if (nowMs - this.#spokeAtMs >= pingIntervalMs / 2) {
        this.#pings.push(nowMs);
        this.#write(requestFrame({ op: OpCode.ping }, Xid.PING));
      }
      this.#watchOver(link);
    });
  }

  // -- received frames ----------------------------------------------------------------------------

  #onFrame(frame: Received): void {
    this.#heardAtMs = this.#world.nowMs;
    switch (frame.kind) {
      case 'connected':
        this.#onConnected(frame.response);
        break;
      case 'event':
        this.#onEvent(frame.type, frame.path ?? '');
        break;
      case 'reply':
        if (frame.xid === Xid.PING) this.#observer.onConfirmed(this, this.#pings.shift() ?? 0);
        else this.#onReply(frame);
        break;
    }
  }

  #onConnected({
    timeOut,
    sessionId,
    passwd,
  }: Extract<Received, { kind: 'connected' }>['response']): void {
    if (timeOut <= 0) {
      this.#tell(`hears from ${this.#server} that its session has expired`);
      const expired = this.#sessionId;
      this.#sessionId = INT64_ZERO;
      this.#passwd = Buffer.alloc(16);
      for (const paths of Object.values(this.#watches)) paths.clear();
      this.#observer.onExpired(this, expired);
      this.#abandonConnection();
      return;
    }
    const isNew = compareInt64(this.#sessionId, INT64_ZERO) === 0;
    this.#sessionId = sessionId;
    this.#passwd = Buffer.from(passwd ?? Buffer.alloc(16));
    this.#timeoutMs = timeOut;
    this.#timing = this.#timingOf(timeOut);
    this.#isConnected = true;
    this.#failedCount = 0;
    if (isNew || this.#options.restartsXids) this.#xid = 0;
    this.#tell(`${isNew ? 'has session' : 'resumes'} ${int64ToHex(sessionId)} on ${this.#server}`);
    this.#observer.onSession(this, { isNew, server: this.#server, askedAtMs: this.#spokeAtMs });
    this.#observer.onConfirmed(this, this.#spokeAtMs);
    this.#setWatches();
    if (this.#link !== null) this.#watchOver(this.#link);
  }

  #setWatches(): void {
    const [dataWatches, existWatches, childWatches] = [
      [...this.#watches.data],
      [...this.#watches.exist],
      [...this.#watches.child],
    ];
    if (dataWatches.length + existWatches.length + childWatches.length === 0) return;
    const watches: SetWatches = {
      relativeZxid: this.#lastZxid,
      dataWatches,
      existWatches,
      childWatches,
    };
    const operation = {
      op: OpCode.setWatches,
      write: (w: Parameters<typeof writeSetWatches>[0]) => writeSetWatches(w, watches),
    };
    this.#write(requestFrame(operation, Xid.SET_WATCHES));
  }

  #onEvent(type: number, path: string): void {
    const { data, exist, child } = this.#watches;
    if (type !== EventType.NodeChildrenChanged) {
      data.delete(path);
      exist.delete(path);
    }
    if (type === EventType.NodeChildrenChanged || type === EventType.NodeDeleted)
      child.delete(path);
    this.#observer.onEvent(this, { type, path });
  }

  #onReply({ xid, zxid, err, body }: Extract<Received, { kind: 'reply' }>): void {
    if (xid === Xid.SET_WATCHES) {
      this.#observer.onWatchesSet(this, zxid);
      return;
    }
    // As Apache's, a server answers an unknown type at once, without a zxid, and then closes.
    const isAtOnce = err === ErrorCode.UNIMPLEMENTED && zxid.hi === -1;
    const at = isAtOnce ? this.#sent.findIndex((it) => it.xid === xid) : 0;
    const [request] = this.#sent.splice(at, 1);
    if (request?.xid !== xid) {
      this.#world.fail(new Error(`${this.name}: xid ${xid} was answered out of turn`));
      return;
    }
    const { operation } = request;
    const { error, result } = decodeReply(operation, err, body);
    if (compareInt64(zxid, this.#lastZxid) > 0) this.#lastZxid = zxid;
    const asked = keeperRequestOf(operation);
    const outcome = asked && decodeOutcome(asked, err, body);
    const read = isRead(operation) ? operation : asked;
    const isIgnored = read?.kind === 'multiRead' && this.#observer.isOnKeeper?.(this) !== true;
    const watches = read === null || isIgnored ? [] : watchesOf(read, outcome ?? { err });
    for (const { kind, path } of watches) this.#watches[kind].add(path);
    this.#tell(`${describeOperation(operation)}: ${errorCodeName(error)} ${int64ToHex(zxid)}`);
    const answer = { zxid, err: error, result, outcome };
    if (error !== ErrorCode.SESSIONEXPIRED) this.#observer.onConfirmed(this, request.sentAtMs);
    this.#observer.onAnswer(this, { ...request, watches }, answer);
    request.onAnswer(answer);
    if (operation.kind === 'close') this.#closed();
  }

  #closed(): void {
    this.#isOver = true;
    this.#isConnected = false;
    this.#host.crash();
  }

  #timingOf(sessionTimeoutMs: number): SessionTiming {
    return sessionTiming({ sessionTimeoutMs, hostCount: this.#options.servers.length });
  }

  #tell(what: string): void {
    this.#world.tell(this.name, what);
  }
}
