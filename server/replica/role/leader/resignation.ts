import type { QuorumVerifier } from '../../../../election/membership/quorum-verifier.ts';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import type { Leader } from '../../../../election/zab/leader.ts';
import type { HandOverRefusal, LeaderProposal } from '../../../../election/zab/leader-effects.ts';
import type { LearnerHandler } from '../../../../election/zab/learner-handler.ts';
import { SUCCESSOR_REMEDY } from '../../../../health/refusals.ts';
import { compareInt64, INT64_MINUS_ONE } from '../../../../protocol/int64.ts';
import { isShort } from '../../../../protocol/quorum-packet.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import { FASTER_PART } from '../../store/progress-watchdog.ts';
import type { RoleParts } from '../role.ts';

type Parts = Pick<
  RoleParts,
  'serverId' | 'replica' | 'progress' | 'memory' | 'host' | 'clock' | 'log'
>;

type ResigningRole = {
  readonly leader: Pick<Leader<LeaderProposal>, 'learners' | 'isLeaving' | 'handOver' | 'end'>;
  readonly isChanging: boolean;
  handOver(to: null): HandOverRefusal | null;
};

/**
 * Makes another server lead when an established leader cannot do its job, and the others can
 * establish a leader that does better. A hand-over keeps the clients connected.
 */
export class Resignation {
  readonly #parts: Parts;
  readonly #role: ResigningRole;
  /** Whether a hand-over was tried during the present stall. */
  #hasTried = false;
  /** Whether the log says that this server stays during the present shortage. */
  #hasLoggedStay = false;

  constructor(parts: Parts, role: ResigningRole) {
    this.#parts = parts;
    this.#role = role;
  }

