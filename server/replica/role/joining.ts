import assert from 'node:assert';
import { isDeepStrictEqual } from 'node:util';
import type { ServerId } from '../../../election/membership/server-id.ts';
import type { ServerLine } from '../../../election/membership/server-line.ts';
import type { LookInput } from '../../../election/vote/election-events.ts';
import type { ElectionService } from '../../../election/vote/election-service.ts';
import { type Candidate, compareHistories } from '../../../election/vote/vote.ts';
import type { LeaderEnd } from '../../../election/zab/leader-effects.ts';
import { int64FromNumber } from '../../../protocol/int64.ts';
import type { HistoryPosition } from '../../server-status.ts';
import type { Repair } from '../store/repair.ts';
import type { DeclaredMembers } from './declared/declared-members.ts';
import { Conflicts, type ConflictsParts } from './joining/conflicts.ts';
import { EmptyVoter } from './joining/empty-voter.ts';
import {
  areUnrelated,
  formatReport,
  isIntact,
  type PeerReport,
  votersOf,
} from './joining/peer-report.ts';
import { askServers, type ProbeRound } from './joining/probe-round.ts';
import { ELECTING, type Reason, reason, SYNCHRONIZING } from './joining/reason.ts';
import { Rounds } from './joining/rounds.ts';
import { dataElsewhere } from './joining/static-bootstrap.ts';
import {
  eligibilityOf,
  latestMembersOf,
  type VoteEligibility,
} from './joining/vote-eligibility.ts';
import { VoterData, type VoterDataParts } from './joining/voter-data.ts';

/** The member that joins. */
export interface JoiningMember {
  readonly position: HistoryPosition;
  readonly repair: Pick<Repair, 'damage'>;
  /** Whether it has a role, or is about to follow a designated leader. */
  readonly hasRole: boolean;
  /** The leader of the present role; null if there is no role. */
  readonly leaderId: ServerId | null;
  /** The leader whose history this server serves; null if there is none. */
  readonly servedLeader: ServerId | null;
  /** Begins another election if one runs, because `limits` is about to change. */
  lookAgain(): void;
  /** Ends the role of this server if it leads. */
  stepDown(why: LeaderEnd): void;
}

export type JoiningParts = VoterDataParts &
  ConflictsParts & {
    readonly member: JoiningMember;
    readonly election: Pick<ElectionService, 'histories' | 'connect'>;
    /** Null without `declaredSize`. */
    readonly declared: DeclaredMembers | null;
  };

/** Restrictions of a server in an election. */
export type VoteLimits = Pick<
  LookInput,
  'isCandidate' | 'isCandidateByChange' | 'votesFor' | 'follows'
>;

/** Interval of rounds while nothing is to be done. Declared members read their size in each. */
const IDLE_DELAY_MS = 5000;
/** Longest interval of a declared member's questions while the ensemble waits. */
const MAX_WAITING_DELAY_MS = 2000;
/** Longest interval of a static member's questions. Apache's server keeps memory for each. */
const MAX_STATIC_DELAY_MS = 10_000;
/** Interval of questions to voters that may have data. */
const VOTER_DELAY_MS = 1000;
/** Time limit of the first questions, which delay the vote of a restarted member. */
const FIRST_TIMEOUT_MS = 1000;
/** Time without a leader after which an intact static member asks the others for the reason. */
const EXPLAIN_AFTER_MS = 2000;
/** Time for which one reason must last before it is logged. */
const WARN_AFTER_MS = { declared: 3000, static: 1000 } as const;

/** Stands for the decision of a member that has served since its last one, and so is intact. */
const SERVED = { kind: 'served', reason: ELECTING } as const;
const FOLLOWERS_SYNCHRONIZE = reason('synchronizing', [], 'the leader synchronizes its followers');

/**
 * Decides how a member takes part in its ensemble. In each round, it asks the other servers if it
 * has a reason, and applies `eligibilityOf`. It alone tells why the member does not serve.
 */
