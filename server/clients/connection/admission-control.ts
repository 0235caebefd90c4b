import type { Config } from '../../../config/config-type.ts';
import { FairQueue } from '../../../lib/fair-queue.ts';
import { Fifo } from '../../../lib/fifo.ts';
import type { FrameReader } from '../../../protocol/framing.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { TurnBudget } from '../../turn-budgets.ts';
import type { RequestPipeline } from '../request/pipeline.ts';
import { bytesOfIds, type Requester } from '../request/request.ts';
import type { ClientConnection } from './client-connection.ts';
import { FloodControl, type FloodControlParts } from './flood-control.ts';
import { PauseReason } from './pause-reason.ts';
import { REFUSALS } from './refusal-log.ts';

export type AdmissionControlParts = FloodControlParts & {
  readonly config: Config;
  readonly pipeline: RequestPipeline;
};

/** Expected size of the replies to a client's waiting reads above which it is not read. */
const MAX_AWAITED_REPLY_BYTES = 1 << 20;
/** Length up to which a read, or the only write of a client, passes a full window. */
const SHORT_BYTES = 4096;
/** Size of the writes that pass between two turns. More could keep the window full for ever. */
const MAX_PASSED_BYTES = 64 << 10;

/**
 * Limits the requests in the pipeline.
 *
 * - While the window of uncommitted bytes is full, a connection is not read beyond its next write.
 *   Connections take turns, and short writes pass long ones.
 * - Deep pipelines of writes yield to other writers; see FloodControl.
 * - Reads that wait for a write are all answered at its commit, so their replies are limited here.
 * - Above `globalOutstandingLimit`, a connection with pending requests is not read until there are
 *   fewer.
 * - At the limit of the request throttle, no connection is read. Connections resume in the order in
 *   which they stopped.
 * - A connection is closed if its request would raise the size of all large requests above
 *   `largeRequestMaxBytes`.
 */
export class AdmissionControl {
  readonly floods: FloodControl;
  readonly #parts: AdmissionControlParts;
  /** Connections that the request throttle has paused. The first stays while it has its turn. */
  readonly #throttled = new Fifo<ClientConnection>();
  #largeBytes = 0;
  /** Connections that wait for room in the window. */
  readonly #waiting = new FairQueue<ClientConnection>();
  /** The connection whose turn it is, while it is resumed. */
  #inTurn: ClientConnection | undefined;
  #areTurnsDue = false;
  #passedBytes = 0;

  constructor(parts: AdmissionControlParts) {
    this.#parts = parts;
    this.floods = new FloodControl(parts);
  }

  get waitingCount(): number {
    return this.#waiting.count;
  }

  /**
   * Whether the connection's next request is accepted now. If not, the connection is read again
   * later.
   */
  admit(connection: ClientConnection, frames: FrameReader): boolean {
    const { config, pipeline, clock, metrics } = this.#parts;
    const inPipeline = pipeline.requestCount;
    const isCrowded =
      inPipeline > config.globalOutstandingLimit && connection.queue.outstandingCount > 0;
    if (isCrowded || connection.queue.replyBytes > MAX_AWAITED_REPLY_BYTES) {
      connection.input.pauseFor(PauseReason.OUTSTANDING);
      return false;
    }
    const { maxRequests } = config.requestThrottle;
    if (maxRequests === null || (inPipeline < maxRequests && this.#isNext(connection))) {
      const isFree = this.#waiting.count === 0 && pipeline.window.hasRoom;
      const isInTurn = connection === this.#inTurn;
      if (isInTurn) this.#inTurn = undefined;
      else if (this.floods.holdsBack(connection) && this.#wouldWait(connection, frames)) {
        this.floods.wait(connection);
        return false;
      }
      return isFree || isInTurn || this.#passesWindow(connection, frames);
    }
    metrics.request_throttle_wait_count.add(1);
    connection.throttledSinceMs ??= clock.monotonicMs();
    connection.input.pauseFor(PauseReason.THROTTLED);
    this.#throttled.push(connection);
    return false;
  }

  /** Room below the limit of the throttle is for the connections that wait for it. */
  #isNext(connection: ClientConnection): boolean {
    return (this.#throttled.first ?? connection) === connection;
  }

  get #mayResumeThrottled(): boolean {
    const { pipeline, config } = this.#parts;
    if (this.#throttled.count === 0) return false;
    return pipeline.requestCount < (config.requestThrottle.maxRequests ?? Infinity);
  }

  /** Returns whether the next frame is a complete request that would wait in the queue. */
  #wouldWait(connection: ClientConnection, frames: FrameReader): boolean {
    const type = nextTypeOf(connection, frames);
    if (type === null) return false;
    return !connection.queue.isEmpty || type === OpCode.sync || this.#isWrite(type);
  }

