import type { Random } from '../../support/random.ts';
import type { SimClock } from '../clock.ts';

/** Datagrams between machines: they may be lost, late, or arrive twice. */
export class SimPeers {
  readonly #clock: SimClock;
  readonly #random: Random;
  #cutUntilMs = 0;
  #isFaulty = true;

  constructor(clock: SimClock, random: Random) {
    this.#clock = clock;
    this.#random = random;
  }

  send(deliver: () => void): void {
    if (this.#clock.monotonicMs() < this.#cutUntilMs) return;
    const copies = this.#isFaulty ? this.#random.pick([0, 1, 1, 1, 1, 1, 1, 2]) : 1;
    for (let copy = 0; copy < copies; copy++) {
      const isLate = this.#isFaulty && this.#random.chance(3);
      this.#clock.setTimer(this.#random.between(0, isLate ? 5000 : 3), deliver);
    }
  }

  /** Loses everything for some time. */
  cut(ms: number): void {
    this.#cutUntilMs = this.#clock.monotonicMs() + ms;
  }

  heal(): void {
    this.#cutUntilMs = 0;
    this.#isFaulty = false;
  }
}
