/** Size of the window while nothing is committed, and its largest size. */
const MIN_WINDOW_BYTES = 512 << 10;
export const MAX_WINDOW_BYTES: number = 8 << 20;
/** Time whose commits are added to the smallest size, in ms. */
const DELAY_MS = 150;

/**
 * Limits uncommitted bytes to about those that were committed in the last `DELAY_MS`. By Little's
 * law, a write then waits about that long behind others, whatever the speed of disks and network
 * is. So do PINGs and the answers for leases, which share their connections with proposals.
 *
 * The last request can exceed the window, so that a request of any length passes.
 */
export class ByteWindow {
  #bytes = 0;
  /** Sum of the committed bytes, each with a weight that decays exponentially. */
  #recentBytes = 0;
  #recentMs = Number.NEGATIVE_INFINITY;

  /** Number of uncommitted bytes. */
  get bytes(): number {
    return this.#bytes;
  }

  get hasRoom(): boolean {
    return this.#bytes < MIN_WINDOW_BYTES + this.#recentBytes && this.#bytes < MAX_WINDOW_BYTES;
  }

  /** @param nowMs monotonic time, as for `commit` */
  add(bytes: number, nowMs: number): void {
    this.#decay(nowMs);
    this.#bytes += bytes;
  }

  commit(bytes: number, nowMs: number): void {
    this.#decay(nowMs);
    this.#bytes -= bytes;
    this.#recentBytes += bytes;
  }

  /** Removes bytes that say nothing about the speed of commits. */
  remove(bytes: number): void {
    this.#bytes -= bytes;
  }

  #decay(nowMs: number): void {
    if (nowMs < this.#recentMs + 1) return;
    this.#recentBytes *= Math.exp((this.#recentMs - nowMs) / DELAY_MS);
    this.#recentMs = nowMs;
  }
}
