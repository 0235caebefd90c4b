import assert from 'node:assert/strict';
import type { MonotonicClock, Timer } from '../../lib/clock.ts';
import type { Health } from '../lease/lease-events.ts';
import { PERMIT_MS } from '../lease/lease-timing.ts';
import type { Addresses, Fence, OnOrder } from '../lease/ports.ts';

/** Receives a problem in the form `<what failed>: <why>; <what to do>`, or null for success. */
export type OnOutcome = (problem: string | null) => void;

/** A fence that reports the cause of its failures. */
export interface ProbedFence extends Fence {
  /** Why the last failed order has failed. */
  readonly failure: string;
  /** Tests whether orders work, without opening or closing the fence. */
  probe(onDone: OnOutcome): void;
}

/** The addresses of a unit, and whatever else its holder sets in the kernel. */
export interface ProbedAddresses {
  /** Executes {@link Addresses.keep}. A problem puts the unit into FAULT. */
  keep(validMs: number, onDone: OnOutcome): void;
  remove(): void;
  /** Tests whether `keep` can work, without adding a virtual address. */
  probe(onDone: OnOutcome): void;
}

/** Why this machine cannot serve the addresses of a unit. */
export type KernelFault = { readonly cause: 'fence' | 'address'; readonly problem: string };

export type KernelHealthPorts = {
  readonly clock: MonotonicClock;
  readonly fence: ProbedFence;
  readonly addresses: ProbedAddresses;
};

export type KernelHealthListener = {
  /** Called with the health for the lease: the results of the checks, and the kernel's. */
  onHealth(health: Health): void;
  /** Called when a fault begins or changes, and with null when it ends. */
  onFault(fault: KernelFault | null): void;
  /** Called with an explanation when a probation begins, and with null when it ends. */
  onProbation(text: string | null): void;
};

/** Interval of the probes during a fault. */
const PROBE_INTERVAL_MS = 1000;
/** Shortest time for which orders to the fence may fail. Single failures are normal. */
const FENCE_GRACE_MS = 1000;
/**
 * A timer that is later than this shows that the process was paused, and the kernel is not at
 * fault.
 */
const LATE_TIMER_MS = 200;
/** Duration of a fault that no probe reproduces. Another machine takes over in this time. */
export const UNCONFIRMED_FAULT_MS = 5000;
/** Backoff of the probation. It starts again after `resetMs` without such a fault. */
export const PROBATION = { firstMs: 15_000, factor: 4, maxMs: 300_000, resetMs: 900_000 } as const;

type Stage =
  | { readonly kind: 'starting' | 'working' | 'stopped' }
  | {
      readonly kind: 'fault';
      readonly fault: KernelFault;
      /** Earliest end of a fault that no probe has reproduced; null if a probe has. */
      readonly unconfirmedUntilMs: number | null;
    };

/**
 * Stands between the lease and the kernel, and takes the machine out of service while the kernel
 * does not serve the addresses.
 *
 * A fault ends when the probes succeed. Some faults show only on a holder, such as a program that
 * removes the address. A probation follows those: the machine takes addresses that are free, but
 * does not ask a working holder for them.
 */
export class KernelHealth {
  /** The fence for the lease. */
  readonly fence: Fence;
  /** The addresses for the lease. `keep` calls back only if they are served. */
  readonly addresses: Addresses;
  readonly #ports: KernelHealthPorts;
  readonly #listener: KernelHealthListener;
  #stage: Stage = { kind: 'starting' };
  #checks: Health | null = null;
  #isProbing = false;
  #probeTimer: Timer | null = null;
  /** Failures since the last confirmed order; null if there are none. */
  #failures: { count: number; timer: Timer } | null = null;
  #ordersInFlight = 0;
  /** Time until which the last confirmed order lets the addresses pass. */
  #openUntilMs = 0;
  #probationTimer: Timer | null = null;
  #lastProbation: { readonly startMs: number; readonly durationMs: number } | null = null;

