import type { QuorumConfig } from '../election/membership/quorum-config.ts';
import type { ServerId } from '../election/membership/server-id.ts';
import { type LearnedEnsemble, servingIdsOf } from './learned-ensemble.ts';

/** Returns whether the other members that serve are a quorum with the data. */
export function keepsQuorumWithout(ensemble: LearnedEnsemble, id: ServerId): boolean {
  const { config, witnesses } = ensemble;
  const remaining = new Set([...servingIdsOf(ensemble)].filter((other) => other !== id));
  return config !== null && toleratedFailureCount(config, remaining, witnesses) >= 0;
}

/**
 * Returns how many of the serving voters can fail, whichever they are, so that the others are a
 * quorum and one of them can lead: it has the data, and a weight. −1 if that is not so now.
 */
export function toleratedFailureCount(
  { verifier }: QuorumConfig,
  serving: ReadonlySet<ServerId>,
  witnesses: ReadonlySet<ServerId>,
): number {
  const copies = [...serving].filter((id) => verifier.weightOf(id) > 0 && !witnesses.has(id));
  return Math.min(verifier.toleratedFailureCount(serving), copies.length - 1);
}
