import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import {
  compareInt64,
  equalInt64,
  INT64_MINUS_ONE,
  INT64_ZERO,
  incrementInt64,
  int64ToNumber,
} from '../../protocol/int64.ts';
import {
  NO_PROPOSAL,
  type Notification,
  type OutgoingNotification,
  type PeerState,
} from '../../protocol/notification.ts';
import { zxidToString } from '../../protocol/zxid.ts';
import { formatLineage } from '../membership/lineage.ts';
import { type QuorumConfig, QuorumConfigError } from '../membership/quorum-config.ts';
import { QuorumView } from '../membership/quorum-view.ts';
import { type ServerId, serverIdFromInt64, serverIdToInt64 } from '../membership/server-id.ts';
import type { Millis, Trace } from '../ports.ts';
import type {
  ElectionInput,
  ElectionOptions,
  ElectionOutput,
  LookInput,
  Obstacle,
} from './election-events.ts';
import { FIRST_PROBE_ID } from './election-probe.ts';
import { isEarlierConfig, laterConfig } from './notified-config.ts';
import { OtherHistories } from './other-histories.ts';
import { OtherLists } from './other-lists.ts';
import { RecoveryFence } from './recovery-fence.ts';
import { RunningElection } from './running-election.ts';
import { type Candidate, type CastVote, compareHistories, type Vote } from './vote.ts';
import { type Outcome, VoteTracker } from './vote-tracker.ts';

/** The result of an election. */
type Settled = {
  readonly kind: 'settled';
  readonly role: Exclude<PeerState, 'LOOKING'>;
  readonly vote: Vote;
  /** Time at which a leader notifies the other voters again. */
  readonly repeatAtMs: Millis;
  /** The election with this result; null if there was none. */
  readonly election: RunningElection | null;
  /** Voters for the leader that have not looked for another one since. */
  readonly supporters: Set<ServerId>;
};

type ElectionState =
  /**
   * No election and no leader. This server sends nothing, and stores notifications for the next
   * election.
   */
  { readonly kind: 'idle' } | RunningElection | Settled;

/**
 * Interval at which a leader notifies all voters. Two leaders with different server lines, which
 * were elected while the network was interrupted, are found in this way.
 */
const REPEAT_MS = 60_000;

/**
 * Finds a leader that a quorum agrees on, and sends the result to servers that look for a leader
 * (FastLeaderElection).
 *
 * An election has rounds, numbered by `electionEpoch`. In a round, each server votes for the best
 * candidate that it has received, and notifies all voters when its vote changes. A vote can only
 * change to a better candidate, in the order of `outranks`. A candidate wins if it has a quorum and
 * no better one is received for `finalizeWaitMs`. If the other servers have a leader already, a
 * server follows it when a quorum names it and the leader itself reports that it leads.
 *
 * Whether this server may vote or be a candidate at all is an input, which
 * `server/replica/role/joining/vote-eligibility.ts` and `Member.mayBeCandidate` decide.
 *
 * The result is a hint, as in ZAB. If messages are lost, two servers can reach different results.
 * ZAB's discovery phase then lets at most one of them lead.
 *
 * deviates: an election continues if the elected server loses its votes before it leads. A voter
 * can change its vote until its own election is over, for a candidate that starts in that moment,
 * or return to a leader that is established. Apache's server then waits for followers for
 * `initLimit`.
 */
export class FastLeaderElection {
  readonly #options: ElectionOptions;
  readonly #trace: Trace;
  #view: QuorumView;
  #learnerType: ElectionOptions['learnerType'];
  #state: ElectionState = { kind: 'idle' };
  /** How this server takes part in the last election; null before the first. */
  #look: LookInput | null = null;
  /** Round of the last election. */
  #lastRound: Int64 = INT64_ZERO;
  readonly #histories = new OtherHistories();
  /**
   * The last notification that each voter sent while this server was idle. The sender may not
   * repeat it for up to `maxNotificationIntervalMs`.
   */
  readonly #missed = new Map<ServerId, Notification>();
  /** Voters whose last notification in an election of this server reported a leader. */
  readonly #settledVoters = new Set<ServerId>();
  #lists: OtherLists;
  readonly #configs: NewerConfigs;
  readonly #fence: RecoveryFence;
  /** Leaders that this witness has reported because it cannot follow them. */
  readonly #unsupported = new Set<ServerId>();
  /** Time of the present step. */
  #now: Millis = 0;
  /** Outputs of the present step. */
  #out: ElectionOutput[] = [];

