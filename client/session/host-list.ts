import {
  type Endpoint,
  endpointToString,
  isIpv6,
  isUnresolved,
  serversAt,
} from '../connect-string.ts';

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
  readonly #entries: Entry[];
  readonly #options: HostListOptions;
  readonly #random: () => number;
  #nextIndex = 0;
  #entry: Entry;
  /** Family of the last address that has accepted the client; null if it is unknown. */
  #isIpv6: boolean | null = null;
  #failureCount = 0;
  #wasConnected = false;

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
    let longest = 1;
    for (const { servers } of this.#entries) longest = Math.max(longest, servers?.length ?? 1);
    return this.#entries.length * longest;
  }

  /** Number of failed attempts since a server last accepted this client. */
  get failureCount(): number {
    return this.#failureCount;
  }

  /** Whether the present entry has been resolved or tried before. */
  get isKnown(): boolean {
    return this.#entry.servers !== null;
  }

  /** Returns the next entry of the connect string. */
  next(): Endpoint {
    this.#entry = this.#entries[this.#nextIndex % this.#entries.length]!;
    this.#nextIndex += 1;
    return this.#entry.named;
  }

  /** The entries that can take the turn of the present one, while DNS does not answer for it. */
  get substitutes(): readonly Endpoint[] {
    return this.#substitutes.map(({ named }) => named);
  }

  /** A first connection can be given up after one round, in which each entry must have a turn. */
  get #substitutes(): readonly Entry[] {
    const at = this.#entries.indexOf(this.#entry);
    return [...this.#entries.slice(at + 1), ...this.#entries.slice(0, this.#wasConnected ? at : 0)];
  }

  /**
   * Exchanges the present entry for a substitute that need not wait for DNS, and returns whether
   * there is one.
   *
   * @param answered a name whose look-up has just ended
   */
  substitute(answered?: string): boolean {
    const other = this.#substitutes.find(
      ({ named, servers }) => servers !== null || !isUnresolved(named) || named.host === answered,
    );
    if (other === undefined) return false;
    const at = this.#entries.indexOf(this.#entry);
    this.#entries[this.#entries.indexOf(other)] = this.#entry;
    this.#entries[at] = other;
    this.#entry = other;
    return true;
  }

  /**
   * Returns the next server of the present entry. For a round, it stays in the family of addresses
   * that has worked: those of the other may be unreachable, and belong to the same machines.
   *
   * @param isHurried whether to stay in that family for longer
   */
  nextServer(isHurried: boolean): Endpoint {
    const entry = this.#entry;
    const servers = entry.servers ?? [entry.named];
    const family = servers.filter((it) => isIpv6(it.address) === this.#isIpv6);
    const stays = family.length > 1 && (isHurried || this.#failureCount < this.count);
    const next = (stays ? family : servers)[0]!;
    entry.servers = [...servers.filter((it) => it !== next), next];
    return next;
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
      entry.servers = [...alternating(mixed, addresses[0]), ...kept];
    }
  }

  /** Resets the delays after a server has accepted the client. */
  onConnected(server?: Endpoint): void {
    this.#failureCount = 0;
    this.#wasConnected = true;
    this.#isIpv6 = server?.address === undefined ? null : isIpv6(server.address);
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

/** Alternates between IPv4 and IPv6, beginning with the family of `first`. */
function alternating(servers: readonly Endpoint[], first?: string): readonly Endpoint[] {
  const same = servers.filter(({ address }) => isIpv6(address) === isIpv6(first));
  const other = servers.filter((it) => !same.includes(it));
  return servers.flatMap((_, at) => [same[at] ?? [], other[at] ?? []].flat());
}

/** Shuffles by Fisher and Yates: every order has the same probability. */
function shuffled<T>(items: readonly T[], random: () => number): readonly T[] {
  const copy = [...items];
  for (let i = copy.length - 1; i > 0; i -= 1) {
    const j = Math.floor(random() * (i + 1));
    [copy[i], copy[j]] = [copy[j]!, copy[i]!];
  }
  return copy;
}
