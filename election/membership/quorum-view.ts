import { compareInt64 } from '../../protocol/int64.ts';
import type { QuorumConfig } from './quorum-config.ts';
import { JointVerifier, type QuorumVerifier } from './quorum-verifier.ts';
import type { ServerId } from './server-id.ts';

/**
 * The quorum configuration in force, and the last one that was proposed, which may not be
 * committed. If the proposed one is newer, a decision needs a quorum of each (ZooKeeper manual,
 * "Dynamic reconfiguration"), because either may turn out to be in force.
 */
export class QuorumView {
  readonly committed: QuorumConfig;
  /** Quorum rule of both configurations. */
  readonly verifier: QuorumVerifier;

  /** @param lastSeen null, or not newer than `committed`, if no reconfiguration is in progress */
  constructor(committed: QuorumConfig, lastSeen: QuorumConfig | null) {
    this.committed = committed;
    const isChanging = lastSeen !== null && compareInt64(lastSeen.version, committed.version) > 0;
    this.verifier = isChanging
      ? new JointVerifier([committed.verifier, lastSeen.verifier])
      : committed.verifier;
  }

  /** Voters of either configuration. */
  get voters(): ReadonlySet<ServerId> {
    return this.verifier.voters;
  }

  hasQuorum(acks: ReadonlySet<ServerId>): boolean {
    return this.verifier.containsQuorum(acks);
  }

  hasEveryVoter(acks: ReadonlySet<ServerId>): boolean {
    for (const id of this.voters) if (!acks.has(id)) return false;
    return true;
  }

  /** Returns whether a server can be elected. Voters of weight 0 cannot. */
  mayLead(id: ServerId): boolean {
    return this.verifier.weightOf(id) > 0;
  }
}
