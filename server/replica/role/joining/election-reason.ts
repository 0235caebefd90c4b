import { isFencedOff } from '../../../../election/membership/lineage.ts';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import { dnsProblemOf } from './dns-problem.ts';
import {
  areUnrelated,
  conflictOf,
  type KnownMembers,
  type PeerReport,
  votersOf,
} from './peer-report.ts';
import { type ProbeRound, silentOf, startRemedy } from './probe-round.ts';
import {
  conflictWith,
  ELECTING,
  NEW_VOLUMES_REMEDY,
  namesOf,
  type Reason,
  reason,
} from './reason.ts';

/** Returns why a member that may vote has no leader. What concerns its own data comes first. */
export function electionReason(round: ProbeRound, members: KnownMembers): Reason {
  const { own, others, rejection, network = {} } = round;
  const leader = others.find((it) => it.leader === it.id);
  const obstacles = (leader === undefined ? others : [leader]).flatMap(
    (it) => conflictReason(own, it) ?? [],
  );
  const seen = rejection ?? obstacles[0] ?? round.obstacle;
  const voters = votersOf(members);
  const damaged = others.flatMap((it) => (it.damage !== null ? it.id : []));
  if (!own.hasDeclaredSize && seen !== null) return seen;
  if (!own.hasDeclaredSize && (damaged.length === 0 || leader !== undefined)) {
    const lines = voters.flatMap((id) => members.committed.servers.get(id) ?? []);
    const dns = dnsProblemOf(lines, network);
    const remedy = 'start the missing servers, and check DNS';
    return dns === null ? ELECTING : reason('dns', [], `no leader yet, and ${dns}; ${remedy}`);
  }
  const unrelated = others.filter((it) => areUnrelated(own, it));
  if (leader !== undefined && !unrelated.includes(leader)) {
    const text = `server ${leader.id} leads, and this server has yet to join it; if that lasts, check that its quorum port can be reached`;
    return seen ?? reason('synchronizing', [leader.id], text);
  }
  const text = `there is no leader among ${namesOf(voters)}`;
  const cause = unrelated.length > 0 ? foreignData(own, unrelated) : obstacles[0];
  if (cause !== undefined) return reason(cause.kind, cause.servers, `${text}, and ${cause.text}`);
  const silent = silentOf(round, voters);
  const lost = damaged.length === 0 ? '' : `, ${namesOf(damaged)} lost data`;
  if (silent.length > 0) {
    const remedy = startRemedy(round, silent);
    return reason(
      'no-reply',
      silent,
      `${text}${lost}, and no reply from ${namesOf(silent)}; ${remedy}`,
    );
  }
  if (damaged.length === 0) return reason('election', [], text);
  return reason(
    'election',
    damaged,
    `${text}, and ${namesOf(damaged)} lost data; read the log there`,
  );
}

/** Returns why `own` must not take the history of `other`; null if it may, or that one has none. */
export function conflictReason(own: PeerReport, other: PeerReport): Reason | null {
  const conflict = conflictOf(own, other);
  if (conflict === null || conflict === 'no data') return null;
  return conflictWith(isFencedOff(own.lineage!, other.lineage!) ? 'recovery' : conflict, other.id);
}

export function foreignData(server: PeerReport, others: readonly PeerReport[]): Reason {
  const ids = others.map((it) => it.id);
  const isFenced = others.some(
    ({ lineage }) => server.lineage && lineage && isFencedOff(server.lineage, lineage),
  );
  const since = isFenced ? ', which okapi restore or okapi recover has formed' : '';
  const text = `server ${server.id} has the data of another ensemble than ${namesOf(ids)}${since}; ${NEW_VOLUMES_REMEDY}`;
  return reason(isFenced ? 'fenced' : 'foreign-data', ids, text);
}

export function noReply(round: ProbeRound, silent: readonly ServerId[]): Reason {
  const { own } = round;
  const text = `no reply from ${namesOf(silent)}, which may have the latest data`;
  const canBeResized = own.hasDeclaredSize && own.damage === null;
  const otherwise = canBeResized ? '' : '; if that is impossible, run okapi recover';
  if (own.hasDeclaredSize || silentOf(round, silent).length > 0) {
    const absent = own.hasDeclaredSize ? silent : silentOf(round, silent);
    return reason('no-reply', silent, `${text}; ${startRemedy(round, absent)}${otherwise}`);
  }
  const untold = `${namesOf(silent)} may have the latest data, and does not tell, as Apache ZooKeeper`;
  return reason('damaged', silent, `${untold}; run it with this release${otherwise}`);
}
