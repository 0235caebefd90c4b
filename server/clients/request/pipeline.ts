import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import { readInt32 } from '../../../lib/int32.ts';
import type { Log } from '../../../lib/log.ts';
import { visitInTurns } from '../../../lib/turn-queue.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { compareInt64, int64ToNumber } from '../../../protocol/int64.ts';
import { isMalformed } from '../../../protocol/malformed-request-error.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { Xid } from '../../../protocol/watch-event.ts';
import type { Database } from '../../../storage/database.ts';
import type { TxnResult } from '../../../storage/tree/txn-result.ts';
import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { ServerStats } from '../../metrics/server-stats.ts';
import type { Clock } from '../../ports.ts';
import { TurnBudget } from '../../turn-budgets.ts';
import { ByteWindow } from './byte-window.ts';
import { ListRunner } from './keeper/read/list-runner.ts';
import type { ReadContext } from './read/read-context.ts';
import { replyBytesOf } from './read/reply-size.ts';
import { ping } from './read/session-reads.ts';
import type { ReplyReports } from './reply-reports.ts';
import {
  bytesOfIds,
  ownOrigin,
  Request,
  type Requester,
  type RequestOrigin,
  type Session,
} from './request.ts';
import type { RequestObserver } from './request-observer.ts';
import { isFence } from './session-fence.ts';
import {
  KEEPER_OPERATIONS,
  type ListOperation,
  OPERATIONS,
  type Operation,
  OperationTable,
  type ReadOperation,
} from './table.ts';
import type { GrowthLimit } from './write/prepare-context.ts';

/** Receives the creation and the end of sessions. */
export interface SessionEvents {
  /**
   * Called when a session exists on all servers. Replies to the handshake that waits for it, and
   * returns its connection; null if there is none.
   */
  onSessionCreated(id: Int64): Requester | null;
  /** Called when a session is closed and its ephemeral nodes are deleted. */
  onSessionClosed(id: Int64, isByLeader?: boolean): void;
  /** Called when a fence of the session is committed; see `session-fence.ts`. */
  onFenced?(id: Int64): void;
}

/**
 * Processes writes: a leader creates a transaction and proposes it, a learner forwards the request.
 * docs/internals/code-tour.md lists the implementations in their order.
 */
export interface WritePath {
  /**
   * Accepts a write, or a sync unless the server is standalone. The request ends with a call of
   * `committed`, `synced` or `answer` of `pipeline`.
   */
  submit(request: Request, pipeline: RequestPipeline): void;
}

/** The service that a pipeline belongs to. */
export interface PipelineOwner {
  /**
   * Called when a request has left the pipeline, with its size in bytes and the monotonic time. Not
   * called for reads that are executed on arrival.
   */
  onRequestDone(connection: Requester | null, requestBytes: number, nowMs: number): void;
}

export type PipelineParts = {
  readonly database: Database;
  readonly writes: WritePath;
  /** Whether a sync goes to `writes`, for the leader to confirm. If not, it is a read. */
  readonly confirmsSyncs: boolean;
  readonly read: ReadContext;
  /** Memory of this server; absent or null if it is not limited. */
  readonly memory?: GrowthLimit | null;
  readonly sessionEvents: SessionEvents;
  readonly observer: RequestObserver;
  readonly owner: PipelineOwner;
  /** As in ShareScheduler. */
  readonly shares: { busyCount: number };
  readonly replies: ReplyReports;
  readonly clock: Clock;
  readonly log: Log;
  readonly stats: ServerStats;
  readonly metrics: ServerMetrics;
};

/**
 * Processes the requests of clients. A read is executed on the tree. A write passes through the
 * `WritePath`, returns as a committed transaction, and is applied; then the server replies. The
 * reads of a session wait for its earlier writes and syncs, and for nothing else.
 */
