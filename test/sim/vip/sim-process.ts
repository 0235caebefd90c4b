import type { Timer } from '../../../lib/clock.ts';
import type { Random } from '../../support/random.ts';
import type { SimClock } from '../clock.ts';

/**
 * A process that can be stopped and continued at any moment, also between two calls of the same
 * turn. While it is stopped, nothing leaves it, and what arrives waits.
 */
export class SimProcess {
  readonly #clock: SimClock;
  readonly #random: Random;
  #isAlive = true;
  #isFrozen = false;
  #outbox: (() => void)[] = [];
  #inbox: (() => void)[] = [];
  /** Probability in percent that the process is stopped before something leaves it. */
  freezePercent = 0;

  constructor(clock: SimClock, random: Random) {
    this.#clock = clock;
    this.#random = random;
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  get isFrozen(): boolean {
    return this.#isFrozen;
  }

  /** Sends something from the process, in order. */
  send(run: () => void): void {
    if (!this.#isAlive) return;
    if (this.#random.chance(this.freezePercent)) this.freeze(this.#random.between(1, 6000));
    if (this.#isFrozen) this.#outbox.push(run);
    else run();
  }

  /** Delivers something to the process. */
  receive(run: () => void): void {
    if (!this.#isAlive) return;
    if (this.#isFrozen) this.#inbox.push(run);
    else run();
  }

  freeze(ms: number): void {
    if (this.#isFrozen) return;
    this.#isFrozen = true;
    this.#clock.setTimer(ms, () => this.#thaw());
  }

  kill(): void {
    this.#isAlive = false;
  }

  /** Sets a timer of the process. It fires late if the process is stopped. */
  setTimer(delayMs: number, fire: () => void): Timer {
    let isCancelled = false;
    const timer = this.#clock.setTimer(delayMs, () =>
      this.receive(() => {
        if (!isCancelled) fire();
      }),
    );
    return {
      cancel: () => {
        isCancelled = true;
        timer.cancel();
      },
    };
  }

  #thaw(): void {
    this.#isFrozen = false;
    const [sent, received] = [this.#outbox, this.#inbox];
    this.#outbox = [];
    this.#inbox = [];
    if (!this.#isAlive) return;
    for (const run of sent) run();
    for (const run of received) this.receive(run);
  }
}
