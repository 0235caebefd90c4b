import { Histogram } from './histogram.ts';

/** Period in which a load is measured, in ms of monotonic time. */
export type TimeWindow = { readonly startMs: number; readonly endMs: number };

/** Requests at fixed times, whatever the server does. */
export type Pace = {
  /** Time of the first request, in ms of monotonic time. */
  readonly startMs: number;
  /** Time between two requests. */
  readonly gapMs: number;
};

/** Collects the operations of a window. */
export class Measurement {
  readonly window: TimeWindow;
  /**
   * Latencies in µs of the requests that waited in the window, wholly or in part. So a pause of the
   * server counts even if it is longer than the window.
   */
  readonly latencies: Histogram = new Histogram();
  /** Number of operations that ended in the window. */
  operationCount = 0;
  /** Number of requests that were given up. */
  unansweredCount = 0;
  #lastMs = 0;

  constructor(window: TimeWindow) {
    this.window = window;
  }

  /**
   * Duration of these operations: the window, or the time to the last one if there were no more to
   * do.
   */
  elapsedMs(isComplete: boolean): number {
    const { startMs, endMs } = this.window;
    return (isComplete ? endMs : Math.max(this.#lastMs, startMs)) - startMs;
  }

  /** Returns these figures as a part of a `Sample`. */
  result(isComplete: boolean) {
    const { operationCount, latencies, unansweredCount } = this;
    return { operationCount, elapsedMs: this.elapsedMs(isComplete), latencies, unansweredCount };
  }

  /**
   * @param startMs time at which the request was due, or, without a pace, at which it was sent
   * @param operationCount number of operations in the request
   */
  record(startMs: number, nowMs: number, operationCount: number): void {
    const { window } = this;
    if (nowMs >= window.startMs && nowMs < window.endMs) {
      this.operationCount += operationCount;
      this.#lastMs = nowMs;
    }
    if (startMs < window.endMs && nowMs >= window.startMs) {
      this.latencies.record((nowMs - startMs) * 1000);
    }
  }

  /** Records requests that are given up, with the time that they have waited. */
  abandon(startMs: number, nowMs: number, requestCount: number = 1): void {
    if (requestCount === 0) return;
    this.latencies.record((nowMs - startMs) * 1000, requestCount);
    this.unansweredCount += requestCount;
  }
}
