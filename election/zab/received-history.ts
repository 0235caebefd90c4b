import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import { asBuffer } from '../../lib/as-buffer.ts';
import type { QuorumPacket } from '../../protocol/generated/quorum.ts';
import { compareInt64, INT64_MINUS_ONE, minInt64 } from '../../protocol/int64.ts';
import { PacketType } from '../../protocol/packet-type.ts';
import { decodeActivation } from '../../protocol/quorum-bodies.ts';
import { epochOf, mayFollow, type Zxid, zxidToString } from '../../protocol/zxid.ts';
import { Follower } from './follower.ts';
import { invalidPacket } from './invalid-packet.ts';
import type { LearnerEffects, LearnerOptions, LearnerRole } from './learner-effects.ts';
import { Observer } from './observer.ts';
import { Witness } from './witness.ts';

/**
 * The transactions that a learner receives from its leader. They continue the history that both
 * have, without a gap.
 */
export class ReceivedHistory {
  readonly #options: Pick<LearnerOptions, 'kind' | 'isLogging'>;
  readonly #effects: LearnerEffects;
  readonly #role: LearnerRole;
  /** Epoch of the leader. */
  #epoch = 0;
  #lastZxid: Zxid;
  #lastDurable: Zxid;
  /** Zxid of the SNAP that the history started with; −1 if there was none. */
  #snapshotZxid: Zxid = INT64_MINUS_ONE;
  /** Zxid of the leader's last DURABLE, until all up to it is committed; else null. */
  #released: Zxid | null = null;
  #isAcknowledging = false;
  #isApplying = false;

  constructor(
    options: Pick<LearnerOptions, 'kind' | 'isLogging' | 'lastZxid'>,
    effects: LearnerEffects,
  ) {
    this.#options = options;
    this.#effects = effects;
    this.#role = roleOf(options.kind, effects);
    this.#lastZxid = options.lastZxid;
    this.#lastDurable = options.lastZxid;
  }

  /** Zxid of the last transaction, which may not be on disk yet. */
  get lastZxid(): Zxid {
    return this.#lastZxid;
  }

  /** Whether all transactions are on disk, as far as this server writes a log. */
  get isDurable(): boolean {
    return !this.#options.isLogging || compareInt64(this.#lastDurable, this.#lastZxid) >= 0;
  }