  /**
   * Resigns if the disk is stalled. Writes will soon hang, so an election follows if the hand-over
   * fails. Called at each step of `ProgressWatchdog`.
   */
  step(): void {
    const { progress, replica, host, log } = this.#parts;
    const { leader } = this.#role;
    if (!progress.isDiskStalled) {
      this.#hasTried = false;
      return;
    }
    if (leader.isLeaving || leader.handOver.isPreparing) return;
    if (!this.#hasSuccessor({ durable: replica.lastDurable, learners: leader.learners })) return;
    if (!this.#hasTried) {
      this.#hasTried = true;
      log.warn(
        { ms: Math.round(progress.diskWaitMs) },
        'giving up the leadership: the disk of this server is stalled or full',
      );
      if (this.#role.handOver(null) === null) return;
    }
    host.cannotLead();
    leader.end('its disk is stalled or full');
  }

  /**
   * Resigns if this server is short of disk space or memory, and a follower has room. Reads and
   * deletes still work, so this server leads on if the hand-over fails. Called when a follower has
   * reported.
   */
  yieldIfShort(): void {
    const { replica, memory, host, log } = this.#parts;
    const shortage = memory?.isLow ? MEMORY : replica.diskSpace.isLow ? DISK : null;
    if (shortage === null) this.#hasLoggedStay = false;
    if (shortage === null || this.#role.isChanging || !host.handOvers.mayResign) return;
    const followers = [...this.#role.leader.learners].filter(
      ({ state, isObserver }) => state === 'active' && !isObserver,
    );
    if (this.#hasSuccessorWithRoom(followers, shortage)) {
      log.warn({}, `giving up the leadership, so that clients can add data: ${shortage}`);
      void host.handOvers.resign().then((refusal) => {
        if (refusal !== null) log.warn({ refusal }, 'the hand-over has failed, and is tried later');
      });
    } else if (!this.#hasLoggedStay && followers.every(({ report }) => report !== null)) {
      this.#hasLoggedStay = true;
      log.warn(
        {},
        `keeping the leadership until a member with room can take over: ${shortage}; or ${SUCCESSOR_REMEDY}`,
      );
    }
  }

  /** A follower that does not report its room is presumed to have some. It never hands back. */
  #hasSuccessorWithRoom(followers: readonly LearnerHandler[], shortage: string): boolean {
    const { serverId, replica, host } = this.#parts;
    const learners = followers.filter(({ report }) => report !== null && !isShort(report));
    // With Apache's followers, an election decides. Two short members would win it in turns.
    const needsElection = followers.some(({ capabilities }) => !capabilities.knowsHandOver);
    if (needsElection && learners.length < followers.length) return false;
    // The quorum of the next leader may need this server, which must then store the new epoch. If
    // that quorum needs a member without memory, the next leader rejects growth as well.
    const canStore = host.canTakeOver && !replica.diskSpace.monitor.isExhausted;
    const helpers = canStore && shortage === DISK && !needsElection ? [serverId] : [];
    const mayLead = ({ report }: Follower): boolean => report?.cannotLead === false;
    return this.#hasSuccessor({ durable: INT64_MINUS_ONE, learners, helpers, mayLead });
  }

  #hasSuccessor(facts: Omit<Succession, 'nowMs' | 'limitMs' | 'verifiers'>): boolean {
    const { progress, host, clock } = this.#parts;
    const { committed, proposed } = host.membership;
    const verifiers = [committed.verifier, proposed.verifier];
    return hasSuccessor({
      ...facts,
      nowMs: clock.monotonicMs(),
      limitMs: progress.limitMs,
      verifiers,
    });
  }
}

const DISK = 'the disk of this server is almost full; free disk space or enlarge the volume';
const MEMORY = 'the memory of this server is almost full; delete znodes, or give it more memory';

export type Follower = Pick<
  LearnerHandler,
  | 'sid'
  | 'state'
  | 'isObserver'
  | 'isWitness'
  | 'report'
  | 'answeredPing'
  | 'awaitedSteps'
  | 'lastProposed'
  | 'lastAcknowledged'
  | 'hasAcknowledgedAll'
>;

/** What a leader knows when it considers resigning. */
type Succession = {
  readonly nowMs: number;
  /** The stall timeout. That a leader has waited longer does not make a slow follower any better. */
  readonly limitMs: number;
  /** A follower that does not report on its disk must have acknowledged a later transaction. */
  readonly durable: Zxid;
  /** The rules of the committed and of the proposed members. */
  readonly verifiers: readonly QuorumVerifier[];
  readonly learners: Iterable<Follower>;
  /** Further servers that will follow the next leader. Absent if there are none. */
  readonly helpers?: readonly ServerId[];
  /** Returns whether a follower is acceptable as the next leader. Absent if all are. */
  readonly mayLead?: (follower: Follower) => boolean;
};

/** Number of steps of the leader after which an acknowledgement is late. */
const LATE_STEPS = 2;

/**
 * Returns whether followers whose disks are clearly faster than a stalled one can establish a
 * leader. If they cannot, a change would only end the reads that this leader still makes possible.
 */
export function hasSuccessor(leader: Succession): boolean {
  const faster = [...leader.learners].filter(
    (it) => it.state === 'active' && !it.isObserver && isFaster(it, leader),
  );
  return faster.some((candidate) => {
    if (candidate.isWitness || leader.mayLead?.(candidate) === false) return false;
    const followers = faster.filter((it) => !it.isWitness || canVoteFor(it, candidate));
    const voters = new Set([...idsOf(followers), ...(leader.helpers ?? [])]);
    return leader.verifiers.every(
      (rule) => rule.containsQuorum(voters) && rule.containsLeader(idsOf([candidate])),
    );
  });
}

function isFaster(follower: Follower, { nowMs, limitMs, durable }: Succession): boolean {
  const silentMs = nowMs - follower.answeredPing.sentMs;
  const diskWaitMs = follower.report?.diskWaitMs ?? null;
  if (Math.max(silentMs, diskWaitMs ?? 0) > limitMs * FASTER_PART) return false;
  if (diskWaitMs !== null) return true;
  // Apache's servers do not report their disks, so only a write is a proof.
  return follower.awaitedSteps < LATE_STEPS && compareInt64(follower.lastAcknowledged, durable) > 0;
}

/** A witness follows no server that lacks what it has acknowledged. */
function canVoteFor({ lastProposed }: Follower, candidate: Follower): boolean {
  return (
    candidate.hasAcknowledgedAll || compareInt64(candidate.lastAcknowledged, lastProposed) >= 0
  );
}

function idsOf(followers: readonly Follower[]): readonly ServerId[] {
  return followers.flatMap(({ sid }) => sid ?? []);
}
