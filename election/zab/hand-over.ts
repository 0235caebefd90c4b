import { INT64_MINUS_ONE, INT64_ZERO } from '../../protocol/int64.ts';
import { PacketType } from '../../protocol/packet-type.ts';
import { decodeInt, encodeLong } from '../../protocol/quorum-bodies.ts';
import { encodePacket, isShort, type LearnerReport } from '../../protocol/quorum-packet.ts';
import type { QuorumVerifier } from '../membership/quorum-verifier.ts';
import { type ServerId, serverIdToInt64 } from '../membership/server-id.ts';
import type { ConnectedLearners } from './connected-learners.ts';
import type { HandOverRefusal } from './leader-effects.ts';
import type { LearnerHandler } from './learner-handler.ts';

/** The replies to the first HANDOVER. Okapi 0.5.0 takes each one but `unable` for a candidate. */
const FITNESS = { unable: 0, roomUnknown: 1, short: 2, hasRoom: 3 } as const;

/** Returns the reply of a server with this report to the first HANDOVER. */
export function fitnessOf(report: LearnerReport): number {
  if (report.cannotLead) return FITNESS.unable;
  return isShort(report) ? FITNESS.short : FITNESS.hasRoom;
}

export type HandOverParts = {
  readonly sid: ServerId;
  readonly learners: ConnectedLearners;
  /** Returns what this server would report as a follower. */
  readonly report: () => LearnerReport;
  /** Returns the quorum rule in force. */
  readonly verifier: () => QuorumVerifier;
  /** Returns whether this server leads, and neither the leader nor the members are changing. */
  readonly isStable: () => boolean;
  /** Returns whether all requests and syncs have their results, and the learners were told. */
  readonly isQuiet: () => boolean;
  /** The next leader is determined and told to all. This server must not propose any more. */
  readonly handedOver: (next: ServerId) => void;
  /** This server leads on. */
  readonly cancelled: (why: HandOverRefusal) => void;
};

/**
 * Hands the leadership over without an election, and without a request whose result is unknown.
 *
 * 1. The leader asks all learners to let the requests of their clients wait. A reply follows the
 *    last request, because packets keep their order.
 * 2. When nothing is pending any more, it tells all of them the next leader: a voter that has
 *    everything on disk. It is short of disk space or memory only if no server with room can lead.
 * 3. The learners leave, and then this leader ends. The next one starts like an elected leader.
 *
 * Nothing depends on this for safety: the next leader needs the same quorums as any other.
 */
export class HandOver {
  readonly #parts: HandOverParts;
  /** Server that was chosen by the operator; null for any. */
  #wanted: ServerId | null = null;
  #isPreparing = false;
  /** Learners that take part, with the `FITNESS` of each; null until it has replied. */
  readonly #answers = new Map<LearnerHandler, number | null>();
  #isOver = false;

  constructor(parts: HandOverParts) {
    this.#parts = parts;
  }

  /** Whether it has started, and the next leader is not determined yet. */
  get isPreparing(): boolean {
    return this.#isPreparing;
  }

  /** Whether the next leader is determined, so that this one only waits until all have left. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Whether the other servers are a quorum, so that one of them can lead when this one stops. */
  get isPossible(): boolean {
    const { learners } = this.#parts;
    return learners.containsQuorum(learners.votersThat(({ state }) => state === 'active'));
  }

  /**
   * Whether a learner has let its clients wait. Further requests are its own syncs, or come from
   * observers behind it.
   */
  defers(learner: LearnerHandler): boolean {
    return this.#isPreparing && (this.#answers.get(learner) ?? null) !== null;
  }

