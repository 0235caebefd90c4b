import type { LearnerHandler, MasterSide } from '../../../election/zab/learner-handler.ts';
import type { Timer } from '../../../lib/clock.ts';
import { decodeInt, encodeInt } from '../../../protocol/quorum-bodies.ts';
import type { BalancedClients } from '../../clients/connection/client-moves.ts';
import type { Clock } from '../../ports.ts';

/** Distribution of clients before they move. */
export type BalanceResult = {
  readonly servers: readonly { readonly id: number; readonly clients: number }[];
  /** Largest number of clients that a server keeps. */
  readonly target: number;
  /** Number of clients that move. */
  readonly moving: number;
};

export type ClientBalanceParts = {
  readonly sid: number;
  readonly clients: BalancedClients;
  readonly learners: () => Iterable<LearnerHandler>;
  readonly side: MasterSide;
  /** Whether clients move after a member has joined, without a request of the operator. */
  readonly isAutomatic: boolean;
  readonly clock: Clock;
};

/** Time in which the members report their clients, in ms. */
const ANSWER_LIMIT_MS = 1000;
/** Time after a member has joined in which clients find it by themselves, in ms. */
const JOIN_DELAY_MS = 10_000;
/** Part of its clients that a server may have above the others. */
const TOLERANCE = 0.1;

/** Distributes the clients of an ensemble evenly over its members; the part of the leader. */
export class ClientBalance {
  readonly #parts: ClientBalanceParts;
  /** Number of clients of each server that was asked; null until it has answered. */
  #counts = new Map<LearnerHandler, number | null>();
  #limit: Timer | null = null;
  #waiting: ((result: BalanceResult) => void)[] = [];
  #joinTimer: Timer | null = null;

  constructor(parts: ClientBalanceParts) {
    this.#parts = parts;
    parts.side.on('CLIENTS', (learner, data) => this.#onCount(learner, decodeInt(data)));
    if (parts.isAutomatic) parts.side.on('joined', () => this.#onJoined());
  }

  /** Asks all members for their clients, and then moves those above the average. */
  start(): Promise<BalanceResult> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      if (this.#waiting.length > 1) return;
      this.#counts = new Map();
      for (const learner of this.#parts.learners()) {
        if (learner.state !== 'active' || !learner.capabilities.knowsHandOver) continue;
        this.#counts.set(learner, null);
        learner.tell('CLIENTS', null);
      }
      this.#limit = this.#parts.clock.setTimer(ANSWER_LIMIT_MS, () => this.#distribute());
      this.#distributeIfComplete();
    });
  }

  /** Records the number of clients of a learner; −1 if it accepts none. */
  #onCount(learner: LearnerHandler, count: number): void {
    if (this.#counts.get(learner) !== null) return;
    this.#counts.set(learner, count);
    this.#distributeIfComplete();
  }

  /** Moves clients some time after the last member has joined. */
  #onJoined(): void {
    this.#joinTimer?.cancel();
    this.#joinTimer = this.#parts.clock.setTimer(JOIN_DELAY_MS, () => void this.start());
  }

  stop(): void {
    this.#limit?.cancel();
    this.#joinTimer?.cancel();
    this.#finish({ servers: [], target: 0, moving: 0 });
  }

  #distributeIfComplete(): void {
    if (this.#waiting.length > 0 && ![...this.#counts.values()].includes(null)) this.#distribute();
  }

  #distribute(): void {
    this.#limit?.cancel();
    const { sid, clients } = this.#parts;
    const places = [
      { id: sid, clients: clients.balancedCount, learner: null as LearnerHandler | null },
    ];
    for (const [learner, count] of this.#counts) {
      places.push({ id: learner.sid ?? -1, clients: count ?? -1, learner });
    }
    const open = places.filter((place) => place.clients >= 0);
    const total = open.reduce((sum, place) => sum + place.clients, 0);
    const target = Math.ceil(total / Math.max(1, open.length));
    const surplusOf = (place: { readonly clients: number }): number =>
      Math.max(0, place.clients - target);
    const isEven = open.every((place) => surplusOf(place) <= target * TOLERANCE);
    const moving = isEven ? 0 : open.reduce((sum, place) => sum + surplusOf(place), 0);
    if (moving > 0) {
      for (const { learner } of open) {
        if (learner === null) clients.balance(target);
        else if (learner.state === 'active') learner.tell('CLIENTS', encodeInt(target));
      }
    }
    const servers = open.map(({ id, clients: count }) => ({ id, clients: count }));
    this.#finish({ servers: servers.sort((a, b) => a.id - b.id), target, moving });
  }

  #finish(result: BalanceResult): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve(result);
  }
}
