/** Slots from `first` to `last` belong to the server at `index`. */
export type Share = { readonly first: number; readonly last: number; readonly index: number };

export type Slots = { readonly count: number; readonly shares: readonly Share[] };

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
