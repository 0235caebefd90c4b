import { toleratedLatencyMs } from '../../../vip/lease/lease-timing.ts';

/**
 * Returns the time within which a machine answers once the ensemble and one healthy machine work,
 * as docs/reference/vip.md states it.
 *
 * @param latencyMs of a write, at most `toleratedLatencyMs`
 */
export function progressLimitMs(leaseMs: number, latencyMs: number): number {
  return 2 * leaseMs + 3000 + 6 * latencyMs;
}

/** How the ensemble and the network are after the last fault. */
export type Slowness = {
  /** Duration of a flush of the ensemble's disk. */
  readonly flushMs: number;
  /** Way of a packet to the ensemble or back. */
  readonly wayMs: number;
};

/** Returns the longest latency of a write: it may wait for one flush before its own. */
export function latencyOf({ flushMs, wayMs }: Slowness): number {
  return 2 * flushMs + 2 * wayMs;
}

/** Returns a fast ensemble, and slow disks and far servers up to the tolerated latency. */
export function slownessesFor(leaseMs: number): readonly Slowness[] {
  const halfMs = Math.floor(toleratedLatencyMs(leaseMs) / 2);
  return [
    { flushMs: 0, wayMs: 3 },
    { flushMs: 0, wayMs: 3 },
    { flushMs: Math.floor(halfMs * 0.6), wayMs: 3 },
    { flushMs: halfMs - 3, wayMs: 3 },
    { flushMs: 0, wayMs: halfMs },
  ];
}
