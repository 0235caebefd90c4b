import type { ServerId } from '../../../../election/membership/server-id.ts';
import type { Leader } from '../../../../election/zab/leader.ts';
import type { LeaderProposal } from '../../../../election/zab/leader-effects.ts';
import type { LearnerHandler } from '../../../../election/zab/learner-handler.ts';
import { compareInt64 } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { epochOf, firstZxidOf, type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import type { Service } from '../../../../server/clients/connection/service.ts';
import { FENCE } from '../../../../server/clients/request/session-fence.ts';
import type { QuorumPeer } from '../../../../server/quorum-peer.ts';
import type { EncodedTxn } from '../../../../storage/txn/encoded-txn.ts';
import { Violation } from '../../checkers/violation.ts';
import { wrap } from '../../checkers/wrap.ts';
import type { SimMember } from '../sim-member.ts';
import type { World } from '../world.ts';
import { checkBefore } from './before.ts';
import type { DurableCommits } from './durable-commits.ts';
import type { Proposals } from './proposals.ts';

/**
 * Checks the transactions that a follower, or an observer behind it, shows to clients before the
 * leader has committed them (docs/internals/invariants.md#follower-commit). All others are judged
 * on the leader. It also counts the cases in which such a commit matters.
 *
 * - CommittedIsDurable: as in `DurableCommits`.
 * - Agreement: no TRUNC or SNAP of that leader takes one from a server that has shown it.
 * - BarriersWait: none changes the members, creates a session, or is a fence.
 * - LeaderCatchesUp: the leader does not reject a client that has seen one.
 */
export class EarlyCommits {
  readonly #world: World;
  readonly #proposals: Proposals;
  readonly #durable: DurableCommits;
  /** The last commit of the leader of each epoch. */
  readonly #committed = new Map<number, Zxid>();
  /** The last early commit of each server, and the process that has made it. */
  readonly #early = new Map<ServerId, { readonly zxid: Zxid; readonly peer: QuorumPeer }>();
  readonly #peers = new Map<ServerId, QuorumPeer>();

  constructor(world: World, proposals: Proposals, durable: DurableCommits) {
    this.#world = world;
    this.#proposals = proposals;
    this.#durable = durable;
  }

  /** Observes a server that is about to start. */
  watch({ sid }: SimMember, peer: QuorumPeer): void {
    const world = this.#world;
    const { replica } = peer;
    const member = peer.member!;
    this.#peers.set(sid, peer);
    checkBefore(world, replica.live, 'apply', (txn) => {
      const { role } = member;
      const { zxid } = txn.header;
      if (role === null) return;
      if ('leader' in role) {
        if (role.leader.isEstablished) this.#committed.set(role.leader.epoch, zxid);
      } else if (role.learner.isServing && this.#isEarly(zxid, role.learner.epoch)) {
        this.#onEarly(sid, zxid);
        if (!isBarrier(txn)) return;
        const what = `${zxidToString(zxid)} of type ${txn.type}`;
        throw new Violation('BarriersWait', `${sid} commits ${what} before its leader`);
      }
    });
    checkBefore(world, member, 'serve', (service, epoch) => {
      const { role } = member;
      // After a restart, the database has all transactions in the log.
      const { lastTxnZxid } = replica.database;
      if (role !== null && 'leader' in role) this.#watchLeader(role.leader, service);
      else if (this.#isEarly(lastTxnZxid, epoch)) this.#onEarly(sid, lastTxnZxid);
    });
    checkBefore(world, replica, 'truncate', (zxid) => this.#checkKept(sid, peer, zxid));
    checkBefore(world, replica, 'replace', ({ lastProcessedZxid }) => {
      this.#checkKept(sid, peer, lastProcessedZxid);
    });
  }

  /** Returns whether a transaction is of `epoch`, whose leader has not committed it. */
  #isEarly(zxid: Zxid, epoch: number): boolean {
    const committed = this.#committed.get(epoch) ?? firstZxidOf(epoch);
    return epochOf(zxid) === epoch && compareInt64(zxid, committed) > 0;
  }

  #onEarly(sid: ServerId, zxid: Zxid): void {
    this.#world.count('early commit');
    this.#early.set(sid, { zxid, peer: this.#peers.get(sid)! });
    this.#durable.check(sid, zxid);
  }

  #checkKept(sid: ServerId, { member, replica }: QuorumPeer, end: Zxid): void {
    const { role } = member!;
    const shown = this.#early.get(sid)?.zxid;
    if (shown === undefined || role === null || !('learner' in role)) return;
    if (epochOf(shown) !== role.learner.epoch) return;
    // An observer applies what is not on its disk, and so can have lost it in a crash.
    if (!this.#proposals.hasIn(replica.lastZxid, shown) || this.#proposals.hasIn(end, shown))
      return;
    const what = `${zxidToString(shown)}, which it has committed before its leader`;
    throw new Violation('Agreement', `${sid} gives up ${what}`);
  }

  #watchLeader(leader: Leader<LeaderProposal>, { sessions }: Service): void {
    const world = this.#world;
    const isEarly = (zxid: Zxid): boolean => this.#isEarly(zxid, leader.epoch);
    wrap(leader, 'onEpochAck', ([learner], original) => {
      original();
      const early = this.#early.get(learner.sid!);
      if (early !== undefined && isEarly(early.zxid)) this.#countReturn(learner, early.peer);
    });
    checkBefore(world, leader, 'confirm', () => {
      const isBehind = [...leader.learners].some(({ released }) => isEarly(released));
      if (isBehind) world.count('sync on a leader that has released more');
    });
    checkBefore(world, sessions, 'connect', (connection, { lastZxidSeen }) => {
      if (!isEarly(lastZxidSeen)) return;
      world.count('client ahead of the leader');
      // A rejection has no reason, because it is logged separately.
      checkBefore(world, connection, 'close', (why) => {
        const isServing = leader.isEstablished && !leader.isLeaving;
        if (why !== undefined || !isServing || !isEarly(lastZxidSeen)) return;
        const what = `a client that has seen ${zxidToString(lastZxidSeen)}`;
        throw new Violation('LeaderCatchesUp', `the leader rejects ${what}`);
      });
    });
  }

  /** Counts how a learner is synchronized that has committed more than its leader. */
  #countReturn(learner: LearnerHandler, committer: QuorumPeer): void {
    if (learner.keepsProposals) {
      const hasRestarted = this.#peers.get(learner.sid!) !== committer;
      this.#world.count(`early commit kept${hasRestarted ? ' after a restart' : ''}`);
    } else if (learner.state === 'accepted') {
      this.#world.count(`${learner.isObserver ? 'observer' : 'follower'} waits for the leader`);
    }
  }
}

function isBarrier({ type, header }: EncodedTxn): boolean {
  const isFence = type === FENCE.type && header.cxid === FENCE.xid;
  return isFence || type === OpCode.reconfig || type === OpCode.createSession;
}