  /**
   * Starts to hand over. Returns why it cannot; else null.
   *
   * @param wanted next leader; null for any voter
   */
  start(wanted: ServerId | null): HandOverRefusal | null {
    const { sid, learners, isStable } = this.#parts;
    if (wanted === sid) return 'ALREADY_LEADER';
    if (this.#isPreparing || !isStable()) return 'CHANGING';
    const voters = learners.votersThat(({ state }) => state === 'active');
    const capable = learners.votersThat(
      (it) => it.state === 'active' && it.capabilities.knowsHandOver,
    );
    if (wanted !== null && !voters.has(wanted)) {
      return 'NOT_A_FOLLOWER';
    }
    if (voters.size === 0) return 'NO_CANDIDATE';
    if (capable.size < voters.size) return 'UNSUPPORTED';
    this.#wanted = wanted;
    this.#isPreparing = true;
    this.#ask();
    return null;
  }

  /** Asks the learners that serve clients, including those that have joined meanwhile. */
  #ask(): void {
    for (const learner of this.#answers.keys()) {
      if (learner.state !== 'active') this.#answers.delete(learner);
    }
    for (const learner of this.#parts.learners.all) {
      if (learner.state !== 'active' || !learner.capabilities.knowsHandOver) continue;
      if (this.#answers.has(learner)) continue;
      this.#answers.set(learner, null);
      learner.send(PREPARE);
    }
  }

  /** Handles the reply of a learner whose clients wait. */
  onAnswer(learner: LearnerHandler, data: Buffer | null): void {
    if (this.#answers.get(learner) !== null) return;
    const fitness = decodeInt(data);
    // Okapi 0.5.0 reports low memory only with its replies to PING.
    const isKnownShort = fitness === FITNESS.roomUnknown && isShort(learner.report);
    this.#answers.set(learner, isKnownShort ? FITNESS.short : fitness);
  }

  /**
   * Determines the next leader if nothing is pending. Called after everything that can end that.
   */
  proceed(): void {
    if (!this.#isPreparing) return;
    this.#ask();
    if ([...this.#answers.values()].includes(null)) return;
    const having = (fitness: number): LearnerHandler[] =>
      [...this.#answers.keys()].filter(
        (it) => this.#answers.get(it) === fitness && this.#mayLead(it),
      );
    const isWanted = ({ sid }: LearnerHandler): boolean => (this.#wanted ?? sid) === sid;
    const [withRoom, unknown] = [having(FITNESS.hasRoom), having(FITNESS.roomUnknown)];
    const short = having(FITNESS.short);
    const isRoomLeft =
      withRoom.length + unknown.length > 0 || fitnessOf(this.#parts.report()) === FITNESS.hasRoom;
    const candidates = [withRoom, unknown, isRoomLeft ? [] : short].find((it) => it.some(isWanted));
    if (candidates === undefined) {
      this.cancel(short.some(isWanted) ? 'NO_ROOM' : 'NO_CANDIDATE');
      return;
    }
    const next = candidates.find((it) => isWanted(it) && it.hasAcknowledgedAll)?.sid ?? null;
    if (next !== null && this.#parts.isQuiet()) this.#complete(next);
  }

  /** Lets the clients of all servers continue with this leader. */
  cancel(why: HandOverRefusal): void {
    if (!this.#isPreparing) return;
    this.#isPreparing = false;
    for (const learner of this.#answers.keys()) {
      if (learner.state === 'active') learner.send(CANCELLED);
    }
    this.#answers.clear();
    this.#parts.cancelled(why);
  }

  /** Forgets the hand-over, because this server does not lead any more. */
  end(): void {
    this.#isPreparing = false;
    this.#answers.clear();
  }

  #mayLead(learner: LearnerHandler): boolean {
    const { learners, verifier } = this.#parts;
    const voter = learners.voterOf(learner);
    return voter !== null && verifier().weightOf(voter) > 0;
  }

  #complete(next: ServerId): void {
    const { learners, handedOver } = this.#parts;
    this.#isPreparing = false;
    this.#isOver = true;
    const packet = encodePacket(PacketType.HANDOVER, INT64_ZERO, encodeLong(serverIdToInt64(next)));
    for (const learner of this.#answers.keys()) learner.send(packet);
    for (const learner of [...learners.all]) {
      if (!this.#answers.has(learner)) learners.refuse(learner, 'another server leads now');
    }
    handedOver(next);
  }
}

const PREPARE: Buffer = encodePacket(PacketType.HANDOVER, INT64_ZERO, null);
const CANCELLED: Buffer = encodePacket(
  PacketType.HANDOVER,
  INT64_ZERO,
  encodeLong(INT64_MINUS_ONE),
);
