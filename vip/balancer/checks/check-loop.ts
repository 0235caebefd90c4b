import type { Timer } from '../../../lib/clock.ts';
import type { CheckTimes, HealthCheck } from '../../config/model.ts';
import { attempt, costOf, type Finding, type ProbePorts } from './prober.ts';

export type CheckPorts = ProbePorts & {
  /** Returns a number from 0 to 1, without 1. */
  readonly random: () => number;
};

/** Repeats one health check of a real server, and keeps its result. */
export class CheckLoop {
  readonly check: HealthCheck;
  readonly #ports: CheckPorts;
  readonly #onChange: (what: 'result' | 'weight') => void;
  readonly #counter: AttemptCounter;
  #finding: Finding | null = null;
  #timer: Timer | null = null;
  #isStopped = false;

  /**
   * @param onChange called after the first result, and when the result or the weight has changed
   */
  constructor(
    check: HealthCheck,
    ports: CheckPorts,
    onChange: (what: 'result' | 'weight') => void,
  ) {
    this.check = check;
    this.#ports = ports;
    this.#onChange = onChange;
    this.#counter = new AttemptCounter(check);
  }

  /** Null before the first result. */
  get isGood(): boolean | null {
    return this.#counter.isGood;
  }

  /** Weight that the server asks for; null if it leaves it to the configuration. */
  get weight(): number | null {
    return this.isGood === true ? (this.#finding?.weight ?? null) : null;
  }

  /** Result of the last attempt, as text. */
  get detail(): string {
    return this.#finding?.detail ?? '';
  }

  start(): void {
    this.#runAfter(this.#ports.random() * this.check.warmupMs);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #runAfter(delayMs: number): void {
    const { clock } = this.#ports;
    this.#timer = clock.setTimer(delayMs, () => clock.start(costOf(this.check), () => this.#run()));
  }

  #run(): void {
    if (this.#isStopped) return;
    attempt(this.check, this.#ports, (finding) => {
      if (this.#isStopped) return;
      const before = { isGood: this.isGood, weight: this.weight };
      const delayMs = this.#counter.add(finding.isGood);
      // One failure does not end what a server has asked for.
      if (finding.isGood || this.isGood !== true) this.#finding = finding;
      this.#runAfter(delayMs);
      if (before.isGood !== this.isGood) this.#onChange('result');
      else if (before.weight !== this.weight) this.#onChange('weight');
    });
  }
}

/**
 * Counts the attempts of a health check. A check that was good is bad when `retry` further attempts
 * have failed, too; one success makes it good. The first result counts at once, so that a dead
 * server gets no connection after a start, and is confirmed as quickly as later ones.
 */
export class AttemptCounter {
  readonly #times: Pick<CheckTimes, 'retry' | 'intervalMs' | 'delayBeforeRetryMs'>;
  #isGood: boolean | null = null;
  #failureCount = 0;

  constructor(times: Pick<CheckTimes, 'retry' | 'intervalMs' | 'delayBeforeRetryMs'>) {
    this.#times = times;
  }

  /** Null before the first attempt. */
  get isGood(): boolean | null {
    return this.#isGood;
  }

  /** Returns the time after which the next attempt begins. */
  add(hasSucceeded: boolean): number {
    const { retry, intervalMs, delayBeforeRetryMs } = this.#times;
    this.#failureCount = hasSucceeded ? 0 : this.#failureCount + 1;
    if (hasSucceeded) this.#isGood = true;
    else if (this.#isGood === null || this.#failureCount > retry) this.#isGood = false;
    return hasSucceeded || this.#failureCount > retry ? intervalMs : delayBeforeRetryMs;
  }
}
