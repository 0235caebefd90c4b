import { type Int64, JuteWriter } from 'jute-ts';
import { RepeatLimit } from '../../lib/repeat-limit.ts';
import type { Id } from '../../protocol/generated/data.ts';
import { OpCode } from '../../protocol/op-code.ts';
import type { LearnerRequest } from '../../protocol/quorum-bodies.ts';
import { TxnWriter } from '../../storage/txn-writer.ts';
import type { Config } from '../config/config-type.ts';
import type { LiveDatabase } from '../history/live-database.ts';
import { namespaceOf } from '../metrics/namespace-traffic.ts';
import type { ServerMetrics } from '../metrics/server-metrics.ts';
import { LongMultis } from '../request/long-multis.ts';
import { type EphemeralLimits, PendingChanges } from '../request/pending-changes.ts';
import type { PrepareContext, PrepareOptions } from '../request/prepare-context.ts';
import { Preparer } from '../request/preparer.ts';
import { Proposer } from '../request/proposer.ts';
import type { ChangeableEnsemble } from '../request/reconfig.ts';
import { ownOrigin, type Request } from '../request/request.ts';
import { isRequestId } from '../request/request-ids.ts';
import { SequenceNumbers } from '../request/sequence-numbers.ts';
import { SessionCloser } from '../request/session-closer.ts';
import { DELETE_EPHEMERALS } from '../request/session-txns.ts';
import { LeaderSessions } from '../session/leader-sessions.ts';
import { type SessionOwner, SessionTracker } from '../session/session-tracker.ts';
import { handshakeParts, newLocalSessions, Service, type ServiceParts } from './service.ts';

export type LeadOptions = {
  readonly mode: 'standalone' | 'leader';
  readonly live: Pick<LiveDatabase, 'apply' | 'isReady'>;
  /** zxid that the first transaction follows. */
  readonly lastZxid: Int64;
  /** As in ProposerParts. */
  readonly propose: (request: Request, txn: Uint8Array) => void;
  /**
   * Calls `confirmed` when a quorum has confirmed that this server still leads; null for a
   * standalone server.
   */
  readonly confirm: ((confirmed: () => void) => void) | null;
  /** Null on a standalone server. */
  readonly ensemble: ChangeableEnsemble | null;
};

/** Service of a leader or a standalone server, which prepares the writes. */
export class LeaderService {
  readonly service: Service;
  readonly sessions: LeaderSessions;
  readonly #live: Pick<LiveDatabase, 'apply' | 'isReady'>;
  readonly #closer: SessionCloser;
  readonly #multis: LongMultis;
  readonly #metrics: ServerMetrics;

