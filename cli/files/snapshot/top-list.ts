/**
 * List of the items with the largest numbers, in descending order; items with equal numbers keep
 * their order.
 */
export class TopList<T> {
  readonly #limit: number;
  readonly #items: { readonly number: number; readonly item: T }[] = [];

  /** @param limit maximum number of items */
  constructor(limit: number) {
    this.#limit = limit;
  }

  get items(): readonly { readonly number: number; readonly item: T }[] {
    return this.#items;
  }

  /**
   * Whether the list would keep an item with this number. Callers create expensive items only then.
   */
  accepts(number: number): boolean {
    if (this.#items.length < this.#limit) return true;
    const last = this.#items.at(-1);
    return last !== undefined && number > last.number;
  }

  add(number: number, item: T): void {
    if (!this.accepts(number)) return;
    let at = this.#items.length;
    while (at > 0 && this.#items[at - 1]!.number < number) at--;
    this.#items.splice(at, 0, { number, item });
    if (this.#items.length > this.#limit) this.#items.pop();
  }
}
