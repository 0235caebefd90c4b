import { isKeeperWrite } from '../../../protocol/keeper.ts';
import { OPS_PER_STEP } from '../../../protocol/multi-codec.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import type { TxnWriter } from '../../../storage/txn/txn-writer.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { Clock } from '../../ports.ts';
import { TurnBudget } from '../../turn-budgets.ts';
import type { RequestPipeline, WritePath } from '../request/pipeline.ts';
import type { Preparer } from '../request/preparer.ts';
import type { Request } from '../request/request.ts';
import type { RequestIds } from '../request/request-ids.ts';

/** The voters that commit the transactions of a server that leads. */
export interface Quorum {
  /** Whether it keeps pace with the proposals, so that another one may follow. */
  readonly hasRoom: boolean;
  /**
   * Logs and replicates the transaction of `request`. When a quorum has it on disk, `apply` and
   * `committed` of the LeaderService follow. The bytes are only valid until this method returns.
   */
  propose(request: Request, txn: Uint8Array): void;
  /** Tells the other members, at the end of the turn, that this server is about to stall. */
  expectPause?(): void;
  /** Calls `confirmed` once it is certain that this server still leads. */
  confirm(confirmed: () => void): void;
}

/** A step yields a number of ms to wait, or nothing to continue after the turn. */
export type WriteSteps = Generator<unknown, void>;

export type ProposerParts = {
  readonly preparer: Preparer;
  /** Has the bytes of the transaction that `preparer` has returned last. */
  readonly writer: TxnWriter;
  readonly quorum: Quorum;
  readonly tree: Pick<DataTree, 'ephemeralCountOf'>;
  /** Null if no other server could confuse a transaction with one of its own requests. */
  readonly requestIds: RequestIds | null;
  readonly clock: Clock;
  readonly metrics: ServerMetrics;
};

/**
 * Write path of a server that leads: prepares each write against the pending changes, encodes the
 * transaction once, and proposes it.
 */
export class Proposer implements WritePath {
  readonly #parts: ProposerParts;
  /** Monotonic and wall-clock time of the last request, in ms. */
  #readMs = Number.NaN;
  #wallMs = 0;

  constructor(parts: ProposerParts) {
    this.#parts = parts;
  }

  submit(request: Request, pipeline: RequestPipeline): void {
    const { preparer } = this.#parts;
    if (request.type === OpCode.sync) {
      this.#confirm(request, pipeline);
      return;
    }
    this.#identify(request);
    this.#propose(request, preparer.prepare(request, this.#wallMsOf(request)));
  }

  #confirm(sync: Request, pipeline: RequestPipeline): void {
    this.#parts.quorum.confirm(() => pipeline.synced(sync));
  }

  /** Prepares a write that can be long in steps, and proposes it; see `WriteQueue`. */
  *proposeInSteps(request: Request): WriteSteps {
    const { preparer, quorum, tree, clock } = this.#parts;
    const { session, sessionId, owner } = request.origin;
    // The session must not be resumed between the steps.
    if (request.type === OpCode.closeSession && session?.owner === owner) session.closing = true;
    this.#identify(request);
    const isStalling =
      request.type === OpCode.closeSession
        ? tree.ephemeralCountOf(sessionId) > TurnBudget.STALLING_EPHEMERALS
        : request.end - request.start > TurnBudget.STALLING_TXN_BYTES;
    if (isStalling) {
      quorum.expectPause?.();
      yield;
    }
    yield* preparer.awaitMemory(request);
    const prepared = yield* preparer.prepareInSteps(request, clock.wallMs());
    // The steps can have taken longer than the others expect the pause.
    if (isStalling) quorum.expectPause?.();
    // Most writes of ClickHouse are short, and are proposed in the turn in which they arrive.
    if (isStalling || !isKeeperWrite(request.type) || prepared.ops.length >= OPS_PER_STEP) yield;
    this.#propose(request, prepared);
  }

  /**
   * Returns the time of a transaction. Requests that were read together have one, because reading a
   * clock takes longer than most checks.
   */
  #wallMsOf({ readMs, isDeferred }: Request): number {
    if (readMs !== this.#readMs || isDeferred) {
      this.#readMs = readMs;
      this.#wallMs = this.#parts.clock.wallMs();
    }
    return this.#wallMs;
  }

  #identify(request: Request): void {
    const { requestIds } = this.#parts;
    if (requestIds !== null && request.origin.connection !== null) request.cxid = requestIds.next();
  }

  /** Proposes the transaction that was prepared last. */
  #propose(request: Request, txn: EncodedTxn): void {
    const { quorum, writer, metrics } = this.#parts;
    // From here on, new requests of the session are dropped. Its pending requests still get
    // replies.
    if (txn.type === OpCode.closeSession && request.origin.session !== null) {
      request.origin.session.closing = true;
    }
    request.txn = txn;
    request.zxid = txn.header.zxid;
    metrics.proposal_count.add(1);
    quorum.propose(request, writer.encoded);
  }
}
