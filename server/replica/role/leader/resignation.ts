import type { Leader } from '../../../../election/zab/leader.ts';
import type { HandOverRefusal, LeaderProposal } from '../../../../election/zab/leader-effects.ts';
import type { RoleParts } from '../role.ts';
import { hasSuccessor } from './has-successor.ts';

type ResigningRole = {
  readonly leader: Pick<Leader<LeaderProposal>, 'learners' | 'isLeaving' | 'handOver' | 'end'>;
  handOver(to: null): HandOverRefusal | null;
};

/**
 * Makes another server lead when the disk of an established leader is stalled. A hand-over keeps
 * the clients connected. If it fails, as with Apache's followers, an election follows.
 */
export class Resignation {
  readonly #parts: RoleParts;
  readonly #role: ResigningRole;
  /** Whether a hand-over was tried during the present stall. */
  #hasTried = false;

  constructor(parts: RoleParts, role: ResigningRole) {
    this.#parts = parts;
    this.#role = role;
  }

  /** Called at each step of `ProgressWatchdog`. */
  step(): void {
    const { progress, host, log } = this.#parts;
    const { leader } = this.#role;
    if (!progress.isDiskStalled) {
      this.#hasTried = false;
      return;
    }
    if (leader.isLeaving || leader.handOver.isPreparing || !this.#hasSuccessor) return;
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

  get #hasSuccessor(): boolean {
    const { progress, replica, host, clock } = this.#parts;
    const { committed, proposed } = host.membership;
    return hasSuccessor({
      nowMs: clock.monotonicMs(),
      limitMs: progress.limitMs,
      durable: replica.lastDurable,
      verifiers: [committed.verifier, proposed.verifier],
      learners: this.#role.leader.learners,
    });
  }
}
