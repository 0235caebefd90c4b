import assert from 'node:assert';
import type { Config } from '../../../config/config-type.ts';
import {
  allowsWord,
  argumentBytesOf,
  type FourLetterWord,
  fourLetterWordOfCode,
  TELNET_CLOSE,
} from '../../../config/four-letter-words.ts';
import type { DeadlineTimer } from '../../../lib/deadline-timer.ts';
import { readInt32 } from '../../../lib/int32.ts';
import type { Log } from '../../../lib/log.ts';
import { TurnQueue, visitInTurns } from '../../../lib/turn-queue.ts';
import { notWhitelisted } from '../../../protocol/admin-words.ts';
import type { ConnectRequest } from '../../../protocol/client-codec.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { FrameReader } from '../../../protocol/framing.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { INT64_MINUS_ONE } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { Database } from '../../../storage/database.ts';
import type { TxnResult } from '../../../storage/tree/txn-result.ts';
import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { ServerStats } from '../../metrics/server-stats.ts';
import type { AnsweredReads, Clock, TreeReaders } from '../../ports.ts';
import type { ServerMode } from '../../server-mode.ts';
import { TurnBudget } from '../../turn-budgets.ts';
import { bufferLimit } from '../memory/buffer-limit.ts';
import type { MemorySource } from '../memory/memory-levels.ts';
import { replyBytesOf } from '../request/read/reply-size.ts';
import { CLIENT_CLOSED, CLIENT_SILENT, type ExpiryLog } from '../session/expiry-log.ts';
import { ExpiryQueue } from '../session/expiry-queue.ts';
import { HANDSHAKE_STUCK } from '../session/handshake.ts';
import { shortestTimeoutOf } from '../session/session-lease.ts';
import { silenceTimer } from '../session/silence-timer.ts';
import type { WatchManager } from '../watch/watch-manager.ts';
import type { Authenticator } from './authenticator.ts';
import type { ClientConnection, ConnectionHost } from './client-connection.ts';
import { ClientMoves } from './client-moves.ts';
import { KeeperClients } from './keeper-clients.ts';
import { LeaseGuard } from './lease-guard.ts';
import { MAX_BUDGET_BYTES, MemoryBudget } from './memory-budget.ts';
import { PauseReason } from './pause-reason.ts';
import { recordReads } from './record-reads.ts';
import { REFUSALS } from './refusal-log.ts';
import { HEAD_BYTES, readRequestHead } from './request-head.ts';
import { NOT_RETAINED, RetainedClients, type Retention } from './retained-clients.ts';
import type { Service } from './service.ts';
import { SERVICE_TRANSITIONS, type ServiceState } from './service-state.ts';
import type { SessionEnd, SessionLog } from './session-log.ts';
import { ShareScheduler } from './share-scheduler.ts';
import { TurnOutput } from './turn-output.ts';

export type ClientServiceParts = {
  readonly config: Config;
  readonly authenticator: Authenticator;
  readonly clock: Clock;
  readonly log: Log;
  readonly stats: ServerStats;
  readonly metrics: ServerMetrics;
  /** Null if only the main thread answers requests. */
  readonly readers: TreeReaders | null;
  readonly sessionLog: SessionLog;
  readonly expiries: ExpiryLog;
  /** Null if the size of the memory is unknown. */
  readonly memory: Pick<MemorySource, 'totalBytes' | 'garbage'> | null;
  /** Returns the reply to a four-letter word that is allowed. */
  readonly render: (word: FourLetterWord, argument: Buffer | undefined) => string;
  /** Called when a connection was closed. */
  readonly onConnectionClosed: (connection: ClientConnection) => void;
  /** Null while the server loads its data, and runs no service. */
  readonly server: {
    /** Returns whether the server stops, so that handshakes need not wait for another service. */
    readonly isStopping: () => boolean;
    /** Called when `mode` has changed. A hand-over is not reported as a time without a mode. */
    readonly onMode: (mode: ServerMode | null) => void;
  } | null;
};

