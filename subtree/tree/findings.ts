/** Counts znodes by a reason, and keeps the first of each. */
export class Findings<Reason, Item = string> {
  readonly #maxNamed: number;
  readonly #found = new Map<Reason, { reason: Reason; count: number; readonly named: Item[] }>();
  count = 0;

  constructor(maxNamed: number) {
    this.#maxNamed = maxNamed;
  }

  /** In the order in which the reasons have occurred. */
  get all(): Finding<Reason, Item>[] {
    return [...this.#found.values()];
  }

  add(reason: Reason, item: Item): void {
    const found = this.#found.get(reason) ?? { reason, count: 0, named: [] };
    this.#found.set(reason, found);
    this.count += 1;
    if (found.count++ < this.#maxNamed) found.named.push(item);
  }

  of<One extends Reason>(reason: One): Finding<One, Item> {
    return { count: 0, named: [], ...this.#found.get(reason), reason };
  }
}

export type Finding<Reason, Item = string> = {
  readonly reason: Reason;
  readonly count: number;
  readonly named: readonly Item[];
};
