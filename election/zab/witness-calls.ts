import assert from 'node:assert';
import { compareInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { PacketType } from '../../protocol/packet-type.ts';
import { WITNESS_DIFF } from '../../protocol/quorum-bodies.ts';
import { encodeEmptyPackets, encodePacket } from '../../protocol/quorum-packet.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { ServerId } from '../membership/server-id.ts';
import type { ConnectedLearners } from './connected-learners.ts';
import type { SyncSource } from './history-sync.ts';
import type { LeaderOptions } from './leader-effects.ts';
import type { LearnerHandler } from './learner-handler.ts';

/** Number of steps of the leader after which a server with data is late. */
const LATE_STEPS = 2;

/**
 * Asks witnesses to acknowledge transactions, but only in place of servers with data that are not
 * connected or late. While these are a quorum by themselves, a witness acknowledges nothing. If the
 * leader then fails, each of them can lead: the witness follows no server whose history is older
 * than what it has acknowledged.
 *
 * A witness is asked only for what a server with data has on its disk: transactions, and the epoch
 * of the leader. Otherwise, a power failure could leave the witness with an acknowledgement that no
 * server can ever match. While the members are being changed, this holds for the old and for the
 * new ones: a server that only the change gives its vote cannot be elected if the change is lost.
 */
export class WitnessCalls {
  readonly #options: Pick<LeaderOptions, 'sid' | 'lastZxid'>;
  readonly #learners: ConnectedLearners;
  readonly #source: Pick<SyncSource, 'newLeader' | 'isChanging' | 'forgetAcks'>;
  #phase: 'writing the epoch' | 'synchronization' | 'broadcast' = 'writing the epoch';
  #stepCount = 0;
  #isAsking = false;
  /** Last transaction on the disk of each server with data. */
  readonly #stored = new Map<ServerId, Zxid>();
  /** Last proposed transaction at each of the last steps. */
  readonly #proposed: Zxid[] = [];

  constructor(
    options: Pick<LeaderOptions, 'sid' | 'lastZxid'>,
    learners: ConnectedLearners,
    source: Pick<SyncSource, 'newLeader' | 'isChanging' | 'forgetAcks'>,
  ) {
    this.#options = options;
    this.#learners = learners;
    this.#source = source;
  }

  /** Called when the epoch of the leader is on its disk, and no quorum has its history yet. */
  onEpochWritten(): void {
    this.#enter('synchronization');
  }

  onEstablished(): void {
    this.#enter('broadcast');
  }

  #enter(phase: 'synchronization' | 'broadcast'): void {
    this.#phase = phase;
    this.#stepCount = 0;
    this.update();
  }

  /** Called when a voter with data has everything up to `zxid` on its disk. */
  onStored(sid: ServerId, zxid: Zxid): void {
    this.#stored.set(sid, zxid);
    if (this.#isAsking) this.#ask();
  }

  onStep(lastProposed: Zxid): void {
    this.#stepCount++;
    this.#proposed.push(lastProposed);
    if (this.#proposed.length > LATE_STEPS) this.#proposed.shift();
    this.update();
  }

  /** Must be called when a learner has connected, disconnected or changed its state. */
  update(): void {
    if (this.#phase === 'writing the epoch') return;
    const witnesses = [...this.#learners.all].filter(({ isWitness }) => isWitness);
    if (witnesses.length === 0) return;
    if (!this.#source.isChanging && this.#isTimeToSynchronize) {
      for (const witness of witnesses) if (witness.state === 'accepted') this.#synchronize(witness);
    }
    this.#isAsking = this.#phase === 'broadcast' && !this.#isDataInTime;
    if (this.#isAsking) this.#ask();
  }

  /** Whether witnesses may get the epoch: the servers with data are no quorum, or are late. */
  get #isTimeToSynchronize(): boolean {
    if (this.#phase === 'broadcast') return true;
    const withEpoch = [this.#options.sid, ...this.#learners.synchronizedFollowers()];
    if (!this.#learners.containsLeader(withEpoch)) return false;
    if (this.#stepCount >= LATE_STEPS) return true;
    return !this.#learners.isQuorum(({ isWitness }) => !isWitness);
  }

  /** Whether a quorum of servers with data stores what is proposed, without much delay. */
  get #isDataInTime(): boolean {
    const inTime = this.#learners.votersThat(
      ({ isWitness, isSynchronized, awaitedSteps }) =>
        !isWitness && isSynchronized && awaitedSteps < LATE_STEPS,
    );
    if (!this.#isLeaderLate) inTime.add(this.#options.sid);
    return this.#learners.containsQuorum(inTime);
  }

  get #isLeaderLate(): boolean {
    const [before] = this.#proposed;
    if (before === undefined || this.#proposed.length < LATE_STEPS || before.lo === 0) return false;
    return compareInt64(this.#storedBy(this.#options.sid), before) < 0;
  }

  #storedBy(sid: ServerId): Zxid {
    return this.#stored.get(sid) ?? INT64_MINUS_ONE;
  }

  /** Last transaction that is on the disk of a server that could be elected with it. */
  get #askable(): Zxid {
    const sids = [...this.#stored.keys()];
    sids.sort((a, b) => compareInt64(this.#storedBy(b), this.#storedBy(a)));
    const last = sids.findIndex((_, i) => this.#learners.containsLeader(sids.slice(0, i + 1)));
    return last === -1 ? INT64_MINUS_ONE : this.#storedBy(sids[last]!);
  }

  /** Tells a witness the end of the leader's history, in place of sending it. */
  #synchronize(witness: LearnerHandler): void {
    assert(this.#phase !== 'writing the epoch', 'the leader must store an epoch before a witness');
    if (witness.sid !== null) this.#source.forgetAcks(witness.sid);
    witness.synchronize();
    witness.send(encodePacket(PacketType.DIFF, this.#options.lastZxid, WITNESS_DIFF));
    witness.endHistory(this.#source.newLeader);
  }

  #ask(): void {
    assert(this.#phase === 'broadcast', 'only an established leader may ask a witness');
    const zxid = this.#askable;
    for (const learner of this.#learners.all) {
      if (!learner.isWitness || learner.state !== 'active') continue;
      if (compareInt64(zxid, learner.lastProposed) <= 0) continue;
      learner.propose(encodeEmptyPackets(PacketType.PROPOSAL, [zxid]), zxid);
    }
  }
}
