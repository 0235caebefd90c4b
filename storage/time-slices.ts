import type { LogClock } from './ports.ts';

/** Maximum duration of one slice of background work, in ms. */
const SLICE_MS = 0.5;
/**
 * Pause after each slice, in ms, for requests. A server at half of its capacity must stay far from
 * the limit when the background work takes a sixteenth of the time.
 */
export const PAUSE_MS = 8;
const SLICE_NODES = 2048;
/** Number of nodes between two checks of the clock. */
export const STEP_NODES = 32;

/**
 * Divides long work on the main thread into short slices, so that it does not block the event loop.
 */
export class TimeSlices {
  readonly #clock: LogClock;
  readonly #sliceNodes: number;
  #maxMs = 0;

  /** @param sliceNodes maximum number of nodes in a slice, however little time they take. */
  constructor(clock: LogClock, sliceNodes: number = SLICE_NODES) {
    this.#clock = clock;
    this.#sliceNodes = sliceNodes;
  }

  /** Longest time for which the event loop was blocked, in ms. */
  get maxMs(): number {
    return this.#maxMs;
  }

  /** Includes the duration of related work in `maxMs`. */
  count(ms: number): void {
    this.#maxMs = Math.max(this.#maxMs, ms);
  }

  /**
   * Calls `step` with numbers of nodes until the slice ends. Returns true after `step` has returned
   * true, which means that the work is complete.
   */
  run(step: (count: number) => boolean): boolean {
    const clock = this.#clock;
    const startMs = clock.monotonicMs();
    let isDone = false;
    let ms = 0;
    for (let left = this.#sliceNodes; left > 0 && !isDone && ms < SLICE_MS; left -= STEP_NODES) {
      isDone = step(Math.min(left, STEP_NODES));
      ms = clock.monotonicMs() - startMs;
    }
    this.count(ms);
    return isDone;
  }
}
