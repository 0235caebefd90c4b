import type { ProbedAddresses, ProbedFence } from '../../../vip/kernel/kernel-health.ts';
import { PERMIT_MS } from '../../../vip/lease/lease-timing.ts';
import type { Random } from '../../support/random.ts';
import type { SimClock } from '../clock.ts';
import type { Sabotage } from './sabotage.ts';
import type { SimProcess } from './sim-process.ts';

/** Longest delay of a timer of the kernel, in ms. */
const TICK_MS = 10;

/** Time after which the agent gives up a child process that does not reply. */
const REPLY_LIMIT_MS = 2000;

/** Ways in which a kernel fails. No probe finds `removes the address`. */
export const REFUSALS = [
  'refuses the fence',
  'refuses the address',
  'removes the address',
  'hangs',
] as const;
export type Refusal = (typeof REFUSALS)[number];

export type KernelFacts = {
  readonly clock: SimClock;
  readonly random: Random;
  /** Speed of this machine's clock; 1 is real time. */
  readonly rate: number;
  readonly sabotage: Sabotage | null;
  /** Called when the addresses pass the filter from now on. */
  readonly onOpen: () => void;
};

/**
 * The packet filter and the addresses of a machine. They outlive the agent, and so do orders that
 * wait in the pipe of a child process.
 */
export class SimKernel {
  readonly #facts: KernelFacts;
  readonly #permits = new Map<number, number>();
  #openUntilMs = 0;
  #addressUntilMs = 0;
  #refusal: { readonly how: Refusal; readonly untilMs: number } | null = null;
  /** Whether a reload of the firewall has deleted the tables, so that the next order fails. */
  #lacksTables = false;
  /** Lets the present agent notice a reload of the firewall. */
  #onReload: () => void = () => {};
  /** Number of reboots: orders from before have no effect. */
  #bootCount = 0;
  /** Percentage of orders that the child process executes late. */
  stallPercent = 2;

  constructor(facts: KernelFacts) {
    this.#facts = facts;
  }

  /** Whether the addresses pass the filter. This must never hold for two machines. */
  get isOpen(): boolean {
    return this.#facts.clock.monotonicMs() < this.#openUntilMs;
  }

  /** Whether this machine answers: the addresses pass the filter, and an interface has them. */
  get isServing(): boolean {
    const hasAddress = this.#facts.clock.monotonicMs() < this.#addressUntilMs;
    return this.isOpen && hasAddress && !this.#failsWithAddress;
  }

  /** Fails in one way for `ms` from now on; 0 ends a failure. */
  refuse(how: Refusal, ms: number): void {
    this.#refusal = { how, untilMs: this.#facts.clock.monotonicMs() + ms };
  }

  /**
   * Deletes the permits and the open addresses. Not simulated is the moment without rules, in which
   * only the lifetime of the addresses protects.
   */
  reloadFirewall(): void {
    this.#silence();
    this.#lacksTables = true;
    this.#onReload();
  }

  reboot(): void {
    this.#addressUntilMs = 0;
    this.#bootCount += 1;
    this.#permits.clear();
    this.#openUntilMs = 0;
  }

  /**
   * Returns the fence for an agent, with a child process of its own that executes its orders.
   *
   * @param onRepaired called when the agent has installed the fence again after a reload
   */
  fenceFor(process: SimProcess, onRepaired: () => void): ProbedFence {
    const { clock, random, sabotage } = this.#facts;
    let idleFromMs = 0;
    const order = (execute: () => boolean, onDone: (isDone: boolean) => void): void => {
      process.send(() => {
        const boot = this.#bootCount;
        const nowMs = clock.monotonicMs();
        const hangs = this.#does('hangs');
        const takesMs = random.chance(this.stallPercent)
          ? random.between(10, 400)
          : random.between(0, 3);
        // All orders that wait for a hanging process fail together.
        if (hangs) idleFromMs = idleFromMs > nowMs ? idleFromMs : nowMs + REPLY_LIMIT_MS;
        else idleFromMs = Math.max(idleFromMs, nowMs) + takesMs;
        clock.setTimer(idleFromMs - nowMs, () => {
          if (boot !== this.#bootCount) return;
          const isRefused = this.#does('refuses the fence');
          // The fate of an order without a reply is unknown.
          const isExecuted = !isRefused && (!hangs || random.chance(20)) && execute();
          process.receive(() => onDone(isExecuted && !hangs));
        });
      });
    };
    /** A failed order makes the agent install the tables. */
    const hadTables = (): boolean => {
      const had = !this.#lacksTables;
      this.#lacksTables = false;
      return had;
    };
    const repair = (): boolean => {
      this.#lacksTables = false;
      return this.#silence();
    };
    this.#onReload = () => {
      process.setTimer(random.between(1, 20), () =>
        order(repair, (isDone) => {
          if (isDone) onRepaired();
        }),
      );
    };
    const failure = 'the kernel refuses the fence';
    return {
      failure,
      probe: (onDone) =>
        order(
          () => true,
          (isDone) => onDone(isDone ? null : failure),
        ),
      prepare: (onDone) => order(() => hadTables() && this.isOpen, onDone),
      permit: (permit, onDone) => order(() => hadTables() && this.#permit(permit), onDone),
      refresh: (permit, timeoutMs, onDone) =>
        order(
          () =>
            hadTables() &&
            (this.#usePermit(permit) || sabotage === 'open without a permit') &&
            this.#open(timeoutMs),
          onDone,
        ),
      silence: (onDone) => order(() => hadTables() && this.#silence(), onDone),
    };
  }

  /** Returns the addresses for an agent. */
  addressesFor(process: SimProcess): ProbedAddresses {
    const failure = 'the kernel refuses the address';
    const order = (execute: () => string | null, onDone: (problem: string | null) => void): void =>
      process.send(() => {
        const problem = execute();
        process.setTimer(1, () => onDone(problem));
      });
    return {
      keep: (validMs, onDone) =>
        order(() => {
          if (this.#failsWithAddress) return failure;
          this.#addressUntilMs = this.#facts.clock.monotonicMs() + Math.max(1000, validMs);
          return null;
        }, onDone),
      remove: () =>
        process.send(() => {
          this.#addressUntilMs = 0;
        }),
      probe: (onDone) => order(() => (this.#does('refuses the address') ? failure : null), onDone),
    };
  }

  get #failsWithAddress(): boolean {
    return this.#does('refuses the address') || this.#does('removes the address');
  }

  #does(how: Refusal): boolean {
    return this.#refusal?.how === how && this.#facts.clock.monotonicMs() < this.#refusal.untilMs;
  }

  #permit(permit: number): boolean {
    this.#permits.set(permit, this.#after(PERMIT_MS));
    return true;
  }

  #usePermit(permit: number): boolean {
    const untilMs = this.#permits.get(permit) ?? 0;
    this.#permits.delete(permit);
    return this.#facts.clock.monotonicMs() < untilMs;
  }

  #open(timeoutMs: number): boolean {
    this.#openUntilMs = this.#after(timeoutMs);
    this.#facts.onOpen();
    return true;
  }

  #silence(): boolean {
    this.#permits.clear();
    this.#openUntilMs = 0;
    return true;
  }

  /** Returns when a timer of the kernel ends, in real time. */
  #after(ms: number): number {
    const { clock, random, rate } = this.#facts;
    return clock.monotonicMs() + ms / rate + random.between(0, TICK_MS);
  }
}
