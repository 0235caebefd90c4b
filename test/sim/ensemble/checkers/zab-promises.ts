import type { ServerId } from '../../../../election/membership/server-id.ts';
import type { Learner } from '../../../../election/zab/learner.ts';
import { compareInt64, equalInt64, INT64_ZERO, int64Key } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { PacketType } from '../../../../protocol/packet-type.ts';
import { type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import type { QuorumPeer } from '../../../../server/quorum-peer.ts';
import type { Database } from '../../../../storage/database.ts';
import { Violation } from '../../checkers/violation.ts';
import { after, type Method, wrap } from '../../checkers/wrap.ts';
import type { SimMember } from '../sim-member.ts';
import type { World } from '../world.ts';
import type { Proposals } from './proposals.ts';

/**
 * Checks the promises on which ZAB's properties depend. It finds a broken promise at once, without
 * the crash that would turn it into a loss. The members must be fixed, have data, and keep their
 * volumes.
 *
 * - CommittedIsDurable: a quorum has a transaction on disk when a leader commits it.
 * - Agreement: a server gives up a delivered transaction only if a quorum of the others has it.
 * - EpochPromise: an epoch is on disk before it is acknowledged, and no earlier one follows.
 * - HistoryBeforeEpoch: the current epoch is written after its history.
 * - Membership: no server takes another one for a member of another ensemble.
 * - NeedlessSnapshot: a follower gets no snapshot if the leader has the transactions that it lacks.
 * - ExactSnapshot: a snapshot is the tree at the zxid that SNAP names.
 * - SyncFifo: each SYNC answers a request.
 */
export class ZabPromises {
  readonly #world: World;
  readonly #proposals: Proposals;
  readonly #forcesSnapshots: boolean;
  readonly #peers = new Map<ServerId, QuorumPeer>();
  /** End of the history on the disk of each server. */
  readonly #durable = new Map<ServerId, Zxid>();
  /** Whether the last search of a leader has found a zxid in its log, by `<sid> <zxid>`. */
  readonly #logged = new Map<string, boolean>();
  readonly #watched = new WeakSet<Learner>();

  constructor(world: World, proposals: Proposals, options: { readonly forcesSnapshots: boolean }) {
    this.#world = world;
    this.#proposals = proposals;
    this.#forcesSnapshots = options.forcesSnapshots;
  }

  /** Observes a server that is about to start. */
  watch({ sid }: SimMember, peer: QuorumPeer): void {
    const { replica, stats } = peer;
    const member = peer.member!;
    this.#peers.set(sid, peer);
    const onDurable = (zxid = replica.lastZxid): void => {
      if (this.#peers.get(sid) === peer) this.#durable.set(sid, zxid);
    };
    onDurable();
    // The log reports each sync here, whatever it tells the role.
    this.#before(stats.syncTimes, 'add', (zxid) => onDurable(zxid));
    this.#before(replica.live, 'apply', ({ header }) => {
      if (peer.mode === 'leader') this.#checkDurable(sid, header.zxid);
    });
    this.#before(member, 'serve', ({ mode }) => {
      if (mode === 'leader') this.#checkDurable(sid, replica.lastZxid);
    });
    this.#before(member.epochs, 'enter', (epoch) => {
      if (!replica.isLogging || equalInt64(this.#durable.get(sid)!, replica.lastZxid)) return;
      throw new Violation('HistoryBeforeEpoch', `${sid} writes epoch ${epoch} before its history`);
    });
    this.#before(member, 'rejected', ({ conflict }) => {
      if (conflict === 'another ensemble')
        throw new Violation('Membership', `${sid} rejects a leader`);
    });
    this.#before(replica, 'truncate', (zxid) => this.#checkGivenUp(sid, replica.lastZxid, zxid));
    this.#before(replica, 'replace', (database) => this.#checkSnapshot(sid, peer, database));
    after(replica, 'truncate', () => onDurable());
    after(replica, 'replace', () => onDurable());
    after(replica, 'findLogged', (found, zxid) => {
      this.#logged.set(`${sid} ${int64Key(zxid)}`, found?.hasZxid === true);
    });
  }

  /** Observes a new role. Must be called after each turn of a server. */
  onTurn(server: SimMember): void {
    const role = server.peer?.member?.role ?? null;
    if (role === null || !('learner' in role) || this.#watched.has(role.learner)) return;
    if (this.#world.counts['rejected a server'] !== undefined) {
      throw new Violation('Membership', 'a leader has rejected a server of its own ensemble');
    }
    const { learner } = role;
    this.#watched.add(learner);
    const promised = acceptedEpochOf(server);
    const isObserver = server.peer!.member!.learnerType === 'observer';
    let syncCount = 0;
    this.#before(learner, 'request', ({ type }) => {
      if (type === OpCode.sync) syncCount += 1;
    });
    this.#before(learner, 'onPacket', ({ type }) => {
      if (type === PacketType.SYNC && --syncCount < 0) {
        throw new Violation('SyncFifo', `${server.name} gets a SYNC without a request`);
      }
    });
    let isChecked = false;
    const check = (): void => {
      // A learner that knows the epoch reads packets again when it has sent ACKEPOCH.
      if (isChecked || learner.isDiscovering || learner.wants !== 'packets') return;
      isChecked = true;
      const stored = acceptedEpochOf(server);
      // The promise of an observer binds it only when it votes.
      const isKept = learner.epoch >= promised || isObserver;
      if (isKept && learner.epoch <= stored) return;
      const what = `acknowledges ${learner.epoch}, has promised ${promised}, and has stored ${stored}`;
      this.#world.fail(new Violation('EpochPromise', `${server.name} ${what}`));
    };
    for (const method of ['onPacket', 'onAcceptedEpochWritten'] as const) {
      wrap(learner, method, (_args, original) => {
        original();
        check();
      });
    }
  }

  #checkDurable(sid: ServerId, zxid: Zxid): void {
    // A snapshot of the start of an epoch contains only what was committed before.
    if (zxid.lo === 0) return;
    const having = this.#having(zxid);
    if (this.#isQuorum(sid, having)) return;
    const what = `${zxidToString(zxid)}, which is on the disks of [${having}]`;
    throw new Violation('CommittedIsDurable', `${sid} commits ${what}`);
  }

  #checkGivenUp(sid: ServerId, before: Zxid, after: Zxid): void {
    const proposals = this.#proposals;
    const last = proposals.committed.findLast(({ zxid }) => proposals.hasIn(before, zxid))?.zxid;
    if (last === undefined || proposals.hasIn(after, last)) return;
    if (
      this.#isQuorum(
        sid,
        this.#having(last).filter((id) => id !== sid),
      )
    )
      return;
    throw new Violation('Agreement', `${sid} gives up ${zxidToString(last)}, which was delivered`);
  }

  #checkSnapshot(sid: ServerId, { replica, member }: QuorumPeer, database: Database): void {
    const proposals = this.#proposals;
    const zxid = database.lastProcessedZxid;
    const own = replica.syncZxid;
    this.#checkGivenUp(sid, replica.lastZxid, zxid);
    // A leader whose own history is a snapshot does not know the last transaction in it.
    if (zxid.lo === 0) return;
    const digest = proposals.committedAt(zxid)?.digest ?? null;
    if (digest !== null && !equalInt64(digest, database.tree.digest)) {
      throw new Violation('ExactSnapshot', `${sid} gets another tree than ${zxidToString(zxid)}`);
    }
    if (this.#forcesSnapshots || member?.learnerType !== 'participant') return;
    if (proposals.committedAt(own) === null || compareInt64(own, zxid) > 0) return;
    const leader = member.leaderId!;
    const oldest = this.#peers.get(leader)?.replica.live.window.minZxid ?? zxid;
    const isInMemory = equalInt64(own, zxid) || compareInt64(oldest, own) <= 0;
    if (!isInMemory && this.#logged.get(`${leader} ${int64Key(own)}`) !== true) return;
    throw new Violation('NeedlessSnapshot', `${sid} has ${zxidToString(own)}, and gets a snapshot`);
  }

  /** Returns the servers that have a transaction on disk. */
  #having(zxid: Zxid): ServerId[] {
    const has = (sid: ServerId): boolean =>
      this.#proposals.hasIn(this.#durable.get(sid) ?? INT64_ZERO, zxid);
    return [...this.#peers.keys()].filter(has);
  }

  #isQuorum(sid: ServerId, servers: readonly ServerId[]): boolean {
    const { verifier, voters } = this.#peers.get(sid)!.member!.membership.committed;
    return verifier.containsQuorum(new Set(servers.filter((id) => voters.has(id))));
  }

  /** Calls `check` before each call of a method. An error fails the run, and not the server. */
  #before<K extends string, T extends Record<K, Method>>(
    object: T,
    method: K,
    check: (...args: Parameters<T[K]>) => void,
  ): void {
    wrap(object, method, (args, original) => {
      try {
        check(...args);
      } catch (error) {
        this.#world.fail(error);
      }
      return original();
    });
  }
}

function acceptedEpochOf({ disk }: SimMember): number {
  return Number(disk.contentOf('/data/version-2/acceptedEpoch')?.toString() ?? 0);
}
