/** Interval between two checks while memory is scarce, in ms. */
export const CHECK_MS = 250;
/** Number of checks by which a transfer may lag while no other one moves either. */
export const STALL_CHECKS = 8;
/**
 * Number of checks by which a transfer may lag while others move. They may congest the link, and
 * TCP then leaves a healthy client silent: after five losses in a row, for about 8 s.
 */
const BUSY_STALL_CHECKS = 40;
/** Bytes that all transfers together move between two checks if the link is in use. */
const BUSY_BYTES = 16 << 10;

/** How the progress of a kind of transfer is measured. */
export type Pace<T> = {
  readonly movedBytesOf: (transfer: T) => number;
  /** Returns by how many checks a transfer lags, given its lag at the last check. */
  readonly lagAfter: (lagCount: number, movedBytes: number, transfer: T) => number;
  /** Whether progress shows only in large steps, so that a pause after a step proves little. */
  readonly movesInSteps: boolean;
};

type Progress = {
  readonly movedBytes: number;
  readonly lagCount: number;
  readonly hasStepped: boolean;
};

/** Tells clients that have stalled from those that share a congested link, in one direction. */
export class StallDetector<T> {
  readonly #pace: Pace<T>;
  /** The transfers at the last check. */
  #progress = new Map<T, Progress>();
  /** Number of checks since the link was in use. */
  #idleCount = 0;

  constructor(pace: Pace<T>) {
    this.#pace = pace;
  }

  /**
   * Makes a check, and returns the transfers that have stalled.
   *
   * @param idleChecks number of checks without traffic that prove the link to be idle
   */
  check(transfers: Iterable<T>, idleChecks: number = STALL_CHECKS): T[] {
    const { movedBytesOf, lagAfter, movesInSteps } = this.#pace;
    const before = this.#progress;
    let totalBytes = 0;
    for (const [transfer, last] of before) totalBytes += movedBytesOf(transfer) - last.movedBytes;
    this.#idleCount = totalBytes >= BUSY_BYTES ? 0 : this.#idleCount + 1;
    const maxCount = this.#idleCount >= idleChecks ? STALL_CHECKS : BUSY_STALL_CHECKS;
    const stalled: T[] = [];
    this.#progress = new Map();
    for (const transfer of transfers) {
      const movedBytes = movedBytesOf(transfer);
      const last = before.get(transfer);
      const lagCount = last ? lagAfter(last.lagCount, movedBytes - last.movedBytes, transfer) : 0;
      const hasStepped = movesInSteps && last !== undefined && (last.hasStepped || lagCount === 0);
      this.#progress.set(transfer, { movedBytes, lagCount, hasStepped });
      if (lagCount >= (hasStepped ? BUSY_STALL_CHECKS : maxCount)) stalled.push(transfer);
    }
    return stalled;
  }

  /** Forgets all transfers, because the checks end. */
  reset(): void {
    this.#progress.clear();
    this.#idleCount = 0;
  }
}
