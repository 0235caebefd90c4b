import { originConflict } from '../../../election/history-origin.ts';
import { QuorumConfig } from '../../../election/quorum-config.ts';
import type { ServerId } from '../../../election/server-id.ts';
import { compareHistories } from '../../../election/vote/vote.ts';
import { compareInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import {
  areQuorum,
  areUnrelated,
  type KnownMembers,
  namesOf,
  type PeerReport,
  type Position,
  votersOf,
} from './peer-report.ts';
import { type RollCall, silentOf, startRemedy } from './roll-call.ts';

/**
 * How a server without a leader may look for one. docs/internals/invariants.md, "Declared
 * membership", has the argument.
 */
export type Admission =
  /** It takes part in no election. */
  | { readonly kind: 'wait'; readonly waitsFor: string }
  /** It stores the members of a new ensemble, or of its static one, and then has a vote. */
  | { readonly kind: 'found' | 'adopt'; readonly members: QuorumConfig }
  /** It takes part like any member. `latest` is the last configuration that a server knows. */
  | { readonly kind: 'vote'; readonly latest: QuorumConfig; readonly waitsFor: string }
  /** It may have lost what it has acknowledged, and supports only servers that have all that. */
  | {
      readonly kind: 'catch up';
      readonly members: KnownMembers;
      /** Servers that it may follow when others have elected them. */
      readonly leaders: readonly ServerId[];
      /** Shortest history for which it votes; null if it votes for none. */
      readonly floor: Position | null;
      readonly stands: boolean;
    };

export const OTHER_DATA_REMEDY =
  'stop the servers whose data is not wanted, and start them without their version-2, or on new volumes';

const NOTHING: Position = { peerEpoch: INT64_ZERO, zxid: INT64_ZERO };

/** Decides how a server may look for a leader. */
export function admissionOf(call: RollCall): Admission {
  const { own, others } = call;
  const related = others.filter((it) => !areUnrelated(own, it));
  const leaders = related.filter((it) => isFollowed(it, related));
  const [leader] = leaders;
  const rivals = leader === undefined ? rivalsOf(call) : [];
  if (rivals.length > 0) return otherData(own, rivals);
  if (leader !== undefined && !isExpectedBy(leader, call)) {
    return wait(
      `the leader does not take server ${own.id} for declared; raise the size, or stop it`,
    );
  }
  const members = staticListFor(call, leader === undefined ? related : [leader]);
  if (members !== null) return { kind: 'adopt', members };
  const latest = latestMembersOf([own, ...related]);
  if (own.members !== null && latest !== null) {
    return { kind: 'vote', latest: latest.committed, waitsFor: electionText(call, latest) };
  }
  if (leader?.members && leaders.length === 1) {
    if (wouldLose(own, leader)) return otherData(own, [leader]);
    const { members, id } = leader;
    return { kind: 'catch up', members, leaders: [id], floor: null, stands: false };
  }
  const all = [own, ...others];
  // Elections among servers without data give them the latest epoch.
  const longest = reaching(all, longestOf(all));
  for (const one of all) {
    const winners = one.position === null ? [] : longest;
    const unrelated = all.filter(
      (it) => it !== one && (areUnrelated(one, it) || (winners.includes(it) && wouldLose(one, it))),
    );
    if (unrelated.length > 0) return otherData(one, unrelated);
  }
  return latest === null ? foundingOf(call) : recoveryOf(call, latest);
}

/** Whether a server leads a quorum of servers that have lost nothing. */
function isFollowed({ id, leader, members }: PeerReport, all: readonly PeerReport[]): boolean {
  const followers = all.filter((it) => it.leader === id && it.members !== null);
  return leader === id && areQuorum(followers, members);
}

function wouldLose({ origin }: PeerReport, leader: PeerReport): boolean {
  return (
    origin !== null && leader.origin !== null && originConflict(origin, leader.origin) !== null
  );
}

function isExpectedBy(leader: PeerReport, { own, declared }: RollCall): boolean {
  const wanted = leader.hasKey ? leader.wanted : declared;
  return [...votersOf(leader.members), ...wanted].includes(own.id);
}

/** Returns the servers of another ensemble if they have a leader, or could elect one. */
function rivalsOf({ own, others }: RollCall): readonly PeerReport[] {
  const unrelated = others.filter((it) => areUnrelated(own, it));
  const canServe = unrelated.some((it) => it.leader !== null || areQuorum(unrelated, it.members));
  return canServe ? unrelated : [];
}

/**
 * Returns the server lines of a voter without the key, if this server has run with them until a
 * rolling upgrade. They also replace what it has stored before a downgrade, unless a reconfig has
 * made that.
 */
function staticListFor(
  { own, hasForgotten }: RollCall,
  servers: readonly PeerReport[],
): QuorumConfig | null {
  const other = servers.find(({ hasKey }) => !hasKey);
  const list = other?.members?.committed;
  if (!list?.voters.has(own.id) || (own.position?.peerEpoch.lo ?? 0) === 0) return null;
  if (own.members === null) return hasForgotten ? null : list;
  const { proposed } = own.members;
  const isOutdated = proposed.version.lo === 0 && !proposed.hasSameMembers(list);
  return isOutdated && other?.leader === other?.id ? list : null;
}

function latestMembersOf(servers: readonly PeerReport[]): KnownMembers | null {
  const known = servers.flatMap(({ members }) => members ?? []);
  if (known.length === 0) return null;
  const later = (a: QuorumConfig, b: QuorumConfig): QuorumConfig =>
    compareInt64(b.version, a.version) > 0 ? b : a;
  const committed = known.map((it) => it.committed).reduce(later);
  return { committed, proposed: known.map((it) => it.proposed).reduce(later, committed) };
}

/** No server knows members. Only the first one chooses them, so that there is one choice. */
function foundingOf(call: RollCall): Admission {
  const { own, others, lines, declared } = call;
  const [first] = declared;
  if (first === undefined) return wait('a new ensemble needs its size; declare 1 or more');
  const all = [own, ...others];
  const withData = all.filter(({ origin }) => origin?.hasZnodes).map(({ id }) => id);
  const earlier = reaching(all, longestOf(all)).flatMap(({ earlierVoters }) => earlierVoters);
  const voters = new Set([...declared, ...withData, ...earlier]);
  const silent = silentOf(call, [...voters, ...call.holders]);
  if (silent.length > 0) return noReply(call, silent);
  if (own.id !== first || all.some(({ leader }) => leader !== null)) {
    return wait(`server ${first} has yet to found the ensemble; its log says why`);
  }
  const servers = [...lines.servers].flatMap(([id, line]) => (voters.has(id) ? [line] : []));
  const members = new QuorumConfig({ version: INT64_ZERO, servers, hierarchy: null });
  return { kind: 'found', members };
}

/** The ensemble may need the vote of this server, which does not know what it has acknowledged. */
function recoveryOf(call: RollCall, members: KnownMembers): Admission {
  const { own, others, declared } = call;
  if (!votersOf(members).includes(own.id)) return wait(electionText(call, members));
  const all = [own, ...others].filter(({ position }) => position !== null);
  const voters = all.filter(({ id }) => members.committed.voters.has(id));
  const intact = voters.filter((it) => it.members !== null);
  // A quorum of these may have committed writes, and other members, that no intact voter knows.
  const rest = new Set(votersOf(members).filter((id) => !intact.some((it) => it.id === id)));
  const isInDoubt = Object.values(members).some(({ verifier }) => verifier.containsQuorum(rest));
  const needed = [...votersOf(members), ...(isInDoubt ? declared : [])];
  const silent = silentOf({ ...call, others: all }, needed);
  if (silent.length > 0) return noReply(call, silent);
  if (isInDoubt && declared.length === 0) return wait('servers without data need the size');
  const floor = longestOf(isInDoubt ? all : voters);
  const leaders = reaching(voters, floor).map(({ id }) => id);
  if (leaders.length === 0) {
    const holders = namesOf(reaching(all, floor).map(({ id }) => id));
    return wait(
      `the voters have lost their data, and the latest copy is on ${holders}, without a vote; run okapi recover there, or restore a backup`,
    );
  }
  const stands = leaders.includes(own.id) && reaching(intact, floor).length === 0;
  return { kind: 'catch up', members, leaders, floor, stands };
}

function longestOf(servers: readonly PeerReport[]): Position {
  const positions = servers.flatMap(({ position }) => position ?? []);
  return positions.reduce((a, b) => (compareHistories(b, a) > 0 ? b : a), NOTHING);
}

function reaching(servers: readonly PeerReport[], floor: Position): readonly PeerReport[] {
  return servers.filter(({ position }) => position && compareHistories(position, floor) >= 0);
}

function electionText(call: RollCall, members: KnownMembers): string {
  const silent = silentOf(call, votersOf(members));
  const text = `there is no leader among ${namesOf(votersOf(members))}`;
  const unrelated = call.others.filter((it) => areUnrelated(call.own, it));
  if (unrelated.length > 0) return `${text}, and ${otherDataText(call.own, unrelated)}`;
  if (silent.length === 0) return text;
  return `${text}, and no reply from ${namesOf(silent)}; ${startRemedy(call, silent)}`;
}

function noReply(call: RollCall, silent: readonly ServerId[]): Admission {
  const remedy = startRemedy(call, silent);
  return wait(`no reply from ${namesOf(silent)}, which may have the latest data; ${remedy}`);
}

function otherData(server: PeerReport, others: readonly PeerReport[]): Admission {
  return wait(otherDataText(server, others));
}

function otherDataText({ id }: PeerReport, others: readonly PeerReport[]): string {
  const names = namesOf(others.map((it) => it.id));
  return `server ${id} has the data of another ensemble than ${names}; ${OTHER_DATA_REMEDY}`;
}

function wait(waitsFor: string): Admission {
  return { kind: 'wait', waitsFor };
}
