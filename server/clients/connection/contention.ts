/** A writer counts as present for this many of the intervals between its writes, within limits. */
const HELD_INTERVALS = 8;
const MIN_HOLD_MS = 250;
const MAX_HOLD_MS = 10_000;

/**
 * Whether light writers, on any member, share the ensemble with other writers at present. A write
 * cannot overtake what was proposed before it, so floods must be held back before the next one
 * arrives. The time for that follows the intervals of the past writes.
 */
export class Contention {
  /** Tells the other members for how many ms they should hold back their floods. */
  announce: (holdMs: number) => void = () => {};
  /** Monotonic times in ms. */
  #untilMs = Number.NEGATIVE_INFINITY;
  #lastWriteMs = Number.NEGATIVE_INFINITY;
  #announcedUntilMs = Number.NEGATIVE_INFINITY;

  lastsAt(nowMs: number): boolean {
    return nowMs < this.#untilMs;
  }

  /** Called when a light writer of this server has waited for the writes of others. */
  onWrite(nowMs: number): void {
    const intervalMs = nowMs - this.#lastWriteMs;
    this.#lastWriteMs = nowMs;
    const expectedMs = intervalMs > MAX_HOLD_MS / 2 ? 0 : HELD_INTERVALS * intervalMs;
    const holdMs = Math.min(Math.max(expectedMs, MIN_HOLD_MS), MAX_HOLD_MS);
    this.hold(holdMs, nowMs);
    if (this.#announcedUntilMs - nowMs > holdMs * (3 / 4)) return;
    this.#announcedUntilMs = nowMs + holdMs;
    this.announce(Math.round(holdMs));
  }

  /** Takes the announcement of another member. */
  hold(holdMs: number, nowMs: number): void {
    this.#untilMs = Math.max(this.#untilMs, nowMs + Math.min(holdMs, MAX_HOLD_MS));
  }
}