  #isWrite(type: number | null): boolean {
    return type !== null && this.#parts.pipeline.operations.get(type)?.kind === 'write';
  }

  /** Returns whether the next frame needs no room in the window. If it does, it waits for that. */
  #passesWindow(connection: ClientConnection, frames: FrameReader): boolean {
    if (!this.#wouldWait(connection, frames)) return true;
    const bytes = frames.peekInt() ?? 0;
    const { metrics } = this.#parts;
    if (bytes <= SHORT_BYTES && !this.#isWrite(nextTypeOf(connection, frames))) return true;
    if (bytes <= SHORT_BYTES && connection.queue.isEmpty && this.#passedBytes < MAX_PASSED_BYTES) {
      this.#passedBytes += bytes + bytesOfIds(connection.ids);
      return true;
    }
    metrics.backpressure_wait_count.add(1);
    connection.input.pauseFor(PauseReason.WINDOW);
    this.#waiting.push(connection, bytes);
    this.#scheduleTurns();
    return false;
  }

  #scheduleTurns(): void {
    const { pipeline, clock } = this.#parts;
    const isDue = this.#mayResumeThrottled || (this.#waiting.count > 0 && pipeline.window.hasRoom);
    if (!isDue || this.#areTurnsDue) return;
    this.#areTurnsDue = true;
    clock.afterTurn(() => {
      while (this.#mayResumeThrottled) {
        this.#resume(this.#throttled.first as ClientConnection);
        this.#throttled.shift();
      }
      for (let left = TurnBudget.INPUTS; left > 0 && pipeline.window.hasRoom; left--) {
        this.#passedBytes = 0;
        this.#inTurn = this.#waiting.shift();
        if (this.#inTurn === undefined) break;
        this.#inTurn.input.resumeNow(PauseReason.WINDOW);
      }
      this.#inTurn = undefined;
      this.#areTurnsDue = false;
      this.#scheduleTurns();
    });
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
    metrics.request_throttle_queue_time_ms.add(waitedMs);
    return config.throttledOpWaitMs !== null && waitedMs > config.throttledOpWaitMs;
  }

  /**
   * Reserves the bytes of a large request, including its header. Returns false if large requests
   * would exceed their limit.
   */
  reserve(connection: ClientConnection, requestBytes: number): boolean {
    if (!this.#isLarge(requestBytes)) return true;
    if (this.#largeBytes + requestBytes > this.#parts.config.largeRequestMaxBytes) {
      this.#parts.metrics.large_requests_rejected.add(1);
      return false;
    }
    this.#largeBytes += requestBytes;
    connection.largeBytes += requestBytes;
    return true;
  }

  /** Takes over the reservations of a client of the previous service. */
  adopt(connection: ClientConnection): void {
    this.#largeBytes += connection.largeBytes;
  }

  /** Releases the bytes that `reserve` has reserved for a request of this size. */
  release(connection: Requester, requestBytes: number): void {
    // A closed connection has already released all of its bytes, including those of writes that
    // continue.
    const { largeBytes } = connection;
    if (largeBytes === 0) return;
    // After a reload, a request that was large when it arrived may no longer count as large.
    if (connection.queue.isEmpty) this.#release(connection, largeBytes);
    else if (this.#isLarge(requestBytes))
      this.#release(connection, Math.min(requestBytes, largeBytes));
  }

  /**
   * Called when a request of `requestBytes` has left the pipeline. The connection is null for the
   * server's own requests.
   */
  onRequestDone(connection: Requester | null, requestBytes: number, nowMs: number): void {
    const { pipeline, config } = this.#parts;
    if (connection !== null) {
      this.floods.onRequestDone(connection, nowMs);
      this.release(connection, requestBytes);
      const limit = config.globalOutstandingLimit;
      if (pipeline.requestCount <= limit || connection.queue.outstandingCount === 0) {
        connection.input.resumeFor(PauseReason.OUTSTANDING);
      }
    }
    this.#scheduleTurns();
  }

  onConnectionClosed(connection: ClientConnection): void {
    this.#release(connection, connection.largeBytes);
    this.#waiting.delete(connection);
    this.floods.onConnectionClosed(connection);
    this.#scheduleTurns();
  }

  #resume(connection: ClientConnection): void {
    const { config, clock, metrics } = this.#parts;
    const { dropStale, staleLatencyCheck } = config.requestThrottle;
    const waitedMs = clock.monotonicMs() - (connection.throttledSinceMs ?? clock.monotonicMs());
    const stale = staleLatencyCheck && waitedMs > connection.idleTimeoutMs;
    if (stale || !connection.isOpen) metrics.stale_requests.add(1);
    if (stale && dropStale) {
      metrics.stale_requests_dropped.add(1);
      connection.close(REFUSALS.staleRequest, { waitedMs: Math.round(waitedMs) });
      return;
    }
    connection.input.resumeNow(PauseReason.THROTTLED);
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

/** Returns the type of the next request; null if that has not arrived completely. */
function nextTypeOf({ typeOffset }: ClientConnection, frames: FrameReader): number | null {
  const bytes = frames.peekInt() ?? 0;
  if (bytes < typeOffset || frames.bufferedBytes < 4 + bytes) return null;
  return frames.peek(typeOffset, 4)?.readInt32BE() ?? 0;
}
