/**
 * Periods of a lease. A holder counts its lease from when it has sent the renewal, the other
 * machines from when they have observed it. So the order of events is always:
 *
 *   renewal sent … fence closes … lease ends … lease time and guard are over for the others
 */

/** Life of a permit in the kernel: the longest pause of an agent between a permit and its use. */
export const PERMIT_MS = 150;

/** Longest delay of the kernel's timers: one tick each for the permit and for the addresses. */
const KERNEL_TIMER_MS = 20;

/** Pause before something that has failed is tried again. */
export const RETRY_MS = 50;

/** Returns the time for which the fence may open now, for a lease that ends at `endMs`. */
export function openForMs(nowMs: number, endMs: number): number {
  return Math.floor(endMs - nowMs - PERMIT_MS - KERNEL_TIMER_MS);
}

/**
 * Returns the interval between renewals. After an ensemble was silent for two thirds of the lease
 * time, there is still time to renew.
 */
export function renewalIntervalMs(leaseMs: number): number {
  return leaseMs / 5;
}

/** Returns whether instances with one lease time and password are enough for a `Heartbeat`. */
export function sharesHeartbeat(unitCount: number, nodeCount: number): boolean {
  return unitCount > 2 || nodeCount > ADDRESSES_PER_BEAT;
}

/**
 * Returns the lease time in a record that names a heartbeat. The record is renewed after half of
 * it, so that all records together cost fewer than eight writes in a lease time.
 */
export function recordLeaseMs(leaseMs: number, nodeCount: number): number {
  return Math.ceil(leaseMs * (3 + nodeCount / 4));
}

/** Returns the longest time between two extensions of the lifetime of an address behind a gate. */
export function addressIntervalMs(leaseMs: number, nodeCount: number): number {
  return (renewalIntervalMs(leaseMs) * nodeCount) / ADDRESSES_PER_BEAT;
}

/** Mean number of addresses whose lifetime is extended after a beat, at most. */
const ADDRESSES_PER_BEAT = 8;

/**
 * Returns the time that the other machines wait beyond the lease time. It allows for two clocks
 * that differ by 1 %, and is long enough twice.
 */
export function guardMs(leaseMs: number): number {
  return KERNEL_TIMER_MS + leaseMs / 50;
}

/** Returns the delay of a machine by its priority, so that a higher one asks first. */
export function priorityDelayMs(priority: number, leaseMs: number): number {
  return ((MAX_PRIORITY - Math.min(priority, MAX_PRIORITY)) / MAX_PRIORITY) * (leaseMs / 60);
}

/**
 * Returns the time for which addresses are reserved for the machine that has asked for them. That
 * machine may need two reads to learn of it.
 *
 * @param latencyMs of a request to the ensemble
 */
export function reservationMs(leaseMs: number, latencyMs: number): number {
  return Math.min(leaseMs, leaseMs / 6 + 2 * latencyMs);
}

/**
 * Returns the highest latency of writes at which a holder answers without a gap. A renewal needs
 * the version from the reply to the one before, so both must fit into one lease.
 */
export function toleratedLatencyMs(leaseMs: number): number {
  return (leaseMs - FENCE_RESERVE_MS) / 2;
}

/** Part of a lease in which the fence is closed, and time for the orders that extend it. */
const FENCE_RESERVE_MS = 400;

const MAX_PRIORITY = 255;
