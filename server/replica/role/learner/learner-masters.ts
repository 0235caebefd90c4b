import type { EnsembleConfig } from '../../../../config/config-type.ts';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import type { ServerAddress } from '../../../../election/membership/server-line.ts';
import type { Membership } from '../membership.ts';
import type { LearnerMasterAddress } from './leader-connection.ts';

export type LearnerMasterOptions = {
  readonly membership: Pick<Membership, 'committed' | 'proposed'>;
  readonly ensemble: Pick<EnsembleConfig, 'witnesses'>;
  /** Port on which followers serve this observer; null if only the leader does. */
  readonly observerMasterPort: number | null;
  /** Whether an observer also tries the leader, because it could not follow the others. */
  readonly hasFailed: boolean;
  /** Uniform in [0, 1). */
  readonly random: () => number;
};

/**
 * Returns the servers from which to receive transactions: the leader, or for an observer any
 * follower, if followers serve observers.
 *
 * deviates: in the second case, Apache's observers never connect to the leader, even if no follower
 * ever accepts them.
 */
export function learnerMasters(
  leader: ServerId,
  { membership, ensemble, observerMasterPort, hasFailed, random }: LearnerMasterOptions,
): readonly LearnerMasterAddress[] {
  const { committed, proposed } = membership;
  const addressesOf = (sid: ServerId): readonly ServerAddress[] =>
    (committed.servers.get(sid) ?? proposed.servers.get(sid))?.addresses ?? [];
  const ofLeader = addressesOf(leader).map(({ host, port }) => ({
    sid: leader,
    endpoint: { host, port },
  }));
  if (observerMasterPort === null) return ofLeader;
  const masters = [...committed.voters]
    .filter((sid) => sid !== leader && !ensemble.witnesses.has(sid))
    .map((sid) => ({ sid, place: random() }))
    .sort((a, b) => a.place - b.place)
    .flatMap(({ sid }) =>
      addressesOf(sid).map(({ host }) => ({ sid, endpoint: { host, port: observerMasterPort } })),
    );
  return hasFailed || masters.length === 0 ? [...masters, ...ofLeader] : masters;
}