/** Longest wait of a handshake for an election, in ms. That takes about a fifth of this time. */
const ELECTION_LIMIT_MS = 500;
/**
 * The same time as a part of the shortest session timeout. A client divides its timeout among the
 * servers, and leaves one that has not replied by then.
 */
const ELECTION_LIMIT_PART = 1 / 8;

/** Reasons for a pause that end with a service. The admission of the next service decides anew. */
const OF_SERVICE =
  PauseReason.DEFERRED |
  PauseReason.OUTSTANDING |
  PauseReason.THROTTLED |
  PauseReason.WINDOW |
  PauseReason.ROUND;

const STOPPED_SERVING = 'this server has stopped serving';

const NO_PIPELINE = { uncommittedBytes: 0, awaitedBytes: 0 };

const REFUSING: ServiceState = { kind: 'refusing', service: null };

/** zxid in the reply to an unknown operation. */
const UNKNOWN_ZXID = INT64_MINUS_ONE;

/**
 * Handles all client connections: four-letter words, handshakes, requests, idle timeouts, and the
 * output of each turn. It runs the services of a server, one after the other, and passes requests
 * to the current one; see {@link ServiceState}.
 */
export class ClientService implements ConnectionHost {
  readonly #parts: ClientServiceParts;
  readonly #connections = new Set<ClientConnection>();
  readonly #idle: ExpiryQueue<ClientConnection>;
  readonly #idleTimer: DeadlineTimer;
  readonly output: TurnOutput<ClientConnection>;
  readonly shares: ShareScheduler;
  readonly budget: MemoryBudget;
  /** Moves clients to other servers. */
  readonly moves: ClientMoves;
  /** Null without `clickhouse.enabled`. */
  readonly keeper: KeeperClients | null;
  /** Whether only a client in this process can have a session. */
  isReserved = false;
  #state: ServiceState = REFUSING;
  readonly #electionLimitMs: number;
  readonly leases: LeaseGuard;
  /** Closed connections whose watches are not removed yet. They ignore events. */
  readonly #watchRemovals: TurnQueue<[WatchManager, ClientConnection]>;

  constructor(parts: ClientServiceParts) {
    this.#parts = parts;
    this.moves = new ClientMoves(parts.clock, this.#connections);
    const { clock, config } = parts;
    this.shares = new ShareScheduler(clock);
    this.keeper =
      config.keeper === null
        ? null
        : new KeeperClients({ ...parts, connections: this.#connections, moves: this.moves });
    this.budget = new MemoryBudget({
      limitBytes: bufferLimit(parts.memory, MAX_BUDGET_BYTES),
      maxOutputBytes: 2 * bufferLimit(parts.memory, parts.memory ? Infinity : MAX_BUDGET_BYTES),
      pipeline: () => this.#state.service?.pipeline ?? NO_PIPELINE,
      clock,
    });
    this.output = new TurnOutput({
      clock,
      isDeferred: () => this.defersEvents,
      send: (connection) => {
        this.shares.busyCount += 1;
        connection.replies.flush();
        this.moves.onFlushed(connection);
        this.shares.busyCount -= 1;
      },
    });
    this.#watchRemovals = new TurnQueue(clock, TurnBudget.REMOVED_WATCHES, ([watches, watcher]) =>
      watches.removeWatcher(watcher),
    );
    this.#electionLimitMs = Math.min(
      ELECTION_LIMIT_MS,
      config.minSessionTimeoutMs * ELECTION_LIMIT_PART,
    );
    this.leases = new LeaseGuard({
      clock,
      log: parts.log,
      shortestTimeoutMs: shortestTimeoutOf(config),
      connections: this.#connections,
      renew: (session) => this.#service.sessions.renewLease(session),
      onChanged: (untilMs) => parts.readers?.readUntil(untilMs),
    });
    this.#idle = new ExpiryQueue(parts.config.sessionlessCnxnTimeoutMs, parts.clock.monotonicMs());
    this.#idleTimer = silenceTimer(
      parts.clock,
      () => this.#idle.deadlineMs,
      (heardUntilMs) => {
        const silent = this.#idle.poll(heardUntilMs);
        visitInTurns(clock, TurnBudget.IDLE_CONNECTIONS, silent, (connection) =>
          this.#closeIdle(connection),
        );
      },
    );
  }

