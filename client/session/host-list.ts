import { type Endpoint, endpointToString, isIpv6, serversAt } from '../connect-string.ts';

export type HostListOptions = {
  readonly endpoints: readonly Endpoint[];
  /** Upper limit of the delay after the first lost connection, in ms. */
  readonly reconnectMinMs: number;
  /** Upper limit of all delays, in ms. */
  readonly reconnectMaxMs: number;
};

/** An entry of the connect string. */
type Entry = {
  readonly named: Endpoint;
  /** The servers that it stands for, in the order in which they are tried; null if unknown. */
  servers: readonly Endpoint[] | null;
};

/**
 * Selects the next server and the delay before connecting to it. The order is shuffled once, so
 * that the clients of an ensemble spread over its servers, and then stays, so that every server is
 * tried. Delays are random, so that the clients of a failed server do not reach the next one at the
 * same time. They double with every round of failures. A name with several addresses gives the next
 * of them in each of its turns.
 */
export class HostList {
  readonly #entries: readonly Entry[];
  readonly #options: HostListOptions;
  readonly #random: () => number;
  #nextIndex = 0;
  #entry: Entry;
  #failureCount = 0;

  /** @param random uniform in [0, 1) */
  constructor(options: HostListOptions, random: () => number) {
    this.#options = options;
    this.#random = random;
    this.#entries = shuffled(options.endpoints, random).map((named) => ({ named, servers: null }));
    const [first] = this.#entries;
    if (first === undefined) throw new RangeError('a host list must have at least one endpoint');
    this.#entry = first;
  }

  /** Number of attempts in which every known server is tried. */
  get count(): number {
    const longest = Math.max(...this.#entries.map(({ servers }) => servers?.length ?? 1));
    return this.#entries.length * longest;
  }

  /** Number of failed attempts since a server last accepted this client. */
  get failureCount(): number {
    return this.#failureCount;
  }

  /** Number of servers of the present entry; null before the first lookup of its name. */
  get serverCount(): number | null {
    return this.#entry.servers?.length ?? null;
  }

  /** Returns the next entry of the connect string. */
  next(): Endpoint {
    this.#entry = this.#entries[this.#nextIndex % this.#entries.length]!;
    this.#nextIndex += 1;
    return this.#entry.named;
  }

  /** Returns the next server of the present entry. */
  nextServer(): Endpoint {
    const entry = this.#entry;
    const [first = entry.named, ...others] = entry.servers ?? [];
    entry.servers = [...others, first];
    return first;
  }

  /** Replaces the addresses of a name. New ones come first, and the others keep their order. */
  onResolved(host: string, addresses: readonly string[]): void {
    for (const entry of this.#entries) {
      if (entry.named.host !== host || entry.named.address !== undefined) continue;
      const added = new Map(
        serversAt(entry.named, addresses).map((it) => [endpointToString(it), it]),
      );
      const kept = (entry.servers ?? []).filter((it) => added.delete(endpointToString(it)));
      const mixed = shuffled([...added.values()], this.#random);
      entry.servers = [...withFamilyFirst(mixed, addresses[0]), ...kept];
    }
  }

  /** Resets the delays after a server has accepted the client. */
  onConnected(server?: Endpoint): void {
    this.#failureCount = 0;
    // An address of the other family may be unreachable, or belong to the same machine.
    this.#entry.servers &&= withFamilyFirst(this.#entry.servers, server?.address);
  }

  /**
   * Records a lost connection or a failed attempt, and returns the delay before the next one, in
   * ms.
   *
   * @param server 'absent' if nothing accepts connections there. In the first round, the next
   *   server is then tried at once: a list can contain many servers that no longer exist.
   */
  onDisconnected(server: 'present' | 'absent' = 'present'): number {
    const { reconnectMinMs, reconnectMaxMs } = this.#options;
    const round = Math.floor(this.#failureCount / this.count);
    this.#failureCount += 1;
    if (server === 'absent' && round === 0) return 0;
    const limitMs = Math.min(reconnectMaxMs, reconnectMinMs * 2 ** Math.min(round, 30));
    // The first round can be immediate, because the next server is probably available.
    const floorMs = round === 0 ? 0 : limitMs / 2;
    return Math.floor(floorMs + this.#random() * (limitMs - floorMs));
  }
}

function withFamilyFirst(servers: readonly Endpoint[], like?: string): readonly Endpoint[] {
  const rank = ({ address }: Endpoint): number => Number(isIpv6(address) !== isIpv6(like));
  return servers.toSorted((a, b) => rank(a) - rank(b));
}

/** Shuffles by Fisher and Yates: every order has the same probability. */
function shuffled<T>(items: readonly T[], random: () => number): readonly T[] {
  const copy = [...items];
  for (let i = copy.length - 1; i > 0; i -= 1) {
    const j = Math.floor(random() * (i + 1));
    const a = copy[i];
    const b = copy[j];
    if (a !== undefined && b !== undefined) {
      copy[i] = b;
      copy[j] = a;
    }
  }
  return copy;
}