  /**
   * Starts with a history that equals that of the leader up to `zxid`.
   *
   * @param epoch epoch of the leader
   */
  begin(zxid: Zxid, epoch: number): void {
    assert(!this.#isApplying, 'a history that is being applied cannot be replaced');
    this.#epoch = epoch;
    this.#lastZxid = zxid;
    this.#lastDurable = zxid;
    this.#role.begin(zxid);
  }

  /** Starts with a snapshot of the leader's state at `zxid`. */
  beginWithSnapshot(zxid: Zxid, epoch: number): void {
    this.#snapshotZxid = zxid;
    this.begin(zxid, epoch);
  }

  /** Records that the history is on disk up to `zxid`. */
  onDurable(zxid: Zxid): void {
    if (compareInt64(zxid, this.#lastDurable) > 0) this.#lastDurable = zxid;
    this.#role.onDurable(zxid);
    this.#commitReleased();
  }

  /** Starts to acknowledge transactions, because NEWLEADER is acknowledged. */
  acknowledge(): void {
    assert(this.isDurable, 'NEWLEADER may be acknowledged only when its history is on disk');
    this.#isAcknowledging = true;
    this.#role.acknowledge();
  }

  /** Applies everything that is committed, and from now on each transaction when it is. */
  apply(): void {
    this.#isApplying = true;
    this.#effects.commit(this.#role.committed, null);
  }

  /**
   * Handles a packet with a transaction or a commit, and ignores all others.
   *
   * @throws QuorumPacketError if the leader must not have sent it
   */
  onPacket(packet: QuorumPacket): void {
    // Apache's leader chooses the first transaction to forward before it determines the zxid in
    // SNAP. Transactions that it commits in between are in the snapshot, and are also forwarded.
    if (compareInt64(packet.zxid, this.#snapshotZxid) <= 0) return;
    switch (packet.type) {
      case PacketType.PROPOSAL:
        this.#onProposal(packet);
        break;
      case PacketType.COMMIT:
        this.#onCommit(packet, null);
        break;
      case PacketType.COMMITTED:
        if (this.#followerFor(packet).commitUpTo(packet.zxid))
          this.#onCommitted(packet, null, null);
        break;
      case PacketType.DURABLE:
        this.#followerFor(packet);
        this.#released = packet.zxid;
        this.#commitReleased();
        break;
      case PacketType.COMMITANDACTIVATE: {
        const { designatedLeader } = decodeActivation(asBuffer(packet.data));
        this.#onCommit(packet, designatedLeader);
        this.#effects.activate(designatedLeader);
        break;
      }
      case PacketType.INFORM:
        this.#onInform(packet, asBuffer(packet.data), null);
        break;
      case PacketType.INFORMANDACTIVATE: {
        const { designatedLeader, txn } = decodeActivation(asBuffer(packet.data));
        this.#onInform(packet, txn, designatedLeader);
        this.#effects.activate(designatedLeader);
        break;
      }
      default:
        // These are PINGs before this server serves clients, and unknown packets of later versions.
        break;
    }
  }

  /** @throws QuorumPacketError if this server cannot take the watermark in `packet` */
  #followerFor(packet: QuorumPacket): Follower {
    const role = this.#role;
    if (!(role instanceof Follower) || !this.#isAcknowledging) {
      throw invalidPacket('the leader', packet, 'only synchronized followers receive it');
    }
    if (compareInt64(packet.zxid, this.#lastZxid) <= 0) return role;
    const problem = `the history ends with ${zxidToString(this.#lastZxid)}`;
    throw invalidPacket('the leader', packet, problem);
  }

  /** Commits what is on the disks of both the leader and this follower, which are a quorum. */
  #commitReleased(): void {
    const [role, released] = [this.#role, this.#released];
    if (released === null || !this.#isApplying || !(role instanceof Follower)) return;
    const zxid = minInt64(released, this.#lastDurable);
    if (zxid === released) this.#released = null;
    if (!role.commitUpTo(zxid)) return;
    // A client that has its reply may read through the leader at once, which needs the ACK for it.
    this.#effects.flush();
    this.#effects.commit(role.committed, null);
  }

  #onProposal(packet: QuorumPacket): void {
    const data = asBuffer(packet.data);
    const isWitness = this.#options.kind === 'witness';
    this.#role.onProposal(packet.zxid, isWitness ? (data ?? NO_TXN) : this.#nextTxn(packet, data));
  }

  #onCommit(packet: QuorumPacket, designatedLeader: Int64 | null): void {
    this.#onCommitted(packet, this.#role.onCommit(packet.zxid), designatedLeader);
  }

  #onInform(packet: QuorumPacket, data: Buffer | null, designatedLeader: Int64 | null): void {
    const txn = this.#nextTxn(packet, data);
    this.#onCommitted(packet, this.#role.onInform(packet.zxid, txn), designatedLeader);
  }

  /** @param problem reason for which the packet is invalid; null if there is none */
  #onCommitted(packet: QuorumPacket, problem: string | null, designatedLeader: Int64 | null): void {
    if (problem !== null) throw invalidPacket('the leader', packet, problem);
    if (this.#isApplying) this.#effects.commit(this.#role.committed, designatedLeader);
  }

  /**
   * Returns the next transaction. deviates: Apache's server logs a warning about a gap, and
   * continues after it.
   */
  #nextTxn(packet: QuorumPacket, data: Buffer | null): Buffer {
    const { zxid } = packet;
    if (data === null || data.length === 0) {
      throw invalidPacket('the leader', packet, 'the packet has no txn');
    }
    if (!mayFollow(this.#lastZxid, zxid) || epochOf(zxid) > this.#epoch) {
      throw invalidPacket(
        'the leader',
        packet,
        `the history ends with ${zxidToString(this.#lastZxid)}`,
      );
    }
    this.#lastZxid = zxid;
    return data;
  }
}

const NO_TXN: Buffer = Buffer.alloc(0);

function roleOf(kind: LearnerOptions['kind'], effects: LearnerEffects): LearnerRole {
  switch (kind) {
    case 'follower':
      return new Follower(effects);
    case 'observer':
      return new Observer(effects);
    case 'witness':
      return new Witness(effects);
  }
}
