/** Gives each member of an ensemble a zone of its own, and places applications in these zones. */
import { startRelay } from '../../bench/throughput/delayed-links.ts';
import { FAR_HOST } from '../../support/loopback-links.ts';
import { makeFolder } from '../../support/temp-dir.ts';

const ROUND_TRIP_MS = 1;

/** Delays the links between members that have not started yet. Only after `enterLoopbackOnly`. */
export function placeInZones(peerPorts: readonly number[]): Promise<void> {
  return startRelay(peerPorts, { roundTripMs: ROUND_TRIP_MS, directory: makeFolder('relay') });
}

/**
 * Returns the connect string for an application beside the member with the index `zone`. It reaches
 * the other members across the delay.
 */
export function seenFrom(zone: number, connectString: string): string {
  return connectString
    .split(',')
    .map((address, i) => (i === zone ? address : address.replace(/^[^:]+/, FAR_HOST)))
    .join();
}
