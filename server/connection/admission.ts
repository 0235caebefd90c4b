import type { Config } from '../config/config-type.ts';
import type { ServerMetrics } from '../metrics/server-metrics.ts';
import type { Clock } from '../ports.ts';
import type { RequestPipeline } from '../request/pipeline.ts';
import type { Requester } from '../request/request.ts';
import type { ClientConnection } from './client-connection.ts';
import { PauseReason } from './pause-reason.ts';

export type AdmissionParts = {
  readonly config: Config;
  readonly pipeline: RequestPipeline;
  readonly clock: Clock;
  readonly metrics: ServerMetrics;
};

/**
 * Limits the requests in the pipeline.
 *
 * - Above `globalOutstandingLimit`, a connection with pending requests is not read until there are
 *   fewer.
 * - At the limit of the request throttle, no connection is read. Connections resume in the order in
 *   which they stopped.
 * - A connection is closed if its request would raise the size of all large requests above
 *   `largeRequestMaxBytes`.
 */
export class Admission {
  readonly #parts: AdmissionParts;
  /** Connections that the request throttle has paused. */
  readonly #throttled: ClientConnection[] = [];
  #isResuming = false;
  #largeBytes = 0;

  constructor(parts: AdmissionParts) {
    this.#parts = parts;
  }

  /**
   * Whether the connection's next request is accepted now. If not, the connection is read again
   * later.
   */
  admit(connection: ClientConnection): boolean {
    const { config, pipeline, clock, metrics } = this.#parts;
    const inPipeline = pipeline.requestCount;
    if (inPipeline > config.globalOutstandingLimit && connection.outstandingCount > 0) {
      connection.pauseFor(PauseReason.OUTSTANDING);
      return false;
    }
    const { maxRequests } = config.requestThrottle;
    if (maxRequests === null || inPipeline < maxRequests) return true;
    metrics.requestThrottleWaitCount.add(1);
    connection.throttledSinceMs ??= clock.monotonicMs();
    connection.pauseFor(PauseReason.THROTTLED);
    this.#throttled.push(connection);
    return false;
  }

  /**
   * Whether the request that was just admitted has waited so long that the reply is THROTTLEDOP.
   */
  waitedTooLong(connection: ClientConnection): boolean {
    const since = connection.throttledSinceMs;
    if (since === undefined) return false;
    connection.throttledSinceMs = undefined;
    const { clock, metrics, config } = this.#parts;
    const waitedMs = clock.monotonicMs() - since;
    metrics.requestThrottleQueueTimeMs.add(waitedMs);
    return config.throttledOpWaitMs !== null && waitedMs > config.throttledOpWaitMs;
  }

  /**
   * Reserves the bytes of a large request, including its header. Returns false if large requests
   * would exceed their limit.
   */
  reserve(connection: ClientConnection, requestBytes: number): boolean {
    if (!this.#isLarge(requestBytes)) return true;
    if (this.#largeBytes + requestBytes > this.#parts.config.largeRequestMaxBytes) {
      this.#parts.metrics.largeRequestsRejected.add(1);
      return false;
    }
    this.#largeBytes += requestBytes;
    connection.largeBytes += requestBytes;
    return true;
  }

  /** Releases the bytes that `reserve` has reserved for a request of this size. */
  release(connection: Requester, requestBytes: number): void {
    if (!this.#isLarge(requestBytes)) return;
    // A closed connection has already released all of its bytes, including those of writes that
    // continue.
    this.#release(connection, Math.min(requestBytes, connection.largeBytes));
  }

  /**
   * Called when a request of `requestBytes` has left the pipeline. The connection is null for the
   * server's own requests.
   */
  onRequestDone(connection: Requester | null, requestBytes: number): void {
    const { pipeline, config } = this.#parts;
    if (connection !== null) {
      this.release(connection, requestBytes);
      const limit = config.globalOutstandingLimit;
      if (pipeline.requestCount <= limit || connection.outstandingCount === 0) {
        connection.resumeFor(PauseReason.OUTSTANDING);
      }
    }
    this.#resumeThrottled();
  }

  onConnectionClosed(connection: ClientConnection): void {
    this.#release(connection, connection.largeBytes);
  }

  #resumeThrottled(): void {
    const { pipeline, config } = this.#parts;
    const { maxRequests } = config.requestThrottle;
    // A request that is executed at once calls this method again. The loop below handles it;
    // otherwise each of many such requests would add to the depth of the stack.
    if (maxRequests === null || this.#isResuming) return;
    this.#isResuming = true;
    while (this.#throttled.length > 0 && pipeline.requestCount < maxRequests) {
      this.#resume(this.#throttled.shift() as ClientConnection);
    }
    this.#isResuming = false;
  }

  #resume(connection: ClientConnection): void {
    const { config, clock, metrics } = this.#parts;
    const { dropStale, staleLatencyCheck } = config.requestThrottle;
    const waitedMs = clock.monotonicMs() - (connection.throttledSinceMs ?? clock.monotonicMs());
    const stale = staleLatencyCheck && waitedMs > connection.idleTimeoutMs;
    if (stale || !connection.isOpen) metrics.staleRequests.add(1);
    if (stale && dropStale) {
      metrics.staleRequestsDropped.add(1);
      connection.reject('staleRequest', { waitedMs: Math.round(waitedMs) });
      return;
    }
    connection.resumeFor(PauseReason.THROTTLED);
  }

  #isLarge(requestBytes: number): boolean {
    const threshold = this.#parts.config.largeRequestThresholdBytes;
    return threshold !== null && requestBytes > threshold;
  }

  #release(connection: Requester, bytes: number): void {
    this.#largeBytes -= bytes;
    connection.largeBytes -= bytes;
  }
}
