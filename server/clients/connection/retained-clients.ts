import type { Timer } from '../../../lib/clock.ts';
import { POOLED_FRAME_BYTES } from '../../../protocol/framing.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { TxnResult } from '../../../storage/tree/txn-result.ts';
import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import type { Clock } from '../../ports.ts';
import type { Request } from '../request/request.ts';
import type { ClientConnection } from './client-connection.ts';
import { PauseReason } from './pause-reason.ts';
import type { Service } from './service.ts';

/** The terms on which clients wait for the next leader. */
export type Retention = {
  /** Longest wait in ms, without pauses of this process. A lease can end it earlier. */
  readonly limitMs: number;
  /** Whether the next leader's history will show the outcome of each pending request. */
  readonly keepsRequests: boolean;
};

export type RetainedClientsParts = Retention & {
  /** The service that has stopped. It still has the sessions, watches and pending requests. */
  readonly service: Service;
  readonly connections: ReadonlySet<ClientConnection>;
  readonly clock: Clock;
  /** Time for which handshakes wait, and sessions wait at least, in ms. */
  readonly briefMs: number;
  /** Limit of the requests that all clients together send while they wait, in bytes. */
  readonly maxUnreadBytes: number;
  /** Called when no client waits any more. */
  readonly onEmpty: () => void;
};

/** Reasons for which a server disconnects a client while the leader changes, for the log. */
export const NOT_RETAINED = {
  handshake: 'the leader has changed while the session was opened or resumed',
  ending: 'the session was about to end when the leader changed',
  unknownOutcome: 'the outcome of its requests is unknown after the change of the leader',
  repeated: 'its write has been pending in three changes of the leader, and may be their cause',
  moved: 'the session has ended, or its client has used another connection',
  backlog: 'its requests do not fit into the memory budget while there is no leader',
  late: 'this server has found no leader in time',
  disk: 'the disk of this server is stalled or full',
  snapshot: 'this server receives a snapshot from the leader',
  reload: 'this server loads its data again, because the leader lacks a part of it',
  outvoted: 'the data of this server differs from that of a quorum',
  apache: 'the leader is, or may have been, a server of Apache ZooKeeper',
  observerMaster: 'an observer with observerMasterPort keeps no clients without a leader',
} as const;

/** Part of a session timeout that a released client has at least to resume elsewhere. */
const RESERVE_PART = 1 / 4;
/** Number of times that a write is submitted again, in case it makes each leader fail. */
const MAX_RESUBMITS = 2;
/** Number of checks in `briefMs`. */
const BRIEF_STEPS = 5;

/**
 * The clients that stay connected during a leader failover, and whose writes the server retries.
 * The argument is in docs/internals/invariants.md, "Failover without disconnects".
 *
 * A pending write is answered if its transaction turns up in the history of the next leader. All
 * output is deferred until that leader is established. The next service then retries the remaining
 * requests, in `Service.adopt` and `RequestPipeline.resubmit`.
 *
 * A client that closes its connection has given up its requests. So the sockets are read meanwhile,
 * and a client is disconnected if its end could be hidden behind requests that do not fit.
 */
export class RetainedClients {
  readonly #parts: RetainedClientsParts;
  #timer: Timer | null = null;
  readonly #stepMs: number;
  #stepCount = 0;
  /** Monotonic time in ms at which the wait began. */
  readonly #sinceMs: number;
  /** Bytes that wait unprocessed, of each client that has sent any since then, and their sum. */
  readonly #unread = new Map<ClientConnection, number>();
  #unreadBytes = 0;
  /** Whether a handshake still waits. A refused client tries another server. */
  defersHandshakes = true;

  constructor(parts: RetainedClientsParts) {
    this.#parts = parts;
    this.#stepMs = parts.briefMs / BRIEF_STEPS;
    this.#sinceMs = parts.clock.monotonicMs();
  }

