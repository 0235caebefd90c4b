import { ErrorCode } from '../../../protocol/error-code.ts';
import type { Id } from '../../../protocol/generated/data.ts';
import type { TxnHeader } from '../../../protocol/generated/txn.ts';
import { isKeeperWrite } from '../../../protocol/keeper.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { LeaderCapabilities } from '../../../protocol/peer-capabilities.ts';
import type { LearnerRequest } from '../../../protocol/quorum-bodies.ts';
import { isRaising } from '../../../protocol/raising.ts';
import type { RequestPipeline, WritePath } from '../request/pipeline.ts';
import type { Request } from '../request/request.ts';
import type { RequestIds } from '../request/request-ids.ts';
import type { LeaderLink } from '../session/learner-sessions.ts';
import type { Sessions } from '../session/sessions.ts';

export type ForwarderParts = {
  readonly leader: Pick<LeaderLink, 'request'> & Pick<LeaderCapabilities, 'canRaise' | 'keeper'>;
  readonly requestIds: RequestIds;
  readonly sessions: Pick<Sessions, 'connectionOf'>;
};

/**
 * Write path of a learner. It forwards writes to the leader. They return as transactions, which all
 * servers receive; the header identifies the request.
 *
 * deviates: Apache's server forwards the client's xid. If a client resumes its session and starts
 * with the same xids again, it can receive the result of an earlier request that was still pending.
 */
export class Forwarder implements WritePath {
  readonly #parts: ForwarderParts;
  /**
   * Syncs that the leader has not replied to. It replies in order, without identifying the sync.
   */
  readonly #syncs: (() => void)[] = [];

  constructor(parts: ForwarderParts) {
    this.#parts = parts;
  }

  submit(request: Request, pipeline: RequestPipeline): void {
    const { origin, type, buffer, start, end } = request;
    // Apache's leader would drop the request without a reply.
    const { canRaise, keeper } = this.#parts.leader;
    if (isRaising(type) ? !canRaise : isKeeperWrite(type) && keeper === 'none') {
      pipeline.answer(request, ErrorCode.UNIMPLEMENTED);
      return;
    }
    if (type === OpCode.sync) this.#awaitSync(request, pipeline);
    const cxid = this.#parts.requestIds.next();
    request.cxid = cxid;
    const body = buffer.subarray(start, end);
    this.#parts.leader.request({ sessionId: origin.sessionId, cxid, type, body }, origin.ids);
  }

  #awaitSync(request: Request, pipeline: RequestPipeline): void {
    this.#syncs.push(() => pipeline.synced(request));
  }

  /**
   * Forwards a request that an observer has forwarded to this server.
   *
   * @param onSynced called when the leader has replied to a sync
   */
  relay(request: LearnerRequest, ids: readonly Id[], onSynced: () => void): void {
    if (request.type === OpCode.sync) this.#syncs.push(onSynced);
    this.#parts.leader.request(request, ids);
  }

  /**
   * Returns the request of a client of this server that resulted in this transaction; null if there
   * is none.
   */
  requestOf({ clientId, cxid }: TxnHeader): Request | null {
    const first = this.#parts.sessions.connectionOf(clientId)?.queue.first ?? null;
    if (first === null || !first.isWaiting || first.cxid !== cxid) return null;
    return first.type === OpCode.sync ? null : first;
  }

  /** Handles the leader's reply to the oldest pending sync. */
  onSynced(): void {
    this.#syncs.shift()?.();
  }
}
