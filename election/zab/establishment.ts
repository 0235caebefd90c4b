import assert from 'node:assert';
import { compareInt64, equalInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { ServerId } from '../membership/server-id.ts';
import type { LeaderOptions } from './leader-effects.ts';
import { CANNOT_TRUNCATE } from './sync-plan.ts';

/** ZAB's phases on the leader. */
type Phase =
  /** Collects connected voters and the highest epoch that any server has accepted. */
  | { readonly kind: 'discovery'; readonly connecting: Set<ServerId>; highestAccepted: number }
  | { readonly kind: 'writing the accepted epoch' }
  /** Collects the voters that accept the epoch. */
  | { readonly kind: 'epoch acks'; readonly electing: Set<ServerId> }
  /**
   * Collects the voters that have the leader's history. `acks` includes this server when its
   * current epoch is on disk.
   */
  | { readonly kind: 'synchronization'; readonly acks: Set<ServerId> }
  | { readonly kind: 'broadcast' };

/** Phase of a leader. Each one starts when the one before has its quorum or its completed write. */
export type LeaderPhase = Phase['kind'];

export type EstablishmentOptions = Pick<
  LeaderOptions,
  'sid' | 'verifier' | 'acceptedEpoch' | 'currentEpoch' | 'lastZxid'
>;

/**
 * Counts the voters that a leader needs before it can propose: first those that are connected, then
 * those that accept its epoch, then those that have its history. The caller passes only voters,
 * except to `accepted`.
 */
export class Establishment {
  readonly #options: EstablishmentOptions;
  #phase: Phase;
  #epoch = 0;
  #halfTicks = 0;

  constructor(options: EstablishmentOptions) {
    this.#options = options;
    const { sid, acceptedEpoch } = options;
    this.#phase = { kind: 'discovery', connecting: new Set([sid]), highestAccepted: acceptedEpoch };
  }

  get phase(): LeaderPhase {
    return this.#phase.kind;
  }

  /** The new epoch; 0 until it is determined. */
  get epoch(): number {
    return this.#epoch;
  }

  /** Counts half a tick. Returns the number of half ticks in this phase. */
  onHalfTick(): number {
    this.#halfTicks++;
    return this.#halfTicks;
  }

  /**
   * Records the accepted epoch of a server, voter or not. The new epoch is higher than all of them.
   * Has no effect after the new epoch is determined.
   */
  accepted(epoch: number): void {
    if (this.#phase.kind !== 'discovery') return;
    this.#phase.highestAccepted = Math.max(this.#phase.highestAccepted, epoch);
  }

  /**
   * Adds a connected voter; null adds none. Returns true if this completes a quorum. The new epoch
   * is then determined and must be written to disk.
   */
  connected(voter: ServerId | null): boolean {
    const phase = this.#phase;
    if (phase.kind !== 'discovery') return false;
    if (voter !== null) phase.connecting.add(voter);
    if (!this.#options.verifier.containsQuorum(phase.connecting)) return false;
    assert(this.#epoch === 0, 'a leader must have one epoch');
    this.#epoch = phase.highestAccepted + 1;
    this.#enter({ kind: 'writing the accepted epoch' });
    return true;
  }

  /**
   * Starts to count epoch acknowledgements, because the epoch is on disk. Returns the same as
   * `acceptsEpoch`.
   */
  acceptedEpochWritten(): boolean {
    assert(
      this.#phase.kind === 'writing the accepted epoch',
      'no write of the accepted epoch was requested',
    );
    this.#enter({ kind: 'epoch acks', electing: new Set([this.#options.sid]) });
    return this.#countEpochAcks();
  }

  /**
   * Returns whether a history is later than that of this server. If so, this server must not lead.
   */
  isLater(currentEpoch: number, lastZxid: Zxid): boolean {
    const own = this.#options;
    // The learner discards its history.
    if (currentEpoch === 0 && equalInt64(lastZxid, CANNOT_TRUNCATE)) return false;
    if (currentEpoch !== own.currentEpoch) return currentEpoch > own.currentEpoch;
    return compareInt64(lastZxid, own.lastZxid) > 0;
  }

  /**
   * Adds a voter that accepts the epoch. Returns true if this completes a quorum. The current epoch
   * must then be written, and the learners synchronized.
   */
  acceptsEpoch(voter: ServerId, lastZxid: Zxid): boolean {
    if (this.#phase.kind !== 'epoch acks') return false;
    // The server may have lost its data, so it does not vote.
    if (compareInt64(lastZxid, INT64_MINUS_ONE) !== 0) this.#phase.electing.add(voter);
    return this.#countEpochAcks();
  }

  /** Adds this server, because its current epoch is on disk. Returns the same as `hasHistory`. */
  currentEpochWritten(): boolean {
    assert(this.#phase.kind === 'synchronization', 'no write of the current epoch was requested');
    return this.hasHistory(this.#options.sid);
  }

  /**
   * Adds a voter that has the leader's history. Returns true if this completes a quorum. The leader
   * may then propose.
   */
  hasHistory(voter: ServerId): boolean {
    const phase = this.#phase;
    if (phase.kind !== 'synchronization') return false;
    phase.acks.add(voter);
    // The leader's own acknowledgement is required, because its proposals must follow its history
    // on disk.
    if (!phase.acks.has(this.#options.sid)) return false;
    if (!this.#options.verifier.containsQuorum(phase.acks)) return false;
    this.#enter({ kind: 'broadcast' });
    return true;
  }

  #countEpochAcks(): boolean {
    const phase = this.#phase;
    if (phase.kind !== 'epoch acks') return false;
    if (!this.#options.verifier.containsQuorum(phase.electing)) return false;
    this.#enter({ kind: 'synchronization', acks: new Set() });
    return true;
  }

  #enter(phase: Phase): void {
    this.#phase = phase;
    this.#halfTicks = 0;
  }
}
