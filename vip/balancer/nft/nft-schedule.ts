import type { Service } from '../service.ts';
import { nftScheduler } from './nft-differences.ts';
import { mixSlots, shareSlots } from './share-slots.ts';

/** More slots than this are given at random, instead of one after the other. */
const MAX_MIXED_SLOTS = 1000;

/**
 * Returns the rule that chooses a server for a new connection; null if none gets connections.
 *
 * @param chains those of the servers, in the order of the pool
 * @param ip `ip` or `ip6`
 */
export function scheduleRule(
  service: Pick<Service, 'scheduler' | 'schedulerFlags' | 'pool'>,
  chains: readonly string[],
  ip: 'ip' | 'ip6',
): string | null {
  const scheduler = nftScheduler(service.scheduler);
  const weights = service.pool.map(({ weight }) =>
    scheduler === 'rr' ? Math.min(weight, 1) : weight,
  );
  if (scheduler === 'fo') {
    const highest = Math.max(0, ...weights);
    // Among equal servers, IPVS takes the one that was added last.
    return highest === 0 ? null : `goto ${chains[weights.lastIndexOf(highest)]}`;
  }
  const source = service.schedulerFlags?.includes('flag-2') ? 'saddr . th sport' : 'saddr';
  const hash = { sh: source, dh: 'daddr' }[scheduler as string];
  const whole = shareSlots(weights);
  const isMixed = hash === undefined && whole.count <= MAX_MIXED_SLOTS;
  const { count, shares } = isMixed ? mixSlots(weights) : whole;
  if (count === 0) return null;
  const used = new Set(shares.map(({ index }) => index));
  if (used.size === 1) return `goto ${chains[shares[0]!.index]}`;
  const targets = shares.map(({ first, last, index }) => {
    return `${first === last ? first : `${first}-${last}`} : goto ${chains[index]}`;
  });
  // The seed is the same on all machines, so that a client keeps its server when the address moves.
  const hashed = `jhash ${ip} ${hash} mod ${count} seed 0x1`;
  const counted = `numgen ${isMixed ? 'inc' : 'random'} mod ${count}`;
  return `${hash === undefined ? counted : hashed} vmap { ${targets.join(', ')} }`;
}
