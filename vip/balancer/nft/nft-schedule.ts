import type { Service } from '../service.ts';
import { nftScheduler } from './nft-differences.ts';

/**
 * More slots than this, and than there are servers, are given at random instead of one after the
 * other, because each is an element that the kernel loads.
 */
const MAX_MIXED_SLOTS = 100;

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
  const isMixed = hash === undefined && whole.count <= Math.max(MAX_MIXED_SLOTS, weights.length);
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

/** Slots from `first` to `last` belong to the server at `index`. */
type Share = { readonly first: number; readonly last: number; readonly index: number };

type Slots = { readonly count: number; readonly shares: readonly Share[] };

/** Divides slots in proportion to weights, one server after the other. */
export function shareSlots(weights: readonly number[]): Slots {
  const divisor = weights.reduce(greatestCommonDivisor, 0) || 1;
  const shares: Share[] = [];
  let count = 0;
  for (const [index, weight] of weights.entries()) {
    if (weight === 0) continue;
    const first = count;
    count += weight / divisor;
    shares.push({ first, last: count - 1, index });
  }
  return { count, shares };
}

/**
 * Divides slots in proportion to weights, and mixes them: connections that take one slot after the
 * other do not come to a server all at once. It is nginx's smooth weighted round-robin.
 */
export function mixSlots(weights: readonly number[]): Slots {
  const { count } = shareSlots(weights);
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  const credits = weights.map(() => 0);
  const shares = Array.from({ length: count }, (_, slot): Share => {
    for (const [at, weight] of weights.entries()) credits[at]! += weight;
    const index = credits.indexOf(Math.max(...credits));
    credits[index]! -= total;
    return { first: slot, last: slot, index };
  });
  return { count, shares };
}

function greatestCommonDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestCommonDivisor(b, a % b);
}