  get state(): ServiceState['kind'] {
    return this.#state.kind;
  }

  /** The service that runs; null while there is no leader. */
  get current(): Service | null {
    return this.#state.kind === 'retaining' ? null : this.#state.service;
  }

  /**
   * The current service; also null if it is that of a leader that accepts no clients. As in
   * Apache's server, such a leader replies to commands by HTTP, but not to four-letter words.
   */
  get answering(): Service | null {
    return this.serving || this.mode === 'witness' ? this.current : null;
  }

  /** Mode of the current service; null if there is none. */
  get mode(): ServerMode | null {
    return this.current?.mode ?? null;
  }

  get serving(): boolean {
    const { kind } = this.#state;
    return (kind === 'serving' || kind === 'deferring') && !this.moves.isStopping;
  }

  /** The current service, if it has a quorum and is open to all clients; else null. */
  get withQuorum(): Service | null {
    return this.serving && !this.readOnly && !this.isReserved ? this.current : null;
  }

  /** Whether clients wait for the next service. */
  get defersEvents(): boolean {
    const { kind } = this.#state;
    return kind === 'awaiting' || kind === 'retaining';
  }

  /** Whether clients without a session wait for it. */
  get defersHandshakes(): boolean {
    const state = this.#state;
    return state.kind === 'retaining' ? state.retained.defersHandshakes : this.defersEvents;
  }

  get readOnly(): boolean {
    return this.mode === 'read-only';
  }

