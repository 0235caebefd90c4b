import type { LeaseRecord } from './lease-record.ts';
import type { MoveRequest } from './move-request.ts';
import { boundUntilMs, type Candidate, claimOn, isMember } from './take-over.ts';
import type { WakeUp } from './wake-up.ts';
import type { Observed } from './watched-nodes.ts';

/** Decides when to ask the holder for the addresses: because of the priority, or by command. */
export class HandOverRequests {
  readonly #wakeUp: WakeUp;
  /** Command to ask the holder of this epoch; null without one. */
  #command: { readonly epoch: number; readonly fromMs: number } | null = null;
  #askAtMs = 0;
  /** Whether the present holder has been asked. */
  #hasAsked = false;
  /** Time since which a machine of lower priority has held the addresses. */
  #lowerSinceMs: number | null = null;

  constructor(wakeUp: WakeUp) {
    this.#wakeUp = wakeUp;
  }

  /** Schedules a hand-over request to the holder of `epoch` at `fromMs`, regardless of priority. */
  onCommand(epoch: number, fromMs: number): void {
    this.#command = { epoch, fromMs };
    this.#askAtMs = 0;
    this.#hasAsked = false;
  }

  /**
   * Returns the hand-over request that is due; null if none is.
   *
   * @param held records that name other machines
   * @param epoch latest epoch that this machine knows
   */
  next(
    nowMs: number,
    { held, epoch, me }: HolderFacts,
  ): Extract<MoveRequest, { kind: 'take' }> | null {
    const claims = held.map(({ value }) => claimOn(value, me));
    const isLower = held.length > 0 && !claims.includes('none');
    this.#lowerSinceMs = isLower ? (this.#lowerSinceMs ?? nowMs) : null;
    if (!isLower && this.#command?.epoch !== epoch) this.#hasAsked = false;
    const { machine, name, leaseMs, preemptDelayMs } = me.settings;
    if (held.length === 0 || !held.every(({ value }) => isMember(value, me.settings))) return null;
    // On a slow ensemble, one grant follows the other. None forbids taking a freed record.
    const unbound = { ...me, grantedUntilMs: 0 };
    const boundMs = Math.max(...held.map(({ value }) => boundUntilMs(value, unbound)));
    if (!this.#wakeUp.isDue(nowMs, boundMs)) return null;
    const isCommand = this.#command?.epoch === epoch;
    const delayMs = claims.includes('after delay') ? preemptDelayMs : 0;
    let fromMs = Number.POSITIVE_INFINITY;
    if (this.#lowerSinceMs !== null) fromMs = this.#lowerSinceMs + delayMs;
    if (isCommand) fromMs = Math.min(fromMs, this.#command?.fromMs ?? fromMs);
    if (!this.#wakeUp.isDue(nowMs, Math.max(fromMs, this.#askAtMs))) return null;
    // Each request is a write, which delays the renewals of the holder on a slow disk.
    this.#askAtMs = nowMs + (this.#hasAsked ? leaseMs : leaseMs / 3);
    this.#hasAsked = true;
    this.#wakeUp.at(this.#askAtMs);
    return { kind: 'take', machine, name, priority: me.health.priority, isCommand };
  }
}

export type HolderFacts = {
  readonly held: readonly Observed<LeaseRecord>[];
  readonly epoch: number;
  readonly me: Candidate;
};
