import assert from 'node:assert';
import { NO_EPOCH_IDS } from '../../../../election/membership/lineage.ts';
import { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import { compareHistories } from '../../../../election/vote/vote.ts';
import { compareInt64, INT64_ZERO } from '../../../../protocol/int64.ts';
import { zxidToString } from '../../../../protocol/zxid.ts';
import { conflictReason, electionReason, foreignData, noReply } from './election-reason.ts';
import {
  areQuorum,
  areUnrelated,
  conflictOf,
  isIntact,
  type KnownMembers,
  type PeerReport,
  type Position,
  votersOf,
} from './peer-report.ts';
import { type ProbeRound, silentOf } from './probe-round.ts';
import { ELECTING, namesOf, type Reason, reason } from './reason.ts';
import { rivalOf } from './split-brain.ts';
import { dataElsewhere, firstVoteDelay } from './static-bootstrap.ts';

/** How a member takes part in its ensemble, and why it does not serve until it has a leader. */
export type VoteEligibility = {
  readonly reason: Reason;
} /** `isUnopposed` is set if no reply speaks against a bootstrap by this server. */ & (
  | { readonly kind: 'wait'; readonly isUnopposed?: boolean }
  /** It stores the members of a new ensemble, or of its static one, and then has a vote. */
  | { readonly kind: 'bootstrap'; readonly members: QuorumConfig }
  /** It takes part like any member. `latest` is the last configuration that a server knows. */
  | {
      readonly kind: 'vote';
      readonly latest: QuorumConfig;
      readonly isCandidate: boolean;
      /** Whether it must lead, although only a pending change gives it a vote. */
      readonly isCandidateByChange?: boolean;
    }
  /** It may have lost what it has acknowledged, and supports only servers that have all that. */
  | {
      readonly kind: 'catch up';
      readonly members: KnownMembers;
      /** Servers that it may follow when others have elected them. */
      readonly leaders: readonly ServerId[];
      /** Shortest history for which it votes; null if it votes for none. */
      readonly floor: Position | null;
      readonly isCandidate: boolean;
    }
);

/** Time for which no reply may speak against a bootstrap; longer than the interval of questions. */
const BOOTSTRAP_DELAY_MS = 2500;
const NOTHING: Position = { peerEpoch: INT64_ZERO, zxid: INT64_ZERO };
const EMPTY_VOTER =
  'this server is empty, but its ensemble has a history, so it has no vote until it has caught up';

const STORING_MEMBERS = reason('bootstrap', [], 'the members are not on disk yet');
const ABOUT_TO_BOOTSTRAP = 'this server is about to bootstrap the ensemble';
const ONE_WAY = 'a server asks this one, and cannot be asked; check DNS and the network';

/**
 * Decides whether a member bootstraps, votes, catches up or waits. A member that serves continues
 * unless it must wait. docs/internals/invariants.md, "Joining", has the argument.
 */
export function eligibilityOf(round: ProbeRound): VoteEligibility {
  const { own } = round;
  const decided = decide({ ...round, others: round.others.map((it) => asSeenBy(own, it)) });
  const { kind } = decided;
  assert(kind !== 'vote' || isIntact(own), 'only an intact member may vote freely');
  assert(kind !== 'catch up' || !isIntact(own), 'an intact member must keep its vote');
  assert(
    kind !== 'bootstrap' || (own.hasDeclaredSize && own.damage === null),
    'no bootstrap after damage',
  );
  if (kind === 'vote' && decided.isCandidate && round.bootstrap !== null) {
    const elsewhere = dataElsewhere(round.bootstrap, own.position, own.lineage);
    assert(elsewhere === null, 'an empty server must not lead beside a voter with data');
  }
  if (kind === 'catch up') {
    const { floor, isCandidate, leaders } = decided;
    const lacks = round.others.some((it) => leaders.includes(it.id) && conflictOf(own, it));
    assert(floor !== null || !lacks, 'a member must not follow a leader that lacks its commits');
    assert(leaders.length > 0, 'a member must have a server to catch up from');
    assert(floor === null || own.damage?.needsQuorum !== true, 'unreadable data casts no vote');
    assert(
      !isCandidate || (floor !== null && leaders.includes(own.id)),
      'only the member with the longest history may be a candidate',
    );
  }
  if (own.damage === null) {
    const isEmptyVoter = !own.hasDeclaredSize && own.members === null && kind === 'wait';
    return isEmptyVoter ? withNote(decided, EMPTY_VOTER) : decided;
  }
  // An operator must not change the files while the member repairs itself.
  const { text: problem, remedy } = own.damage;
  const isStuck = !['repairing', 'damaged'].includes(decided.reason.kind) && remedy !== undefined;
  return withNote(decided, `the damage: ${problem}${isStuck ? `; ${remedy}` : ''}`);
}

function withNote(decided: VoteEligibility, note: string): VoteEligibility {
  const text = `${decided.reason.text} (${note})`;
  return { ...decided, reason: { ...decided.reason, text, isOrdinary: false } };
}

/**
 * Static servers without data can have formed an empty ensemble. It yields to a member that has
 * data, so they count as new servers.
 */
function asSeenBy(own: PeerReport, other: PeerReport): PeerReport {
  const mayLead = !own.hasDeclaredSize && own.damage?.needsQuorum === false;
  if (!mayLead || other.damage !== null || conflictOf(own, other) !== 'no data') return other;
  const lineage = { hasZnodes: false, epochIds: NO_EPOCH_IDS };
  return { ...other, position: NOTHING, lineage, leader: null };
}

function decide(round: ProbeRound): VoteEligibility {
  const { own, others, bootstrap } = round;
  if (!own.isSettled && own.leader === null) return wait(STORING_MEMBERS);
  if (bootstrap !== null && isIntact(own)) {
    const delay = firstVoteDelay(bootstrap, own.position);
    if (delay !== null) return wait(delay);
    const elsewhere = dataElsewhere(bootstrap, own.position, own.lineage);
    const why = elsewhere ?? electionReason(round, own.members!);
    return { kind: 'vote', latest: own.members!.committed, isCandidate: !elsewhere, reason: why };
  }
  const related = others.filter((it) => !areUnrelated(own, it));
  const leaders = related.filter((it) => isFollowed(it, related, round));
  const [leader] = leaders;
  const rival = rivalOf(round, leader !== undefined);
  if (rival !== null) return wait(rival);
  if (own.leader !== null && own.members !== null) {
    return { kind: 'vote', latest: own.members.committed, isCandidate: true, reason: ELECTING };
  }
  if (own.hasDeclaredSize && leader !== undefined && !isExpectedBy(leader, round)) {
    const text = `server ${own.id} is outside the leader's declared size; raise the size, or stop it`;
    return waitFor('not-declared', [leader.id], text);
  }
  const members = staticListFor(round, leader === undefined ? related : [leader]);
  if (members !== null) return { kind: 'bootstrap', members, reason: STORING_MEMBERS };
  const lines = own.hasDeclaredSize ? null : { committed: round.lines, proposed: round.lines };
  const latest = latestMembersOf([own, ...related]) ?? lines;
  if (isIntact(own) && latest !== null) {
    const { committed } = latest;
    const afterLoss = committed.voters.has(own.id) ? null : eligibilityAfterLoss(round, latest);
    const isCandidateByChange =
      afterLoss?.kind === 'catch up' && afterLoss.leaders.includes(own.id);
    const why = electionReason(round, latest);
    return { kind: 'vote', latest: committed, isCandidate: true, isCandidateByChange, reason: why };
  }
  if (leader?.members && leaders.length === 1) {
    const { members, id } = leader;
    if (conflictOf(own, leader) !== null) {
      return wait((own.damage && conflictReason(own, leader)) ?? foreignData(own, [leader]));
    }
    const why = round.rejection ?? catchingUp(own, [id]);
    return {
      kind: 'catch up',
      members,
      leaders: [id],
      floor: null,
      isCandidate: false,
      reason: why,
    };
  }
  if (own.damage?.needsQuorum === true) return wait(withoutQuorum(round, latest));
  const all = [own, ...others];
  // Elections among servers without data give them the latest epoch.
  const longest = reaching(all, longestOf(all));
  for (const one of all) {
    const winners = one.position === null || one.damage?.needsQuorum ? [] : longest;
    const unrelated = all.filter(
      (it) =>
        it !== one && (areUnrelated(one, it) || (winners.includes(it) && conflictOf(one, it))),
    );
    if (unrelated.length > 0) return wait(foreignData(one, unrelated));
  }
  return latest === null ? firstMembersOf(round) : eligibilityAfterLoss(round, latest);
}

/** Whether a server leads a quorum of servers that have lost nothing. */
function isFollowed(
  { id, leader, members }: PeerReport,
  all: readonly PeerReport[],
  { own }: ProbeRound,
): boolean {
  const followers = all.filter((it) => it.leader === id && isIntact(it));
  // An oracle lets one of two static voters lead alone.
  const isOnlyOther =
    !own.hasDeclaredSize && votersOf(members).every((it) => it === id || it === own.id);
  return leader === id && (isOnlyOther || areQuorum(followers, members));
}

function isExpectedBy(leader: PeerReport, { own, declared }: ProbeRound): boolean {
  const wanted = leader.hasDeclaredSize ? leader.wanted : declared;
  return [...votersOf(leader.members), ...wanted].includes(own.id);
}

/**
 * Returns the server lines of a voter without the key, if this server has run with them until a
 * rolling upgrade. They also replace what it has stored before a downgrade, unless a reconfig has
 * made that.
 */
function staticListFor(
  { own, hasForgotten }: ProbeRound,
  servers: readonly PeerReport[],
): QuorumConfig | null {
  if (own.damage !== null || !own.hasDeclaredSize) return null;
  const other = servers.find(({ hasDeclaredSize, members }) => !hasDeclaredSize && members);
  const list = other?.members?.committed;
  if (!list?.voters.has(own.id) || own.position.peerEpoch.lo === 0) return null;
  if (own.members === null) return hasForgotten ? null : list;
  const { proposed } = own.members;
  const isOutdated = proposed.version.lo === 0 && !proposed.hasSameMembers(list);
  return isOutdated && other?.leader === other?.id ? list : null;
}

/** The latest configurations that any of the servers knows; null if none knows any. */
export function latestMembersOf(servers: readonly PeerReport[]): KnownMembers | null {
  const known = servers.flatMap(({ members }) => members ?? []);
  if (known.length === 0) return null;
  const later = (a: QuorumConfig, b: QuorumConfig): QuorumConfig =>
    compareInt64(b.version, a.version) > 0 ? b : a;
  const committed = known.map((it) => it.committed).reduce(later);
  return { committed, proposed: known.map((it) => it.proposed).reduce(later, committed) };
}

/** No server knows members. Only the first one chooses them, so that there is one choice. */
function firstMembersOf(round: ProbeRound): VoteEligibility {
  const { own, others, lines, declared } = round;
  const [first] = declared;
  if (first === undefined) {
    return waitFor('size-unknown', [], 'a new ensemble needs its size; declare 1 or more');
  }
  const all = [own, ...others];
  const withData = all.filter(({ lineage }) => lineage?.hasZnodes).map(({ id }) => id);
  const earlier = reaching(all, longestOf(all)).flatMap(({ earlierVoters }) => earlierVoters);
  const voters = new Set([...declared, ...withData, ...earlier]);
  const silent = silentOf(round, [...voters, ...round.holders]);
  if (silent.length > 0) return wait(noReply(round, silent));
  const servers = [...lines.servers].flatMap(([id, line]) => (voters.has(id) ? [line] : []));
  const members = new QuorumConfig({ version: INT64_ZERO, servers, hierarchy: null });
  // A damaged server stores no members before it has caught up, and the others wait for it.
  if (all.some(({ damage }) => damage !== null)) {
    return eligibilityAfterLoss(round, { committed: members, proposed: members });
  }
  if (own.id !== first || all.some(({ leader }) => leader !== null)) {
    const text = `server ${first} has yet to bootstrap the ensemble; its log says why`;
    return waitFor('bootstrap', [first], text);
  }
  // Surplus servers with data can still run, and the first questions of a new pod can be lost.
  if (others.length === 0 && round.sinceAskedMs < 2 * BOOTSTRAP_DELAY_MS) {
    return { kind: 'wait', reason: reason('one-way-network', [], ONE_WAY), isUnopposed: true };
  }
  if (round.unopposedMs < BOOTSTRAP_DELAY_MS) {
    return { kind: 'wait', reason: reason('bootstrap', [], ABOUT_TO_BOOTSTRAP), isUnopposed: true };
  }
  return { kind: 'bootstrap', members, reason: STORING_MEMBERS };
}

/** The ensemble may need the vote of this server, which does not know what it has acknowledged. */
function eligibilityAfterLoss(round: ProbeRound, members: KnownMembers): VoteEligibility {
  const { own, others, declared, witnesses } = round;
  if (!votersOf(members).includes(own.id)) return wait(electionReason(round, members));
  const all = [own, ...others].filter(({ position }) => position !== null);
  const voters = all.filter(({ id }) => members.committed.voters.has(id));
  const intact = voters.filter(isIntact);
  // A quorum of these may have committed writes, and other members, that no intact voter knows.
  const rest = new Set(votersOf(members).filter((id) => !intact.some((it) => it.id === id)));
  const isInDoubt =
    members.committed.verifier.containsQuorum(rest) ||
    (members.proposed.verifier.containsQuorum(rest) && mayHaveChanged(members.committed, intact));
  const holders = intact.filter((it) => it.lineage?.hasZnodes !== false && !witnesses.has(it.id));
  if (voters.some(({ damage }) => damage !== null) && areQuorum(holders, members)) {
    return wait(withoutQuorum(round, members));
  }
  const needed = [...votersOf(members), ...(isInDoubt ? declared : [])];
  const silent = silentOf({ ...round, others: all }, needed);
  if (silent.length > 0) return wait(noReply(round, silent));
  if (isInDoubt && own.hasDeclaredSize && declared.length === 0) {
    return waitFor('size-unknown', [], 'servers without data need the size');
  }
  const floor = longestOf(isInDoubt ? all : voters);
  const loss = lossAmong(voters, floor);
  if (loss !== null) return wait(loss);
  // A server that a pending change adds can lead in place of the voters, if they know that change.
  const isAdded = (it: PeerReport): boolean =>
    it.hasDeclaredSize &&
    isIntact(it) &&
    [{ members }, it, ...intact].every((known) => known.members?.proposed.voters.has(it.id));
  const candidates = reaching(voters, floor).length > 0 ? voters : all.filter(isAdded);
  const leaders = reaching(candidates, floor).flatMap(({ id }) => (witnesses.has(id) ? [] : id));
  if (leaders.length === 0) {
    const ids = reaching(all, floor).map(({ id }) => id);
    if (ids.every((id) => witnesses.has(id))) return wait(onlyWitnessed(ids));
    const text = `the voters have lost their data, and the latest copy is on ${namesOf(ids)}, without a vote; run okapi recover there, or restore a backup`;
    return waitFor('no-intact-copy', ids, text);
  }
  const isCandidate = leaders.includes(own.id) && !intact.some(({ id }) => leaders.includes(id));
  return {
    kind: 'catch up',
    members,
    leaders,
    floor,
    isCandidate,
    reason: catchingUp(own, leaders),
  };
}

/**
 * Whether a quorum of these members can have stored a change, which its commit needs. A server
 * without `declaredSize` may be Apache's, which reports no pending change.
 */
function mayHaveChanged(
  { voters, verifier, version }: QuorumConfig,
  intact: readonly PeerReport[],
): boolean {
  const unaware = intact.filter(
    (it) => it.hasDeclaredSize && compareInt64(it.members!.proposed.version, version) <= 0,
  );
  return verifier.containsQuorum(
    new Set([...voters].filter((id) => !unaware.some((it) => it.id === id))),
  );
}

/** Returns why the longest history of all voters is not known to be the last copy; else null. */
function lossAmong(voters: readonly PeerReport[], longest: Position): Reason | null {
  const unreadable = voters.filter(({ damage }) => damage?.needsQuorum).map(({ id }) => id);
  if (unreadable.length > 0) {
    const text = `the intact voters are no quorum, and the last writes may be only on ${namesOf(unreadable)}, whose data cannot be read; apply the remedy that is logged there`;
    return reason('no-intact-copy', unreadable, text);
  }
  const lost = voters.flatMap(({ id, damage }) =>
    damage?.committed && compareInt64(damage.committed, longest.zxid) > 0
      ? { id, zxid: damage.committed }
      : [],
  );
  if (lost.length === 0) return null;
  const ids = lost.map(({ id }) => id);
  const last = lost.map(({ zxid }) => zxid).sort(compareInt64)[lost.length - 1]!;
  const text = `no voter has the writes up to ${zxidToString(last)}, which the ensemble has committed and lost; put the log files of ${namesOf(ids)} back; or, to accept the loss, as after restoring older files, stop ${namesOf(ids)}, remove version-2/committed there, and start again`;
  return reason('no-intact-copy', ids, text);
}

/** Returns why a damaged server finds no leader whose quorum does without it. */
function withoutQuorum(round: ProbeRound, members: KnownMembers | null): Reason {
  const { own, others, declared, witnesses } = round;
  const unrelated = others.filter((it) => areUnrelated(own, it));
  if (unrelated.length > 0) return foreignData(own, unrelated);
  const voters = members === null ? declared : votersOf(members);
  const silent = silentOf(round, voters);
  const lacking = others.flatMap((it) => (voters.includes(it.id) && !isIntact(it) ? it.id : []));
  const text = 'this server has no vote until it has caught up';
  const intact = others.filter((it) => voters.includes(it.id) && isIntact(it));
  // A witness elects no server that is behind it.
  const ahead = reaching(intact, longestOf(intact)).map(({ id }) => id);
  const isWitnessed = ahead.length > 0 && ahead.every((id) => witnesses.has(id));
  if (isWitnessed && silent.length === 0) return onlyWitnessed(ahead);
  if (areQuorum(others.filter(isIntact), members) || silent.length + lacking.length === 0) {
    return reason('damaged', [], `${text}, and the others have no leader yet`);
  }
  if (silent.length > 0) return noReply(round, silent);
  const remedy =
    'nothing is replaced; apply the remedy for the damage on each, and the longest history of all voters then leads';
  const lost = `${namesOf(lacking)} lost data, too`;
  return reason('no-intact-copy', lacking, `${text}, and ${lost}; ${remedy}`);
}

function onlyWitnessed(ids: readonly ServerId[]): Reason {
  const text = `of the intact voters, only the witness, ${namesOf(ids)}, knows the last epoch or write; repair the damaged files by hand, or run okapi recover`;
  return reason('no-intact-copy', ids, text);
}

function catchingUp({ damage }: PeerReport, leaders: readonly ServerId[]): Reason {
  return damage === null
    ? reason('synchronizing', leaders, 'this server looks for the leader that has all data')
    : reason('repairing', leaders, `this server repairs its data from ${namesOf(leaders)}`);
}

function longestOf(servers: readonly PeerReport[]): Position {
  const positions = servers.flatMap(({ position }) => position ?? []);
  return positions.reduce((a, b) => (compareHistories(b, a) > 0 ? b : a), NOTHING);
}

function reaching(servers: readonly PeerReport[], floor: Position): readonly PeerReport[] {
  return servers.filter(({ position }) => position && compareHistories(position, floor) >= 0);
}

function wait(why: Reason): VoteEligibility {
  return { kind: 'wait', reason: why };
}

function waitFor(...why: Parameters<typeof reason>): VoteEligibility {
  return wait(reason(...why));
}
