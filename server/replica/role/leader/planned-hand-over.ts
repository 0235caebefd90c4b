import type { ServerId } from '../../../../election/membership/server-id.ts';
import { HAND_OVER_REFUSALS } from '../../../../election/zab/leader-effects.ts';
import type { Timer } from '../../../../lib/clock.ts';
import type { Clock } from '../../../ports.ts';
import type { LeadingRole } from './leading-role.ts';

/** Result of a planned change of the leader. */
export type HandOverResult =
  /** `ms` is the time in which no server could accept writes, at most. */
  { readonly leader: ServerId; readonly ms: number } | { readonly refusal: string };

export type PlannedHandOverParts = {
  readonly clock: Clock;
  /** Returns the role of this server if it leads; else null. */
  readonly leading: () => LeadingRole | null;
  /** Called before an election in which this server must not stand. */
  readonly abstain: () => void;
};

/** Time after which an operator must look at the servers, in ms. HTTP clients wait a bit longer. */
const LIMIT_MS = 8000;
/** Time that a stop waits for the next leader, in ms. */
const RETIREMENT_LIMIT_MS = 2000;

/** Makes another server lead, and knows when it does. */
export class PlannedHandOver {
  readonly #parts: PlannedHandOverParts;
  #pending: {
    readonly startedMs: number;
    readonly limit: Timer;
    readonly resolve: (result: HandOverResult) => void;
  } | null = null;

  constructor(parts: PlannedHandOverParts) {
    this.#parts = parts;
  }

  /**
   * Makes another server lead, if this one does. Resolves when this server has a leader again, or
   * with the reason why nothing has changed.
   *
   * @param to next leader; null for any
   */
  async request(to: ServerId | null): Promise<HandOverResult> {
    const role = this.#parts.leading();
    if (role === null) return { refusal: 'this server does not lead' };
    const refusal = role.handOver(to);
    if (refusal === null) return this.#start(LIMIT_MS);
    if (refusal !== 'UNSUPPORTED' || to !== null) return { refusal: HAND_OVER_REFUSALS[refusal] };
    const result = this.#start(LIMIT_MS);
    this.#parts.abstain();
    role.leader.end('another server must take over');
    return result;
  }

  /**
   * Hands over if this server leads, because it is about to stop. Resolves when it has another
   * leader, or when that takes too long.
   */
  async retire(): Promise<void> {
    const role = this.#parts.leading();
    // A leader that cannot have a quorum would accept clients until it notices that.
    if (role?.leader.handOver.isPossible !== true) return;
    if (role.handOver(null) === null) await this.#start(RETIREMENT_LIMIT_MS);
  }

  /** Records that this server has a leader. */
  onLeader(leader: ServerId): void {
    const pending = this.#pending;
    if (pending === null) return;
    this.end({ leader, ms: Math.round(this.#parts.clock.monotonicMs() - pending.startedMs) });
  }

  end(result: HandOverResult): void {
    const pending = this.#pending;
    this.#pending = null;
    pending?.limit.cancel();
    pending?.resolve(result);
  }

  #start(limitMs: number): Promise<HandOverResult> {
    const { clock } = this.#parts;
    this.end({ refusal: 'another hand-over has started' });
    return new Promise((resolve) => {
      const limit = clock.setTimer(limitMs, () =>
        this.end({ refusal: 'there is no new leader yet; okapi status shows which servers serve' }),
      );
      this.#pending = { startedMs: clock.monotonicMs(), limit, resolve };
    });
  }
}
