import type { QuorumVerifier } from '../../../../election/membership/quorum-verifier.ts';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import type { LearnerHandler } from '../../../../election/zab/learner-handler.ts';
import { compareInt64 } from '../../../../protocol/int64.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import { FASTER_PART } from '../../store/progress-watchdog.ts';

export type Follower = Pick<
  LearnerHandler,
  | 'sid'
  | 'state'
  | 'isObserver'
  | 'isWitness'
  | 'diskWaitMs'
  | 'answeredPing'
  | 'awaitedSteps'
  | 'lastProposed'
  | 'lastAcknowledged'
  | 'hasAcknowledgedAll'
>;

/** A leader that waits for its disk. */
export type StalledLeader = {
  readonly nowMs: number;
  /** Time that it has waited at least. A longer wait does not make a slow follower any better. */
  readonly limitMs: number;
  /** Last transaction on its disk. */
  readonly durable: Zxid;
  /** The rules of the committed and of the proposed members. */
  readonly verifiers: readonly QuorumVerifier[];
  readonly learners: Iterable<Follower>;
};

/** Number of steps of the leader after which an acknowledgement is late. */
const LATE_STEPS = 2;

/**
 * Returns whether followers with clearly faster disks can establish a leader by themselves. If they
 * cannot, a change gains nothing, and would end the reads that this leader still makes possible.
 */
export function hasSuccessor(leader: StalledLeader): boolean {
  const faster = [...leader.learners].filter(
    (it) => it.state === 'active' && !it.isObserver && isFaster(it, leader),
  );
  return faster.some((candidate) => {
    if (candidate.isWitness) return false;
    const voters = idsOf(faster.filter((it) => !it.isWitness || canVoteFor(it, candidate)));
    return leader.verifiers.every(
      (rule) => rule.containsQuorum(voters) && rule.containsLeader(idsOf([candidate])),
    );
  });
}

function isFaster(follower: Follower, { nowMs, limitMs, durable }: StalledLeader): boolean {
  const silentMs = nowMs - follower.answeredPing.sentMs;
  if (Math.max(silentMs, follower.diskWaitMs ?? 0) > limitMs * FASTER_PART) return false;
  if (follower.diskWaitMs !== null) return true;
  // Apache's servers do not report their disks, so only a write is a proof.
  return follower.awaitedSteps < LATE_STEPS && compareInt64(follower.lastAcknowledged, durable) > 0;
}

/** A witness follows no server that lacks what it has acknowledged. */
function canVoteFor({ lastProposed }: Follower, candidate: Follower): boolean {
  return (
    candidate.hasAcknowledgedAll || compareInt64(candidate.lastAcknowledged, lastProposed) >= 0
  );
}

function idsOf(followers: readonly Follower[]): ReadonlySet<ServerId> {
  return new Set(followers.flatMap(({ sid }) => sid ?? []));
}