export class RequestPipeline {
  /** What clients may request. */
  readonly operations: OperationTable;
  /** The waiting requests of this server's clients. */
  readonly window: ByteWindow = new ByteWindow();
  readonly #parts: PipelineParts;
  /** Syncs of the server itself, with what waits for each. */
  readonly #ownSyncs = new Map<Request, () => void>();
  readonly #lists: ListRunner;
  /** Number of requests without a reply: pending writes, and reads that wait for them. */
  requestCount = 0;
  /** Expected length of the replies to the reads that wait for writes. */
  awaitedBytes = 0;

  constructor(parts: PipelineParts) {
    this.#parts = parts;
    this.#lists = new ListRunner(parts.clock, parts.memory ?? null);
    this.operations = new OperationTable(
      parts.read.keeper === null ? OPERATIONS : KEEPER_OPERATIONS,
    );
  }

  get uncommittedBytes(): number {
    return this.window.bytes;
  }

  /**
   * Processes a client's request of a type in `operations`; `buffer[start, end)` is the body.
   * Returns whether the request was executed at once.
   *
   * The arguments are not combined into an object, so that a read allocates nothing.
   */
  submit(
    connection: Requester,
    operation: Operation,
    xid: number,
    type: number,
    buffer: Buffer,
    start: number,
    end: number,
  ): boolean {
    const { writes, confirmsSyncs, database } = this.#parts;
    const isWaiting = operation.kind === 'write' || (type === OpCode.sync && confirmsSyncs);
    if (!isWaiting && connection.queue.isEmpty) {
      const read = operation as ReadOperation | ListOperation;
      this.#answerRead(connection, read, xid, type, buffer, start, end);
      this.recordRead(connection, operation, xid, type, buffer, start, end);
      return true;
    }
    const { origin } = connection;
    const request = new Request(origin, xid, type, connection.receivedMs, buffer, start, end);
    request.readMs = connection.heardMs;
    request.isWaiting = isWaiting;
    request.windowBytes = request.bytes;
    if (isWaiting) request.windowBytes += bytesOfIds(origin.ids);
    else request.replyBytes = replyBytesOf(request, database.tree, connection.queue.longestBytes);
    this.#enqueue(connection, request, connection.heardMs);
    if (isWaiting) writes.submit(request, this);
    return false;
  }

