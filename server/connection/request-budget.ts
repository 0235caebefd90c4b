import type { DeadlineTimer } from '../../lib/deadline-timer.ts';
import type { Clock } from '../ports.ts';
import { silenceTimer } from '../session/silence-timer.ts';
import { PauseReason } from './pause-reason.ts';

/** Size of the budget on a machine with enough memory; see `bufferLimit`. */
export const MAX_BUDGET_BYTES: number = 64 << 20;
/** A sender has stalled if it moves fewer bytes than these during this many checks. */
const STALL_BYTES = 16 << 10;
const STALL_CHECKS = 8;
const CHECK_MS = 250;
/** The same as a part of its request, so that none takes more than about a minute. */
const STALL_PART = 1 / 32;

/** A connection with a long request. */
export interface Sender {
  /** Number of bytes that the client has sent, or has received while it was not read. */
  readonly movedBytes: number;
  /** Whether this server keeps the client from moving more. */
  readonly isHeldBack: boolean;
  pauseFor(reason: number): void;
  resumeFor(reason: number): void;
  /** Closes the connection, which must call `release`. */
  disconnectStalled(requestBytes: number): void;
}

export type RequestBudgetParts = {
  readonly limitBytes: number;
  /** Returns the size of the requests that wait for their commit. */
  readonly uncommittedBytes: () => number;
  readonly clock: Clock;
};

type Reservation = {
  readonly bytes: number;
  /** `Sender.movedBytes` at its last progress, and the number of checks since. */
  movedBytes: number;
  checkCount: number;
};

/**
 * Memory for the requests of a server's clients. A long request reserves its length while it
 * arrives, and counts as uncommitted from when it enters the pipeline.
 *
 * - A request may take half of what is free, so the longest ones wait first.
 * - One request at a time may overdraw the budget, in the order of arrival. So each one gets its
 *   turn, even if it is longer than the budget.
 * - If the first waiting request makes no headway, senders that have stalled are disconnected.
 */
export class RequestBudget {
  readonly #parts: RequestBudgetParts;
  readonly #reservations = new Map<Sender, Reservation>();
  /** Lengths of the requests that wait, the oldest first. */
  readonly #waiting = new Map<Sender, number>();
  /** Sum of the reservations, without that of `#overdrawer`. */
  #reservedBytes = 0;
  #overdrawer: Sender | null = null;
  #isGrantDue = false;
  /** Runs while the same request is the first to wait. */
  #stallTimer: DeadlineTimer | null = null;

  constructor(parts: RequestBudgetParts) {
    this.#parts = parts;
  }

  get usedBytes(): number {
    const overdraft = this.#overdrawer && this.#reservations.get(this.#overdrawer);
    return this.#reservedBytes + (overdraft?.bytes ?? 0) + this.#parts.uncommittedBytes();
  }

  get waitingCount(): number {
    return this.#waiting.size;
  }

  /** Reserves the length of a request. The sender is not read until that is possible. */
  reserve(sender: Sender, bytes: number): void {
    // Memory that has just become free is for those that wait.
    if (!this.#isGrantDue && this.#take(sender, bytes)) return;
    this.#waiting.set(sender, bytes);
    sender.pauseFor(PauseReason.BUDGET);
    this.#watchStalls();
  }

  /** Ends the reservation of a sender, or its wait for one. */
  release(sender: Sender): void {
    this.#endWait(sender);
    if (sender === this.#overdrawer) this.#overdrawer = null;
    else this.#reservedBytes -= this.#reservations.get(sender)?.bytes ?? 0;
    this.#reservations.delete(sender);
    this.#scheduleGrant();
  }

  #take(sender: Sender, bytes: number): boolean {
    const { limitBytes, uncommittedBytes } = this.#parts;
    const freeBytes = limitBytes - this.#reservedBytes - uncommittedBytes();
    if (2 * bytes <= freeBytes) this.#reservedBytes += bytes;
    else if (this.#overdrawer === null) this.#overdrawer = sender;
    else return false;
    this.#reservations.set(sender, { bytes, movedBytes: sender.movedBytes, checkCount: 0 });
    return true;
  }

  #endWait(sender: Sender): void {
    if (!this.#waiting.has(sender)) return;
    if (this.#waiting.keys().next().value === sender) {
      this.#stallTimer?.stop();
      this.#stallTimer = null;
    }
    this.#waiting.delete(sender);
  }

  #scheduleGrant(): void {
    if (this.#isGrantDue || this.#waiting.size === 0) return;
    this.#isGrantDue = true;
    this.#parts.clock.afterTurn(() => {
      this.#isGrantDue = false;
      const granted: Sender[] = [];
      for (const [sender, bytes] of this.#waiting) {
        if (this.#take(sender, bytes)) granted.push(sender);
      }
      for (const sender of granted) this.#endWait(sender);
      for (const sender of granted) sender.resumeFor(PauseReason.BUDGET);
      this.#watchStalls();
    });
  }

  #watchStalls(): void {
    if (this.#stallTimer !== null || this.#waiting.size === 0) return;
    const { clock } = this.#parts;
    let checkCount = 0;
    this.#stallTimer = silenceTimer(
      clock,
      () => clock.monotonicMs() + CHECK_MS,
      () => this.#checkSenders(++checkCount),
    );
    this.#stallTimer.start();
  }

  /** @param checkCount number of checks for which the same request has been the first to wait */
  #checkSenders(checkCount: number): void {
    for (const [sender, reservation] of this.#reservations) {
      const minBytes = Math.max(STALL_BYTES, reservation.bytes * STALL_PART);
      if (sender.isHeldBack || sender.movedBytes - reservation.movedBytes >= minBytes) {
        reservation.movedBytes = sender.movedBytes;
        reservation.checkCount = 0;
      } else if (Math.min(++reservation.checkCount, checkCount) >= STALL_CHECKS) {
        sender.disconnectStalled(reservation.bytes);
      }
    }
    // Commits can have made room.
    this.#scheduleGrant();
  }
}