  constructor(ports: KernelHealthPorts, listener: KernelHealthListener) {
    const { fence, addresses } = ports;
    this.#ports = ports;
    this.#listener = listener;
    this.fence = {
      prepare: (onDone) =>
        fence.prepare((isOpen) => {
          onDone(isOpen);
          this.probe();
        }),
      open: (endMs, onDone) => fence.open(endMs, this.#observe(endMs - PERMIT_MS, onDone)),
      silence: (onDone) => fence.silence(this.#observe(0, onDone)),
    };
    this.addresses = {
      keep: (validMs, onDone) =>
        addresses.keep(validMs, (problem) => {
          if (problem !== null) this.#onFailure({ cause: 'address', problem });
          else if (this.#stage.kind === 'working') onDone();
        }),
      remove: () => addresses.remove(),
    };
  }

  /** Receives the results of the checks. */
  setChecks(health: Health): void {
    this.#checks = health;
    this.#report();
  }

  /** Tests the fence and the addresses now. */
  probe(): void {
    if (this.#isProbing || this.#stage.kind === 'stopped') return;
    const { fence, addresses } = this.#ports;
    this.#isProbing = true;
    fence.probe((problem) => {
      if (problem !== null) this.#onProbed({ cause: 'fence', problem });
      else {
        addresses.probe((problem) =>
          this.#onProbed(problem === null ? null : { cause: 'address', problem }),
        );
      }
    });
  }

  /** Ends all probes and reports. */
  stop(): void {
    this.#stage = { kind: 'stopped' };
    this.#probeTimer?.cancel();
    this.#probationTimer?.cancel();
    this.#forgetFailures();
  }

  /** @param openUntilMs time until which the order opens the fence */
  #observe(openUntilMs: number, onDone: OnOrder): OnOrder {
    this.#ordersInFlight += 1;
    return (isDone, failure) => {
      assert(this.#ordersInFlight > 0, 'each order to the fence has one result');
      this.#ordersInFlight -= 1;
      if (isDone) {
        this.#openUntilMs = openUntilMs;
        this.#forgetFailures();
      } else if (!failure?.isObsolete) this.#countFailure();
      onDone(isDone, failure);
    };
  }

  #countFailure(): void {
    if (this.#stage.kind !== 'working') return;
    this.#failures ??= { count: 0, timer: this.#awaitRecovery() };
    this.#failures.count += 1;
  }

  /** Failed orders do no harm as long as the fence is still open. */
  #awaitRecovery(): Timer {
    const { clock, fence } = this.#ports;
    const dueMs = Math.max(clock.monotonicMs() + FENCE_GRACE_MS, this.#openUntilMs);
    return clock.setTimer(dueMs - clock.monotonicMs(), () => {
      const failures = this.#failures;
      assert(failures !== null, 'the timer ends with the failures');
      if (clock.monotonicMs() > dueMs + LATE_TIMER_MS) {
        failures.timer = this.#awaitRecovery();
        return;
      }
      this.#failures = null;
      // After a single failure and no further order, the lease has ended for another reason.
      if (failures.count === 1 && this.#ordersInFlight === 0) return;
      this.#onFailure({ cause: 'fence', problem: fence.failure });
    });
  }

  #forgetFailures(): void {
    this.#failures?.timer.cancel();
    this.#failures = null;
  }

  #onFailure(fault: KernelFault): void {
    if (this.#stage.kind !== 'working') return;
    this.#becomeFaulty(fault, this.#ports.clock.monotonicMs() + UNCONFIRMED_FAULT_MS);
    this.probe();
  }

  #onProbed(fault: KernelFault | null): void {
    const { clock } = this.#ports;
    const stage = this.#stage;
    this.#isProbing = false;
    if (stage.kind === 'stopped') return;
    const earliestEndMs = (stage.kind === 'fault' ? stage.unconfirmedUntilMs : null) ?? 0;
    if (fault !== null) this.#becomeFaulty(fault, null);
    else if (stage.kind !== 'working' && clock.monotonicMs() >= earliestEndMs) {
      this.#becomeWorking();
    }
    this.#probeTimer?.cancel();
    if (this.#stage.kind !== 'fault') return;
    this.#probeTimer = clock.setTimer(PROBE_INTERVAL_MS, () => this.probe());
  }

  #becomeFaulty(fault: KernelFault, unconfirmedUntilMs: number | null): void {
    const before = this.#stage;
    assert(before.kind !== 'stopped', 'no fault begins after the stop');
    this.#stage = { kind: 'fault', fault, unconfirmedUntilMs };
    if (before.kind === 'fault' && before.fault.problem === fault.problem) return;
    this.#forgetFailures();
    this.#listener.onFault(fault);
    // The lease removes them after silence, which a broken fence cannot give.
    if (before.kind !== 'fault' && fault.cause === 'fence') this.#ports.addresses.remove();
    this.#report();
  }

  #becomeWorking(): void {
    const before = this.#stage;
    this.#stage = { kind: 'working' };
    if (before.kind === 'fault') {
      if (before.unconfirmedUntilMs !== null) this.#beginProbation(before.fault);
      this.#listener.onFault(null);
    }
    this.#report();
  }

  #beginProbation({ problem }: KernelFault): void {
    const { clock } = this.#ports;
    const startMs = clock.monotonicMs();
    const last = this.#lastProbation;
    const durationMs =
      last === null || startMs - last.startMs > PROBATION.resetMs
        ? PROBATION.firstMs
        : Math.min(PROBATION.maxMs, last.durationMs * PROBATION.factor);
    this.#lastProbation = { startMs, durationMs };
    this.#probationTimer?.cancel();
    this.#probationTimer = clock.setTimer(durationMs, () => {
      this.#probationTimer = null;
      this.#listener.onProbation(null);
      this.#report();
    });
    this.#listener.onProbation(
      `does not preempt for ${durationMs / 1000} s after this fault: ${problem}`,
    );
  }

  #report(): void {
    const stage = this.#stage;
    const checks = this.#checks;
    if (checks === null || stage.kind === 'starting' || stage.kind === 'stopped') return;
    this.#listener.onHealth({
      ...checks,
      ...(stage.kind === 'fault' ? { isFaulty: true, kernelFault: stage.fault.cause } : {}),
      ...(this.#probationTimer === null ? {} : { isOnProbation: true }),
    });
  }
}
