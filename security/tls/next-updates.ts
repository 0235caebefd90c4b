import { hash } from 'node:crypto';

/** URLs share a slot if their hashes collide. Few servers depend on more than three lists. */
const SLOT_COUNT = 1024;

/** Returns memory in which all threads note the next updates of the lists that they download. */
export function createNextUpdates(): SharedArrayBuffer {
  return new SharedArrayBuffer(SLOT_COUNT * BigInt64Array.BYTES_PER_ELEMENT);
}

/** @param ms time of the next update of the list at `url`; null if it is no longer in use */
export function publishNextUpdate(memory: SharedArrayBuffer, url: string, ms: number | null): void {
  const slot = hash('sha256', url, 'buffer').readUInt16BE() % SLOT_COUNT;
  Atomics.store(new BigInt64Array(memory), slot, BigInt(ms ?? 0));
}

/** Returns the earliest time that was published; null if there is none. */
export function earliestNextUpdate(memory: SharedArrayBuffer): number | null {
  const times = [...new BigInt64Array(memory)].filter((ms) => ms !== 0n).map(Number);
  return times.length === 0 ? null : Math.min(...times);
}
