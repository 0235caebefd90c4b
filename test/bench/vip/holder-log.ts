import type { AddressNetwork, Surroundings } from '../../system/fault/vip/address-network.ts';

/** What a client has seen of a change of the holder. */
export type Change = {
  /** Time from the event to the first answer of the next holder; null if there was none. */
  readonly takenMs: number | null;
  /** Time for which nobody answered. */
  readonly silentMs: number;
  /** Time for which both machines answered. */
  readonly bothMs: number;
};

/** Time within which another machine must answer. */
const LIMIT_MS = 10_000;
/** Time for which the answers are watched after that. */
const AFTERWARDS_MS = 2000;

/** Records who answers for an address, which a client asks every 10 ms. */
export class HolderLog {
  readonly #answers: { readonly machine: string; readonly atMs: number }[] = [];
  #wake: () => void = () => {};

  constructor(surroundings: Surroundings, network: AddressNetwork, ip: string) {
    void this.#read(surroundings, network, ip);
  }

  /** Resolves when only this machine has answered for a second. */
  async untilSettled(machine: string): Promise<void> {
    for (;;) {
      const lately = this.#since(performance.now() - 1000);
      if (lately.length > 50 && lately.every((answer) => answer.machine === machine)) return;
      await this.#next();
    }
  }

  /** Lets something happen that moves the address from one machine to another. */
  async measure(from: string, to: string, happen: () => unknown): Promise<Change> {
    const startMs = performance.now();
    await happen();
    const isTaken = (): boolean => this.#since(startMs).some(({ machine }) => machine === to);
    while (!isTaken() && performance.now() < startMs + LIMIT_MS) await this.#next();
    const endMs = performance.now() + AFTERWARDS_MS;
    while (performance.now() < endMs) await this.#next();
    const firstMs = this.#since(startMs).find(({ machine }) => machine === to)?.atMs;
    const times = this.#since(startMs - 1000).flatMap(({ machine, atMs }) =>
      machine === from ? [atMs] : [],
    );
    const beforeMs = times.findLast((atMs) => firstMs === undefined || atMs < firstMs) ?? startMs;
    if (firstMs === undefined) return { takenMs: null, silentMs: endMs - beforeMs, bothMs: 0 };
    const bothMs = Math.max(0, (times.at(-1) ?? 0) - firstMs);
    return { takenMs: firstMs - startMs, silentMs: firstMs - beforeMs, bothMs };
  }

  async #read(surroundings: Surroundings, network: AddressNetwork, ip: string): Promise<void> {
    for await (const answer of network.ask(surroundings, ip)) {
      if (answer !== null) {
        this.#answers.push({ machine: network.machineOf(answer), atMs: performance.now() });
      }
      this.#wake();
    }
  }

  #since(fromMs: number): readonly { readonly machine: string; readonly atMs: number }[] {
    const first = this.#answers.findLastIndex(({ atMs }) => atMs < fromMs);
    return this.#answers.slice(first + 1);
  }

  /** Resolves after the next question. */
  #next(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }
}
