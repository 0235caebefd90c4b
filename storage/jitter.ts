/**
 * Returns a random limit between half of the configured value and all of it, as in Apache's server,
 * so that the servers of an ensemble do not write their states at the same time.
 *
 * @param random returns a random number, uniform in [0, 1)
 */
export function withJitter(limit: number, random: () => number): number {
  return limit / 2 + Math.floor((random() * limit) / 2);
}
