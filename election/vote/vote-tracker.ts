import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import { compareInt64, equalInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { isOneOfTwo, type Oracle } from '../membership/oracle.ts';
import type { QuorumView } from '../membership/quorum-view.ts';
import type { ServerId } from '../membership/server-id.ts';
import type { OtherLists } from './other-lists.ts';
import {
  agree,
  type Candidate,
  type CastVote,
  compareHistories,
  outranks,
  type Vote,
} from './vote.ts';

/** A leader and the voters that support it. */
export type Outcome = { readonly vote: Vote; readonly supporters: ReadonlySet<ServerId> };

/** Support for the proposal: less than a quorum, a quorum, or every voter that can be reached. */
export type Support = 'none' | 'quorum' | 'everyone';

export type VoteTrackerOptions = {
  readonly myId: ServerId;
  readonly view: QuorumView;
  readonly lists: OtherLists;
  /** Null if there is none. */
  readonly oracle: Oracle | null;
  /**
   * Candidate for which this server stands. Null if it does not vote or cannot lead now; it then
   * never proposes itself.
   */
  readonly own: Candidate | null;
  readonly round: Int64;
  /** Whether this server counts as one of the quorum of a leader that it can follow. */
  readonly completesQuorum: boolean;
  /** Returns whether this server may propose another server. Absent if it may propose any. */
  readonly accepts?: (candidate: Candidate) => boolean;
};

/**
 * The votes of an election as received by one server, and the candidate that this server proposes.
 * It does not depend on time.
 *
 * Within a round, the proposal only changes to a better candidate, in the order of `outranks`.
 * Votes of servers that have a leader are counted separately, in whatever round they were cast,
 * because they lead to an established leader.
 */
export class VoteTracker {
  readonly #myId: ServerId;
  readonly #view: QuorumView;
  readonly #lists: OtherLists;
  readonly #oracle: Oracle | null;
  readonly #own: Candidate | null;
  readonly #completesQuorum: boolean;
  #hasStalled = false;
  readonly #accepts: (candidate: Candidate) => boolean;
  #round: Int64;
  #proposal: Candidate | null;
  /** Votes of this round. */
  readonly #received: Ballots = new Map();
  /** Votes of servers that have a leader. */
  readonly #settled: Ballots = new Map();

  constructor(options: VoteTrackerOptions) {
    const { myId, view, lists, oracle, own, round, accepts = () => true } = options;
    this.#completesQuorum = options.completesQuorum;
    this.#myId = myId;
    this.#view = view;
    this.#lists = lists;
    this.#oracle = oracle;
    this.#own = own;
    this.#accepts = accepts;
    this.#round = round;
    this.#proposal = own;
  }

  get round(): Int64 {
    return this.#round;
  }

  /**
   * The candidate that this server votes for. Null if this server cannot lead and has received no
   * candidate.
   */
  get proposal(): Candidate | null {
    return this.#proposal;
  }

  /** Voters that have voted in the round in which this server has. */
  get counted(): readonly ServerId[] {
    return [...this.#view.voters].filter((id) => this.#received.has(id));
  }

  /** Drops the vote of a voter that has left this round. */
  withdraw(from: ServerId): void {
    this.#received.delete(from);
  }

  /** Drops the vote of a voter, and its report of a leader. */
  forget(from: ServerId): void {
    this.#received.delete(from);
    this.#settled.delete(from);
  }

  /** Lets this server count itself for a leader from now on; see `completesQuorum`. */
  completeQuorums(): void {
    this.#hasStalled = true;
  }

  /**
   * Counts the vote of a server that looks for a leader. Returns true if the round or the proposal
   * has changed, so that all voters must be notified.
   */
  onLookingVote(from: ServerId, vote: CastVote): boolean {
    // deviates: Apache's server still counts it for the leader that it had.
    this.#settled.delete(from);
    // ZOOKEEPER-3644: a zxid of -1 marks a database that may be empty because its data was lost.
    // Such servers must not elect one of themselves.
    if (isUnknown(vote.zxid) || (this.#own !== null && isUnknown(this.#own.zxid))) return false;
    const byRound = compareInt64(vote.electionEpoch, this.#round);
    if (byRound < 0) return this.#onEarlierVote(from, vote);
    const isNewRound = this.enterRound(vote.electionEpoch);
    const isBetter = this.#isBetter(vote);
    if (isBetter) this.#propose(vote);
    this.#received.set(from, vote);
    return isNewRound || isBetter;
  }

  /** Begins a round with this server's own proposal, if it is later. Returns whether it is. */
  enterRound(round: Int64): boolean {
    if (compareInt64(round, this.#round) <= 0) return false;
    this.#round = round;
    this.#proposal = this.#own;
    this.#received.clear();
    return true;
  }

  /**
   * Lets a voter without a proposal, such as a witness, propose a server that stands in an earlier
   * round. That server takes the later round only from a vote, so both would wait for ever.
   */
  #onEarlierVote(from: ServerId, vote: CastVote): boolean {
    const isWaiting = this.#proposal === null && this.#view.voters.has(this.#myId);
    if (!isWaiting || vote.leader !== from || !this.#isBetter(vote)) return false;
    this.#propose(vote);
    return true;
  }

  #propose({ leader, zxid, peerEpoch }: Candidate): void {
    const [before, next] = [this.#proposal, { leader, zxid, peerEpoch }];
    assert(before === null || outranks(next, before), 'a vote must only improve within a round');
    assert(leader !== this.#myId || this.#own !== null, 'only a candidate may vote for itself');
    this.#proposal = next;
  }

  /**
   * Counts the vote of a server that has a leader, either of this round or of an earlier election.
   * Returns the outcome if that leader is established; else null.
   */
  onSettledVote(from: ServerId, vote: CastVote): Outcome | null {
    const isThisRound = equalInt64(vote.electionEpoch, this.#round);
    this.#settled.set(from, vote);
    if (isThisRound) this.#received.set(from, vote);
    if (isThisRound && this.#isEstablished(this.#received, vote)) {
      return { vote, supporters: supportersOf(vote, this.#received) };
    }
    if (this.#isEstablished(this.#settled, vote)) {
      this.#round = vote.electionEpoch;
      return { vote, supporters: supportersOf(vote, this.#settled) };
    }
    return null;
  }

  /**
   * Returns the support for the proposal in this round; null if there is no proposal.
   *
   * @param absent voters that cannot be reached
   */
  count(absent: ReadonlySet<ServerId>): (Outcome & { readonly support: Support }) | null {
    if (this.#proposal === null) return null;
    const vote = { ...this.#proposal, electionEpoch: this.#round };
    const supporters = supportersOf({ ...vote, state: 'LOOKING', version: 0 }, this.#received);
    return { vote, supporters, support: this.#supportBy(supporters, absent) };
  }

  #supportBy(supporters: ReadonlySet<ServerId>, absent: ReadonlySet<ServerId>): Support {
    const { voters } = this.#view;
    const isAllowed = (): boolean => isOneOfTwo(supporters, voters) && this.#oracle?.() === true;
    if (!this.#view.hasQuorum(supporters) && !isAllowed()) return 'none';
    const { rivals } = this.#lists;
    if (!rivals.every(({ verifier }) => verifier.containsQuorum(supporters))) return 'none';
    const settled = new Set([...supporters, ...absent]);
    return this.#view.hasEveryVoter(settled) ? 'everyone' : 'quorum';
  }

  /**
   * Returns whether a quorum names the leader of `vote` and that leader itself reports that it
   * leads. Without the second condition, followers that have not yet noticed a crash of their
   * leader could elect it again (checkLeader).
   *
   * deviates: this server counts as one of the quorum, because it can follow. Apache's server does
   * not count itself. Two servers can then wait for `initLimit`: one leads without followers, and
   * the other one looks for a leader that has some.
   *
   * deviates: a quorum of the committed configuration is enough, even if this server knows a later
   * one. That one may never have been committed, and its new members may not be running.
   *
   * deviates: so is a quorum by the leader's own server lines, if they differ. A server that
   * restarts with other lines can therefore return to its ensemble.
   *
   * deviates: Apache's server accepts from its followers that it is the leader itself, if they name
   * its round. But a restarted process counts rounds from the beginning, and may have lost data
   * that its followers have. This server counts their votes like any other vote, by its present
   * history.
   */
  #isEstablished(ballots: Ballots, vote: CastVote): boolean {
    if (vote.leader === this.#myId || ballots.get(vote.leader)?.state !== 'LEADING') return false;
    const supporters = supportersOf(vote, ballots);
    if (this.#completesQuorumOf(vote)) supporters.add(this.#myId);
    const { verifier } = this.#view.committed;
    if (verifier.containsQuorum(supporters)) return true;
    if (this.#lists.of(vote.leader).verifier.containsQuorum(supporters)) return true;
    // As in Apache's server, a leader that the oracle has allowed is followed if this server may
    // not lead itself.
    return isOneOfTwo(supporters, this.#view.voters) && this.#oracle?.() === false;
  }

  /**
   * Returns whether this server would follow a leader that needs it. One with an earlier history
   * could not lead with the vote of this server. But a vote has the zxid of its election, and the
   * leader may have committed much since, so only the epoch counts once this election has stalled.
   */
  #completesQuorumOf(vote: Vote): boolean {
    const own = this.#own ?? vote;
    if (this.#hasStalled) return compareInt64(vote.peerEpoch, own.peerEpoch) >= 0;
    return this.#completesQuorum && compareHistories(vote, own) >= 0;
  }

  /**
   * Returns whether a candidate is better than the proposal. A server of weight 0 is never elected,
   * however long its log is.
   */
  #isBetter(candidate: Candidate): boolean {
    if (!this.#view.mayLead(candidate.leader)) return false;
    if (!this.#lists.accepts(candidate.leader)) return false;
    if (this.#own === null && candidate.leader === this.#myId) return false;
    if (!this.#accepts(candidate)) return false;
    return this.#proposal === null || outranks(candidate, this.#proposal);
  }
}

function isUnknown(zxid: Zxid): boolean {
  return equalInt64(zxid, INT64_MINUS_ONE);
}

/** The last vote of each voter: either of one round, or of servers whose election is over. */
type Ballots = Map<ServerId, CastVote>;

/** Returns the voters whose vote agrees with `vote`. */
function supportersOf(vote: CastVote, ballots: Ballots): Set<ServerId> {
  const supporters = new Set<ServerId>();
  for (const [id, own] of ballots) if (agree(vote, own)) supporters.add(id);
  return supporters;
}
