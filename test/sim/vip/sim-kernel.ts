import type { ProbedAddresses } from '../../../vip/kernel/kernel-health.ts';
import { PERMIT_MS } from '../../../vip/lease/lease-timing.ts';
import type { FenceChange, PacketFilter } from '../../../vip/lease/ports.ts';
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
  /** Called with addresses that pass the filter from now on. */
  readonly onOpen: (addresses: readonly string[]) => void;
};

/**
 * The packet filter and the addresses of a machine. They outlive the agent, and so do orders that
 * wait in the pipe of a child process.
 */
export class SimKernel {
  readonly #facts: KernelFacts;
  readonly #permits = new Map<number, number>();
  /** By address, the end of its own timeout. */
  readonly #open = new Map<string, number>();
  readonly #gates = new Map<string, { untilMs: number; readonly members: Set<string> }>();
  /** By address, the end of its lifetime on the interface. */
  readonly #lifetimes = new Map<string, number>();
  #refusal: { readonly how: Refusal; readonly untilMs: number } | null = null;
  /** Whether a reload of the firewall has deleted the tables, so that the next order fails. */
  #lacksTables = false;
  /** Lets the present agent notice a reload of the firewall. */
  #onReload: () => void = () => {};
  /** Number of reboots: orders from before have no effect. */
  #bootCount = 0;
  /** Percentage of orders that the child process executes late. */
  stallPercent = 2;
  transactionCount = 0;
  /** Number of addresses that were added or extended. */
  keptCount = 0;
  /** Addresses opened since their removal. The fence drops them even for local programs. */
  readonly placed = new Set<string>();

  constructor(facts: KernelFacts) {
    this.#facts = facts;
  }

  /** Whether any address passes the filter. */
  get isOpen(): boolean {
    return this.#known.some((address) => this.passes(address));
  }

  /** Whether this machine answers for any address. */
  get isServing(): boolean {
    return this.#known.some((address) => this.serves(address));
  }

  /** Whether an address passes the filter. This must never hold for two machines. */
  passes(address: string): boolean {
    return this.#facts.clock.monotonicMs() < this.#endOf(address);
  }

  /** Whether this machine answers: the address passes the filter, and an interface has it. */
  serves(address: string): boolean {
    const hasAddress = this.#facts.clock.monotonicMs() < (this.#lifetimes.get(address) ?? 0);
    return hasAddress && this.passes(address) && !this.#failsWithAddress;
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
    this.#lifetimes.clear();
    this.#bootCount += 1;
    this.#silence();
  }

  /**
   * Returns the filter for an agent, with a child process of its own that executes its orders.
   *
   * @param onRepaired called when the agent has installed the fence again after a reload
   */
  filterFor(process: SimProcess, onRepaired: () => void): PacketFilter {
    const { clock, random, rate } = this.#facts;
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
      this.#silence();
      // The inspections of the next agent find what an order of a killed one has closed.
      if (!process.isAlive) this.#onReload();
      return true;
    };
    this.#onReload = () => {
      process.setTimer(random.between(1, 20), () =>
        order(repair, (isDone) => (isDone ? onRepaired() : this.#onReload())),
      );
    };
    let [isOrdered, isInstalled] = [false, false];
    const install = (): boolean => {
      if (!isInstalled) this.#gates.clear();
      isInstalled = true;
      return true;
    };
    return {
      takeOver: (onDone) => {
        let inherited: { address: string; endMs: number }[] = [];
        const list = (): boolean => {
          this.#permits.clear();
          inherited = this.#known
            .filter((it) => this.passes(it) && this.#endOf(it) > (this.#open.get(it) ?? 0))
            .map((address) => ({ address, endMs: this.#endOf(address) * rate }));
          return true;
        };
        order(list, (isDone) => onDone(isDone ? inherited : []));
      },
      install: (onDone) => {
        isOrdered = true;
        order(install, () => onDone());
      },
      passes: (addresses) => addresses.every((it) => this.passes(it)),
      change: (change, onDone) => {
        // After an installation that has failed, the agent trusts no result until the next one.
        const isTrusted = (): boolean => !isOrdered || isInstalled || !install();
        order(() => hadTables() && isTrusted() && this.#change(change), onDone);
      },
    };
  }

  /** Returns the addresses for an agent. */
  addressesFor(process: SimProcess, addresses: readonly string[]): ProbedAddresses {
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
          const untilMs = this.#facts.clock.monotonicMs() + Math.max(1000, validMs);
          for (const address of addresses) this.#lifetimes.set(address, untilMs);
          this.keptCount += addresses.length;
          return null;
        }, onDone),
      remove: () =>
        process.send(() => {
          for (const address of addresses) this.#lifetimes.delete(address);
          for (const address of addresses) this.placed.delete(address);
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

  get #known(): readonly string[] {
    const members = [...this.#gates.values()].flatMap(({ members }) => [...members]);
    return [...new Set([...this.#open.keys(), ...members])];
  }

  #endOf(address: string): number {
    let endMs = this.#open.get(address) ?? 0;
    for (const { untilMs, members } of this.#gates.values()) {
      if (members.has(address)) endMs = Math.max(endMs, untilMs);
    }
    return endMs;
  }

  #change({ permit, gates, close, open, nextPermit }: FenceChange): boolean {
    const { clock, sabotage, onOpen } = this.#facts;
    this.transactionCount += 1;
    if (permit === null) this.#permits.clear();
    else {
      const isValid = clock.monotonicMs() < (this.#permits.get(permit) ?? 0);
      const waived = open.size > 0 ? 'open without a permit' : 'open a gate without a permit';
      if (!isValid && sabotage !== waived) return false;
      this.#permits.delete(permit);
    }
    for (const { gate, timeoutMs, join } of gates) {
      const members = new Set([...(this.#gates.get(gate)?.members ?? []), ...join]);
      this.#gates.set(gate, { untilMs: this.#after(timeoutMs), members });
    }
    for (const { address, gate } of close) {
      this.#open.delete(address);
      if (sabotage !== 'leave an address behind the gate') {
        this.#gates.get(gate ?? '')?.members.delete(address);
      }
    }
    for (const [address, timeoutMs] of open) this.#open.set(address, this.#after(timeoutMs));
    for (const address of open.keys()) this.placed.add(address);
    if (nextPermit !== null) this.#permits.set(nextPermit, this.#after(PERMIT_MS));
    const gated = gates.flatMap(({ gate }) => [...this.#gates.get(gate)!.members]);
    if (open.size + gated.length > 0) onOpen([...open.keys(), ...gated]);
    return true;
  }

  #silence(): void {
    this.#permits.clear();
    this.#open.clear();
    this.#gates.clear();
  }

  /** Returns when a timer of the kernel ends, in real time. */
  #after(ms: number): number {
    const { clock, random, rate } = this.#facts;
    return clock.monotonicMs() + ms / rate + random.between(0, TICK_MS);
  }
}
