import type { Int64 } from 'jute-ts';
import { INT64_MINUS_ONE } from '../../../protocol/int64.ts';

/** Statistics of one connection, as `cons` shows them (ServerCnxn). */
export class ConnectionStats {
  /** Wall-clock ms at which the connection was accepted. */
  readonly establishedAtMs: number;
  packetsReceived: number = 0;
  /** Packets received before the last `reset`. */
  #receivedBefore = 0;
  packetsSent: number = 0;
  lastOperation: string = 'NA';
  /**
   * xid of the last reply; null before the first. Replies with a negative xid, such as those to
   * pings, do not count.
   */
  lastCxid: number | null = null;
  lastZxid: Int64 = INT64_MINUS_ONE;
  /** Monotonic time of the last reply in ms; 0 before the first. */
  lastResponseAtMs: number = 0;
  lastLatencyMs: number = 0;
  maxLatencyMs: number = 0;
  #minLatencyMs = Number.POSITIVE_INFINITY;
  #latencySumMs = 0;
  #latencyCount = 0;

  constructor(establishedAtMs: number) {
    this.establishedAtMs = establishedAtMs;
  }

  /** Number of requests since the connection was accepted, which `reset` does not change. */
  get requestCount(): number {
    // The first packet is the handshake.
    return Math.max(0, this.#receivedBefore + this.packetsReceived - 1);
  }

  get minLatencyMs(): number {
    return this.#latencyCount === 0 ? 0 : this.#minLatencyMs;
  }

  get avgLatencyMs(): number {
    return this.#latencyCount === 0 ? 0 : this.#latencySumMs / this.#latencyCount;
  }

  /**
   * Records a reply. Every request calls this method, so the arguments are not combined into an
   * object.
   */
  onResponse(operation: string, xid: number, zxid: Int64, nowMs: number, latencyMs: number): void {
    this.lastOperation = operation;
    if (xid >= 0) this.lastCxid = xid;
    this.lastZxid = zxid;
    this.lastResponseAtMs = nowMs;
    this.lastLatencyMs = latencyMs;
    if (latencyMs < this.#minLatencyMs) this.#minLatencyMs = latencyMs;
    if (latencyMs > this.maxLatencyMs) this.maxLatencyMs = latencyMs;
    this.#latencySumMs += latencyMs;
    this.#latencyCount += 1;
  }

  /** Resets the statistics, for `crst`. */
  reset(): void {
    this.#receivedBefore += this.packetsReceived;
    this.packetsReceived = 0;
    this.packetsSent = 0;
    this.lastOperation = 'NA';
    this.lastCxid = null;
    this.lastZxid = INT64_MINUS_ONE;
    this.lastResponseAtMs = 0;
    this.lastLatencyMs = 0;
    this.maxLatencyMs = 0;
    this.#minLatencyMs = Number.POSITIVE_INFINITY;
    this.#latencySumMs = 0;
    this.#latencyCount = 0;
  }
}
