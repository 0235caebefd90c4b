import type { DeadlineTimer } from '../../../lib/deadline-timer.ts';
import type { Clock } from '../../ports.ts';
import { TurnBudget } from '../../turn-budgets.ts';
import { silenceTimer } from '../session/silence-timer.ts';
import { PauseReason } from './pause-reason.ts';
import { type Reader, SlowReaders } from './slow-readers.ts';
import { CHECK_MS, STALL_CHECKS, StallDetector } from './stall-detector.ts';

/** Size of the budget on a machine with enough memory; see `bufferLimit`. */
export const MAX_BUDGET_BYTES: number = 64 << 20;
/** Length up to which a reply never waits for the budget. */
export const SHORT_REPLY_BYTES: number = 16 << 10;
/** A holder lags if it would need more checks than these for its reservation: about a minute. */
const TRANSFER_CHECKS = 256;
/**
 * Waiting clients fill the buffers of their sockets, which congests the link unseen. So many of
 * them can keep it busy for one check.
 */
const WAITERS_PER_CHECK = 32;

/** Growth of all output between two searches for the longest backlogs. */
const SEARCH_BYTES = 1 << 20;

/** A connection with a long request, or with a request for a long reply. */
export interface Holder {
  /** Number of bytes that the client has sent, or has received while it was not read. */
  readonly movedBytes: number;
  /** Whether this server keeps the client from moving more. */
  readonly isHeldBack: boolean;
  readonly output: Reader;
  /** Size of its unsent output, and expected size of the replies that are not written yet. */
  readonly owedBytes: number;
  pauseFor(reason: number): void;
  /** As in RequestInput: the connection's requests run in this call. */
  resumeNow(reason: number): void;
  /** Closes the connection, which must call `release`. */
  disconnectStalled(reservedBytes: number): void;
}

export type MemoryBudgetParts = {
  readonly limitBytes: number;
  /** Size of all output at which clients are disconnected, even if they read. */
  readonly maxOutputBytes: number;
  /** The requests that wait for their commit, and the replies to the reads behind them. */
  readonly pipeline: () => { readonly uncommittedBytes: number; readonly awaitedBytes: number };
  readonly clock: Clock;
};

type Overdraft = {
  readonly holder: Holder;
  readonly bytes: number;
  /** `Reader.sentBytes` at which its reply is sent; null while the reservation lasts. */
  endBytes: number | null;
};

type Wait = { readonly bytes: number; readonly inputBytes: number };

/**
 * Memory that clients make a server hold. A long request reserves its length while it arrives, and
 * counts as uncommitted from when it enters the pipeline. A long reply reserves its expected length
 * before it is written. All output counts with the size of its buffers until it is sent.
 *
 * - A reservation may take half of what is free, so the longest ones wait first.
 * - One connection at a time may overdraw the budget, in the order of arrival. So each one gets its
 *   turn, even if it needs more than the budget.
 * - Watch events and short replies cannot wait. {@link SlowReaders} bounds them.
 * - If the first waiting connection makes no headway, holders that have stalled are disconnected.
 *   {@link StallDetector} tells them from those that a congested link starves.
 */
export class MemoryBudget {
  readonly limitBytes: number;
  readonly readers: SlowReaders = new SlowReaders();
  readonly #parts: MemoryBudgetParts;
  /** Output that stalled clients may keep: each of them, and all together while others wait. */
  readonly #shareBytes: number;
  /** The reserved bytes of each holder. */
  readonly #reservations = new Map<Holder, number>();
  readonly #stalls = new StallDetector<Holder>({
    movedBytesOf: (holder) => holder.movedBytes,
    lagAfter: (lagCount, movedBytes, holder) => {
      if (holder.isHeldBack) return 0;
      const gainedCount = (TRANSFER_CHECKS * movedBytes) / this.#reservedBy(holder);
      // A lag counts only while the first waiting connection makes no headway.
      return Math.max(0, Math.min(lagCount + 1 - gainedCount, this.#stuckCount));
    },
    movesInSteps: false,
  });
  /** The oldest first. */
  readonly #waiting = new Map<Holder, Wait>();
  #reservedBytes = 0;
  /** Input that the waiting connections have read ahead. */
  #inputBytes = 0;
  #outputBytes = 0;
  /** Expected size of the streamed replies that are not written yet. A guess disconnects nobody. */
  #expectedBytes = 0;
  /** `#backlogBytes` after clients were last disconnected for `maxOutputBytes`. */
  #droppedToBytes = 0;
  /** Longest reply or block that may be part of `#outputBytes`. A single one is no backlog. */
  #longestBytes = 0;
  /** Length of the long replies that were written in this turn. */
  #turnBytes = 0;
  #overdraft: Overdraft | null = null;
  #isGrantDue = false;
  /** Whether the next grant begins with the newest connection. */
  #isNewestFirst = false;
  /** Runs while connections wait, or output exceeds `#shareBytes`. */
  #checkTimer: DeadlineTimer | null = null;
  /** Number of checks for which the same connection has been the first to wait. */
  #stuckCount = 0;

