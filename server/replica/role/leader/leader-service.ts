import assert from 'node:assert';
import { type Int64, JuteWriter } from 'jute-ts';
import type { Config } from '../../../../config/config-type.ts';
import type { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import { LogRateLimiter } from '../../../../lib/log-rate-limiter.ts';
import type { Id } from '../../../../protocol/generated/data.ts';
import { sizeReconfigRequest, writeReconfigRequest } from '../../../../protocol/generated/proto.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import type { LearnerRequest } from '../../../../protocol/quorum-bodies.ts';
import { TxnWriter } from '../../../../storage/txn/txn-writer.ts';
import {
  handshakeParts,
  hasLocalSessions,
  newLocalSessions,
  Service,
  type ServiceParts,
} from '../../../clients/connection/service.ts';
import { Preparer } from '../../../clients/request/preparer.ts';
import { ownOrigin, type Request, type SessionOwner } from '../../../clients/request/request.ts';
import { LargeMultis } from '../../../clients/request/write/large-multis.ts';
import { PendingChanges } from '../../../clients/request/write/pending-changes.ts';
import type {
  ChangeableEnsemble,
  PrepareContext,
  PrepareOptions,
} from '../../../clients/request/write/prepare-context.ts';
import { SequenceNumbers } from '../../../clients/request/write/sequence-numbers.ts';
import { LeaderSessions } from '../../../clients/session/leader-sessions.ts';
import { SessionTracker } from '../../../clients/session/session-tracker.ts';
import { Proposer, type Quorum } from '../../../clients/write-path/proposer.ts';
import { WriteQueue } from '../../../clients/write-path/write-queue.ts';
import { namespaceOf } from '../../../metrics/namespace-traffic.ts';
import type { ServerMetrics } from '../../../metrics/server-metrics.ts';
import type { LiveDatabase } from '../../store/live-database.ts';

export type LeadOptions = {
  readonly mode: 'standalone' | 'leader';
  readonly live: LiveDatabase;
  /** zxid that the first transaction follows. */
  readonly lastZxid: Int64;
  readonly quorum: Quorum;
  /** As `Leader.confirmedMs`; null for a standalone server. */
  readonly confirmedMs: ((nowMs: number) => number) | null;
  /** Null on a standalone server. */
  readonly ensemble: ChangeableEnsemble | null;
};

/** Service of a leader or a standalone server, which prepares the writes. */
export class LeaderService {
  readonly service: Service;
  readonly sessions: LeaderSessions;
  readonly writes: WriteQueue;
  readonly #live: LiveDatabase;
  readonly #pending: PendingChanges;
  readonly #metrics: ServerMetrics;

  constructor(parts: ServiceParts, options: LeadOptions) {
    const { mode, live, lastZxid, quorum, ensemble } = options;
    this.#live = live;
    const { config, database, clock, metrics } = parts;
    this.#metrics = metrics;
    const tracker = new SessionTracker({
      tickTimeMs: config.tickTimeMs,
      ids: parts.sessionIds,
      nowMs: clock.monotonicMs(),
    });
    const local = hasLocalSessions(config, mode) ? newLocalSessions(parts) : null;
    const learnerTickMs = mode === 'leader' ? config.tickTimeMs : null;
    this.sessions = new LeaderSessions({
      ...handshakeParts(parts),
      tracker,
      learnerTickMs,
      confirmedMs: options.confirmedMs,
      local,
    });
    const pending = new PendingChanges(database.tree, config.digestEnabled);
    const writer = new TxnWriter(maxTxnBytesOf(config));
    const preparer = makePreparer(parts, { pending, txn: writer, ensemble }, lastZxid);
    this.#pending = pending;
    const proposer = new Proposer({
      preparer,
      writer,
      quorum,
      tree: database.tree,
      requestIds: mode === 'leader' ? parts.requestIds : null,
      clock,
      metrics,
    });
    const { sessions } = this;
    this.writes = new WriteQueue({ quorum, proposer, tree: database.tree, sessions, clock });
    this.service = new Service(parts, { mode, sessions, writes: this.writes, canRaise: true });
  }

  /** Applies the transaction of `request`, which a quorum has acknowledged. */
  apply(request: Request): void {
    const { txn, packet } = request;
    assert(txn !== null, 'a proposal must have a transaction');
    request.result = this.#live.apply(txn, packet);
  }

  /** Replies to `request`, whose transaction was applied. */
  committed(request: Request): void {
    const { txn, result } = request;
    assert(txn !== null && result !== null, 'a transaction must be applied before its reply');
    this.#metrics.commit_count.add(1);
    this.#pending.applied(request.zxid);
    const { session } = request.origin;
    if (session !== null) session.pendingWriteCount -= 1;
    this.service.pipeline.committed(txn, result, request);
    if (session?.pendingWriteCount === 0) session.connection?.writesSettled();
    this.writes.onCommitted();
  }

  /** Submits the server's own reconfig from the members with this version to those of this text. */
  reconfigure({ text: newMembers, version: curConfigId }: QuorumConfig): Request {
    const request = { joiningServers: null, leavingServers: null, newMembers, curConfigId };
    const writer = new JuteWriter().reset(Buffer.allocUnsafe(sizeReconfigRequest(request)));
    writeReconfigRequest(writer, request);
    const { pipeline } = this.service;
    return pipeline.submitWithoutConnection(ownOrigin(), OpCode.reconfig, writer.buffer);
  }

  /** Processes a request that a learner has forwarded. Its body must not change. */
  onRequest(learner: SessionOwner, request: LearnerRequest, ids: readonly Id[]): void {
    const { restoreWait } = this.sessions;
    // Apache's followers know nothing of the wait. No client has a session to send other requests.
    if (restoreWait.holds && request.type !== OpCode.sync) {
      restoreWait.hold(() => this.onRequest(learner, request, ids));
      return;
    }
    const { sessionId, cxid, type, body } = request;
    if (type === OpCode.createSession && body.length >= 4) {
      this.sessions.adopt(learner, sessionId, body.readInt32BE(0));
    }
    const origin = this.sessions.originOf(learner, sessionId, ids);
    this.service.pipeline.submitWithoutConnection(origin, type, body, cxid);
  }
}

/**
 * Returns the length of the longest buffer that Apache's servers read with the same configuration
 * (BinaryInputArchive).
 */
function maxTxnBytesOf(config: Config): number {
  return config.juteMaxBufferBytes + config.juteMaxBufferExtraBytes;
}

/** Interval between two warnings with the same cause. */
const WARNING_INTERVAL_MS = 60_000;

function makePreparer(
  parts: ServiceParts,
  state: Pick<PrepareContext, 'pending' | 'txn' | 'ensemble'>,
  lastZxid: Int64,
): Preparer {
  const { config, database, access, growthLimit, log, metrics, keeper, memory } = parts;
  const warnings = new LogRateLimiter({ intervalMs: WARNING_INTERVAL_MS });
  const maxBufferBytes = config.juteMaxBufferBytes;
  const context = {
    options: prepareOptionsOf(config),
    tree: database.tree,
    ...state,
    sequences: new SequenceNumbers(database.tree, log),
    access,
    log,
    growthLimit,
    keeper,
    largeMultis:
      keeper &&
      new LargeMultis({
        maxBufferBytes,
        maxTxnBytes: maxTxnBytesOf(config),
        members: keeper,
        memory,
        warnings,
        log,
      }),
    warnings,
    onTooLong: (bytes: number) => metrics.onTooLong(bytes),
    onQuotaExceeded: (path: string) =>
      metrics.quota_exceeded_error_per_namespace.add(namespaceOf(path), 1),
  };
  return new Preparer(context, lastZxid, maxTxnBytesOf(config));
}

function prepareOptionsOf(config: Config): PrepareOptions {
  return {
    extendedTypesEnabled: config.extendedTypesEnabled,
    emulate353TtlNodes: config.emulate353TtlNodes,
    get enforceQuota() {
      return config.enforceQuota;
    },
    closeSessionTxnEnabled: config.closeSessionTxnEnabled,
    reconfigEnabled: config.reconfigEnabled,
    maxNeverUsedMs: config.container.maxNeverUsedMs,
    get maxChildrenReplyBytes() {
      return config.maxChildrenReplyBytes;
    },
  };
}
