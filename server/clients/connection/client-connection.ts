import assert from 'node:assert';
import { type Int64, JuteReader } from 'jute-ts';
import type { Timer } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import type { BufferPool } from '../../../lib/reused-buffers.ts';
import {
  type ConnectRequest,
  readConnectRequest,
  writeConnectResponse,
} from '../../../protocol/client-codec.ts';
import { type FrameReader, POOLED_FRAME_BYTES } from '../../../protocol/framing.ts';
import type { ACL, Id } from '../../../protocol/generated/data.ts';
import { equalInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import {
  type ExtendedHandshake,
  takeExtendedHandshake,
  WIDE_XIDS_VERSION,
} from '../../../protocol/keeper-handshake.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { Permission } from '../../../protocol/permission.ts';
import type { EventType } from '../../../protocol/watch-event.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { ServerStats } from '../../metrics/server-stats.ts';
import type { AnsweredReads, Clock, Transport, TransportHandler } from '../../ports.ts';
import type { AccessControl } from '../auth/access-control.ts';
import {
  type CloseCause,
  type RequestOrigin,
  RequestQueue,
  SESSION_GONE,
  type Session,
  type SessionConnection,
} from '../request/request.ts';
import { OPERATIONS } from '../request/table.ts';
import { CLIENT_CLOSED, LEASE_ENDED } from '../session/expiry-log.ts';
import type { Expiring } from '../session/expiry-queue.ts';
import { HANDSHAKE_STUCK } from '../session/handshake.ts';
import type { Watcher } from '../watch/watch-manager.ts';
import { ConnectionStats } from './connection-stats.ts';
import type { EventEncoder } from './event-encoder.ts';
import type { OutputPool } from './output-pool.ts';
import { PauseReason } from './pause-reason.ts';
import { REFUSALS, type RefusalFacts, type WarnOfRefusal } from './refusal-log.ts';
import type { ReplyBuffer } from './reply-buffer.ts';
import { type LimitedConnection, type ReplyHost, ReplyLimiter } from './reply-limiter.ts';
import { HEAD_BYTES, readRequestHead } from './request-head.ts';
import { type InputOwner, RequestInput } from './request-input.ts';
import type { ShareScheduler } from './share-scheduler.ts';
import type { OutputMarks } from './turn-output.ts';
import { WIDE_XID_EXTRA_BYTES, WideXids } from './wide-xids.ts';

const CLOSE_SESSION = OPERATIONS.get(OpCode.closeSession)?.shortName;

/** Time for which a request that is too long may take to show its operation and path, in ms. */
const HEAD_WAIT_MS = 500;
/** First bytes of a TLS connection: a record of the handshake, and the major version. */
const TLS_START = 0x1603;

type State = 'new' | 'connecting' | 'open' | 'closed';

type PendingHandshake = {
  readonly request: ConnectRequest;
  /** Closes the connection if the handshake has no response within its session timeout. */
  limit?: Timer;
};

/** The cause of a close whose caller has logged why. */
const BY_SERVER = { reason: 'closed by this server' };

/** The methods of the server that a connection calls. */
export interface ConnectionHost extends ReplyHost<ClientConnection> {
  readonly shares: ShareScheduler;
  /**
   * Returns the length of the argument that follows a four-letter word, in bytes; undefined if
   * `code` is not a four-letter word.
   */
  fourLetterWordArgumentBytes(code: number): number | undefined;
  /** Returns the reply to a four-letter word. */
  fourLetterWord(code: number, argument: Buffer | undefined): string;
  /** Whether sessions can be opened. If not, the server replies only to four-letter words. */
  readonly serving: boolean;
  /**
   * Whether replies and watch events wait for the next leader, which may not have the changes
   * behind them. Connections that are closed until then discard them.
   */
  readonly defersEvents: boolean;
  /** Null without `clickhouse.enabled`, which permits xids of eight bytes and longer frames. */
  readonly keeper: { maxFrameBytesOf(client: Watcher): number | null } | null;
  /** Whether this server has no quorum and serves read-only clients. */
  readonly readOnly: boolean;
  /**
   * Handles the client's first message. The connection is not read until `sessionOpened` or
   * `sessionRefused` is called.
   */
  connect(connection: ClientConnection, request: ConnectRequest): void;
  /**
   * Whether the next request or handshake is accepted now. If not, the host resumes the connection
   * later.
   */
  admit(connection: ClientConnection, frames: FrameReader): boolean;
  /**
   * Processes one request: `buffer[start, end)`, which starts with the header. The bytes do not
   * change until `releaseRequest`.
   */
  submit(connection: ClientConnection, buffer: Buffer, start: number, end: number): void;
  /** Called when reads of an open session were answered by a socket thread. */
  readsAnswered(connection: ClientConnection, reads: AnsweredReads): void;
  /**
   * Returns an ACL of the tree that socket threads read, if the connection may send requests; null
   * otherwise, or if no znode has this ACL.
   */
  sharedAcl(connection: ClientConnection, aclId: number): readonly ACL[] | null;
  /** Decides whether a handshake may confirm a session: no leader can have expired it. */
  readonly leases: { admit(session: Session): boolean };
  /** Called when the client has opened or resumed its session. */
  sessionOpened(connection: ClientConnection, isNew: boolean): void;
  /**
   * Called once, when the connection is closed.
   *
   * @param reason for the log; null if the session determines it
   * @param wasWaiting whether it had waiting requests until then
   */
  closed(connection: ClientConnection, reason: string | null, wasWaiting: boolean): void;
}

/** Objects that all connections of a server share. */
export type ConnectionContext = {
  readonly host: ConnectionHost;
  /** The `ClientListener` that has accepted the connection. */
  readonly listener: {
    onHandshake(connection: ClientConnection): void;
    onReleased(connection: ClientConnection): void;
  };
  /** `jute.maxbuffer`: length of the longest frame that is accepted. */
  readonly maxFrameBytes: number;
  readonly clock: Clock;
  readonly log: Log;
  readonly warnOfRefusal: WarnOfRefusal;
  readonly outputPool: OutputPool;
  /** Memory for long requests. */
  readonly requestBuffers: BufferPool;
  readonly events: EventEncoder;
  readonly access: AccessControl;
  readonly stats: ServerStats;
  readonly metrics: ServerMetrics;
};

/**
 * Connection of one client: its handshake, its frames and its end. RequestInput decides when it is
 * read, and ReplyLimiter limits its output. The socket belongs to the transport.
 */
export class ClientConnection
  implements
    TransportHandler,
    InputOwner,
    LimitedConnection,
    Watcher,
    SessionConnection,
    Expiring,
    OutputMarks
{
  readonly transport: Transport;
  readonly stats: ConnectionStats;
  readonly #context: ConnectionContext;
  readonly input: RequestInput;
  readonly replies: ReplyLimiter<ClientConnection>;
  /** Where replies and events are written. `replies` must learn of each. */
  readonly #frames: ReplyBuffer;
  #state: State = 'new';
  /** Null before the client has sent its handshake, and once its session is open. */
  #handshake: PendingHandshake | null = null;
  /** A request above `maxFrameBytes`, which ends the connection and is logged then. */
  #longRequest: { facts: RefusalFacts; readonly timer: Timer } | null = null;
  /**
   * Identities of the client. The list is replaced and never modified, because pending requests
   * keep the list with which they arrived.
   */
  ids: readonly Id[];
  session: Session | null = null;
  /** Monotonic time in ms at which the session was opened or resumed here; null before. */
  sessionSinceMs: number | null = null;
  /**
   * Timeout of the session, or of the handshake. A connection that is silent for longer is closed.
   */
  idleTimeoutMs: number;
  expiresAtMs = 0;
  /**
   * Waiting requests: writes until they are committed, and reads until the writes before them are.
   */
  readonly queue: RequestQueue = new RequestQueue();
  #origin: RequestOrigin | null = null;
  /** Length of the last reply or event. */
  lastFrameBytes = 0;
  /** Monotonic time in ms at which the current request arrived. */
  receivedMs = 0;
  /**
   * Monotonic time in ms at which the client was last active. For a request that waited unread,
   * this is the time at which it is read.
   */
  heardMs = 0;
  /** As in OutputMarks. */
  hasReplies = false;
  hasEvents = false;
  /** Size of the connection's pending large requests in bytes; set by the host. */
  largeBytes = 0;
  /** Monotonic time in ms until which it counts as a flood; set by FloodControl. */
  floodsUntilMs: number = Number.NEGATIVE_INFINITY;
  /** Counter of the zxid that its last queued request gets if nobody else writes; the same. */
  queuedAfter = 0;
  /**
   * Monotonic time in ms at which the request throttle paused this connection; undefined if it did
   * not.
   */
  throttledSinceMs: number | undefined;

  constructor(transport: Transport, context: ConnectionContext, handshakeTimeoutMs: number) {
    this.transport = transport;
    this.#context = context;
    this.input = new RequestInput(this, context.clock, context.host.shares, context.maxFrameBytes);
    this.replies = new ReplyLimiter<ClientConnection>(this, this.input, context);
    this.#frames = this.replies.output.frames;
    this.idleTimeoutMs = handshakeTimeoutMs;
    const { remoteAddress, tls } = transport;
    this.ids = transport.ids ?? context.access.initialIds(remoteAddress, tls?.certificate ?? null);
    this.stats = new ConnectionStats(context.clock.wallMs());
  }

  get isOpen(): boolean {
    return this.#state !== 'closed';
  }

  get hasSession(): boolean {
    return this.#state === 'open';
  }

  /** Whether the client's handshake waits for a response. */
  get isConnecting(): boolean {
    return this.#state === 'connecting';
  }

  /** `/address:port`, as ZooKeeper shows a client. */
  get remote(): string {
    return `/${this.transport.remoteAddress}:${this.transport.remotePort}`;
  }

  get sessionHex(): string {
    return this.session?.hex ?? '0x0';
  }

  /** As in Requester. */
  get origin(): RequestOrigin {
    const { session, ids } = this;
    if (this.#origin?.ids === ids && this.#origin.session === session) return this.#origin;
    assert(session !== null, 'only connections with a session send requests');
    this.#origin = { connection: this, session, sessionId: session.id, ids, owner: null };
    return this.#origin;
  }

  /** Whether the client's last request was to close its session. It then sends nothing more. */
  get hasClosedSession(): boolean {
    return this.stats.lastOperation === CLOSE_SESSION;
  }

  /** Offset of the type in the frame of a request. */
  get typeOffset(): number {
    return this.#frames.wideXids === null ? 8 : 8 + WIDE_XID_EXTRA_BYTES;
  }

  /** As in SessionConnection; false if the client does not read its replies. */
  get hasWaitingRequests(): boolean {
    return this.replies.isHeldBack || (!this.queue.isEmpty && this.replies.readsReplies);
  }

  onData(chunk: Buffer): void {
    if (this.#state === 'closed') return;
    this.receivedMs = this.#context.clock.monotonicMs();
    this.heardMs = this.receivedMs;
    this.replies.onReceived(chunk.length);
    this.#context.metrics.bytes_received_count.add(chunk.length);
    this.#context.host.touch(this, this.receivedMs);
    this.input.push(chunk, this.#context.requestBuffers);
  }

  /** As in Requester. */
  releaseRequest(buffer: Buffer): void {
    if (buffer.length >= POOLED_FRAME_BYTES) this.#context.requestBuffers.release(buffer);
  }

  onReads(reads: AnsweredReads): void {
    if (this.#state !== 'open') return;
    this.receivedMs = this.#context.clock.monotonicMs();
    this.heardMs = this.receivedMs;
    this.#context.host.touch(this, this.receivedMs);
    this.#context.host.readsAnswered(this, reads);
  }

  mayRead(aclId: number): boolean {
    const { host, access } = this.#context;
    // Socket threads know only ordinary headers.
    const isOrdinary = this.#state === 'open' && this.#frames.wideXids === null;
    const acl = isOrdinary ? host.sharedAcl(this, aclId) : null;
    return acl !== null && access.permits(acl, Permission.READ, this.ids);
  }

  onClose(): void {
    this.replies.stopLingering();
    this.input.processRest();
    if (this.isOpen) this.#context.metrics.connection_drop_count.add(1);
    this.onHandedOver();
  }

  /** The transport is gone, so this connection sends nothing more. */
  onHandedOver(): void {
    if (this.isOpen) this.#onClosed(CLIENT_CLOSED, this.hasWaitingRequests);
    this.replies.output.end();
    this.#context.listener.onReleased(this);
  }

  /**
   * Lets a client without a session wait for the next service of this server. If the present one
   * has not replied to its handshake, `resumeFor` starts that again. Returns false if the client
   * must be disconnected, because it has a session or is creating one.
   */
  deferHandshake(): boolean {
    if (this.#state === 'new') return true;
    if (this.#state !== 'connecting' || this.session !== null) return false;
    this.#state = 'new';
    this.input.pauseFor(PauseReason.DEFERRED);
    this.input.resumeFor(PauseReason.SESSION);
    return true;
  }

  /** Starts a reply and returns the writer for its body. `endReply` must follow. */
  beginReply(xid: number, zxid: Int64): ReturnType<ReplyBuffer['begin']> {
    return this.#frames.begin(xid, zxid);
  }

  /** As in Requester. */
  shareBody(key: string): boolean {
    return this.#frames.shareBody(key);
  }

  /** Completes the reply, which is sent at the end of the turn. */
  endReply(err: number): void {
    this.replies.onReply(this.#frames.end(err));
  }

  /** As `endReply`, for multiRead, whose reply has a body even with an error. */
  endReplyWithBody(err: number): void {
    this.replies.onReply(this.#frames.endWithBody(err));
  }

  /** Sends a reply without a body. */
  reply(xid: number, zxid: Int64, err: number): void {
    this.#frames.begin(xid, zxid);
    this.endReply(err);
  }

  onWatchEvent(type: EventType, path: string, zxid: Int64, acl: readonly ACL[] | null): void {
    if (this.#state === 'closed') return;
    if (acl !== null && !this.#context.access.permits(acl, Permission.READ, this.ids)) return;
    const frame = this.#context.events.encode(type, path, zxid);
    this.#frames.writeEvent(frame);
    const bytes = frame.end - frame.start - 4;
    this.#context.metrics.watch_bytes.add(bytes);
    this.replies.onEvent(bytes);
  }

  /** Replies to the handshake after the session was confirmed, and resumes reading. */
  sessionOpened(session: Session, passwd: Uint8Array): void {
    if (this.#state !== 'connecting') return;
    if (!this.#context.host.leases.admit(session)) {
      this.close(LEASE_ENDED);
      return;
    }
    const { request, limit } = this.#handshake as PendingHandshake;
    limit?.cancel();
    this.#state = 'open';
    this.sessionSinceMs = this.#context.clock.monotonicMs();
    this.#context.host.sessionOpened(this, equalInt64(request.sessionId, INT64_ZERO));
    this.#answerConnect(session.timeoutMs, session.id, passwd);
    this.#handshake = null;
    if (session.pendingWriteCount === 0) this.input.resumeFor(PauseReason.SESSION);
  }

  writesSettled(): void {
    if (this.#state === 'open') this.input.resumeFor(PauseReason.SESSION);
  }

  /** Rejects the session. The client treats it as expired. */
  sessionRefused(): void {
    if (this.#state !== 'connecting') return;
    this.#answerConnect(0, INT64_ZERO, Buffer.alloc(16));
    this.close();
  }

  stopReading(): void {
    this.input.pauseFor(PauseReason.CLOSING);
  }

  /**
   * Closes the connection, after its pending output unless the cause discards that. Requests that
   * have arrived and were not processed are dropped.
   *
   * @param facts for the warning of a cause with a remedy
   */
  close(cause: CloseCause = BY_SERVER, facts: RefusalFacts = {}): void {
    const { replies, hasClosedSession, hasWaitingRequests } = this;
    const { host, log } = this.#context;
    // The reply to its closeSession would be discarded.
    if (!this.isOpen || (cause === SESSION_GONE && hasClosedSession && host.defersEvents)) return;
    // If a client does not read its replies, the server does not read its requests either, so its
    // session expires first.
    if (cause === SESSION_GONE && !hasClosedSession && replies.isBacklogged) {
      replies.disconnectSlowReader();
      return;
    }
    const row = typeof cause === 'string' ? { reason: cause } : cause;
    if (row.remedy !== undefined) this.#warn(row, facts);
    // With a session, the line about its end has the reason.
    if (row !== cause && !this.hasSession) {
      log.info({ client: this.remote, reason: cause }, 'connection closed');
    }
    // Sending the output must not resume the connection.
    this.#state = 'closed';
    if (row.discardsOutput || replies.isDropped) replies.discard();
    else if (this.session !== null && host.defersEvents) replies.end();
    else replies.flushAndEnd();
    this.#onClosed(row.reason, hasWaitingRequests);
  }

  /** Counts a reply or an event in the statistics. */
  countSent(frameBytes: number): void {
    const { stats, metrics } = this.#context;
    stats.packetsSent += 1;
    this.stats.packetsSent += 1;
    this.lastFrameBytes = frameBytes;
    stats.clientResponse.add(frameBytes);
    metrics.response_bytes.add(frameBytes);
    metrics.replyBytes.add(frameBytes);
  }

  processFrame(frames: FrameReader): boolean {
    const { host } = this.#context;
    if (this.#state === 'new' && this.#handshake !== null) {
      if (!host.admit(this, frames)) return false;
      if (!this.#refuseWithoutService()) this.#connect(this.#handshake);
      return true;
    }
    if (this.#state === 'new' && this.#answerFourLetterWord(frames)) return false;
    if (frames.bufferedBytes >= 4 && !host.admit(this, frames)) return false;
    if (!this.replies.reserveReply(frames)) return false;
    const extended = this.#state === 'new' ? takeExtendedHandshake(frames) : null;
    if (extended === 'more') return false;
    if (extended !== null) {
      this.#onExtendedHandshake(extended);
      return true;
    }
    let found = frames.next();
    const maxFrameBytes = found === 'invalid' ? (host.keeper?.maxFrameBytesOf(this) ?? null) : null;
    if (maxFrameBytes !== null) found = frames.next(maxFrameBytes);
    switch (found) {
      case 'more':
        // A mere length reserves nothing.
        if (frames.bufferedBytes >= POOLED_FRAME_BYTES) this.replies.reserveRequest(frames);
        return false;
      case 'invalid':
        this.#onInvalidLength(frames, frames.peekInt() ?? 0);
        return false;
      case 'frame':
        this.#onFrame(frames);
        this.replies.onProcessed(frames);
        return true;
    }
  }

  onDeferred(): void {
    this.#context.host.requestDeferred(this);
  }

  #onInvalidLength(frames: FrameReader, length: number): void {
    if (this.#state === 'open') {
      if (length < 0) this.close(REFUSALS.malformedRequest, { error: 'its length is negative' });
      else this.#onLongRequest(frames, length);
    } else if (length >>> 16 === TLS_START) {
      this.close(REFUSALS.unexpectedTls);
    } else {
      // Scanners of ports and mistyped four-letter words are routine.
      this.close('the first bytes are neither a ConnectRequest nor a four-letter word');
    }
  }

  /** Called with each piece of the request, until its head has arrived. */
  #onLongRequest(frames: FrameReader, requestBytes: number): void {
    const { clock, maxFrameBytes, metrics } = this.#context;
    const close = (): void => this.close({ reason: REFUSALS.longRequest.reason });
    if (this.#longRequest === null) {
      metrics.onTooLong(requestBytes);
      const timer = clock.setTimer(HEAD_WAIT_MS, close);
      this.#longRequest = { facts: {}, timer };
    }
    const mostBytes = Math.min(requestBytes, HEAD_BYTES);
    const bytes = frames.peek(4, Math.min(frames.bufferedBytes - 4, mostBytes)) as Buffer;
    const skippedBytes = this.#frames.wideXids === null ? 0 : WIDE_XID_EXTRA_BYTES;
    const { head, isComplete } = readRequestHead(bytes.subarray(skippedBytes));
    this.#longRequest.facts = { requestBytes, limitBytes: maxFrameBytes, ...head };
    if (isComplete || bytes.length === mostBytes) close();
  }

  #onExtendedHandshake({ extension, request }: ExtendedHandshake): void {
    if (extension !== 'wideXids' || this.#context.host.keeper === null) {
      this.close(REFUSALS[extension]);
      return;
    }
    this.#frames.wideXids = new WideXids();
    this.#onFrame({ buffer: request, start: 0, end: request.length });
  }

  #onFrame({ buffer, start, end }: Pick<FrameReader, 'buffer' | 'start' | 'end'>): void {
    const { host, stats, metrics } = this.#context;
    stats.packetsReceived += 1;
    this.stats.packetsReceived += 1;
    // The long requests of ClickHouse are not near their limit.
    if (end - start <= this.#context.maxFrameBytes) metrics.requestBytes.add(end - start);
    if (this.#state === 'open') {
      const { wideXids } = this.#frames;
      const headerStart = wideXids === null ? start : wideXids.narrow(buffer, start, end);
      host.submit(this, buffer, headerStart, end);
      return;
    }
    if (this.#refuseWithoutService()) return;
    let request: ConnectRequest;
    try {
      request = readConnectRequest(new JuteReader().reset(buffer, start, end));
    } catch (error) {
      this.close(`malformed ConnectRequest: ${(error as Error).message}`);
      return;
    }
    this.#connect({ request });
  }

  #connect(handshake: PendingHandshake): void {
    this.#context.listener.onHandshake(this);
    this.#handshake = handshake;
    this.#state = 'connecting';
    this.input.pauseFor(PauseReason.SESSION);
    this.#context.host.connect(this, handshake.request);
    if (!this.isConnecting) return;
    // A handshake that starts again under the next leader gets no more time.
    handshake.limit ??= this.#context.clock.setTimer(this.idleTimeoutMs, () => {
      this.#context.metrics.sessionless_connections_expired.add(1);
      this.close(HANDSHAKE_STUCK);
    });
  }

  #refuseWithoutService(): boolean {
    const { host, metrics } = this.#context;
    if (host.serving) return false;
    metrics.cnxn_closed_without_zk_server_running.add(1);
    this.close('this server is not serving');
    return true;
  }

  /**
   * Replies to a four-letter word, which takes the place of the first frame's length. The server
   * also replies while it does not serve clients.
   */
  #answerFourLetterWord(frames: FrameReader): boolean {
    const { host, stats } = this.#context;
    const code = frames.peekInt();
    const argumentBytes = code === undefined ? undefined : host.fourLetterWordArgumentBytes(code);
    if (code === undefined || argumentBytes === undefined) return false;
    if (frames.bufferedBytes < 4 + argumentBytes) return true;
    // The reply can show the number of received packets and whether the connection is read, so both
    // are updated before the reply is created.
    stats.packetsReceived += 1;
    this.stats.packetsReceived += 1;
    this.input.pauseFor(PauseReason.CLOSING);
    const answer = host.fourLetterWord(code, frames.peek(4, argumentBytes));
    this.#frames.writeRaw(Buffer.from(answer, 'utf8'));
    stats.packetsSent += 1;
    this.close();
    return true;
  }

  #answerConnect(timeOut: number, sessionId: Int64, passwd: Uint8Array): void {
    const { request } = this.#handshake as PendingHandshake;
    const writer = this.#frames.beginPlain();
    writeConnectResponse(writer, {
      protocolVersion: this.#frames.wideXids === null ? 0 : WIDE_XIDS_VERSION,
      timeOut,
      sessionId,
      passwd,
      // The response has this byte only if the request had it.
      readOnly: request.readOnly === undefined ? undefined : this.#context.host.readOnly,
    });
    this.replies.onReply(this.#frames.endPlain());
  }

  #warn(refusal: Exclude<CloseCause, string>, facts: RefusalFacts): void {
    const { warnOfRefusal, access } = this.#context;
    const session =
      this.sessionSinceMs !== null
        ? { session: this.sessionHex, users: access.usersOf(this.ids) }
        : {};
    warnOfRefusal(refusal, this.transport.remoteAddress, {
      client: this.remote,
      ...session,
      ...facts,
    });
  }

  #onClosed(reason: string | null, wasWaiting: boolean): void {
    this.#handshake?.limit?.cancel();
    if (this.#longRequest !== null) {
      this.#longRequest.timer.cancel();
      this.#warn(REFUSALS.longRequest, this.#longRequest.facts);
    }
    this.#state = 'closed';
    this.replies.release();
    this.#context.host.closed(this, reason, wasWaiting);
  }
}