  constructor(parts: MemoryBudgetParts) {
    this.#parts = parts;
    this.limitBytes = parts.limitBytes;
    this.#shareBytes = parts.limitBytes / 4;
  }

  /** The part of `usedBytes` for reservations and uncommitted requests. */
  get requestBytes(): number {
    return this.#reservedBytes + this.#parts.pipeline().uncommittedBytes;
  }

  get usedBytes(): number {
    return this.#activeBytes + this.#inputBytes;
  }

  /** Memory that becomes free without a further grant. */
  get #activeBytes(): number {
    const { uncommittedBytes, awaitedBytes } = this.#parts.pipeline();
    const requestBytes = this.#reservedBytes + uncommittedBytes;
    return requestBytes + this.#outputBytes + this.#expectedBytes + awaitedBytes;
  }

  get waitingCount(): number {
    return this.#waiting.size;
  }

  /** Whether more than half of the budget is used. */
  get isTight(): boolean {
    return 2 * this.usedBytes > this.limitBytes;
  }

  /** Whether a long reply needs a reservation. If not, no read has to estimate its reply. */
  get limitsReplies(): boolean {
    return this.#waiting.size > 0 || this.#turnBytes >= TurnBudget.LONG_REPLY_BYTES || this.isTight;
  }

  /**
   * Adds to the reservation of a connection. Returns false if it must wait; it is not read then.
   *
   * @param inputBytes memory that the connection holds while it waits
   */
  reserve(holder: Holder, bytes: number, inputBytes: number): boolean {
    // Memory that has just become free is for those that wait.
    const mayPass = !this.#isGrantDue || this.#waiting.size === 0;
    if (mayPass && this.#take(holder, bytes)) return true;
    this.#waiting.set(holder, { bytes, inputBytes });
    this.#inputBytes += inputBytes;
    holder.pauseFor(PauseReason.BUDGET);
    this.#startChecks();
    return false;
  }

  /** Ends the reservation of a connection, and its wait for one. */
  release(holder: Holder): void {
    this.#endWait(holder);
    this.#reservedBytes -= this.#reservedBy(holder);
    this.#reservations.delete(holder);
    if (holder === this.#overdraft?.holder) {
      this.#overdraft.endBytes ??= holder.output.sentBytes + holder.owedBytes;
    }
    this.onFreed();
  }

  /** Counts memory for output; negative `bytes` return it. */
  addOutput(bytes: number): void {
    this.#outputBytes += bytes;
    this.#longestBytes = Math.min(Math.max(this.#longestBytes, bytes), this.#outputBytes);
    if (bytes < 0) this.onFreed();
  }

  /** The same for a streamed reply that is not written yet. */
  expect(bytes: number): void {
    this.#expectedBytes += bytes;
    if (bytes < 0) this.onFreed();
  }

  /** Called after each reply or event. It can discard the output of any connection. */
  onWritten(frameBytes: number): void {
    if (frameBytes > SHORT_REPLY_BYTES) {
      this.#longestBytes = Math.max(this.#longestBytes, frameBytes);
      this.#turnBytes += frameBytes;
      this.#scheduleGrant();
    }
    if (this.#backlogBytes <= this.#shareBytes) return;
    this.#startChecks();
    const { maxOutputBytes } = this.#parts;
    this.#droppedToBytes = Math.min(this.#droppedToBytes, this.#backlogBytes);
    // Each search visits all connections.
    if (this.#backlogBytes <= Math.max(maxOutputBytes, this.#droppedToBytes + SEARCH_BYTES)) return;
    this.readers.dropLongest(() => this.#backlogBytes > maxOutputBytes);
    this.#droppedToBytes = this.#backlogBytes;
  }

  /** Called when memory may have become free. */
  onFreed(): void {
    if (this.#waiting.size > 0) this.#scheduleGrant();
  }

  get #backlogBytes(): number {
    return this.#outputBytes - this.#longestBytes;
  }

  #reservedBy(holder: Holder): number {
    return this.#reservations.get(holder) ?? 0;
  }

  #take(holder: Holder, bytes: number): boolean {
    const turnBytes = this.#turnBytes;
    if (turnBytes > 0 && turnBytes + bytes > TurnBudget.LONG_REPLY_BYTES) return false;
    const overdraft = this.#currentOverdraft();
    // Waiting input leaves half of the budget, because only a grant can free it.
    const inputBytes = Math.min(this.#inputBytes, this.limitBytes / 2);
    const usedBytes = this.#activeBytes - (overdraft?.bytes ?? 0) + inputBytes;
    if (2 * bytes > this.limitBytes - usedBytes) {
      // A long request that has overdrawn it does so for its reply, too.
      if (overdraft !== null && (overdraft.holder !== holder || overdraft.endBytes !== null)) {
        return false;
      }
      this.#overdraft = { holder, bytes, endBytes: null };
    }
    this.#reservedBytes += bytes;
    this.#reservations.set(holder, this.#reservedBy(holder) + bytes);
    return true;
  }

  #currentOverdraft(): Overdraft | null {
    const overdraft = this.#overdraft;
    if (overdraft === null || overdraft.endBytes === null) return overdraft;
    const { owedBytes, output } = overdraft.holder;
    if (owedBytes <= SHORT_REPLY_BYTES || output.sentBytes >= overdraft.endBytes) {
      this.#overdraft = null;
    }
    return this.#overdraft;
  }

  #endWait(holder: Holder): void {
    const wait = this.#waiting.get(holder);
    if (wait === undefined) return;
    if (this.#waiting.keys().next().value === holder) this.#stuckCount = 0;
    this.#waiting.delete(holder);
    this.#inputBytes -= wait.inputBytes;
  }

  #scheduleGrant(): void {
    if (this.#isGrantDue) return;
    this.#isGrantDue = true;
    this.#parts.clock.afterTurn(this.#grant);
  }

  readonly #grant = (): void => {
    this.#isGrantDue = false;
    this.#turnBytes = 0;
    if (this.#waiting.size === 0) return;
    // A copy, because a connection that is resumed can wait again, or close another one.
    let holders = [...this.#waiting.keys()];
    if (this.#isNewestFirst) holders = holders.splice(0, 1).concat(holders.reverse());
    this.#isNewestFirst = false;
    let refusedBytes = Infinity;
    for (const holder of holders) {
      const bytes = this.#waiting.get(holder)?.bytes;
      if (bytes === undefined) continue;
      if (bytes >= refusedBytes && holder !== this.#overdraft?.holder) continue;
      if (this.#take(holder, bytes)) {
        this.#endWait(holder);
        holder.resumeNow(PauseReason.BUDGET);
      } else refusedBytes = bytes;
    }
  };

  #startChecks(): void {
    if (this.#checkTimer !== null) return;
    const { clock } = this.#parts;
    this.#checkTimer = silenceTimer(
      clock,
      () => clock.monotonicMs() + CHECK_MS,
      () => this.#check(),
    );
    this.#checkTimer.start();
  }

  #check(): void {
    const isWaiting = (): boolean => this.#waiting.size > 0;
    if (!isWaiting() && this.#backlogBytes <= this.#shareBytes) {
      this.#checkTimer?.stop();
      this.#checkTimer = null;
      this.readers.endChecks();
      this.#stalls.reset();
      return;
    }
    if (isWaiting()) this.#checkReservations();
    const isInTheWay = (reader: Reader): boolean =>
      isWaiting()
        ? this.#outputBytes > this.#shareBytes || reader === this.#currentOverdraft()?.holder.output
        : this.#backlogBytes > this.limitBytes || reader.backlogBytes > this.#shareBytes;
    // Those that have queued together with stalled clients are likely to stall, too.
    if (this.readers.dropStalled(isInTheWay)) this.#isNewestFirst = true;
    // Commits can have made room.
    this.onFreed();
  }

  /** Disconnects the holders that have stalled, unless the others will make room without that. */
  #checkReservations(): void {
    this.#stuckCount += 1;
    const idleChecks = STALL_CHECKS + Math.floor(this.#waiting.size / WAITERS_PER_CHECK);
    const stalled = new Set(this.#stalls.check(this.#reservations.keys(), idleChecks));
    let [stalledBytes, longestMovingBytes] = [0, 0];
    for (const [holder, bytes] of this.#reservations) {
      if (stalled.has(holder)) stalledBytes += bytes;
      else longestMovingBytes = Math.max(longestMovingBytes, bytes);
    }
    // Shorter requests take all room that becomes free, so a longer one needs the overdraft.
    const [first] = this.#waiting.values();
    const awaited = first!.bytes > longestMovingBytes ? this.#overdraft?.holder : undefined;
    const areInTheWay = 2 * stalledBytes > this.#reservedBytes;
    for (const holder of stalled) {
      if (!areInTheWay && holder !== awaited) continue;
      holder.disconnectStalled(this.#reservedBy(holder));
      this.#isNewestFirst = true;
    }
  }
}
