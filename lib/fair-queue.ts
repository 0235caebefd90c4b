type SizeClass<T> = {
  /** Sizes of the items that wait, in the order of their arrival. */
  readonly sizes: Map<T, number>;
  /** Virtual time, in bytes, at which the next item of the class is due. */
  dueAt: number;
};

/**
 * Start-time fair queueing among classes of sizes, each four times the one before. All classes get
 * the same number of bytes, so a small item passes any number of large ones, and none starves.
 */
export class FairQueue<T> {
  /** Enough for sizes below 2^32. */
  readonly #classes: readonly SizeClass<T>[] = Array.from({ length: 17 }, () => ({
    sizes: new Map(),
    dueAt: 0,
  }));
  readonly #classOf = new Map<T, SizeClass<T>>();
  #time = 0;

  get count(): number {
    return this.#classOf.size;
  }

  /** Adds an item, unless it waits already. */
  push(item: T, bytes: number): void {
    if (this.#classOf.has(item)) return;
    const own = this.#classes[(32 - Math.clz32(bytes)) >> 1] as SizeClass<T>;
    own.dueAt = Math.max(own.dueAt, this.#time);
    own.sizes.set(item, bytes);
    this.#classOf.set(item, own);
  }

  shift(): T | undefined {
    let next: SizeClass<T> | undefined;
    for (const each of this.#classes) {
      if (each.sizes.size > 0 && (next === undefined || each.dueAt < next.dueAt)) next = each;
    }
    if (next === undefined) return undefined;
    const [item, bytes] = next.sizes.entries().next().value as [T, number];
    this.#time = next.dueAt;
    next.dueAt += bytes;
    this.delete(item);
    return item;
  }

  delete(item: T): void {
    this.#classOf.get(item)?.sizes.delete(item);
    this.#classOf.delete(item);
  }
}
