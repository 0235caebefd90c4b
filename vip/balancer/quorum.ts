import type { VirtualServer } from '../config/model.ts';

/**
 * Returns whether the living real servers suffice, with keepalived's arithmetic: the quorum is
 * gained above `quorum` plus `hysteresis`, and lost below `quorum` minus `hysteresis`.
 *
 * @param weight sum of the weights of the healthy servers
 */
export function hasQuorum(
  hadQuorum: boolean,
  weight: number,
  { quorum, hysteresis }: Pick<VirtualServer, 'quorum' | 'hysteresis'>,
): boolean {
  if (hadQuorum) return weight > 0 && weight >= quorum - hysteresis;
  return weight >= quorum + hysteresis;
}
