import type { LeaderCapabilities } from '../../../../protocol/peer-capabilities.ts';
import type { TxnResult } from '../../../../storage/tree/txn-result.ts';
import type { EncodedTxn } from '../../../../storage/txn/encoded-txn.ts';
import {
  handshakeParts,
  newLocalSessions,
  Service,
  type ServiceParts,
} from '../../../clients/connection/service.ts';
import { type LeaderLink, LearnerSessions } from '../../../clients/session/learner-sessions.ts';
import { Forwarder } from '../../../clients/write-path/forwarder.ts';
import { LearnerGrowth } from '../../../clients/write-path/learner-growth.ts';

/**
 * Service of a follower or observer. It executes reads, and forwards all other requests to the
 * leader.
 */
export class LearnerService {
  readonly service: Service;
  readonly sessions: LearnerSessions;
  readonly forwarder: Forwarder;

  constructor(
    mode: 'follower' | 'observer',
    parts: ServiceParts,
    leader: LeaderLink & LeaderCapabilities,
  ) {
    const local = parts.config.localSessionsEnabled ? newLocalSessions(parts) : null;
    const sessions = new LearnerSessions({
      ...handshakeParts(parts),
      leader,
      tickTimeMs: parts.config.tickTimeMs,
      local,
    });
    this.sessions = sessions;
    const forwarder = new Forwarder({ leader, requestIds: parts.requestIds, sessions });
    this.forwarder = forwarder;
    const { memory, database } = parts;
    const writes =
      memory === null
        ? forwarder
        : new LearnerGrowth({ forwarder, growthLimit: memory, tree: database.tree });
    this.service = new Service(parts, { mode, sessions, writes, canRaise: leader.canRaise });
  }

  /** Replies to the request of a committed transaction, which was applied with `result`. */
  committed(txn: EncodedTxn, result: TxnResult): void {
    this.service.pipeline.committed(txn, result, this.forwarder.requestOf(txn.header));
  }
}
