import { type Int64, JuteError, JuteReader } from 'jute-ts';
import { readConnectResponse } from '../../protocol/client-codec.ts';
import { ErrorCode, errorCodeName } from '../../protocol/error-code.ts';
import { FrameReader } from '../../protocol/framing.ts';
import { readReplyHeader, readWatcherEvent } from '../../protocol/generated/proto.ts';
import { INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { Xid } from '../../protocol/watch-event.ts';
import { type Endpoint, endpointToString, isUnresolved } from '../connect-string.ts';
import { watchEventTypeFromWire } from '../watch.ts';
import { AuthList } from './auth-list.ts';
import { ContactLog } from './contact-log.ts';
import { HostList } from './host-list.ts';
import { PendingRequests } from './pending-requests.ts';
import { ReconnectDeadline } from './reconnect-deadline.ts';
import { Refusals } from './refusals.ts';
import { isWrite, opCodeOf, retryDelayMs, selectRetries } from './retry-policy.ts';
import type {
  SessionIdentity,
  SessionInput,
  SessionOptions,
  SessionOutput,
  SessionRequest,
  SessionState,
} from './session-events.ts';
import { encodeConnectRequest, encodePing, LIST_REQUESTS } from './session-frames.ts';
import { SessionLease } from './session-lease.ts';
import { attemptLimitMs } from './session-timing.ts';
import { encodeSetWatches } from './set-watches.ts';
import { WatchRegistry } from './watch-registry.ts';

/** Limit of a reply that is a list, whose length the caller cannot know in advance. */
const MAX_LIST_REPLY_BYTES = 128 << 20;

/** After this time without an answer of DNS, a name's earlier addresses or another name is used. */
const LOOKUP_WAIT_MS = 100;
/** A holder resolves all names this often, because the machine that fails may run DNS, too. */
const REFRESH_MS = 30_000;

type Phase =
  | { readonly kind: 'idle' }
  | { readonly kind: 'waiting'; readonly untilMs: number }
  /** `isSlow` after LOOKUP_WAIT_MS; the first name that DNS answers is then used. */
  | {
      readonly kind: 'resolving';
      readonly endpoint: Endpoint;
      readonly deadlineMs: number;
      readonly isSlow?: true;
    }
  | { readonly kind: 'dialing'; readonly endpoint: Endpoint; readonly deadlineMs: number }
  | { readonly kind: 'handshaking'; readonly endpoint: Endpoint; readonly deadlineMs: number }
  | { readonly kind: 'connected'; readonly endpoint: Endpoint }
  /** Final, except for `reopen`; `code` is the error of all further requests. */
  | { readonly kind: 'over'; readonly code: number };

/**
 * The client's side of the session protocol: connecting, handshake, requests and replies in order,
 * pings, and restoring of identities and watches after a reconnect. Pure: time is an argument of
 * every step, bytes are values.
 *
 * Invariants:
 * - Replies arrive in the order of the requests, with the same xid; any other reply closes the
 *   connection.
 * - A request that was sent before the connection was lost fails with CONNECTIONLOSS, unless the
 *   retry policy selects it. One that was not sent waits for the next connection, in order, because
 *   it cannot have been executed.
 * - A request is sent in one session only: all fail at its end, and until `reopen`.
 * - A watch is registered when its reply is read, so that an event directly after the reply finds
 *   its listener.
 */
export class Session<R extends SessionRequest> {
  /** Survives reconnects; paths are the server's. */
  readonly watches: WatchRegistry = new WatchRegistry();
  readonly contacts: ContactLog = new ContactLog();
  readonly #options: SessionOptions;
  readonly #hosts: HostList;
  readonly #reconnectDeadline = new ReconnectDeadline();
  #refreshAtMs = Number.NEGATIVE_INFINITY;
  /** Start of the last attempt to connect. */
  #dialedMs = 0;
  readonly #random: () => number;
  #lease: SessionLease;
  readonly #reader: JuteReader;
  #frames: FrameReader;
  #phase: Phase = { kind: 'idle' };
  #state: SessionState = 'connecting';
  #closing = false;
  #wasConnected = false;
  readonly #pending: PendingRequests<R>;
  readonly #auths = new AuthList<R>();
  readonly #refusals = new Refusals();
  #refusedLogin: string | null = null;
  /** Time of the present step. */
  #nowMs = 0;
  /** Outputs of the present step. */
  #out: SessionOutput<R>[] = [];

  /**
   * @param random uniform in [0, 1): determines the order of servers and the delays between
   *   attempts
   */
  constructor(options: SessionOptions, random: () => number) {
    this.#options = options;
    this.#random = random;
    this.#hosts = new HostList(options, random);
    this.#lease = new SessionLease(options);
    this.#pending = new PendingRequests(options.requestTimeoutMs);
    // The length of the frame is the actual limit of each field.
    const maxBufferBytes = Math.max(options.maxFrameBytes, MAX_LIST_REPLY_BYTES);
    this.#reader = new JuteReader({ maxBufferBytes });
    this.#frames = new FrameReader(options.maxFrameBytes);
  }

  get state(): SessionState {
    return this.#state;
  }

  /** Whether the session has expired, and `reopen` will open a new one. */
  get awaitsReopen(): boolean {
    return this.#state === 'expired' && this.#reopens;
  }

  /** Why the session has ended, if a login has reached `maxRefusals`; else null. */
  get refusedLogin(): string | null {
    return this.#refusedLogin;
  }

  /** Identity of the session for every server; null before the first connection. */
  get identity(): SessionIdentity | null {
    return this.#lease.identity;
  }

  /** Granted session timeout; before that, the requested one. */
  get timeoutMs(): number {
    return this.#lease.timeoutMs;
  }

  /** Number of requests without a reply, sent or not. */
  get pendingCount(): number {
    return this.#pending.count;
  }

  /** Number of attempts to connect in which every known server is tried. */
  get roundLength(): number {
    return this.#hosts.count;
  }

  /** The server in use, or the one that is being tried. */
  get endpoint(): Endpoint | null {
    return 'endpoint' in this.#phase ? this.#phase.endpoint : null;
  }

  /**
   * Time at which `timeout` is due, in ms of the clock given to `step`; undefined if there is none.
   */
  get deadline(): number | undefined {
    const phase = this.#phase;
    let due = Number.POSITIVE_INFINITY;
    switch (phase.kind) {
      case 'idle':
      case 'over':
        return undefined;
      case 'waiting':
        due = Math.min(phase.untilMs, this.#lease.expiresAtMs);
        break;
      case 'resolving':
      case 'dialing':
      case 'handshaking':
        due = Math.min(phase.deadlineMs, this.#lease.expiresAtMs);
        break;
      case 'connected':
        due = Math.min(this.#lease.silentUntilMs, this.#lease.pingAtMs);
        if (this.#awaitsReply) due = Math.min(due, this.#reconnectDeadline.checkAtMs);
        break;
    }
    return Math.min(due, this.#pending.deadlineMs);
  }

  step(nowMs: number, input: SessionInput<R>): SessionOutput<R>[] {
    this.#nowMs = nowMs;
    switch (input.kind) {
      case 'start':
        this.#lease.heard(this.#nowMs);
        this.#tryNext();
        break;
      case 'resolved':
        this.#onResolved(input.host, input.addresses);
        break;
      case 'hurry':
        this.#onHurry(input.deadlineMs);
        break;
      case 'quorumFound':
        this.#onQuorumFound(input.endpoint);
        break;
      case 'socketOpened':
        this.#onSocketOpened();
        break;
      case 'received':
        this.#onReceived(input.chunk);
        break;
      case 'rejected':
        if (this.#hasSocket()) this.#finish({ state: 'authFailed', reason: input.reason });
        break;
      case 'socketClosed':
        this.#onSocketClosed(input.reason);
        break;
      case 'timeout':
        this.#onTimeout();
        break;
      case 'request':
        this.#onRequest(input.request);
        break;
      case 'abort':
        this.#onAbort(input.request);
        break;
      case 'addAuth':
        this.#onAddAuth(input.request);
        break;
      case 'reopen':
        this.#onReopen();
        break;
      case 'abandon':
        if (this.#phase.kind !== 'over') this.#finish({ state: 'closed', reason: null });
        break;
      case 'close':
        this.#onClose();
        break;
    }
    const out = this.#out;
    this.#out = [];
    return out;
  }

  // --- connecting

  /** Each attempt resolves its name again: the addresses of containers change. */
  #tryNext(): void {
    const endpoint = this.#hosts.next();
    if (!this.#lookUp(endpoint)) {
      this.#dial();
      return;
    }
    this.#dialedMs = this.#nowMs;
    this.#phase = { kind: 'resolving', endpoint, deadlineMs: this.#nowMs + LOOKUP_WAIT_MS };
  }

  #onSlowLookup(endpoint: Endpoint): void {
    const { isKnown, substitutes } = this.#hosts;
    if (!isKnown) for (const other of substitutes) this.#lookUp(other);
    if (isKnown || this.#hosts.substitute()) {
      this.#dial();
      return;
    }
    const deadlineMs = Math.max(this.#nowMs, this.#dialedMs + this.#attemptLimitMs());
    this.#phase = { kind: 'resolving', endpoint, deadlineMs, isSlow: true };
  }

  /** Returns whether there is a name to resolve. */
  #lookUp(endpoint: Endpoint): boolean {
    const isName = this.#options.looksUp === true && isUnresolved(endpoint);
    if (isName) this.#out.push({ kind: 'lookUp', host: endpoint.host });
    return isName;
  }

  #onHurry(deadlineMs: number | null): void {
    this.#reconnectDeadline.setDeadline(deadlineMs, this.#hosts.count);
    if (deadlineMs === null || this.#nowMs < this.#refreshAtMs) return;
    this.#refreshAtMs = this.#nowMs + REFRESH_MS;
    for (const endpoint of this.#options.endpoints) this.#lookUp(endpoint);
  }

  #onResolved(host: string, addresses: readonly string[] | null): void {
    if (addresses !== null) this.#hosts.onResolved(host, addresses);
    const phase = this.#phase;
    if (phase.kind !== 'resolving') return;
    // Without any address, the dialer gets the name, and explains the failure.
    if (phase.endpoint.host === host || (phase.isSlow && this.#hosts.substitute(host))) {
      this.#dial();
    }
  }

  #onQuorumFound(endpoint: Endpoint): void {
    if (this.#state !== 'connectedReadOnly' || this.#closing) return;
    const reason = `the server is read-only, and ${endpointToString(endpoint)} has a quorum`;
    this.#disconnect({ reason });
    this.#dial(endpoint);
  }

  #attemptLimitMs(): number {
    const limitMs = attemptLimitMs(this.#lease.timing, {
      sessionTimeoutMs: this.timeoutMs,
      serverCount: this.#hosts.count,
      failuresAtStart: this.#wasConnected ? null : this.#hosts.failureCount,
    });
    return Math.min(limitMs, this.#reconnectDeadline.maxAttemptMs(this.#nowMs));
  }

  #dial(
    endpoint: Endpoint = this.#hosts.nextServer(this.#reconnectDeadline.applies(this.#nowMs)),
  ): void {
    this.#dialedMs = this.#nowMs;
    this.#phase = { kind: 'dialing', endpoint, deadlineMs: this.#nowMs + this.#attemptLimitMs() };
    this.#frames = new FrameReader(this.#options.maxFrameBytes);
    this.#out.push({ kind: 'openSocket', endpoint });
  }

  #onSocketOpened(): void {
    if (this.#phase.kind !== 'dialing') return;
    const { handshakeTimeoutMs } = this.#options;
    const deadlineMs =
      handshakeTimeoutMs === null ? this.#phase.deadlineMs : this.#nowMs + handshakeTimeoutMs;
    this.#phase = { ...this.#phase, kind: 'handshaking', deadlineMs };
    this.contacts.onHandshakeSent(this.#nowMs);
    this.#send(encodeConnectRequest(this.#lease.request()));
  }

  #onConnectResponse(endpoint: Endpoint): void {
    const response = readConnectResponse(this.#reader);
    // ClickHouse Keeper resumes no session, and can grant a new one instead.
    if (response.timeOut <= 0 || this.#lease.isReplacedBy(response)) {
      this.#finish({ state: 'expired', reason: 'the server does not know the session' });
      return;
    }
    this.#lease.grant(response);
    this.contacts.onConnected(this.#lease.minTimeoutMs);
    this.#wasConnected = true;
    this.#hosts.onConnected(endpoint);
    this.#reconnectDeadline.onConnected(this.#nowMs, this.#nowMs - this.#dialedMs);
    this.#phase = { kind: 'connected', endpoint };
    this.#enter(response.readOnly === true ? 'connectedReadOnly' : 'connected', null);
    // Authentication comes first: events that setWatches catches up on require READ.
    for (const frame of this.#auths.sendAll()) this.#send(frame);
    this.#sendSetWatches();
    for (const frame of this.#pending.sendQueued()) this.#send(frame);
    if (this.#closing) this.#send(this.#pending.sendClose(this.#nowMs));
  }

  /** Identities and persistent watches are restored as on every connection. */
  #onReopen(): void {
    if (!this.awaitsReopen) return;
    // It starts without a zxid: an ensemble that has lost its data would refuse the old one.
    this.#lease = new SessionLease({ ...this.#options, resume: null });
    this.#phase = { kind: 'waiting', untilMs: this.#nowMs + this.#hosts.onDisconnected() };
    this.#enter('connecting', null);
    for (const { type, path, listeners } of this.watches.removeOneShot()) {
      this.#out.push({ kind: 'watch', event: { type, path, zxid: INT64_MINUS_ONE }, listeners });
    }
  }

  // --- disconnecting

  #onSocketClosed(reason: string): void {
    if (!this.#hasSocket()) return;
    if (this.#auths.awaitsReply && this.#refusedOf(['login']).length > 0) {
      this.#refusedLogin = `each connection is closed at the login, as after an ensemble name mismatch (${reason})`;
      this.#finish({ state: 'authFailed', reason: this.#refusedLogin });
      return;
    }
    const refused = this.#auths.awaitsReply ? [] : this.#refusedOf(this.#pending.unanswered);
    for (const request of refused) {
      this.#failForGood(
        request,
        `each connection is closed at this request (${reason}); check jute.maxbuffer and the log of the server`,
      );
    }
    this.#disconnect({ reason, socketIsGone: true });
  }

  /** Counts a connection that was closed in place of these replies; returns what to give up. */
  #refusedOf<M extends R | 'login'>(unanswered: readonly M[]): readonly M[] {
    const { maxRefusals } = this.#options;
    if (maxRefusals === undefined || this.#closing) return [];
    return this.#refusals.onClosed(unanswered, Math.max(maxRefusals, this.#hosts.count));
  }

  /** @param how `isUnreadable` if a reply is the cause: a retry would get the same one */
  #disconnect(how: {
    readonly reason: string;
    readonly socketIsGone?: true;
    readonly isUnreadable?: true;
  }): void {
    const phase = this.#phase;
    if (how.socketIsGone !== true && this.#hasSocket()) this.#out.push({ kind: 'closeSocket' });
    const unanswered = this.#closing ? [] : this.#pending.unanswered;
    const candidates = how.isUnreadable === true ? unanswered.slice(1) : unanswered;
    const retries = selectRetries(candidates, this.#options);
    this.#failSent(ErrorCode.CONNECTIONLOSS, retries);
    if (this.#closing) {
      this.#phase = { kind: 'idle' };
      this.#finish({ state: 'closed', reason: how.reason });
      return;
    }
    const isPresent = phase.kind !== 'dialing' && phase.kind !== 'resolving';
    const backoffMs = Math.max(
      this.#hosts.onDisconnected(isPresent ? 'present' : 'absent'),
      retryDelayMs(retries, { ...this.#options, sessionTimeoutMs: this.timeoutMs }, this.#random),
    );
    const attemptMs = phase.kind === 'connected' ? 0 : this.#nowMs - this.#dialedMs;
    const delayMs = Math.min(backoffMs, this.#reconnectDeadline.maxDelayMs(this.#nowMs, attemptMs));
    this.#phase = { kind: 'waiting', untilMs: this.#nowMs + delayMs };
    if (phase.kind === 'connected') this.#enter('disconnected', how.reason);
    else if ('endpoint' in phase) {
      const { endpoint } = phase;
      this.#out.push({ kind: 'attemptFailed', endpoint, reason: how.reason, isPresent });
    }
  }

  #onTimeout(): void {
    // This can end a session that is being closed.
    this.#failOverdue();
    const phase = this.#phase;
    if (phase.kind === 'idle' || phase.kind === 'over') return;
    if (phase.kind === 'connected') {
      if (this.#nowMs >= this.#lease.silentUntilMs) {
        const reason = `nothing received for ${this.#lease.silenceMs(this.#nowMs)} ms`;
        this.#disconnect({ reason });
      } else if (this.#awaitsReply && this.#reconnectDeadline.mustLeave(this.#nowMs)) {
        const silenceMs = this.#reconnectDeadline.silenceMs(this.#nowMs);
        this.#disconnect({ reason: `no reply for ${silenceMs} ms, and a lease must be renewed` });
      } else if (this.#nowMs >= this.#lease.pingAtMs) {
        this.contacts.onPingSent(this.#nowMs);
        this.#send(encodePing());
      }
      return;
    }
    if (this.#nowMs >= this.#lease.expiresAtMs) {
      const reason = `no server has confirmed the session for ${this.#lease.timing.expirationMs} ms`;
      this.#finish({ state: 'expired', reason });
    } else if (phase.kind === 'waiting') {
      if (this.#nowMs >= phase.untilMs) this.#tryNext();
    } else if (this.#nowMs < phase.deadlineMs) {
      return;
    } else if (phase.kind === 'resolving') {
      if (!phase.isSlow) this.#onSlowLookup(phase.endpoint);
      else this.#disconnect({ reason: `${phase.endpoint.host}: no answer of DNS in time` });
    } else {
      const what = phase.kind === 'dialing' ? 'not connected' : 'no reply to the handshake';
      this.#disconnect({ reason: `${endpointToString(phase.endpoint)}: ${what} in time` });
    }
  }

  /** Replies arrive in order, so a late one blocks all others: the connection is closed. */
  #failOverdue(): void {
    for (const request of this.#pending.takeOverdueQueued(this.#nowMs)) {
      this.#fail(request, ErrorCode.REQUESTTIMEOUT);
    }
    const late = this.#pending.nextToAnswer;
    if (late === undefined || late.deadlineMs > this.#nowMs) return;
    for (const request of this.#pending.takeOverdueSent(this.#nowMs)) {
      this.#fail(request, ErrorCode.REQUESTTIMEOUT);
    }
    this.#disconnect({ reason: `no reply to xid ${late.xid} in time` });
  }

  // --- closing

  #onClose(): void {
    if (this.#closing || (this.#phase.kind === 'over' && !this.awaitsReopen)) return;
    this.#closing = true;
    this.#reconnectDeadline.setDeadline(null);
    if (this.#phase.kind === 'connected') this.#send(this.#pending.sendClose(this.#nowMs));
    else if (!this.#hasSocket()) this.#finish({ state: 'closed', reason: null });
    // Otherwise an attempt to connect is in progress. It ends with a closeSession, or it fails.
  }

  #finish(end: {
    readonly state: 'expired' | 'authFailed' | 'closed';
    readonly reason: string | null;
  }): void {
    if (this.#hasSocket()) this.#out.push({ kind: 'closeSocket' });
    const code = end.state === 'authFailed' ? ErrorCode.AUTHFAILED : ErrorCode.SESSIONEXPIRED;
    this.#phase = { kind: 'over', code };
    this.#reconnectDeadline.setDeadline(null);
    const reopens = end.state === 'expired' && this.#reopens;
    if (reopens) this.#out.push({ kind: 'expiring' });
    // It is unknown whether a request that was sent before `close` was executed.
    this.#failSent(end.state === 'closed' ? ErrorCode.CONNECTIONLOSS : code);
    for (const request of this.#pending.takeQueued()) this.#fail(request, code);
    if (!reopens) {
      for (const request of this.#auths.clear()) this.#fail(request, code);
      this.watches.clear();
    }
    this.#enter(end.state, end.reason);
  }

  // --- requests

  #onRequest(request: R): void {
    const phase = this.#phase;
    if (phase.kind === 'over' || this.#closing) {
      this.#fail(request, this.#refusalCode());
      return;
    }
    if (this.pendingCount >= this.#options.maxPendingCount) {
      const reason = `not sent: ${this.pendingCount} requests are pending; wait for their replies, or raise maxPendingCount`;
      this.#fail(request, ErrorCode.THROTTLEDOP, false, reason);
      return;
    }
    this.watches.expect(request);
    if (phase.kind !== 'connected') {
      this.#pending.queue(request, this.#nowMs);
      return;
    }
    if (!this.#awaitsReply) this.#reconnectDeadline.onWaitBegun(this.#nowMs);
    this.contacts.onRequestSent(request, this.#nowMs);
    this.#send(this.#pending.send(request, this.#nowMs));
  }

  #onAbort(request: R): void {
    if (request.progress === 'settled') return;
    const wasSent = request.progress === 'sent';
    this.#pending.withdraw(request);
    this.#settle(request);
    this.#out.push({ kind: 'aborted', request, wasSent });
  }

  /**
   * Registers all watches on a new connection. The server also reports events that happened in
   * between.
   */
  #sendSetWatches(): void {
    for (const frame of encodeSetWatches(this.watches.paths(), this.#lease.lastZxidSeen)) {
      this.#pending.expectSetWatches(this.#nowMs);
      this.#send(frame);
    }
  }

  #onAddAuth(request: R): void {
    if ((this.#phase.kind === 'over' && !this.awaitsReopen) || this.#closing) {
      this.#fail(request, this.#refusalCode());
      return;
    }
    const auth = this.#auths.add(request);
    if (this.#phase.kind === 'connected') this.#send(this.#auths.send(auth));
  }

  #send(bytes: Buffer): void {
    this.#lease.sent(this.#nowMs);
    this.#out.push({ kind: 'send', bytes });
  }

  // --- replies and events

  #onReceived(chunk: Buffer): void {
    if (!this.#hasSocket()) return;
    this.#lease.heard(this.#nowMs);
    this.#frames.push(chunk);
    // A frame may close the connection; the bytes after it then have no meaning.
    for (let isFirst = true; this.#hasSocket(); isFirst = false) {
      let found = this.#frames.next();
      if (found === 'invalid') found = this.#onLongFrame();
      if (found === 'more' && isFirst && this.#awaitsReply)
        this.#reconnectDeadline.onProgress(this.#nowMs);
      if (found !== 'frame') return;
      this.#reader.reset(this.#frames.buffer, this.#frames.start, this.#frames.end);
      try {
        this.#onFrame();
      } catch (error) {
        if (!(error instanceof JuteError)) throw error;
        this.#disconnect({ reason: `malformed frame: ${error.message}`, isUnreadable: true });
        return;
      }
    }
  }

  /** Accepts a frame above the limit if it is a list; otherwise disconnects. */
  #onLongFrame(): 'frame' | 'more' | 'invalid' {
    const sent = this.#pending.nextToAnswer;
    let limit = this.#options.maxFrameBytes;
    if (sent?.kind === 'request' && LIST_REQUESTS.includes(opCodeOf(sent.request))) {
      limit = Math.max(limit, MAX_LIST_REPLY_BYTES);
      const found = this.#frames.next(limit);
      if (found !== 'invalid') return found;
    }
    if (sent?.kind === 'request' && opCodeOf(sent.request) === OpCode.multiRead) {
      // After CONNECTIONLOSS the caller would repeat the request, with the same result.
      this.#pending.answered();
      const reason = `the reply has ${this.#frames.peekInt()} bytes, and the limit is ${limit}; read fewer nodes at a time`;
      this.#fail(sent.request, ErrorCode.MARSHALLINGERROR, undefined, reason);
    }
    const reason = `frame of ${this.#frames.peekInt()} bytes; the limit is ${limit}`;
    this.#out.push({ kind: 'closeSocket' });
    if (sent?.kind === 'request') this.#failLongRead(sent.request, limit);
    this.#disconnect({ reason, socketIsGone: true, isUnreadable: true });
    return 'invalid';
  }

  /** Fails a read with the CONNECTIONLOSS that is due, and with its cause. */
  #failLongRead(request: R, limit: number): void {
    const length = this.#frames.peekInt() ?? 0;
    if (length <= limit || isWrite(request)) return;
    this.#failForGood(
      request,
      `the reply has ${length} bytes, and the limit is ${limit}; raise maxReplyBytes`,
    );
  }

  /** Fails a request whose repetition would lose its connection, too. */
  #failForGood(request: R, why: string): void {
    if (request.progress === 'settled') return;
    const cause = new RangeError(why);
    const code = ErrorCode.CONNECTIONLOSS;
    this.#settle(request);
    this.#out.push({ kind: 'failed', request, code, mayHaveBeenExecuted: true, cause });
  }

  #onFrame(): void {
    if (this.#phase.kind !== 'connected') {
      if (this.#phase.kind === 'handshaking') {
        this.#onConnectResponse(this.#phase.endpoint);
      }
      return;
    }
    const header = readReplyHeader(this.#reader);
    switch (header.xid) {
      case Xid.NOTIFICATION:
        this.#onNotification(header.zxid);
        break;
      case Xid.PING:
        this.contacts.onPingReply(this.#nowMs);
        break;
      case Xid.AUTH:
        this.#onAuthReply(header.err);
        break;
      default:
        this.#onReply(header);
        break;
    }
  }

  #onNotification(zxid: Int64): void {
    const wire = readWatcherEvent(this.#reader);
    const type = watchEventTypeFromWire(wire.type);
    // A later server may send other kinds of events. This client cannot have asked for them.
    if (type === undefined || wire.path === null) return;
    const listeners = this.watches.take(type, wire.path);
    this.#out.push({ kind: 'watch', event: { type, path: wire.path, zxid }, listeners });
  }

  #onAuthReply(err: number): void {
    if (err === ErrorCode.AUTHFAILED) {
      this.#finish({ state: 'authFailed', reason: 'the server rejected the authentication' });
      return;
    }
    const request = this.#auths.onReply(err);
    if (!this.#auths.awaitsReply) this.#refusals.onAnswered('login');
    if (request === null) return;
    if (err === ErrorCode.OK) this.#out.push({ kind: 'answered', request, value: undefined });
    else this.#fail(request, err);
  }

  #onReply(header: { readonly xid: number; readonly zxid: Int64; readonly err: number }): void {
    const sent = this.#pending.nextToAnswer;
    if (sent === undefined || sent.xid !== header.xid) {
      const expected = sent === undefined ? 'no reply was expected' : `expected xid ${sent.xid}`;
      this.#disconnect({ reason: `reply to xid ${header.xid}, but ${expected}` });
      return;
    }
    this.#reconnectDeadline.onProgress(this.#nowMs);
    switch (sent.kind) {
      case 'setWatches':
        this.#pending.answered();
        this.#onSetWatchesReply(header);
        break;
      case 'closeSession':
        this.#pending.answered();
        this.#finish({ state: 'closed', reason: null });
        break;
      case 'request':
        this.#lease.see(header.zxid);
        this.contacts.onReply(sent.request, this.#nowMs);
        this.#refusals.onAnswered(sent.request);
        this.#answer(sent.request, header.err);
        break;
    }
  }

  #onSetWatchesReply(header: { readonly zxid: Int64; readonly err: number }): void {
    if (header.err !== ErrorCode.OK) {
      // Watches that no server keeps would never fire: try again on another connection.
      this.#disconnect({ reason: `setWatches failed: ${errorCodeName(header.err)}` });
      return;
    }
    // Only the last batch shows that all watches have caught up. If the connection is lost before
    // it, the watches of the later batches must still be compared with the zxid that was current
    // when they were set.
    if (this.#pending.nextToAnswer?.kind !== 'setWatches') this.#lease.see(header.zxid);
  }

  /** @throws JuteError while the request is still pending, so that it fails with the connection */
  #answer(request: R, err: number): void {
    const { watch, removal } = request;
    const value = err === ErrorCode.OK ? request.decode(this.#reader) : undefined;
    this.#pending.answered();
    // A watch that the server has removed must be removed here too, even after an abort.
    if (removal !== null && err === ErrorCode.OK && !removal.local) this.#removeWatches(request);
    if (request.progress === 'settled') return;
    if (watch !== null) this.watches.register(watch, err);
    if (err !== ErrorCode.OK) {
      const isUnknown = err === ErrorCode.CONNECTIONLOSS || err === ErrorCode.OPERATIONTIMEOUT;
      this.#fail(request, err, isUnknown || ((request.retryCount ?? 0) > 0 && isWrite(request)));
      return;
    }
    this.#settle(request);
    this.#out.push({ kind: 'answered', request, value });
  }

  #removeWatches(request: R): void {
    const { removal } = request;
    if (removal === null) return;
    const { path, type, listener } = removal;
    for (const removed of this.watches.remove(type, path, listener ?? undefined)) {
      const event = { type: removed.type, path, zxid: INT64_MINUS_ONE };
      this.#out.push({ kind: 'watch', event, listeners: removed.listeners });
    }
  }

  #settle(request: R): void {
    request.progress = 'settled';
    this.watches.settle(request);
    if (request.removal?.local === true) this.#removeWatches(request);
  }

  #fail(
    request: R,
    code: number,
    mayHaveBeenExecuted: boolean = request.progress === 'sent',
    reason?: string,
  ): void {
    if (request.progress === 'settled') return;
    this.#settle(request);
    this.#out.push({
      kind: 'failed',
      request,
      code,
      mayHaveBeenExecuted,
      ...(reason && { reason }),
    });
  }

  #failSent(code: number, retries?: ReadonlySet<R>): void {
    for (const request of this.#pending.takeSent(retries)) this.#fail(request, code);
    this.#auths.onDisconnected();
  }

  // --- helpers

  get #awaitsReply(): boolean {
    return this.#pending.nextToAnswer !== undefined;
  }

  /** Not before a connection: nobody would learn that a session to resume has expired. */
  get #reopens(): boolean {
    return this.#options.reopens && this.#wasConnected && !this.#closing;
  }

  /** Returns the error of a request that is made after the session has ended. */
  #refusalCode(): number {
    return this.#phase.kind === 'over' ? this.#phase.code : ErrorCode.SESSIONEXPIRED;
  }

  #enter(state: SessionState, reason: string | null): void {
    this.#state = state;
    this.#out.push({ kind: 'state', state, reason });
  }

  #hasSocket(): boolean {
    const { kind } = this.#phase;
    return kind === 'dialing' || kind === 'handshaking' || kind === 'connected';
  }
}
