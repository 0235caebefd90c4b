import { isOneOfTwo } from '../../../election/membership/oracle.ts';
import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import type { ServerId } from '../../../election/membership/server-id.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import { namesOf } from '../../../server/replica/role/joining/reason.ts';
import { comparePositions } from '../../../storage/metadata/witness-files.ts';
import { CommandError } from '../../command/exit.ts';
import type { SurvivorProbe } from './survivors.ts';

/** What the ensemble may have acknowledged and no survivor has. */
export type Loss = {
  /** Voters of which it is not known that the newest survivor has all that they acknowledged. */
  readonly lost: readonly ServerId[];
  /** False only if it is proven that the newest survivor has all acknowledged writes. */
  readonly isPossible: boolean;
  /** Whether a running server knows of a history that is later than that of all survivors. */
  readonly hasLaterHistory: boolean;
  /** The last members of the ensemble that are known to be committed. */
  readonly members: QuorumConfig;
};

/**
 * Determines what a new ensemble can lack. Every acknowledged write is on the disks of a quorum. If
 * the lost voters are no quorum by any rule that may have been in force, a survivor has each write,
 * and the newest survivor has all. A change of the members is such a write, so no rule is unknown.
 *
 * @param hasOracle whether one of two voters can have been a quorum
 * @throws CommandError if the survivors are a quorum, or if there is none
 */
export function lossOf(found: SurvivorProbe, { hasOracle }: { readonly hasOracle: boolean }): Loss {
  const { survivors, committed, proposed } = found;
  const [newest] = survivors;
  if (newest === undefined) {
    throw new CommandError('no survivor has data; restore a backup with okapi restore');
  }
  const members = committed.reduce((a, b) => (compareInt64(b.version, a.version) > 0 ? b : a));
  const inForce = [
    members,
    ...proposed.filter((it) => compareInt64(it.version, members.version) > 0),
  ];
  // A witness supports the newest survivor, unless it has acknowledged more.
  const witnesses = found.witnesses.filter((it) => comparePositions(it, newest) <= 0);
  const running = idsOf([...survivors.filter(({ source }) => source === null), ...witnesses]);
  const withData = idsOf([...survivors.filter(({ isDamaged }) => !isDamaged), ...witnesses]);
  checkIsNoQuorum({ withData, running, untold: found.untold }, inForce);

  const proven = idsOf([...survivors.filter(({ isComplete }) => isComplete), ...witnesses]);
  // Without reconfig, each server decides by its own lines.
  const rules = equalInt64(members.version, INT64_ZERO) ? [...committed, ...inForce] : inForce;
  const voters = new Set(rules.flatMap((it) => [...it.voters]));
  const lost = new Set([...voters].filter((id) => !proven.includes(id)).sort((a, b) => a - b));
  const { version } = members;
  const hasLaterHistory =
    [...found.votes, ...found.witnesses].some((it) => comparePositions(it, newest) > 0) ||
    (version.hi >= newest.epoch && version.lo !== 0 && compareInt64(version, newest.zxid) > 0) ||
    version.hi > newest.epoch;
  const couldAcknowledge = rules.some(
    ({ verifier }) =>
      verifier.containsQuorum(lost) || (hasOracle && isOneOfTwo(lost, verifier.voters)),
  );
  return {
    lost: [...lost],
    isPossible: couldAcknowledge || hasLaterHistory,
    hasLaterHistory,
    members,
  };
}

/** @throws CommandError if the servers with data can elect a leader, or may be able to */
function checkIsNoQuorum(
  { withData, running, untold }: Record<'withData' | 'running' | 'untold', readonly ServerId[]>,
  inForce: readonly QuorumConfig[],
): void {
  const isQuorum = (ids: readonly ServerId[]): boolean =>
    inForce.every(({ verifier }) => verifier.containsQuorum(new Set(ids)));
  const stopped = withData.filter((id) => !running.includes(id));
  const advice = stopped.length > 0 ? `start ${namesOf(stopped)}` : 'wait for the election';
  if (isQuorum(withData)) {
    throw new CommandError(
      `the ensemble needs no recovery: a quorum still has its data; ${advice}`,
    );
  }
  if (isQuorum([...withData, ...untold])) {
    throw new CommandError(
      `the ensemble may need no recovery: the survivors are a quorum with the running ${namesOf(untold)}; ${advice}; if no leader is elected, stop all servers and run the command again`,
    );
  }
}

function idsOf(servers: readonly { readonly id: ServerId | null }[]): readonly ServerId[] {
  return [...new Set(servers.flatMap(({ id }) => id ?? []))].sort((a, b) => a - b);
}
