import type { Timer } from '../../../lib/clock.ts';
import type { Random } from '../../support/random.ts';
import type { World } from '../ensemble/world.ts';

/** How a command has ended. */
export type Outcome<T> =
  | { readonly kind: 'done'; readonly value: T }
  | { readonly kind: 'failed'; readonly error: Error }
  | { readonly kind: 'killed' };

/**
 * The process of a command. Each use of a disk, a bucket or the network is a step, which takes time
 * and can be the last one. The promises of a killed process never settle.
 */
export class ToolProcess {
  readonly name: string;
  readonly random: Random;
  readonly clock: {
    monotonicMs(): number;
    wallMs(): number;
    setTimer(delayMs: number, fire: () => void): Timer;
  };
  readonly #world: World;
  readonly #stepMs: number;
  readonly #onEnd: (() => void)[] = [];
  #trap: { stepCount: number; readonly spring: () => void } | null = null;
  #pausedUntilMs = 0;
  #isOver = false;

  /** @param stepMs maximum duration of a step */
  constructor(name: string, world: World, stepMs: number) {
    this.name = name;
    this.random = world.random.fork();
    this.#world = world;
    this.#stepMs = stepMs;
    this.clock = {
      monotonicMs: () => world.nowMs,
      wallMs: () => world.clock.wallMs(),
      setTimer: (delayMs, fire) => this.#setTimer(delayMs, fire),
    };
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Runs a part of the command. */
  run<T>(work: () => Promise<T>): Promise<Outcome<T>> {
    return new Promise((resolve) => {
      this.onEnd(() => resolve({ kind: 'killed' }));
      if (this.#isOver) return;
      work().then(
        (value) => resolve({ kind: 'done', value }),
        (error) => resolve({ kind: 'failed', error }),
      );
    });
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#setTimer(ms, resolve));
  }

  /**
   * Waits for the next step, and calls `begin`. An interruption comes between that and `complete`,
   * so that a power cut can tear a write.
   */
  step<T>(begin: () => T | Promise<T>, complete: () => void = () => {}): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#setTimer(this.random.between(0, this.#stepMs), () => {
        const result = (async () => begin())();
        if (this.#trap !== null && this.#trap.stepCount-- === 0) this.#trap.spring();
        complete();
        const settle = (): void => this.#whenRunning(() => void result.then(resolve, reject));
        result.then(settle, settle);
      });
    });
  }

  /** Calls `spring` during the step after the next `stepCount` ones. */
  trap(stepCount: number, spring: () => void): void {
    this.#trap = { stepCount, spring };
  }

  pause(ms: number): void {
    this.#pausedUntilMs = this.#world.nowMs + ms;
  }

  onEnd(release: () => void): void {
    if (this.#isOver) release();
    else this.#onEnd.push(release);
  }

  end(): void {
    this.#isOver = true;
    // The operation of the last step completes first.
    for (const release of this.#onEnd.splice(0)) queueMicrotask(release);
  }

  #setTimer(delayMs: number, fire: () => void): Timer {
    let isCancelled = false;
    this.#world.in(delayMs, () => this.#whenRunning(() => isCancelled || fire()));
    return {
      cancel: () => {
        isCancelled = true;
      },
    };
  }

  #whenRunning(run: () => void): void {
    if (this.#isOver) return;
    const pauseMs = this.#pausedUntilMs - this.#world.nowMs;
    if (pauseMs > 0) this.#world.in(pauseMs, () => this.#whenRunning(run));
    else run();
  }
}