export class Joining {
  readonly conflicts: Conflicts;
  readonly #parts: JoiningParts;
  readonly #rounds: Rounds;
  /** Null with `declaredSize`. */
  readonly #voterData: VoterData | null;
  readonly #empty: EmptyVoter;
  /** `Membership.earlierVoters` are those of the history of this epoch. */
  readonly #firstEpoch: number;
  /** Replies of the last round; null if the others have not been asked since the last leader. */
  #others: readonly PeerReport[] | null = null;
  /** See `ProbeRound.holders`. */
  readonly #holders = new Set<ServerId>();
  /** The decision in force; null before the first one, and after damage was found. */
  #decided: VoteEligibility | typeof SERVED | null = null;
  #hasAsked = false;
  #leaderlessSinceMs: number;
  #askedAtMs = Number.NEGATIVE_INFINITY;
  #unopposedSinceMs: number | null = null;
  #waiting: { readonly text: string; readonly sinceMs: number; isLogged: boolean } | null = null;

  constructor(parts: JoiningParts) {
    this.#parts = parts;
    this.conflicts = new Conflicts(parts);
    this.#rounds = new Rounds(parts.clock, () => this.#round());
    this.#voterData = parts.declared === null ? new VoterData(parts) : null;
    this.#empty = new EmptyVoter(() => this.#own, parts.epochs);
    this.#firstEpoch = parts.member.position.epoch;
    this.#leaderlessSinceMs = parts.clock.monotonicMs();
  }

