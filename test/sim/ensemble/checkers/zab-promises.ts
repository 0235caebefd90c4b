import type { ServerId } from '../../../../election/membership/server-id.ts';
import type { Learner } from '../../../../election/zab/learner.ts';
import { compareInt64, equalInt64, int64Key } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { PacketType } from '../../../../protocol/packet-type.ts';
import { zxidToString } from '../../../../protocol/zxid.ts';
import type { QuorumPeer } from '../../../../server/quorum-peer.ts';
import type { Database } from '../../../../storage/database.ts';
import { Violation } from '../../checkers/violation.ts';
import { after, wrap } from '../../checkers/wrap.ts';
import type { SimMember } from '../sim-member.ts';
import type { World } from '../world.ts';
import { checkBefore } from './before.ts';
import type { DurableCommits } from './durable-commits.ts';
import type { Proposals } from './proposals.ts';

/**
 * Checks the promises on which ZAB's properties depend. It finds a broken promise at once, without
 * the crash that would turn it into a loss. The members must be fixed, have data, and keep their
 * volumes. `DurableCommits` checks the promises about commits.
 *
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
  readonly #durable: DurableCommits;
  readonly #forcesSnapshots: boolean;
  readonly #peers = new Map<ServerId, QuorumPeer>();
  /** Whether the last search of a leader has found a zxid in its log, by `<sid> <zxid>`. */
  readonly #logged = new Map<string, boolean>();
  readonly #watched = new WeakSet<Learner>();

  constructor(
    world: World,
    proposals: Proposals,
    durable: DurableCommits,
    options: { readonly forcesSnapshots: boolean },
  ) {
    this.#world = world;
    this.#proposals = proposals;
    this.#durable = durable;
    this.#forcesSnapshots = options.forcesSnapshots;
  }

  /** Observes a server that is about to start. */
  watch({ sid }: SimMember, peer: QuorumPeer): void {
    const { replica } = peer;
    const member = peer.member!;
    this.#peers.set(sid, peer);
    checkBefore(this.#world, member.epochs, 'enter', (epoch) => {
      if (!replica.isLogging || equalInt64(this.#durable.durableOf(sid), replica.lastZxid)) return;
      throw new Violation('HistoryBeforeEpoch', `${sid} writes epoch ${epoch} before its history`);
    });
    checkBefore(this.#world, member, 'rejected', ({ conflict }) => {
      if (conflict === 'another ensemble')
        throw new Violation('Membership', `${sid} rejects a leader`);
    });
    checkBefore(this.#world, replica, 'replace', (database) =>
      this.#checkSnapshot(sid, peer, database),
    );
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
    checkBefore(this.#world, learner, 'request', ({ type }) => {
      if (type === OpCode.sync) syncCount += 1;
    });
    checkBefore(this.#world, learner, 'onPacket', ({ type }) => {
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

  #checkSnapshot(sid: ServerId, { replica, member }: QuorumPeer, database: Database): void {
    const proposals = this.#proposals;
    const zxid = database.lastProcessedZxid;
    const own = replica.syncZxid;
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
}

function acceptedEpochOf({ disk }: SimMember): number {
  return Number(disk.contentOf('/data/version-2/acceptedEpoch')?.toString() ?? 0);
}