  /** The service of the connections that have a session, or that are opening one. */
  get #service(): Service {
    const { service } = this.#state;
    assert(service !== null, 'a connection with a session must have a service');
    return service;
  }

  get connections(): ReadonlySet<ClientConnection> {
    return this.#connections;
  }

  /** Number of connections that are not read because too many bytes of requests are pending. */
  get backpressuredCount(): number {
    return this.budget.waitingCount + (this.current?.admission.waitingCount ?? 0);
  }

  /** Connections by the time at which they are closed if they stay silent (monotonic ms). */
  get idleBuckets(): [number, ReadonlySet<ClientConnection>][] {
    return this.#idle.entries();
  }

  /** Starts to close idle connections. */
  start(): void {
    this.#idleTimer.start();
  }

  // -- transitions --------------------------------------------------------------------------------

  /** Starts a service. It continues the sessions of retained clients if it has their watches. */
  serve(service: Service, clients: 'with clients' | 'without clients'): void {
    assert(this.current === null, 'only one service may run');
    service.start();
    if (clients === 'with clients') {
      // The leases that the last service has obtained remain valid in the next one.
      this.leases.check();
      const state = this.#state;
      const isContinued = state.kind === 'retaining' && state.service.watches === service.watches;
      if (!isContinued) this.#close(({ session }) => session !== null, NOT_RETAINED.reload);
      const resubmit = service.adopt(isContinued ? state.retained.confirm() : []);
      this.#enter({ kind: 'serving', service });
      resubmit();
      this.#resume(OF_SERVICE);
      this.output.sendAll();
      this.#startReaders();
    } else {
      this.#refuse();
      this.#enter({ kind: 'without clients', service });
    }
    this.#parts.server?.onMode(this.mode);
  }

  /** Lets new requests wait unread, because the leader of the ensemble is about to change. */
  deferRequests(): void {
    const { kind, service } = this.#state;
    assert(this.current !== null, 'only a running service takes part in a hand-over');
    if (kind !== 'serving') return;
    this.#parts.readers?.stop();
    this.#enter({ kind: 'deferring', service });
  }

  /** Accepts requests again, because the leader has not changed. */
  resumeRequests(): void {
    const { kind, service } = this.#state;
    assert(this.current !== null, 'only a running service takes part in a hand-over');
    if (kind !== 'deferring') return;
    this.#enter({ kind: 'serving', service });
    this.#resume(PauseReason.DEFERRED);
    this.#startReaders();
  }

  /** Stops the service, and retains its clients for the next one; see {@link RetainedClients}. */
  retainClients(reason: 'hand-over' | 'election', retention: Retention): void {
    const { readers, clock, server } = this.#parts;
    readers?.stop();
    this.output.sendAll();
    const { kind, service } = this.#state;
    if (kind === 'serving' || kind === 'deferring') {
      const retained = new RetainedClients({
        ...retention,
        service,
        connections: this.#connections,
        clock,
        briefMs: this.#electionLimitMs,
        // A buffer can be twice as long as its content.
        maxUnreadBytes: this.budget.limitBytes / 2,
        onEmpty: () => this.#enter(REFUSING),
      });
      this.#enter({ kind: 'retaining', service, retained });
      retained.start();
    } else if (!this.defersEvents) {
      // A role that fails before it serves does not extend a wait.
      this.#awaitService(STOPPED_SERVING);
    }
    if (reason === 'election') server?.onMode(null);
  }

  /**
   * Stops the service, and disconnects its clients, whose sessions and watches continue on other
   * servers. Handshakes wait for the next service.
   *
   * @param reason for the log
   */
  disconnectClients(reason: string = STOPPED_SERVING): void {
    const { server } = this.#parts;
    if (server?.isStopping() === true) this.#refuse();
    else this.#awaitService(reason);
    server?.onMode(null);
  }

  #awaitService(reason: string): void {
    this.#close((connection) => !connection.deferHandshake(), reason);
    const limit = this.#parts.clock.setTimer(this.#electionLimitMs, () => {
      this.#enter(REFUSING);
      this.#resume(PauseReason.DEFERRED);
    });
    this.#enter({ kind: 'awaiting', service: null, limit });
  }

  /** Stops permanently and closes every connection. */
  stop(): void {
    this.#idleTimer.stop();
    this.leases.stop();
    this.#close(() => true);
    this.#enter({ kind: 'stopped', service: null });
    this.#parts.sessionLog.stop();
  }

  #refuse(): void {
    this.#close(() => true);
    this.#enter(REFUSING);
  }

  /** Changes the state, and stops the timer and the service that the next state does not run. */
  #enter(next: ServiceState): void {
    const state = this.#state;
    assert(
      SERVICE_TRANSITIONS[state.kind].includes(next.kind),
      `clients: ${next.kind} cannot follow ${state.kind}`,
    );
    if (state.kind === 'awaiting') state.limit.cancel();
    if (state.kind === 'retaining') state.retained.stop();
    const before = this.current;
    this.#state = next;
    if (before !== this.current) before?.stop();
  }

  /** Closes connections while the state still has their service, which must forget them. */
  #close(
    mustClose: (connection: ClientConnection) => boolean,
    reason: string = STOPPED_SERVING,
  ): void {
    this.#parts.readers?.stop();
    for (const connection of [...this.#connections]) {
      if (mustClose(connection)) connection.close({ reason });
    }
  }

  #resume(reasons: number): void {
    for (const connection of this.#connections) connection.input.resumeFor(reasons);
  }

  /** Lets socket threads answer reads, unless a resubmitted write has ended the service. */
  #startReaders(): void {
    const { kind, service } = this.#state;
    if (kind !== 'serving') return;
    this.#parts.readers?.start(service.database, () => this.output.sendAll());
  }

  // -- connections --------------------------------------------------------------------------------

  /** As in ApplyListener, like the next one. A running service learns of its own transactions. */
  onApplying(txn: EncodedTxn): void {
    this.shares.busyCount += 1;
    if (this.#state.kind === 'retaining') this.#state.retained.onApplying(txn);
  }

  onApplied(txn: EncodedTxn, result: TxnResult): void {
    if (this.#state.kind === 'retaining') this.#state.retained.onApplied(txn, result);
    this.shares.busyCount -= 1;
  }

  /** Returns the watches of the retained clients; null if there are none on `database`. */
  retainedWatchesOn(database: Database): WatchManager | null {
    const { kind, service } = this.#state;
    return kind === 'retaining' && service.database === database ? service.watches : null;
  }

  /**
   * Closes about `percentage` % of the connections of clients, each when its received requests have
   * replies. Returns the number.
   *
   * @param random uniform in [0, 1)
   */
  shed(percentage: number, random: () => number): number {
    const chosen = [...this.#connections].filter(
      ({ session }) => session !== null && random() * 100 < percentage,
    );
    for (const connection of chosen) this.moves.dismiss(connection);
    return chosen.length;
  }

  /** Closes all TLS connections, or all plaintext ones, after their replies. Sessions remain. */
  dismissAll({ isSecure }: { readonly isSecure: boolean }): void {
    for (const connection of [...this.#connections]) {
      const { tls, isOwn, ids } = connection.transport;
      if (!isOwn && !ids && (tls !== undefined) === isSecure) this.moves.dismiss(connection);
    }
  }

  /** Adds a new connection, which must open a session within the handshake timeout. */
  opened(connection: ClientConnection): void {
    this.#connections.add(connection);
    this.touch(connection);
  }

  closed(connection: ClientConnection, reason: string | null, wasWaiting: boolean): void {
    const nowMs = this.#parts.clock.monotonicMs();
    this.output.sendIfLate(nowMs);
    this.#connections.delete(connection);
    this.#idle.remove(connection);
    const { service } = this.#state;
    if (connection.sessionSinceMs !== null) {
      this.#parts.sessionLog.closed(connection, sessionEndOf(connection, reason, service, nowMs));
      const wasHeldUp = wasWaiting || this.#state.kind !== 'serving';
      if (reason !== null) this.#parts.expiries.onLeft(connection, reason, wasHeldUp);
    }
    if (service !== null) {
      const { session } = connection;
      const { sessions } = service;
      // The wait for this server was no silence, so the client has a full timeout to come back.
      if (wasWaiting && session !== null && sessions.connectionOf(session.id) === connection) {
        sessions.touch(session, nowMs);
      }
      sessions.detach(connection);
      service.pipeline.forget(connection);
      this.#watchRemovals.add([service.watches, connection]);
      service.admission.onConnectionClosed(connection);
    }
    this.#parts.onConnectionClosed(connection);
    this.moves.onClosed(connection);
  }

  sessionOpened(connection: ClientConnection, isNew: boolean): void {
    this.#parts.sessionLog.opened(connection, isNew);
    if (!isNew && connection.session !== null) this.#parts.expiries.forget(connection.session.id);
  }

  fourLetterWordArgumentBytes(code: number): number | undefined {
    const word = fourLetterWordOfCode(code);
    if (word === undefined || (word === 'ftfl' && this.keeper === null)) return undefined;
    return allowsWord(word, this.#parts.config) ? argumentBytesOf(word) : 0;
  }

  fourLetterWord(code: number, argument: Buffer | undefined): string {
    const word = fourLetterWordOfCode(code);
    assert(word !== undefined, 'the server answers only four-letter words');
    if (word === TELNET_CLOSE || !allowsWord(word, this.#parts.config)) return notWhitelisted(word);
    if (word === 'ftfl') return this.keeper?.flagsWord() ?? '';
    try {
      return this.#parts.render(word, argument);
    } catch (error) {
      // A four-letter word only reports, so an error in it must not stop the server.
      const text = error instanceof Error ? error.stack : String(error);
      this.#parts.log.error({ word, error: text }, 'cannot answer a four-letter word');
      return '';
    }
  }

  connect(connection: ClientConnection, request: ConnectRequest): void {
    const isEarly = this.isReserved && connection.transport.isOwn !== true;
    const refusal = isEarly
      ? 'the server still prepares its znodes'
      : this.moves.refusalOf(request);
    if (refusal === null) this.#service.sessions.connect(connection, request);
    else connection.close(refusal);
  }

  touch(connection: ClientConnection, nowMs: number = this.#parts.clock.monotonicMs()): void {
    this.#idle.touch(connection, nowMs, connection.idleTimeoutMs);
    this.output.sendIfLate(nowMs);
  }

  admit(connection: ClientConnection, frames: FrameReader): boolean {
    const isDeferred = connection.session === null ? this.defersHandshakes : this.defersEvents;
    if (isDeferred || this.#state.kind === 'deferring') {
      connection.input.pauseFor(PauseReason.DEFERRED);
      return false;
    }
    // A handshake is not a request.
    if (connection.session === null) return true;
    const { admission, sessions } = this.#service;
    if (admission.admit(connection, frames)) return true;
    // The client's request waits unread, but it shows that the client is alive.
    sessions.touch(connection.session, connection.heardMs);
    return false;
  }

  replyBytesOf(connection: ClientConnection, frames: FrameReader): number {
    const { typeOffset } = connection;
    const bytes = 4 + (frames.peekInt() ?? 0) - typeOffset;
    const request = bytes < 4 ? undefined : frames.peek(typeOffset, bytes);
    if (request === undefined) return 0;
    const read = { type: readInt32(request, 0), buffer: request, start: 4, end: bytes };
    return replyBytesOf(read, this.#service.database.tree, connection.queue.longestBytes);
  }

  /**
   * Processes one request: int xid, int type, record. The order of the checks is that of Apache's
   * server (ZooKeeperServer.processPacket).
   */
  submit(connection: ClientConnection, buffer: Buffer, start: number, end: number): void {
    const { authenticator, config, metrics, log } = this.#parts;
    if (connection.heardMs >= this.leases.untilMs) this.leases.check();
    if (!connection.isOpen) return;
    if (this.#state.kind !== 'serving') assert.fail('requests must wait for the next leader');
    const { admission, sessions, pipeline } = this.#state.service;
    if (end - start < 8) {
      connection.close(REFUSALS.malformedRequest, { error: 'it is shorter than its header' });
      return;
    }
    const xid = readInt32(buffer, start);
    const bodyStart = start + 8;
    const { keeper } = this;
    let type = readInt32(buffer, start + 4);
    const whyTooLong = keeper?.whyTooLong(type, buffer, start, end) ?? null;
    if (type === OpCode.multi && keeper !== null && whyTooLong === null) {
      type = keeper.typeOfMulti(buffer, bodyStart, end);
    }
    if (type === OpCode.auth) {
      authenticator.authenticate(connection, xid, buffer, bodyStart, end);
      return;
    }
    if (type === OpCode.sasl) {
      authenticator.answerSasl(connection, xid, buffer, bodyStart, end);
      return;
    }
    if (connection.transport.isOwn !== true && !authenticator.mayProceed(connection, xid)) return;
    const { session } = connection;
    // Requests of a closing session are dropped without a reply (submitRequestNow).
    if (session === null || session.closing) return;
    if (session.connection !== connection) assert.fail('a session must have only one connection');
    sessions.touch(session, connection.heardMs);
    const operation = pipeline.operations.get(type);
    if (operation === undefined) {
      log.warn({ client: connection.remote, type }, 'unknown operation');
      connection.reply(xid, UNKNOWN_ZXID, ErrorCode.UNIMPLEMENTED);
      connection.close();
      return;
    }
    if (whyTooLong !== null) {
      keeper?.onLongRequest(connection, buffer.subarray(start, end), whyTooLong);
      pipeline.submitRefused(connection, xid, type, ErrorCode.BADARGUMENTS);
      return;
    }
    // A closeSession has no body. If the leader rejected it for one, the session would never end.
    const bodyEnd = type === OpCode.closeSession ? bodyStart : end;
    const requestBytes = bodyEnd - start;
    const isThrottled =
      admission.waitedTooLong(connection) && type !== OpCode.ping && type !== OpCode.closeSession;
    if (!isThrottled && !admission.reserve(connection, requestBytes)) {
      const { head } = readRequestHead(buffer.subarray(start, Math.min(end, start + HEAD_BYTES)));
      const limitBytes = config.largeRequestMaxBytes;
      connection.close(REFUSALS.largeRequests, { requestBytes, limitBytes, ...head });
      return;
    }
    if (isThrottled) {
      metrics.throttled_ops.add(1);
      pipeline.submitRefused(connection, xid, type, ErrorCode.THROTTLEDOP);
    } else if (pipeline.submit(connection, operation, xid, type, buffer, bodyStart, bodyEnd)) {
      admission.release(connection, requestBytes);
    } else if (!connection.queue.isEmpty) {
      admission.floods.onQueued(connection, requestBytes);
    }
  }

  requestDeferred({ session, heardMs }: ClientConnection): void {
    // A learner keeps reporting a waiting session to its leader only if it was touched.
    if (session !== null) this.current?.sessions.touch(session, heardMs);
  }

  readsAnswered(connection: ClientConnection, reads: AnsweredReads): void {
    const { session } = connection;
    // The output that was sent since the reads have arrived can have closed the connection.
    if (session === null || !connection.isOpen) return;
    const service = this.#service;
    service.sessions.touch(session, connection.heardMs);
    const { stats, metrics } = this.#parts;
    recordReads(connection, reads, { stats, metrics, pipeline: service.pipeline });
  }

  sharedAcl(connection: ClientConnection, aclId: number): readonly ACL[] | null {
    const { kind, service } = this.#state;
    if (kind !== 'serving' || !this.#parts.authenticator.isAuthenticated(connection)) return null;
    const { tree } = service.database;
    return tree.hasAcl(aclId) ? tree.aclOfId(aclId) : null;
  }

  #closeIdle(connection: ClientConnection): void {
    const { metrics, clock } = this.#parts;
    // While it waited for its turn, the client may have left or sent something.
    if (!connection.isOpen || connection.expiresAtMs !== 0) return;
    // A handshake that was read has its own time limit. One that waits unread has only this one.
    const mayWait = connection.hasSession || connection.isConnecting;
    if (mayWait && connection.hasWaitingRequests && connection.replies.output.unsentBytes === 0) {
      this.touch(connection);
      return;
    }
    // The timeout restarts when this server resumes reading.
    const { hasSession, heardMs, idleTimeoutMs } = connection;
    if (hasSession && clock.monotonicMs() < heardMs + idleTimeoutMs) {
      this.touch(connection, heardMs);
      return;
    }
    if (connection.session === null) metrics.sessionless_connections_expired.add(1);
    else metrics.connection_drop_count.add(1);
    if (connection.replies.output.unsentBytes > 0) connection.replies.disconnectSlowReader();
    else if (connection.hasWaitingRequests) connection.close(HANDSHAKE_STUCK);
    else connection.close(CLIENT_SILENT);
  }
}

/** Returns how the session of a connection goes on after it was closed. */
function sessionEndOf(
  { session, hasClosedSession, heardMs }: ClientConnection,
  reason: string | null,
  service: Service | null,
  nowMs: number,
): SessionEnd {
  if (reason !== null) return { isOver: false, reason };
  assert(session !== null && service !== null, 'a connection with a session must have a service');
  const exists = session.isLocal
    ? service.sessions.connectionOf(session.id) !== null
    : service.database.sessions.has(session.key);
  // The leader's notice to a learner is the same for both.
  const isLearner = service.mode === 'follower' || service.mode === 'observer';
  const orEnded = isLearner ? ', or an operator ends its session' : '';
  if (exists)
    return { isOver: false, reason: `the client has moved to another connection${orEnded}` };
  if (hasClosedSession) return { isOver: true, reason: CLIENT_CLOSED };
  const isEarly = nowMs < Math.min(heardMs + session.timeoutMs, session.leaseEndMs);
  return { isOver: true, reason: isEarly ? 'ended by an operator' : 'expired' };
}