  /** Disconnects the clients that cannot stay, and limits the wait of the others. */
  start(): void {
    this.#parts.service.observer.onTentative?.();
    this.#schedule();
    for (const connection of [...this.#parts.connections]) {
      const { input } = connection;
      const reason = connection.deferHandshake() ? null : this.#whyNotRetained(connection);
      if (reason !== null) connection.close(reason);
      else if (connection.hasSession) input.readAhead((it) => this.#onRead(connection, it));
    }
  }

  #onRead(connection: ClientConnection, bytes: number): void {
    this.#unreadBytes += bytes - (this.#unread.get(connection) ?? 0);
    this.#unread.set(connection, bytes);
    if (this.#unreadBytes <= this.#parts.maxUnreadBytes || bytes < POOLED_FRAME_BYTES) return;
    this.#unreadBytes -= bytes;
    this.#unread.delete(connection);
    connection.close(NOT_RETAINED.backlog);
  }

  /** Sends the deferred output, because it is committed. Returns the clients that remain. */
  confirm(): ClientConnection[] {
    const { service, connections } = this.#parts;
    service.observer.onDecided?.('committed');
    return [...connections].filter((connection) => {
      if (connection.session === null) return false;
      connection.replies.flush();
      if (connection.hasClosedSession) connection.close({ reason: null });
      return connection.isOpen;
    });
  }

  /** Called after `confirm`, or when all clients are disconnected. */
  stop(): void {
    this.#timer?.cancel();
    for (const connection of this.#parts.connections) connection.input.readAhead(null);
    this.#parts.service.observer.onDecided?.('unknown');
  }

  /**
   * Called before a transaction is applied. If it is that of a pending write, the syncs and reads
   * before that write are answered, because they must not see it.
   */
  onApplying(txn: EncodedTxn): void {
    const { sessions, pipeline } = this.#parts.service;
    const connection = sessions.connectionOf(txn.header.clientId);
    if (connection === null || txn.type === OpCode.createSession) return;
    const write = connection.queue.firstWrite;
    // A request that waits here would follow what the client has done elsewhere.
    if (!isRequestOf(txn, write)) connection.close(NOT_RETAINED.moved);
    // Whatever was complete when a sync was sent precedes a write that was sent after it.
    const { queue } = connection;
    while (connection.isOpen && queue.first !== write) pipeline.synced(queue.first as Request);
  }

  /** Called after a transaction was applied with `result`. */
  onApplied(txn: EncodedTxn, result: TxnResult): void {
    const { sessions, pipeline, observer } = this.#parts.service;
    const first = sessions.connectionOf(txn.header.clientId)?.queue.first ?? null;
    if (isRequestOf(txn, first)) pipeline.committed(txn, result, first);
    else observer.onApplied(txn, result, null);
  }

  #whyNotRetained({ session, queue, input }: ClientConnection): string | null {
    if (session === null) return null;
    const awaitsSession = input.isPausedFor(PauseReason.SESSION);
    if (awaitsSession || session.awaitsFence) return NOT_RETAINED.handshake;
    // A leader drops the requests of a closing session, and its own lease does not cover it.
    if (session.closing && queue.last?.type !== OpCode.closeSession) return NOT_RETAINED.ending;
    if ((queue.firstWrite?.repeatCount ?? 0) >= MAX_RESUBMITS) return NOT_RETAINED.repeated;
    return queue.isEmpty || this.#parts.keepsRequests ? null : NOT_RETAINED.unknownOutcome;
  }

  #schedule(): void {
    this.#timer = this.#parts.clock.setTimer(this.#stepMs, () => this.#step());
  }

  /** Releases the clients that could not wait for another step. */
  #step(): void {
    const { service, connections, clock, briefMs, limitMs, onEmpty } = this.#parts;
    const nowMs = clock.monotonicMs();
    this.#stepCount += 1;
    this.#schedule();
    this.defersHandshakes = this.#stepCount < BRIEF_STEPS && nowMs < this.#sinceMs + briefMs;
    if (this.defersHandshakes) return;
    const isOver = this.#stepCount * this.#stepMs >= limitMs;
    let waitingCount = 0;
    for (const connection of [...connections]) {
      const { session } = connection;
      if (session === null) {
        connection.input.resumeFor(PauseReason.DEFERRED);
        continue;
      }
      service.sessions.renewLease(session);
      const releaseMs = session.leaseEndMs - session.timeoutMs * RESERVE_PART;
      if (isOver || nowMs + this.#stepMs > releaseMs) connection.close(NOT_RETAINED.late);
      else waitingCount += 1;
    }
    if (waitingCount === 0) onEmpty();
  }
}

/** A write that no write path has identified has its xid, which Apache's servers forward, too. */
function isRequestOf({ header }: EncodedTxn, write: Request | null): boolean {
  return write !== null && write.cxid === header.cxid && write.cxid !== write.xid;
}
