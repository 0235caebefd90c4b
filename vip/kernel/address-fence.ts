import type { KernelAddresses } from './kernel-addresses.ts';
import type { OnOutcome, ProbedFence } from './kernel-health.ts';

/**
 * Stands for the packet filter with `@okapi fence none`: silence is the removal of the addresses.
 * An agent that is stopped answers until their lifetime ends, and once more when it continues.
 */
export class AddressFence implements ProbedFence {
  readonly failure: string =
    'cannot remove the addresses: ip fails or does not reply; check that iproute2 is installed';
  readonly #addresses: KernelAddresses;

  constructor(addresses: KernelAddresses) {
    this.#addresses = addresses;
  }

  prepare(onDone: (isOpen: boolean) => void): void {
    this.#addresses.look(onDone);
  }

  probe(onDone: OnOutcome): void {
    queueMicrotask(() => onDone(null));
  }

  open(_endMs: number, onDone: (isDone: boolean) => void): void {
    queueMicrotask(() => onDone(true));
  }

  silence(onDone: (isDone: boolean) => void): void {
    this.#addresses.remove(onDone);
  }
}