  constructor(options: ElectionOptions, trace: Trace) {
    this.#options = options;
    this.#trace = trace;
    this.#learnerType = options.learnerType;
    this.#view = new QuorumView(options.committed, options.lastSeen);
    this.#lists = new OtherLists(options.committed, options.reconfigEnabled);
    this.#configs = new NewerConfigs(options, this.#histories, trace);
    this.#fence = new RecoveryFence(trace);
  }

  /** Time at which the driver must step `timeout` next; undefined if nothing is pending. */
  get deadline(): Millis | undefined {
    if (this.#state.kind === 'settled') {
      return this.#repeats(this.#state.role) ? this.#state.repeatAtMs : undefined;
    }
    return this.#state.kind === 'looking' ? this.#state.deadline : undefined;
  }

  /** As in RunningElection. */
  get isDeciding(): boolean {
    return this.#state.kind === 'looking' && this.#state.isDeciding;
  }

  get peerState(): PeerState {
    return this.#state.kind === 'settled' ? this.#state.role : 'LOOKING';
  }

  /** Result of the last election. Null during an election and before the first. */
  get vote(): Vote | null {
    return this.#state.kind === 'settled' ? this.#state.vote : null;
  }

  /** The reply to servers that look for a leader; null while this server has none. */
  get reply(): OutgoingNotification | null {
    const vote = this.vote;
    return vote === null ? null : this.#notificationOf(vote, vote.electionEpoch);
  }

  /** Histories of the other servers. */
  get histories(): Pick<OtherHistories, 'offerOf' | 'proposalOf' | 'lineageOf'> {
    return this.#histories;
  }

  /** Null if the last notifications show none. */
  get obstacle(): Obstacle | null {
    const { successor } = this.#fence;
    if (successor !== null) return { server: successor, kind: 'recovery' };
    for (const server of this.#view.voters) {
      const kind = this.#histories.conflictWith(server);
      if (kind !== null && kind !== 'no data') return { server, kind };
    }
    const server = this.#lists.rivalVoter;
    return server === undefined ? null : { server, kind: 'server lines' };
  }

