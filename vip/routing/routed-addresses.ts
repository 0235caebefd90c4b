import type { RoutingEntry } from '../config/model.ts';
import type { OnOutcome, ProbedAddresses } from '../kernel/kernel-health.ts';
import type { KernelRouting } from './kernel-routing.ts';

/**
 * The addresses of a lease together with its routes and rules, which are set after the addresses
 * and removed before them. Each renewal adds the entries that have vanished.
 *
 * An entry that the kernel refuses is a problem, but no fault: the same line is usually wrong on
 * every machine, and keepalived holds the addresses without it.
 */
export class RoutedAddresses implements ProbedAddresses {
  readonly #owner: string;
  readonly #entries: readonly RoutingEntry[];
  readonly #addresses: ProbedAddresses;
  readonly #routing: KernelRouting;
  readonly #onProblem: (problem: string | null) => void;
  /** Whether the last call was `keep`. */
  #isWanted = false;
  /** The repair in flight, which later renewals wait for; null if there is none. */
  #repair: Promise<void> | null = null;

  /** @param onProblem called with the reason why an entry is missing, or null if none is */
  constructor(
    wanted: { readonly owner: string; readonly entries: readonly RoutingEntry[] },
    ports: { readonly addresses: ProbedAddresses; readonly routing: KernelRouting },
    onProblem: (problem: string | null) => void,
  ) {
    this.#owner = wanted.owner;
    this.#entries = wanted.entries;
    this.#addresses = ports.addresses;
    this.#routing = ports.routing;
    this.#onProblem = onProblem;
  }

  keep(validMs: number, onDone: OnOutcome): void {
    this.#isWanted = true;
    this.#addresses.keep(validMs, (problem) => {
      if (problem !== null || !this.#isWanted || this.#isIdle) onDone(problem);
      else void this.#keepEntries().then(() => onDone(null));
    });
  }

  probe(onDone: OnOutcome): void {
    this.#addresses.probe(onDone);
  }

  remove(): void {
    this.removeEntries(() => {
      if (!this.#isWanted) this.#addresses.remove();
    });
  }

  /** Removes the routes and rules, and leaves the addresses to the caller. */
  removeEntries(onDone: () => void): void {
    this.#isWanted = false;
    if (this.#isIdle) {
      onDone();
      return;
    }
    this.#repair = null;
    this.#onProblem(null);
    void this.#routing.remove(this.#owner, this.#entries).then(onDone);
  }

  /** Whether neither this configuration nor the one before a reload has entries. */
  get #isIdle(): boolean {
    return this.#entries.length === 0 && !this.#routing.has(this.#owner);
  }

  #keepEntries(): Promise<void> {
    if (this.#repair !== null) return this.#repair;
    const repair = this.#routing.keep(this.#owner, this.#entries).then((problem) => {
      if (this.#repair !== repair) return;
      this.#repair = null;
      this.#onProblem(problem);
    });
    this.#repair = repair;
    return repair;
  }
}
