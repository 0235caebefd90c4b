export type ConnectionQuotaLimits = {
  /** Largest number of connections from one address, and of all; at least 1, or infinite. */
  readonly perAddress: number;
  readonly total: number;
};

/**
 * Connections of one kind by the address of their peer. At a limit, the address with the most
 * connections makes room, so that one address cannot displace those that use less.
 */
export class ConnectionQuota<C> {
  readonly #limits: ConnectionQuotaLimits;
  /** Each set has the oldest connection first, and none is empty. */
  readonly #byAddress = new Map<string, Set<C>>();
  readonly #addresses = new Map<C, string>();

  constructor(limits: ConnectionQuotaLimits) {
    this.#limits = limits;
  }

  /**
   * Adds a connection. At a limit, removes and returns another one, which the caller must close:
   * the oldest of `candidatesFor` that is idle, or else the oldest.
   */
  add(connection: C, address: string, isIdle: (other: C) => boolean = () => true): C | undefined {
    const candidates = this.candidatesFor(address);
    const displaced = candidates.find(isIdle) ?? candidates[0];
    if (displaced !== undefined) this.delete(displaced);
    this.#byAddress.set(address, (this.#byAddress.get(address) ?? new Set<C>()).add(connection));
    this.#addresses.set(connection, address);
    return displaced;
  }

  /**
   * Returns the connections of which one must make room for a new one from `address`, the oldest
   * first. Empty if no limit is reached.
   */
  candidatesFor(address: string): readonly C[] {
    const own = this.#byAddress.get(address) ?? [];
    if (this.countOf(address) >= this.#limits.perAddress) return [...own];
    return this.#addresses.size < this.#limits.total ? [] : [...this.#largest()];
  }

  /** Returns the oldest connection of the address with the most, if that has more than `count`. */
  oldestOfAddressAbove(count: number): C | undefined {
    const largest = this.#largest();
    const [oldest] = largest;
    return largest.size > count ? oldest : undefined;
  }

  get size(): number {
    return this.#addresses.size;
  }

  countOf(address: string): number {
    return this.#byAddress.get(address)?.size ?? 0;
  }

  /** Makes a connection the newest of its address. */
  touch(connection: C): void {
    const address = this.#addresses.get(connection);
    const all = address === undefined ? undefined : this.#byAddress.get(address);
    if (all?.delete(connection) === true) all.add(connection);
  }

  /** Removes a connection. Has no effect if it was removed before. */
  delete(connection: C): void {
    const address = this.#addresses.get(connection);
    if (address === undefined) return;
    this.#addresses.delete(connection);
    const all = this.#byAddress.get(address);
    if (all?.size === 1) this.#byAddress.delete(address);
    else all?.delete(connection);
  }

  #largest(): ReadonlySet<C> {
    let largest: ReadonlySet<C> = new Set();
    for (const all of this.#byAddress.values()) if (all.size > largest.size) largest = all;
    return largest;
  }
}
