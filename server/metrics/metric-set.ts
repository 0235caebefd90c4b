import type { Metric, MetricSink, MetricType } from './metric.ts';

/**
 * Number of keys that a set counts separately. Keys come from clients (the first component of a
 * path), so their number must be limited; further keys are counted together.
 */
export const MAX_SET_KEYS: number = 100;

/** Length of the longest key that is counted separately. Each key is repeated in many lines. */
export const MAX_KEY_LENGTH: number = 255;

/** Key for everything beyond `MAX_SET_KEYS` and `MAX_KEY_LENGTH`. */
export const OTHER_KEYS = '_other_';

/** One metric for each key, created when the key first occurs, with the name `<key>_<name>`. */
export class MetricSet<M extends Metric & { add(value: number): void }> implements Metric {
  readonly name: string;
  readonly type: MetricType;
  readonly #create: (name: string) => M;
  readonly #byKey: Map<string, M> = new Map();

  constructor(name: string, type: M['type'], create: (name: string) => M) {
    this.name = name;
    this.type = type;
    this.#create = create;
  }

  /** Adds `value` to the metric of `key`; costs one map lookup. */
  add(key: string, value: number): void {
    this.get(key).add(value);
  }

  /** Returns the metric of `key`, for callers that can store it. */
  get(key: string): M {
    const known = this.#byKey.get(key);
    if (known !== undefined) return known;
    const newKey =
      this.#byKey.size < MAX_SET_KEYS && key.length <= MAX_KEY_LENGTH ? key : OTHER_KEYS;
    const existing = this.#byKey.get(newKey);
    if (existing !== undefined) return existing;
    const created = this.#create(`${newKey}_${this.name}`);
    this.#byKey.set(newKey, created);
    return created;
  }

  /** Yields the keys and metrics in the order in which the keys first occurred. */
  entries(): Iterable<readonly [string, M]> {
    return this.#byKey.entries();
  }

  dump(sink: MetricSink): void {
    for (const metric of this.#byKey.values()) metric.dump(sink);
  }

  /** Resets the values to 0; the keys stay, as in Apache ZooKeeper. */
  reset(): void {
    for (const metric of this.#byKey.values()) metric.reset();
  }
}
