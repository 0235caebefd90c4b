/**
 * The items that one client has given back. Each is passed over once for each other item that was
 * free then, whatever the priorities, so that an item which always fails blocks no other.
 */
export class ReleasedItems {
  /** The value of `#takeCount` at which each has its old position again; null before a `pick`. */
  readonly #returns = new Map<string, number | null>();
  #takeCount = 0;

  onReleased(name: string): void {
    this.#returns.set(name, null);
  }

  onTaken(name: string): void {
    this.#returns.delete(name);
    this.#takeCount++;
  }

  /** Returns the item to take among the sorted names in `free`; undefined if there is none. */
  pick(free: readonly string[]): string | undefined {
    for (const [name, at] of this.#returns) {
      if (at === null) {
        this.#returns.set(name, this.#takeCount + free.length - (free.includes(name) ? 1 : 0));
      } else if (at <= this.#takeCount) this.#returns.delete(name);
    }
    let soonest: { readonly name: string; readonly at: number } | undefined;
    for (const name of free) {
      const at = this.#returns.get(name) ?? 0;
      if (at <= this.#takeCount) return name;
      if (soonest === undefined || at < soonest.at) soonest = { name, at };
    }
    return soonest?.name;
  }
}