  #enqueue(connection: Requester, request: Request, nowMs: number): void {
    this.window.add(request.windowBytes, nowMs);
    this.awaitedBytes += request.replyBytes;
    connection.queue.push(request);
    this.requestCount += 1;
  }

  /**
   * Takes over the requests that a client has sent to the previous service. None of them has taken
   * effect, or ever will. Returns the writes and syncs among them, in order, for `resubmit`.
   */
  adopt(connection: Requester): Request[] {
    const { queue } = connection;
    const earlier: Request[] = [];
    while (!queue.isEmpty) earlier.push(queue.shift() as Request);
    const nowMs = this.#parts.clock.monotonicMs();
    const present = connection.origin;
    return earlier.flatMap((before) => {
      const { ids } = before.origin;
      // An identity that the client has added since does not apply.
      const request = before.repeatFrom(ids === present.ids ? present : { ...present, ids });
      this.#enqueue(connection, request, nowMs);
      return request.isWaiting ? request : [];
    });
  }

  resubmit(request: Request): void {
    if (request.origin.connection?.isOpen === true) this.#parts.writes.submit(request, this);
  }

  /** Records the reply to a read, which may have been answered elsewhere; see `submit`. */
  recordRead(
    connection: Requester,
    operation: Operation,
    xid: number,
    type: number,
    buffer: Buffer,
    start: number,
    end: number,
  ): void {
    const { clock, replies } = this.#parts;
    const { receivedMs, heardMs } = connection;
    const nowMs = clock.monotonicMs();
    const { shortName } = operation;
    const latencyMs = this.#answered(connection, shortName, xid, receivedMs, true, nowMs);
    replies.add(connection, type, buffer, start, end, latencyMs, receivedMs, heardMs, null);
  }

  /** Rejects a request without reading its body. The reply is sent in order. */
  submitRefused(connection: Requester, xid: number, type: number, verdict: ErrorCode): void {
    const request = new Request(connection.origin, xid, type, connection.receivedMs);
    connection.queue.push(request);
    this.requestCount += 1;
    this.answer(request, verdict);
  }

  /**
   * Processes a write that no connection of this server waits for: one of the server's own, or one
   * that a learner has forwarded. Returns its request.
   */
  submitWithoutConnection(
    origin: RequestOrigin,
    type: number,
    body: Buffer,
    xid: number = 0,
  ): Request {
    assert(this.#parts.shares.busyCount === 0, 'requests must not be re-entrant');
    const request = new Request(origin, xid, type, this.#parts.clock.monotonicMs(), body);
    request.isWaiting = true;
    this.requestCount += 1;
    this.#parts.writes.submit(request, this);
    return request;
  }

  /**
   * Resolves when the database has all writes that were complete at this call, as after the sync of
   * a client. Never resolves if the role ends before that.
   */
  sync(): Promise<void> {
    return new Promise((resolve) => this.afterSync(resolve));
  }

  /** As `sync`, but calls `done` before any later transaction is applied. */
  afterSync(done: () => void): void {
    const { confirmsSyncs, clock, writes } = this.#parts;
    if (!confirmsSyncs) {
      done();
      return;
    }
    const request = new Request(ownOrigin(), 0, OpCode.sync, clock.monotonicMs(), SYNC_ROOT);
    this.#ownSyncs.set(request, done);
    writes.submit(request, this);
  }

  /** Removes the requests of a closed connection. Its reads are discarded; its writes continue. */
  forget({ queue }: Requester): void {
    let forwardedBytes = 0;
    this.awaitedBytes -= queue.replyBytes;
    for (let request = queue.shift(); request !== null; request = queue.shift()) {
      // A write that was proposed here is counted until `committed`. A forwarded write has no
      // request any more when it returns.
      if (request.txn === null && !request.isDeferred) {
        this.requestCount -= 1;
        if (request.isWaiting) forwardedBytes += request.windowBytes;
        else this.window.remove(request.windowBytes);
      }
      if (request.isWaiting) this.#parts.observer.onAbandoned(request);
    }
    if (forwardedBytes < ABANDONED_BYTES) {
      this.window.remove(forwardedBytes);
      return;
    }
    // Otherwise, clients that write and leave would have no limit.
    this.afterSync(() => {
      const nowMs = this.#parts.clock.monotonicMs();
      this.window.commit(forwardedBytes, nowMs);
      this.#parts.owner.onRequestDone(null, forwardedBytes, nowMs);
    });
  }

  /**
   * Replies to the request of a committed transaction, which was applied with `result`; `request`
   * is null if this server has none.
   */
  committed(txn: EncodedTxn, result: TxnResult, request: Request | null): void {
    const { metrics, sessionEvents, owner, clock, shares } = this.#parts;
    shares.busyCount += 1;
    const { clientId } = txn.header;
    if (result.err === ErrorCode.OK) this.#countWrites(txn);
    const nowMs = clock.recent.monotonicMs();
    const sinceMs = clock.recent.wallMs() - int64ToNumber(txn.header.time);
    metrics.propagation_latency.add(Math.max(0, sinceMs));
    this.#parts.observer.onApplied(txn, result, request);
    if (request !== null) {
      this.requestCount -= 1;
      this.window.commit(request.windowBytes, nowMs);
    }
    if (txn.type === OpCode.createSession) {
      const opened = sessionEvents.onSessionCreated(clientId);
      if (opened !== null) {
        metrics.countOperation(SESSION, 1);
        this.#answered(opened, SESSION, 0, opened.receivedMs, false, nowMs);
      }
    }
    const connection = request?.origin.connection ?? null;
    if (request !== null && connection?.isOpen === true && txn.type !== OpCode.createSession) {
      const first = connection.queue.shift();
      assert(first === request, 'a connection answers its requests in order');
      this.#answerWrite(connection, request, txn, result, nowMs);
    }
    // Only a leader's own request has no xid.
    if (txn.type === OpCode.closeSession)
      sessionEvents.onSessionClosed(clientId, txn.header.cxid === 0);
    else if (connection?.isOpen === true) this.#drain(connection);
    else if (isFence(txn, result)) sessionEvents.onFenced?.(clientId);
    if (request !== null) {
      owner.onRequestDone(connection, request.bytes, nowMs);
      connection?.releaseRequest(request.buffer);
    }
    shares.busyCount -= 1;
  }

  #countWrites(txn: EncodedTxn): void {
    const { metrics, clock } = this.#parts;
    const { namespaceTraffic } = metrics;
    if (txn.type !== OpCode.multi) namespaceTraffic.write(txn.op);
    else visitInTurns(clock, TurnBudget.RECORDED_OPS, txn.ops, (op) => namespaceTraffic.write(op));
  }

  /** Completes a sync that the leader has confirmed. The reply is sent in order. */
  synced(request: Request): void {
    request.isWaiting = false;
    const { connection } = request.origin;
    if (connection === null) {
      this.#ownSyncs.get(request)?.();
      this.#ownSyncs.delete(request);
    } else this.#drain(connection);
  }

  /** Replies to a request with `verdict`, in order, without executing it. */
  answer(request: Request, verdict: ErrorCode): void {
    request.verdict = verdict;
    this.synced(request);
  }

  /** Replies to the first requests in the queue, up to one that still waits. */
  #drain(connection: Requester): void {
    while (connection.isOpen) {
      const request = connection.queue.first;
      if (request === null || request.isWaiting) return;
      connection.queue.shift();
      this.requestCount -= 1;
      this.window.remove(request.windowBytes);
      this.awaitedBytes -= request.replyBytes;
      const operation = this.#operationOf(request);
      if (request.verdict !== null) {
        this.#parts.observer.onRefused(request, request.verdict);
        // The end of a local session needs no transaction.
        if (request.verdict === ErrorCode.OK)
          this.#parts.metrics.countOperation(operation.shortName, 1);
        connection.reply(request.xid, this.#lastZxid(), request.verdict);
      } else if (operation.kind !== 'write') {
        const { buffer, start, end, origin, xid, type } = request;
        this.#answerRead(connection, operation, xid, type, buffer, start, end, origin.ids);
      }
      const nowMs = this.#parts.clock.monotonicMs();
      this.#answeredQueued(connection, request, operation, null, nowMs);
      if (request.type === OpCode.closeSession) {
        this.#parts.sessionEvents.onSessionClosed(request.origin.sessionId);
      }
      this.#parts.owner.onRequestDone(connection, request.bytes, nowMs);
    }
  }

  #answerRead(
    connection: Requester,
    asked: ReadOperation | ListOperation,
    xid: number,
    type: number,
    buffer: Buffer,
    start: number,
    end: number,
    ids: RequestOrigin['ids'] = connection.ids,
  ): void {
    const { read, metrics } = this.#parts;
    metrics.countOperation(asked.shortName, 1);
    const { session } = connection;
    assert(session !== null, 'only connections with a session send requests');
    read.reader.reset(buffer, start, end);
    read.watcher = connection;
    read.ids = ids;
    read.session = session;
    const zxid = this.#lastZxid();
    const operation = asked.kind === 'read' ? asked : chooseList(asked, read);
    if (operation.kind === 'list') {
      try {
        this.#lists.answer(connection, { type, xid, zxid }, operation.steps, read);
      } catch (error) {
        connection.reply(xid, zxid, this.#refusalOf(session, operation, error));
      }
      return;
    }
    if (operation.body !== 'none') read.writer = connection.beginReply(xid, zxid);
    let err: ErrorCode;
    try {
      err = operation.answer(read);
    } catch (error) {
      err = this.#refusalOf(session, operation, error);
    }
    if (operation.body === 'unless error') connection.endReply(err);
    else if (operation.body === 'always') connection.endReplyWithBody(err);
    // The reply to a ping has the xid of pings, whatever the xid of the request is.
    else connection.reply(operation.answer === ping ? Xid.PING : xid, zxid, err);
  }

  /** Returns the error of a read that is malformed; throws any other `error` again. */
  #refusalOf(session: Session, { shortName }: Operation, error: unknown): ErrorCode {
    if (!isMalformed(error)) throw error;
    this.#parts.log.info(
      { session: session.hex, operation: shortName, error: error.message },
      'malformed request',
    );
    return ErrorCode.MARSHALLINGERROR;
  }

  #answerWrite(
    connection: Requester,
    request: Request,
    txn: EncodedTxn,
    result: TxnResult,
    nowMs: number,
  ): void {
    const operation = this.#operationOf(request);
    assert(operation.kind === 'write', 'only writes are committed');
    if (txn.header.cxid !== request.cxid) assert.fail('a transaction must answer its own request');
    const zxid = this.#lastZxid();
    if (compareInt64(zxid, txn.header.zxid) < 0) assert.fail('a reply must follow its apply');
    if (result.err === ErrorCode.SESSIONMOVED) {
      // The client now uses its connection to another server (FinalRequestProcessor).
      connection.close('the session has moved to another server');
      return;
    }
    const writer = connection.beginReply(request.xid, zxid);
    // The reply to a failed multi has no error in its header; the results contain the errors.
    const err = txn.type === OpCode.multi ? ErrorCode.OK : result.err;
    if (err === ErrorCode.OK) {
      operation.answer(writer, result, txn, request);
      this.#parts.metrics.countOperation(operation.shortName, 1);
    }
    connection.endReply(err);
    this.#answeredQueued(connection, request, operation, txn, nowMs);
  }

  #operationOf({ type }: Request): Operation {
    const operation = this.operations.get(type);
    assert(operation !== undefined, 'only known operations are submitted');
    return operation;
  }

  #lastZxid(): Int64 {
    return this.#parts.database.lastProcessedZxid;
  }

  /** Records the reply to a request that was in the queue. */
  #answeredQueued(
    connection: Requester,
    request: Request,
    { shortName }: Operation,
    txn: EncodedTxn | null,
    nowMs: number,
  ): void {
    const { replies } = this.#parts;
    const { type, buffer, start, end, xid, receivedMs, readMs } = request;
    const isRead = txn === null;
    const latencyMs = this.#answered(connection, shortName, xid, receivedMs, isRead, nowMs);
    replies.add(connection, type, buffer, start, end, latencyMs, receivedMs, readMs, txn);
  }

  /** Records a reply, and returns its latency in ms. */
  #answered(
    connection: Requester,
    shortName: string,
    xid: number,
    receivedMs: number,
    isRead: boolean,
    nowMs: number,
  ): number {
    const { stats } = this.#parts;
    const latencyMs = Math.max(0, nowMs - receivedMs);
    if (isRead) stats.addReadLatency(latencyMs);
    else stats.addUpdateLatency(latencyMs);
    connection.stats.onResponse(shortName, xid, this.#lastZxid(), nowMs, latencyMs);
    return latencyMs;
  }
}

/** Forwarded bytes of a closed connection from which on they count until they are committed. */
const ABANDONED_BYTES = 16 << 10;

/** Body of a sync of the path `/`. */
const SYNC_ROOT = Buffer.from([0, 0, 0, 1, 0x2f]);

/** Last operation that `cons` shows after a handshake. */
const SESSION = 'SESS';

/** Returns the form in which a list is executed. `read` stays at the beginning of the request. */
function chooseList(
  list: ListOperation,
  { reader, tree }: ReadContext,
): ReadOperation | ListOperation {
  const { buffer, offset, remaining } = reader;
  const pathBytes = list.short === null || remaining < 4 ? -1 : readInt32(buffer, offset);
  const node =
    pathBytes < 0 || pathBytes > remaining - 4 ? -1 : tree.findBytes(buffer, offset + 4, pathBytes);
  const isLong = node >= 0 && tree.childCount(node) > TurnBudget.LONG_LIST_CHILDREN;
  return isLong ? list : (list.short ?? list);
}