  /** Why this server does not serve; null if it does. */
  get reason(): Reason | null {
    const { member, declared } = this.#parts;
    if (member.servedLeader !== null) return null;
    const ordinary = declared === null ? SYNCHRONIZING : FOLLOWERS_SYNCHRONIZE;
    const isOrdinary = !this.isCatchingUp || (declared === null && member.repair.damage === null);
    if (member.hasRole && isOrdinary) return this.conflicts.rejection ?? ordinary;
    if (!this.#needsReplies) return eligibilityOf(this.#facts).reason;
    return this.#decided?.reason ?? ELECTING;
  }

  /**
   * Why this server does not serve, or not with the declared members, with the remedy. Null if it
   * does, and during an ordinary election.
   */
  get waitsFor(): string | null {
    const { reason: why } = this;
    const { declared } = this.#parts;
    const own = why?.isOrdinary ? null : why?.text;
    const texts = [why === null ? declared?.pendingChange : own, declared?.sizeProblem];
    return texts.filter((it) => it != null).join('; ') || null;
  }

  /** Why clients should not be sent to this server, as far as the members decide; else null. */
  get readinessProblem(): string | null {
    const { member, membership, serverId, declared } = this.#parts;
    if (member.servedLeader === null) return this.waitsFor;
    // A rolling upgrade restarts the servers without the key only when this one is ready.
    if (declared === null || this.#others?.some(({ hasDeclaredSize }) => !hasDeclaredSize))
      return null;
    return membership.committed.voters.has(serverId) ? null : 'this server has no vote';
  }

  /** Whether this server follows only the leaders of its decision. */
  get isCatchingUp(): boolean {
    return this.#decided?.kind === 'catch up';
  }

  /** Whether this server has a history, and has lost none of it. */
  get hasOwnData(): boolean {
    return isIntact(this.#own) && this.#emptyVoter === null;
  }

  /** How this server may take part in an election that begins now; null if it may not. */
  get limits(): VoteLimits | null {
    const { serverId, member, election } = this.#parts;
    const decided = this.#needsReplies ? this.#decided : eligibilityOf(this.#facts);
    if (decided === null) return null;
    // A vote for this server can be from before it lost its disk, and name a history that it lacks.
    const isOther = ({ leader }: Candidate): boolean => leader !== serverId;
    if (decided.kind === 'catch up') {
      const { members, floor, leaders, isCandidate } = decided;
      const hasAllData = (it: Candidate): boolean =>
        isOther(it) && floor !== null && compareHistories(it, floor) >= 0;
      // A voter that lacks a pending change ignores each vote for a server that the change adds.
      const canWin = ({ leader }: Candidate): boolean =>
        leaders.includes(leader) ||
        members.committed.voters.has(leader) ||
        !members.proposed.voters.has(leader);
      return {
        isCandidate,
        votesFor: (it) => hasAllData(it) && canWin(it),
        follows: (it) => leaders.includes(it.leader) || hasAllData(it),
      };
    }
    if (decided.kind !== 'vote' && decided.kind !== 'served') return null;
    assert(member.repair.damage === null, 'a damaged member votes only for the longest history');
    if (decided.kind === 'served') return {};
    const voterData = this.#voterData;
    const { isCandidateByChange = false } = decided;
    if (voterData === null) return { votesFor: isOther, isCandidateByChange };
    const accepts = (it: Candidate): boolean => {
      if (this.#emptyVoter?.accepts(it) !== false) {
        return (
          dataElsewhere(
            voterData.bootstrap,
            it,
            election.histories.lineageOf(it.leader) ?? null,
          ) === null
        );
      }
      this.wake();
      return false;
    };
    return { isCandidate: decided.isCandidate, votesFor: accepts, follows: accepts };
  }

  start(): void {
    this.#rounds.start();
  }

  stop(): void {
    this.#rounds.stop();
    this.#parts.declared?.stop();
  }

  /** Returns the reply to a question of another server. */
  onProbe(from: ServerId): string {
    this.#askedAtMs = this.#parts.clock.monotonicMs();
    this.#parts.declared?.onAsked(from);
    return formatReport(this.#own);
  }

  /** Called when this server casts a vote within `limits`. */
  onVote(): void {
    if (this.#voterData !== null) this.#voterData.hasVoted = true;
  }

  /** Called when this server has the history of an established leader on its disk. */
  onServing(): void {
    this.#parts.membership.confirm();
    this.conflicts.rejection = null;
    this.#decided = SERVED;
    if (this.#voterData !== null) this.#others = null;
    this.wake();
  }

  /** Called when this server finds damage while it serves. No earlier decision holds any more. */
  onDamaged(): void {
    this.#decided = null;
  }

  /** Called when a role has ended. */
  onLooking(hasServed: boolean): void {
    if (hasServed) this.#leaderlessSinceMs = this.#parts.clock.monotonicMs();
    this.wake();
  }

  /** Begins another round soon, because the members or their size may have changed. */
  wake(): void {
    this.#rounds.wake();
  }

  /** An intact static member votes without replies, and asks only to learn why it has no leader. */
  get #needsReplies(): boolean {
    const { declared, member } = this.#parts;
    return (
      declared !== null || member.repair.damage !== null || this.#emptyVoter?.isInDoubt === true
    );
  }

  /** Null unless this server is a static voter without an epoch, and has found no damage. */
  get #emptyVoter(): EmptyVoter | null {
    const { declared, member, membership, serverId, epochs, position } = this.#parts;
    const hasEpoch = position === null ? epochs.source !== 'none' : member.position.epoch > 0;
    if (declared !== null || hasEpoch || member.repair.damage !== null) return null;
    return votersOf(membership).includes(serverId) ? this.#empty : null;
  }

  get #own(): ProbeRound['own'] {
    const { member, membership, serverId: id, declared } = this.#parts;
    const { committed, proposed, isKnown, isStored, earlierVoters } = membership;
    const { epoch, zxid } = member.position;
    const hasMovedOn = declared === null && epoch !== this.#firstEpoch;
    return {
      id,
      hasDeclaredSize: declared !== null,
      members: isKnown && !this.#emptyVoter?.isInDoubt ? { committed, proposed } : null,
      damage: member.repair.damage,
      isSettled: declared === null || (isStored && !declared.isChanging),
      earlierVoters: hasMovedOn ? [] : earlierVoters,
      position: { peerEpoch: int64FromNumber(epoch), zxid },
      lineage: this.conflicts.lineage,
      leader: member.servedLeader,
      wanted: declared?.wanted(this.#others ?? []) ?? [],
      intent: declared?.intent ?? 'staying',
    };
  }

  get #facts(): ProbeRound {
    const { membership, ensemble, declared, network, clock } = this.#parts;
    const nowMs = clock.monotonicMs();
    return {
      own: this.#own,
      others: this.#others ?? [],
      hasForgotten: membership.hasForgotten,
      holders: [...this.#holders],
      lines: ensemble.declared?.lines ?? membership.committed,
      declared: declared?.ids ?? [],
      witnesses: ensemble.witnesses,
      bootstrap: this.#voterData?.bootstrap ?? null,
      sinceAskedMs: nowMs - this.#askedAtMs,
      unopposedMs: nowMs - (this.#unopposedSinceMs ?? nowMs),
      rejection: this.conflicts.rejection,
      obstacle: this.conflicts.obstacle,
      network,
    };
  }

  /** Resolves with the time until the next round, in ms. */
  async #round(): Promise<number> {
    const { declared, member, clock } = this.#parts;
    const endRound = await declared?.beginRound();
    if (this.#rounds.isStopped) return IDLE_DELAY_MS;
    const voters = this.#voterQuestions;
    const asks = this.#hasQuestions;
    const [others] = await Promise.all([
      asks ? this.#ask() : null,
      ...voters.map((id) => this.#askVoter(id)),
    ]);
    if (this.#rounds.isStopped) return IDLE_DELAY_MS;
    if (others !== null) this.#onReplies(others.map((it) => this.#withPosition(it)));
    else if (member.servedLeader !== null) this.#others = null;
    endRound?.(others && this.#facts);
    const waitedMs = this.#logWaiting();
    if (declared !== null) {
      if (!asks) return member.servedLeader === null ? MAX_WAITING_DELAY_MS : IDLE_DELAY_MS;
      return declared.intent === 'stopping' ? 0 : Math.min(waitedMs / 4, MAX_WAITING_DELAY_MS);
    }
    if (this.reason?.kind === 'voter-starting') return 0;
    if (this.#voterQuestions.length > 0) return VOTER_DELAY_MS;
    if (member.servedLeader !== null) return IDLE_DELAY_MS;
    const leaderlessMs = clock.monotonicMs() - this.#leaderlessSinceMs;
    const leastMs = this.#needsReplies ? 0 : EXPLAIN_AFTER_MS;
    return Math.min(Math.max(leaderlessMs / 8, leastMs), MAX_STATIC_DELAY_MS);
  }

  /** Whether this round asks the others. An ensemble with the wanted members asks nothing. */
  get #hasQuestions(): boolean {
    const { member, membership, serverId, declared, clock } = this.#parts;
    if (member.servedLeader !== null) return declared?.hasQuestions === true;
    if (!this.#needsReplies) {
      if (this.#emptyVoter?.hasQuestions && !member.hasRole) return true;
      return clock.monotonicMs() - this.#leaderlessSinceMs >= EXPLAIN_AFTER_MS;
    }
    // With TLS, questions of all to all would delay the connections to the new leader.
    const isVoter = membership.isKnown && membership.committed.voters.has(serverId);
    return !(member.hasRole && (isVoter || declared === null));
  }

  get #voterQuestions(): readonly ServerId[] {
    const { member, election } = this.#parts;
    if (this.#needsReplies) return [];
    const hasJoined = (id: ServerId): boolean => election.histories.lineageOf(id) !== undefined;
    return this.#voterData?.questions(hasJoined, member.leaderId !== null) ?? [];
  }

  async #askVoter(id: ServerId): Promise<void> {
    const { member, serverId } = this.#parts;
    await this.#voterData!.ask(id);
    if (this.#rounds.isStopped) return;
    const stood = this.#decided?.kind !== 'vote' || this.#decided.isCandidate;
    const { position, lineage } = this.#own;
    const isCandidate = dataElsewhere(this.#voterData!.bootstrap, position, lineage) === null;
    this.#decided = eligibilityOf(this.#facts);
    if (!this.#voterData!.hasVoted || isCandidate === stood) return;
    // A follower may be receiving the data. If its leader has none, that one steps down.
    if (member.leaderId === null) member.lookAgain();
    else if (member.leaderId === serverId && !isCandidate) {
      member.stepDown('a voter has data, and this ensemble has none');
    }
  }

  /** The voters of an ensemble that has superseded that of this intact server, or leads beside it. */
  get #rivals(): readonly ServerId[] {
    const own = this.#own;
    const { kind, servers = [] } = this.#decided?.reason ?? {};
    const isRival = (it: PeerReport): boolean =>
      servers.includes(it.id) &&
      (kind === 'superseded' || (it.leader !== null && areUnrelated(own, it)));
    const rivals = isIntact(own) ? (this.#others ?? []).filter(isRival) : [];
    return rivals.flatMap(({ members }) => votersOf(members));
  }

  /** Asks undeclared servers only if they can matter, because DNS caches that a name is absent. */
  async #ask(): Promise<readonly PeerReport[]> {
    const { membership, serverId, ensemble, declared } = this.#parts;
    // The limit applies to the connection, and again to the reply.
    const timeoutMs = this.#hasAsked ? ensemble.electionConnectTimeoutMs / 2 : FIRST_TIMEOUT_MS;
    this.#hasAsked = true;
    const wanted = declared?.beginQuestions() ?? [];
    const lines = ensemble.declared?.lines;
    const asked = new Set([serverId]);
    const ask = (ids: readonly ServerId[], of = membership.proposed): Promise<PeerReport[]> => {
      const servers = ids.flatMap((id): ServerLine | [] => {
        const line = (lines ?? of).servers.get(id) ?? membership.committed.servers.get(id);
        return line !== undefined && !asked.has(id) && asked.add(id) ? line : [];
      });
      const options = { timeoutMs, lines: membership.committed, topic: declared?.topic };
      return askServers(servers, options, this.#parts);
    };
    if (!this.#needsReplies && this.#emptyVoter === null) {
      // The replies of Apache's servers explain nothing that their votes do not.
      const known = (this.#others ?? []).filter(({ lineage }) => lineage === null);
      for (const { id } of known) asked.add(id);
      return [...known, ...(await ask(votersOf(membership)))];
    }
    const { isKnown } = membership;
    const first = await ask([...(isKnown ? votersOf(membership) : []), ...wanted, ...this.#rivals]);
    if (this.#rounds.isStopped || isIntact(this.#own)) return first;
    const leader = first.find((it) => it.leader === it.id);
    const told = leader ? leader.members : latestMembersOf(isKnown ? first : []);
    const rest = leader || isKnown ? votersOf(told) : [...(lines?.voters ?? [])];
    const later = lines === undefined ? told?.proposed : undefined;
    // A reconfig that this server has missed may have moved those that are silent.
    for (const [id, { addresses }] of later?.servers ?? []) {
      const hasMoved = !isDeepStrictEqual(
        addresses,
        membership.proposed.servers.get(id)?.addresses,
      );
      if (hasMoved && id !== serverId && !first.some((it) => it.id === id)) asked.delete(id);
    }
    return [...first, ...(await ask(rest, later))];
  }

  /**
   * Apache's server does not reply with its history. While it has no leader, the candidate that it
   * proposes has at least that history, unless the proposal is from before its last leader.
   */
  #withPosition(report: PeerReport): PeerReport {
    const { election, declared } = this.#parts;
    if (report.position !== null || report.leader !== null || declared !== null) return report;
    const proposal = election.histories.proposalOf(report.id);
    if (proposal !== undefined && proposal.peerEpoch.lo >= (report.voteEpoch ?? 0)) {
      return { ...report, position: { peerEpoch: proposal.peerEpoch, zxid: proposal.zxid } };
    }
    if (!isIntact(this.#own)) election.connect(report.id);
    return report;
  }

  #onReplies(replies: readonly PeerReport[]): void {
    const { member } = this.#parts;
    if (this.#emptyVoter?.onReplies(replies) && !member.hasRole) member.lookAgain();
    for (const { id, members, lineage } of replies) {
      if (members !== null || lineage?.hasZnodes) this.#holders.add(id);
      else this.#holders.delete(id);
    }
    // An ensemble that has superseded this server's does not end when it is out of reach.
    const { kind, servers = [] } = this.#decided?.reason ?? {};
    const kept = (kind === 'superseded' ? (this.#others ?? []) : []).filter(
      ({ id }) => servers.includes(id) && !replies.some((it) => it.id === id),
    );
    this.#others = [...replies, ...kept];
    const facts = this.#facts;
    if (facts.own.leader === facts.own.id && facts.own.members !== null && this.#needsReplies) {
      const decided = eligibilityOf(facts);
      if (decided.kind === 'wait') {
        this.#decided = decided;
        member.stepDown('another ensemble has superseded or outnumbers this one');
      }
    } else if (this.#needsReplies && !member.hasRole) {
      this.#apply(eligibilityOf(facts));
    }
  }

  #apply(decided: VoteEligibility): void {
    const { member, membership, declared, log, clock } = this.#parts;
    const isUnopposed = decided.kind === 'wait' && decided.isUnopposed === true;
    this.#unopposedSinceMs = isUnopposed ? (this.#unopposedSinceMs ?? clock.monotonicMs()) : null;
    const isNew = !isDeepStrictEqual(termsOf(decided), this.#decided && termsOf(this.#decided));
    if (isNew) member.lookAgain();
    this.#decided = decided;
    if (declared === null) return;
    if (decided.kind === 'vote') membership.commit(decided.latest);
    if (decided.kind === 'catch up' && isNew) membership.assume(decided.members);
    if (decided.kind !== 'bootstrap') return;
    log.info({ voters: [...decided.members.voters] }, 'storing the first members');
    membership.assume({ committed: decided.members, proposed: decided.members });
    membership.confirm();
  }

  /** Logs a reason that lasts. Returns for how long it has, in ms. */
  #logWaiting(): number {
    const { clock, log, declared } = this.#parts;
    const text = this.waitsFor;
    const nowMs = clock.monotonicMs();
    if (text !== this.#waiting?.text) {
      this.#waiting = text === null ? null : { text, sinceMs: nowMs, isLogged: false };
    }
    const waiting = this.#waiting;
    const waitedMs = nowMs - (waiting?.sinceMs ?? nowMs);
    if (waiting === null || waiting.isLogged) return waitedMs;
    if (waitedMs < WARN_AFTER_MS[declared === null ? 'static' : 'declared']) return waitedMs;
    waiting.isLogged = true;
    const { kind, conflict } = this.reason ?? {};
    if (declared !== null) {
      log.warn({ size: declared.size, kind, reason: text }, 'waiting for the declared members');
    } else if (conflict === undefined || !this.conflicts.hasLogged(conflict)) {
      log.warn({ kind }, waiting.text);
    }
    return waitedMs;
  }
}

/** Returns the parts of a decision on which the limits of a vote depend. */
function termsOf(decided: VoteEligibility | typeof SERVED): unknown {
  if (decided.kind === 'served') return 'vote';
  if (decided.kind === 'vote' && decided.isCandidateByChange) return 'lead';
  if (decided.kind !== 'catch up') return decided.kind;
  const { members, leaders, floor, isCandidate } = decided;
  return [members.committed.text, members.proposed.text, leaders, floor, isCandidate];
}
