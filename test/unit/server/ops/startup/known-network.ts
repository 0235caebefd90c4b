import { isIP } from 'node:net';
import { SystemMachine } from '../../../../../server/io/system-machine.ts';
import type { ListenProblem } from '../../../../../server/ops/startup/start-machine.ts';

export type NetworkFacts = {
  /** Addresses by name. Other names cannot be resolved. */
  readonly names?: Readonly<Record<string, readonly string[]>>;
  /** Addresses of this machine, besides those that begin with `127.`. */
  readonly addresses?: readonly string[];
  /** Problems of ports. */
  readonly ports?: Readonly<Record<number, ListenProblem>>;
};

/** This machine in a simulated network, so that no test uses the real one. */
export class KnownNetwork extends SystemMachine {
  readonly #facts: NetworkFacts;

  constructor(facts: NetworkFacts = {}) {
    super();
    this.#facts = facts;
  }

  override async resolve(host: string): Promise<readonly string[]> {
    return isIP(host) === 0 ? (this.#facts.names?.[host] ?? []) : [host];
  }

  override async nameOf(address: string): Promise<string | null> {
    const names = Object.entries(this.#facts.names ?? {});
    return names.find(([, addresses]) => addresses.includes(address))?.[0] ?? null;
  }

  override async sourceAddress(): Promise<string | null> {
    return this.#facts.addresses?.[0] ?? null;
  }

  override async tryListening(host: string | null, port: number): Promise<ListenProblem | null> {
    const { addresses = [], ports = {} } = this.#facts;
    const isHere = host === null || /^(127|0)\./.test(host) || addresses.includes(host);
    return isHere ? (ports[port] ?? null) : 'not here';
  }
}
