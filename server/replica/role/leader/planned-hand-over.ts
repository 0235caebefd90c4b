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
/**
 * Pause after a resignation, in ms. It doubles with each further one, so that members around a
 * low-water mark do not pass the leadership back and forth. After a quiet time as long as the
 * longest pause, it starts anew.
 */
const FIRST_PAUSE_MS = 2000;
const LONGEST_PAUSE_MS = 300_000;
/**
 * The pause is at least this multiple of the time that the resignation took. If the successors fail
 * to lead, the attempts then take little time from the reads and deletes that this server offers.
 */
const PAUSE_FACTOR = 10;

/** Makes another server lead, and knows when it does. */
export class PlannedHandOver {
  readonly #parts: PlannedHandOverParts;
  #pending: {
    readonly startedMs: number;
    readonly limit: Timer;
    readonly resolve: (result: HandOverResult) => void;
  } | null = null;
  /** The pause after the last resignation. It outlasts the role, as this server can lead again. */
  #pause = { ms: 0, endMs: Number.NEGATIVE_INFINITY };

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

  /** Whether no hand-over is pending, and the pause after the last resignation is over. */
  get mayResign(): boolean {
    return this.#pending === null && this.#parts.clock.monotonicMs() >= this.#pause.endMs;
  }

  /** Like `request`, on this server's own initiative. Resolves with the refusal, if there is one. */
  async resign(): Promise<string | null> {
    const { clock } = this.#parts;
    const startedMs = clock.monotonicMs();
    const lastMs = startedMs < this.#pause.endMs + LONGEST_PAUSE_MS ? this.#pause.ms : 0;
    const result = await this.request(null);
    const nowMs = clock.monotonicMs();
    const wantedMs = Math.max(FIRST_PAUSE_MS, 2 * lastMs, PAUSE_FACTOR * (nowMs - startedMs));
    const ms = Math.min(wantedMs, LONGEST_PAUSE_MS);
    this.#pause = { ms, endMs: nowMs + ms };
    return 'refusal' in result ? result.refusal : null;
  }

  /**
   * Hands over if this server leads, because it is about to stop. Resolves when it has another
   * leader, or when that takes too long.
   */
  async retire(): Promise<void> {
    const role = this.#parts.leading();
    // A leader that cannot have a quorum would accept clients until it notices that.
    if (role?.leader.handOver.isPossible !== true) return;
    if (role.handOver(null) !== null) return;
    // If the successor fails and this server were elected, its stop would cause another failover.
    this.#parts.abstain();
    await this.#start(RETIREMENT_LIMIT_MS);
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