  /** Logical clock, which continues from one election to the next. */
  get #round(): Int64 {
    return this.#state.kind === 'looking' ? this.#state.tracker.round : this.#lastRound;
  }

  step(now: Millis, input: ElectionInput): ElectionOutput[] {
    this.#now = now;
    switch (input.kind) {
      case 'look':
        this.#onElectionStart(input);
        break;
      case 'pause':
        this.#lastRound = this.#round;
        this.#state = { kind: 'idle' };
        break;
      case 'notification':
        this.#onNotification(input.from, input.notification);
        break;
      case 'lost':
        // deviates: Apache's server sends again only after a time without notifications.
        if (this.#state.kind === 'looking' && this.#view.voters.has(input.id)) {
          this.#answer(input.id, this.#round);
        }
        break;
      case 'unreached':
        if (this.#state.kind === 'looking') {
          this.#settleWith(this.#state, this.#state.onUnreached(this.#now, input.id));
        }
        break;
      case 'timeout':
        this.#onTimeout(input.delivered);
        break;
      case 'epochEstablished':
        this.#onEpochEstablished(input.epoch);
        break;
      case 'designated': {
        const { leader, zxid, currentEpoch: peerEpoch } = input;
        const vote = { leader, zxid, electionEpoch: this.#lastRound, peerEpoch };
        this.#settle(null, { vote, supporters: new Set() });
        break;
      }
      case 'reconfigured':
        this.#learnerType = input.learnerType ?? this.#learnerType;
        this.#onReconfigured(input.committed, input.lastSeen);
        break;
    }
    const out = this.#out;
    this.#out = [];
    return out;
  }

  #onElectionStart(look: LookInput): void {
    assert(this.#state.kind !== 'looking', 'only one election may run');
    this.#look = look;
    // The histories of the other servers may have changed since the last election.
    this.#histories.forgetConflicts();
    this.#becomeLooking();
    // A server that has a leader replies to this election. It may have lost that leader since.
    const missed = [...this.#missed].filter(([, { state }]) => state === 'LOOKING');
    this.#missed.clear();
    for (const [from, body] of missed) {
      const isSkipped =
        look.hasAskedMembers === true &&
        this.#configs.newerIn(body, from, this.#view.committed) !== null;
      if (!isSkipped) this.#onNotification(from, body);
    }
  }

  /** Starts a new round. */
  #becomeLooking(): void {
    assert(this.#look !== null, 'the history of this server must be known before an election');
    const { zxid, currentEpoch: peerEpoch, completesQuorum = true } = this.#look;
    const { isCandidate = true, isCandidateByChange = false, suspect } = this.#look;
    const votesFor = (candidate: Candidate): boolean =>
      this.#look?.votesFor?.(candidate) !== false && !this.#avoids(candidate);
    const { myId, oracle = null, isWitness = false } = this.#options;
    const self: Candidate = { leader: myId, zxid, peerEpoch };
    const { committed, voters } = this.#view;
    const isVoter = (isCandidateByChange ? voters : committed.voters).has(myId);
    const stands = isCandidate && suspect !== myId && isVoter && this.#lists.accepts(myId);
    const own = stands ? self : null;
    // A server that cannot lead joins the round of the other voters. Round 0 makes them reply with
    // theirs. Its vote may be needed although it is no voter itself: other servers may know a
    // change of the ensemble that makes it one.
    const round = own === null ? INT64_ZERO : incrementInt64(this.#round);
    const accepts = (candidate: Candidate): boolean =>
      this.#isOkapi(candidate.leader) &&
      votesFor(candidate) &&
      compareHistories(candidate, self) >= 0 &&
      !equalInt64(self.zxid, INT64_MINUS_ONE);
    const tracker = new VoteTracker({
      myId,
      view: this.#view,
      lists: this.#lists,
      oracle,
      own,
      round,
      completesQuorum,
      accepts: isWitness ? accepts : votesFor,
    });
    const leadsAtOnce = (id: ServerId): boolean => id === myId || this.#isOkapi(id);
    const options = { ...this.#options, leadsAtOnce };
    this.#state = new RunningElection(tracker, options, this.#now);
    if (suspect !== undefined && suspect !== myId) this.#state.onUnreached(this.#now, suspect);
    this.#trace.info(voteFacts(own, round), 'new election');
    this.#broadcast(tracker);
  }

  /** Returns whether `LookInput.suspect` keeps this server from supporting a candidate. */
  #avoids(candidate: Candidate): boolean {
    const own = this.#own;
    const suspect = this.#look?.suspect;
    if (own === null || suspect !== own.leader) return candidate.leader === suspect;
    return compareHistories(candidate, own) < 0;
  }

  // -- notifications ------------------------------------------------------------------------------

  #onNotification(from: ServerId, body: Notification): void {
    if (from >= FIRST_PROBE_ID) {
      this.#onProbe(from);
      return;
    }
    if (this.#fence.blocks(from, body, [this.#own, this.vote], this.#options.lineage?.())) return;
    if (this.#state.kind === 'idle') {
      this.#onMissed(from, body);
      return;
    }
    this.#trace.debug({ from, ...notificationFacts(body) }, 'notification');
    this.#noteLineage(from, body);
    this.#noteList(from, body);
    const state = this.#state;
    if (state.kind === 'looking') state.onReached(from);
    const { committed } = this.#view;
    const newer = state.kind === 'looking' ? this.#configs.newerIn(body, from, committed) : null;
    if (newer !== null) {
      // The driver takes it over, and the election starts again.
      this.#out.push({ kind: 'newerConfig', from, config: newer });
      return;
    }
    if (!this.#view.voters.has(from)) {
      this.#onNonVoter(from, body);
      return;
    }
    this.#histories.noteOffer(from, body);
    if (state.kind !== 'settled') {
      this.#onElectionNotification(state, from, body);
      return;
    }
    if (body.state === 'OBSERVING' || from === this.#options.myId) return;
    const { election } = state;
    // Its earlier vote must not count if the election continues. It then sends its present one.
    election?.tracker.forget(from);
    if (election !== null && this.#isRevoked(state, from, body)) {
      this.#resume(election);
      this.#onElectionNotification(election, from, body);
      return;
    }
    if (body.state !== 'LOOKING') return;
    if (this.#configs.mustTell(this.#now, from, body, committed)) this.#answer(from, this.#round);
    else this.#answerVoter(from, state.vote.electionEpoch);
    this.#out.push({ kind: 'voterLooks', from });
  }

  /** This server with the history that it had when it last looked for a leader; null before. */
  get #own(): Candidate | null {
    const look = this.#look;
    return look && { leader: this.#options.myId, zxid: look.zxid, peerEpoch: look.currentEpoch };
  }

  /** Replies with the leader of this server or, during an election, its history. */
  #onProbe(to: ServerId): void {
    const candidate = this.#state.kind === 'looking' ? this.#own : this.vote;
    const reply = this.#notificationOf(candidate, this.#round);
    const config = reply.config + (this.#options.onProbe?.(to) ?? '');
    this.#out.push({ kind: 'send', to, notification: { ...reply, config } });
  }

  /** Handles a notification of a voter during the election. */
  #onElectionNotification(state: RunningElection, from: ServerId, body: Notification): void {
    if (state.tracker.proposal?.leader === from && hasNoCandidate(body)) {
      // It cannot lead any more, for example because it has learned that it has no vote. In this
      // round, only a better candidate could replace it.
      this.#settledVoters.delete(from);
      this.#becomeLooking();
      return;
    }
    if (body.state === 'LOOKING' && compareInt64(body.electionEpoch, this.#round) < 0) {
      this.#answerVoter(from, this.#round);
    }
    // deviates: Apache's server still counts its vote of this round.
    if (body.state !== 'LOOKING' && !equalInt64(body.electionEpoch, this.#round)) {
      state.withdraw(from);
    }
    const vote = this.#toVote(from, body);
    // deviates: Apache's server never shortens its wait. A server that does not vote gets only
    // replies, so after an outage it would ask for the result long after the voters have decided.
    if (vote !== undefined && !this.#view.voters.has(this.#options.myId)) state.resetWait();
    if (body.state !== 'LOOKING') state.onLeaderReported(from);
    state.onNotification(this.#now);
    if (vote !== undefined) {
      this.#onVote(state, from, vote);
    } else if (
      body.state === 'LOOKING' &&
      (hasNoCandidate(body) || this.#histories.conflictWith(from) === 'no data')
    ) {
      // Servers without a candidate or without data can elect this one only in their own round.
      if (state.enterRound(body.electionEpoch)) this.#broadcast(state.tracker);
    }
    if (body.state !== 'LOOKING') {
      this.#settledVoters.add(from);
    } else if (this.#settledVoters.delete(from) && !this.#isNotified(from)) {
      // The voter had a leader until now, and did not count earlier votes.
      this.#answerVoter(from, this.#round);
    }
  }

  /**
   * Records the origin of a server's history. It keeps an election among servers that meet for the
   * first time from replacing the data of some with that of another.
   */
  #noteLineage(from: ServerId, body: Notification): void {
    const own = this.#options.lineage?.();
    if (own === undefined || from === this.#options.myId) return;
    const before = this.#histories.conflictWith(from);
    const conflict = this.#histories.noteLineage(from, body.lineage, own);
    const isLooking = this.#state.kind === 'looking';
    if (conflict === 'no data' && isLooking && body.state === 'LEADING') {
      this.#out.push({ kind: 'emptyLeader', id: from, epoch: body.peerEpoch.lo });
    }
    if (conflict === null || conflict === before) return;
    this.#out.push({ kind: 'conflict', with: from, conflict });
    const { tracker } = this.#state.kind === 'looking' ? this.#state : { tracker: null };
    // Other servers proposed this candidate before it sent its origin.
    if (tracker?.proposal?.leader === from) this.#becomeLooking();
  }

  /** Records the server lines of a voter. */
  #noteList(from: ServerId, { config }: Notification): void {
    const rivalCount = this.#lists.rivals.length;
    if (config === null || !this.#lists.note(from, config)) return;
    const difference = this.#lists.differenceOf(from);
    if (difference !== null) this.#out.push({ kind: 'otherList', from, ...difference });
    if (this.#state.kind !== 'looking') return;
    // The votes until now were cast by other rules.
    const leader = this.#state.tracker.proposal?.leader;
    const isRejected = leader !== undefined && !this.#lists.accepts(leader);
    if (isRejected || this.#lists.rivals.length !== rivalCount) this.#becomeLooking();
  }

  get #otherVoters(): readonly ServerId[] {
    return [...this.#view.voters].filter((id) => id !== this.#options.myId);
  }

  #repeats(role: PeerState): boolean {
    return role === 'LEADING' && this.#lists.areStatic && this.#otherVoters.length > 0;
  }

  #onMissed(from: ServerId, body: Notification): void {
    if (!this.#view.voters.has(from)) return;
    this.#histories.noteOffer(from, body);
    this.#missed.set(from, body);
    if (body.state !== 'LOOKING' || !this.#view.voters.has(this.#options.myId)) return;
    const looking = [...this.#missed].filter(([, { state }]) => state === 'LOOKING');
    // If the LOOKING voters are no quorum, this server ends its backoff and votes.
    const isEnough = this.#view.hasQuorum(new Set(looking.map(([id]) => id)));
    if (!isEnough) this.#out.push({ kind: 'voteNeeded' });
  }

  /**
   * Replies to a server that does not vote if it looks for a leader. Observers and joining servers
   * find the leader in this way.
   *
   * deviates: Apache's server always replies. An observer of Apache's replies to that in turn if
   * its own round is later, or if it has a leader and this server has none, and the exchange never
   * ends. This server replies only to servers that look for a leader. While there is no leader, it
   * replies no more often than a server repeats its notification.
   */
  #onNonVoter(from: ServerId, body: Notification): void {
    const state = this.#state;
    if (body.state !== 'LOOKING') return;
    if (state.kind === 'looking' && !state.mayNotify(this.#now, from)) return;
    this.#answer(from, this.#round);
  }

  /**
   * Sends the vote of this server to a voter.
   *
   * deviates: a server that does not vote sends nothing. Its vote would not count, and Apache's
   * voters would reply to it.
   */
  #answerVoter(to: ServerId, round: Int64): void {
    if (this.#view.voters.has(this.#options.myId)) this.#answer(to, round);
  }

  /** Returns the vote in a notification; undefined if this server cannot vote for its candidate. */
  #toVote(from: ServerId, body: Notification): CastVote | undefined {
    if (equalInt64(body.leader, NO_PROPOSAL)) return undefined;
    const leader = serverIdFromInt64(body.leader);
    if (leader === undefined || !this.#view.voters.has(leader)) {
      this.#trace.warn(
        { from, leader: int64ToNumber(body.leader) },
        'ignored a vote for a server that is not a voter',
      );
      return undefined;
    }
    if (this.#histories.conflictWith(leader) !== null) return undefined;
    const { zxid, electionEpoch, peerEpoch, state, version } = body;
    return { leader, zxid, electionEpoch, peerEpoch, state, version };
  }

  #onVote(state: RunningElection, from: ServerId, vote: CastVote): void {
    const { tracker } = state;
    switch (vote.state) {
      case 'LOOKING':
        if (state.onLookingVote(from, vote)) {
          this.#trace.info(voteFacts(tracker.proposal, tracker.round), 'new proposal');
          this.#broadcast(tracker);
        }
        this.#settleWith(state, state.count(this.#now));
        break;
      case 'FOLLOWING':
      case 'LEADING': {
        if (this.#options.isWitness === true && !this.#isOkapi(vote.leader)) {
          if (from === vote.leader) this.#onUnsupportedLeader(from);
          break;
        }
        if (this.#look?.follows?.(vote) === false || this.#avoids(vote)) break;
        const { round } = tracker;
        const joined = tracker.onSettledVote(from, vote);
        this.#settleWith(state, joined ?? state.count(this.#now));
        if (joined !== null) this.#withdrawVote(tracker, vote, round);
        break;
      }
      case 'OBSERVING':
        // Observers do not vote.
        break;
    }
  }

  /**
   * Tells those that may count its vote of `round` that this server has joined a leader, if it has
   * thereby left that round or another server that it voted for.
   *
   * deviates: Apache's server sends nothing, so the others can elect a candidate that it has left.
   */
  #withdrawVote({ proposal, counted }: VoteTracker, joined: Vote, round: Int64): void {
    const { leader, electionEpoch } = joined;
    if (proposal === null) return;
    const isForOther = proposal.leader !== leader && proposal.leader !== this.#options.myId;
    if (!isForOther && equalInt64(round, electionEpoch)) return;
    for (const to of new Set([proposal.leader, ...counted])) {
      if (to !== this.#options.myId && to !== leader) this.#answerVoter(to, electionEpoch);
    }
  }

  /** Whether a server has sent the origin of its history, which Apache's servers do not. */
  #isOkapi(id: ServerId): boolean {
    return this.#histories.lineageOf(id) !== undefined;
  }

  /** Reports once that a witness cannot follow a leader. */
  #onUnsupportedLeader(id: ServerId): void {
    if (this.#unsupported.has(id)) return;
    this.#unsupported.add(id);
    this.#trace.warn(
      { leader: id },
      'this witness has no vote while a server of Apache ZooKeeper leads; replace that server by Okapi',
    );
  }

  /** Ends an election if it has an outcome; null if it has none. */
  #settleWith(election: RunningElection, outcome: Outcome | null): void {
    if (outcome === null) return;
    this.#lastRound = election.tracker.round;
    this.#settle(election, outcome);
  }

  #settle(election: RunningElection | null, outcome: Outcome): void {
    const { vote, supporters } = outcome;
    const { leader, zxid, electionEpoch, peerEpoch } = vote;
    const learner = this.#learnerType === 'observer' ? 'OBSERVING' : 'FOLLOWING';
    const role = leader === this.#options.myId ? 'LEADING' : learner;
    assert(role !== 'LEADING' || this.#options.isWitness !== true, 'a witness must not lead');
    const current: Vote = { leader, zxid, electionEpoch, peerEpoch };
    this.#state = {
      kind: 'settled',
      role,
      vote: current,
      repeatAtMs: this.#now + REPEAT_MS,
      election,
      supporters: new Set(supporters),
    };
    this.#lists.settle(leader);
    const tookMs = election === null ? 0 : this.#now - election.startedAtMs;
    const facts = { role, ...voteFacts(current, this.#lastRound), tookMs };
    this.#trace.debug(facts, 'elected');
    this.#out.push({ kind: 'elected', role, vote: current, supporters });
  }

  /**
   * Returns whether the elected server cannot lead, now that a voter looks for a leader or has
   * joined another one: it is that voter itself, or the votes that remain are no quorum.
   * A vote in a later round is not taken from a leader: its sender has tried to follow, and the
   * other voters may elect a leader that the sender can reach.
   */
  #isRevoked({ role, vote, supporters }: Settled, from: ServerId, body: Notification): boolean {
    if (this.#options.isTentative?.() !== true) return false;
    const byRound = compareInt64(body.electionEpoch, vote.electionEpoch);
    const isForIt = equalInt64(body.leader, serverIdToInt64(vote.leader));
    const isLooking = body.state === 'LOOKING';
    if (isForIt && (byRound === 0 || !isLooking)) return false;
    // In this round, the elected server may have sent its reply before it had the votes.
    if (role !== 'LEADING') return from === vote.leader && (isLooking || byRound !== 0);
    if (isLooking && byRound > 0) return false;
    return supporters.delete(from) && !this.#view.hasQuorum(supporters);
  }

  /** Continues an election in its round, with the votes that were received. */
  #resume(election: RunningElection): void {
    const { tracker } = election;
    election.resume(this.#now);
    this.#state = election;
    this.#trace.info(voteFacts(tracker.proposal, tracker.round), 'the election continues');
    this.#out.push({ kind: 'revoked' });
    this.#broadcast(tracker);
  }

  // -- time ---------------------------------------------------------------------------------------

  #onTimeout(delivered: boolean): void {
    const state = this.#state;
    if (state.kind === 'settled' && this.#repeats(state.role) && this.#now >= state.repeatAtMs) {
      this.#state = { ...state, repeatAtMs: this.#now + REPEAT_MS };
      for (const to of this.#otherVoters) this.#answer(to, state.vote.electionEpoch);
    }
    if (state.kind !== 'looking') return;
    const result = state.onTimeout(this.#now);
    if (result !== 'silent') {
      this.#settleWith(state, result);
      return;
    }
    // If a peer was sent the last message and no answer was received, the message may have been
    // lost with its connection, so it is sent again. If no peer was sent it, connections are
    // missing.
    if (delivered) this.#broadcast(state.tracker);
    else this.#out.push({ kind: 'connectAll' });
    this.#trace.debug({ delivered, waitMs: state.waitMs }, 'notification timed out');
  }

  // -- epochs and configurations ------------------------------------------------------------------

  /**
   * Records the epoch that ZAB has established under the leader. Later replies must contain it
   * (updateElectionVote).
   */
  #onEpochEstablished(epoch: Int64): void {
    if (this.#state.kind !== 'settled') return;
    const vote = { ...this.#state.vote, peerEpoch: epoch };
    this.#state = { ...this.#state, vote, election: null };
  }

  #onReconfigured(committed: QuorumConfig, lastSeen: QuorumConfig | null): void {
    const before = this.#view.committed;
    this.#view = new QuorumView(committed, lastSeen);
    const { reconfigEnabled } = this.#options;
    if (before !== committed) this.#lists = new OtherLists(committed, reconfigEnabled);
    if (this.#state.kind === 'settled') this.#state = { ...this.#state, election: null };
    // The votes were counted with another quorum, so the election starts again.
    if (this.#state.kind === 'looking' && !before.equals(committed)) this.#becomeLooking();
  }

  // -- sending ------------------------------------------------------------------------------------

  #broadcast({ proposal, round }: VoteTracker): void {
    for (const to of this.#view.voters) this.#send(to, proposal, round);
  }

  /** Sends the vote of this server to one server. */
  #answer(to: ServerId, round: Int64): void {
    const state = this.#state;
    if (state.kind === 'looking') this.#send(to, state.tracker.proposal, round);
    else if (state.kind === 'settled') this.#send(to, state.vote, round);
  }

  #send(to: ServerId, candidate: Candidate | null, round: Int64): void {
    this.#out.push({ kind: 'send', to, notification: this.#notificationOf(candidate, round) });
  }

  #notificationOf(candidate: Candidate | null, round: Int64): OutgoingNotification {
    return {
      state: this.peerState,
      leader: candidate === null ? NO_PROPOSAL : serverIdToInt64(candidate.leader),
      zxid: candidate === null ? NO_PROPOSAL : candidate.zxid,
      electionEpoch: round,
      peerEpoch: candidate === null ? NO_PROPOSAL : candidate.peerEpoch,
      config: this.#view.committed.text,
      lineage: this.#options.lineage === null ? null : formatLineage(this.#options.lineage()),
    };
  }

  /** Returns whether the present step sends a notification to a server. */
  #isNotified(id: ServerId): boolean {
    return this.#out.some((output) => output.kind === 'send' && output.to === id);
  }
}

/** Returns whether the sender looks for a leader and proposes none, not even itself. */
function hasNoCandidate({ state, leader }: Notification): boolean {
  return state === 'LOOKING' && equalInt64(leader, NO_PROPOSAL);
}

/** Compares the members that servers know, which reconfig may have changed. */
class NewerConfigs {
  readonly #options: ElectionOptions;
  readonly #histories: OtherHistories;
  readonly #trace: Trace;
  /** Time of the last reply to each server that had an older configuration. */
  readonly #toldAtMs = new Map<ServerId, Millis>();

  constructor(options: ElectionOptions, histories: OtherHistories, trace: Trace) {
    this.#options = options;
    this.#histories = histories;
    this.#trace = trace;
  }

  /**
   * Returns the configuration in a notification if it is newer than that of this server; otherwise
   * null. The vote in the notification does not count then.
   */
  newerIn({ config }: Notification, from: ServerId, committed: QuorumConfig): QuorumConfig | null {
    if (!this.#options.reconfigEnabled) return null;
    // deviates: Apache's servers also take over the members of a foreign ensemble.
    const conflict = this.#histories.conflictWith(from);
    if (conflict === 'another ensemble' || conflict === 'lost writes') return null;
    try {
      return laterConfig(config, committed);
    } catch (error) {
      if (!(error instanceof QuorumConfigError)) throw error;
      // As in Apache's server, the vote counts nevertheless.
      this.#trace.warn(
        { from, reason: error.message },
        'cannot parse the configuration in a notification; its vote still counts',
      );
      return null;
    }
  }

  /**
   * Whether to reply to a server because it would take over the configuration of this one, even if
   * this server has no vote: while the other was not running, all servers that it knows may have
   * lost theirs.
   */
  mustTell(now: Millis, to: ServerId, { config }: Notification, committed: QuorumConfig): boolean {
    const { reconfigEnabled, minNotificationIntervalMs } = this.#options;
    if (!reconfigEnabled || !isEarlierConfig(config, committed)) return false;
    // An Apache server without reconfigEnabled keeps its configuration, and replies at once.
    const lastMs = this.#toldAtMs.get(to) ?? Number.NEGATIVE_INFINITY;
    if (now - lastMs < minNotificationIntervalMs) return false;
    this.#toldAtMs.set(to, now);
    return true;
  }
}

/** Returns a vote as the log shows it; null if this server proposes no candidate. */
function voteFacts(candidate: Candidate | null, round: Int64): object {
  if (candidate === null) return { leader: null, round: int64ToNumber(round) };
  const { leader, zxid, peerEpoch } = candidate;
  const epoch = int64ToNumber(peerEpoch);
  return { leader, zxid: zxidToString(zxid), epoch, round: int64ToNumber(round) };
}

/** Returns a notification as the log shows it. */
function notificationFacts(body: Notification): object {
  const { state, leader, zxid, electionEpoch, peerEpoch } = body;
  return {
    state,
    leader: int64ToNumber(leader),
    zxid: zxidToString(zxid),
    round: int64ToNumber(electionEpoch),
    epoch: int64ToNumber(peerEpoch),
  };
}