  constructor(parts: ServiceParts, options: LeadOptions) {
    const { mode, live, lastZxid, propose, confirm, ensemble } = options;
    this.#live = live;
    const { config, database, clock, metrics } = parts;
    this.#metrics = metrics;
    const tracker = new SessionTracker({
      tickTimeMs: config.tickTimeMs,
      ids: parts.sessionIds,
      nowMs: clock.monotonicMs(),
    });
    const local = config.localSessionsEnabled ? newLocalSessions(parts) : null;
    const learnerTickMs = mode === 'leader' ? config.tickTimeMs : null;
    this.sessions = new LeaderSessions({
      ...handshakeParts(parts),
      tracker,
      learnerTickMs,
      local,
    });
    const pending = new PendingChanges(database.tree, config.digestEnabled);
    const writer = new TxnWriter(maxTxnBytesOf(config));
    const preparer = makePreparer(parts, { pending, txn: writer, ensemble }, lastZxid);
    const synced = (request: Request): void => this.service.pipeline.synced(request);
    const sync = confirm === null ? null : (request: Request) => confirm(() => synced(request));
    const proposer = new Proposer({
      preparer,
      writer,
      pending,
      propose,
      sync,
      requestIds: mode === 'leader' ? parts.requestIds : null,
      clock,
      metrics,
    });
    const isStopped = (): boolean => this.sessions.isStopped;
    this.#closer = new SessionCloser({
      next: proposer,
      pending,
      limits: ephemeralLimitsOf(config, MAX_EPHEMERALS),
      deleteEphemerals: (sessionId) => this.#deleteEphemerals(sessionId),
      whenIdle: (run) => this.#multis.whenIdle(run),
      clock,
      isStopped,
    });
    this.#multis = new LongMultis({
      next: this.#closer,
      propose: (multi) => proposer.proposeMulti(multi),
      database,
      clock,
      isStopped,
    });
    this.service = new Service(parts, { mode, sessions: this.sessions, writes: this.#multis });
  }

  /** As in LiveDatabase, for the transaction of `request`. */
  isReady({ txn }: Request, ready: () => void): boolean {
    return txn === null || this.#live.isReady(txn, ready);
  }

  /** Applies the transaction of `request`, which a quorum has acknowledged. */
  apply(request: Request): void {
    const { txn, packet } = request;
    if (txn !== null) request.result = this.#live.apply(txn, packet);
  }

  /** Replies to `request`, whose transaction was applied. */
  committed(request: Request): void {
    const { txn, result } = request;
    if (txn === null || result === null) return;
    this.#metrics.commitCount.add(1);
    this.service.pipeline.committed(txn, result, request);
  }

  /** Whether requests of a learner must be delayed with `hold`. */
  holds(learner: SessionOwner): boolean {
    return this.#multis.isBusy || this.#closer.holds(learner);
  }

  /** Calls `run` when the earlier requests of the learner are proposed. */
  hold(learner: SessionOwner, run: () => void): void {
    if (this.#closer.holds(learner)) this.#closer.hold(learner, run);
    else this.#multis.whenIdle(run);
  }

  /** Processes a request that a learner has forwarded. Its body must not change. */
  onRequest(learner: SessionOwner, request: LearnerRequest, ids: readonly Id[]): void {
    const { sessionId, cxid, type, body } = request;
    if (type === OpCode.createSession && body.length >= 4) {
      this.sessions.adopt(learner, sessionId, body.readInt32BE(0));
    }
    const origin = this.sessions.originOf(learner, sessionId, ids);
    const submitted = this.service.pipeline.submitOwn(origin, type, body, cxid);
    const isDeferred = submitted.isDeferred && type === OpCode.closeSession;
    if (isDeferred && !isRequestId(cxid)) this.#closer.holdAfter(submitted, learner);
  }

  #deleteEphemerals(sessionId: Int64): Request {
    const writer = new JuteWriter().reset(Buffer.allocUnsafe(8));
    writer.writeLong(sessionId);
    return this.service.pipeline.submitOwn(ownOrigin(), DELETE_EPHEMERALS, writer.buffer);
  }
}

/**
 * Largest number of ephemeral nodes that a closeSession deletes itself. With paths of 200 bytes,
 * this takes a server about 15 ms.
 */
const MAX_EPHEMERALS = 2000;
/**
 * Largest number of ephemeral nodes that each transaction before it deletes. Other requests can
 * wait for several of these transactions.
 */
const MAX_EPHEMERALS_OF_PART = 500;

/**
 * Returns the length of the longest buffer that Apache's servers read with the same configuration
 * (BinaryInputArchive).
 */
function maxTxnBytesOf(config: Config): number {
  return config.juteMaxBufferBytes + config.juteMaxBufferExtraBytes;
}

/**
 * Returns limits with which the deleted paths fit into a transaction, where each takes up to 12
 * additional bytes.
 */
function ephemeralLimitsOf(config: Config, count: number): EphemeralLimits {
  return { count, pathBytes: Math.floor(maxTxnBytesOf(config) / 8) };
}

/** Interval between two warnings with the same cause. */
const WARNING_INTERVAL_MS = 60_000;

function makePreparer(
  parts: ServiceParts,
  state: Pick<PrepareContext, 'pending' | 'txn' | 'ensemble'>,
  lastZxid: Int64,
): Preparer {
  const { config, database, access, growthLimit, log, metrics } = parts;
  const context = {
    options: prepareOptionsOf(config),
    tree: database.tree,
    ...state,
    sequences: new SequenceNumbers(database.tree, log),
    access,
    log,
    growthLimit,
    warnings: new RepeatLimit({ intervalMs: WARNING_INTERVAL_MS }),
    onQuotaExceeded: (path: string) =>
      metrics.quotaExceededErrorPerNamespace.add(namespaceOf(path), 1),
  };
  return new Preparer(context, lastZxid, maxTxnBytesOf(config));
}

function prepareOptionsOf(config: Config): PrepareOptions {
  return {
    extendedTypesEnabled: config.extendedTypesEnabled,
    emulate353TtlNodes: config.emulate353TtlNodes,
    enforceQuota: config.enforceQuota,
    closeSessionTxnEnabled: config.closeSessionTxnEnabled,
    reconfigEnabled: config.reconfigEnabled,
    maxNeverUsedMs: config.container.maxNeverUsedMs,
    ephemeralLimits: ephemeralLimitsOf(config, MAX_EPHEMERALS_OF_PART),
    maxChildrenReplyBytes: config.maxChildrenReplyBytes,
  };
}
