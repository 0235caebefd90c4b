import type { MetricType } from './metric-family.ts';

/**
 * Receives the values of a metric, as in the four-letter word `mntr`.
 *
 * `name` has no prefix `zk_`. An `integer` is printed without a fraction, a `double` as in Java
 * (`0.0`).
 */
export type MetricSink = (name: string, value: number, kind: NumberKind) => void;

/** Format of a value; Apache ZooKeeper's exporters and parsers know both. */
export type NumberKind = 'integer' | 'double';

/** An instrument. Its name is that of its row in `metric-table.ts`. */
export abstract class Metric {
  abstract readonly type: MetricType;
  /** Undefined if Prometheus shows the name instead. */
  readonly help: string | undefined;

  constructor(help?: string) {
    this.help = help;
  }

  /** Emits the values for `mntr`. */
  dump(_name: string, _sink: MetricSink): void {}

  /** Resets to the state of a new server, for `srst`. */
  reset(): void {}
}

/** A number that only grows until it is reset. Adding to it is one field write. */
export class Counter extends Metric {
  readonly type = 'counter';
  value: number = 0;

  add(delta: number): void {
    this.value += delta;
  }

  override dump(name: string, sink: MetricSink): void {
    sink(name, this.value, 'integer');
  }

  override reset(): void {
    this.value = 0;
  }
}

/** A value that is read from its owner whenever the metrics are shown; see `ServerMetrics.show`. */
export class Gauge extends Metric {
  readonly type = 'gauge';
  readonly #kind: NumberKind;
  /** Must be cheap. The gauge is omitted while this, or its result, is absent. */
  read: (() => number | null | undefined) | undefined;

  constructor(kind: NumberKind, help?: string) {
    super(help);
    this.#kind = kind;
  }

  override dump(name: string, sink: MetricSink): void {
    const value = this.read?.() ?? null;
    if (value !== null) sink(name, value, this.#kind);
  }
}

/** A gauge with a value for each set of labels. `mntr` shows them as `<label>_<name>`. */
export class GaugeSet<Label extends string = string> extends Metric {
  readonly type = 'gauge';
  readonly labels: readonly Label[];
  read: (() => readonly (readonly [Record<Label, string>, number])[] | null) | undefined;

  constructor(labels: readonly Label[], help: string) {
    super(help);
    this.labels = labels;
  }

  override dump(name: string, sink: MetricSink): void {
    for (const [labels, value] of this.read?.() ?? []) {
      sink([...Object.values(labels), name].join('_'), value, 'integer');
    }
  }
}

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
export class MetricSet<M extends Metric & { add(value: number): void }> extends Metric {
  readonly type: MetricType;
  readonly #create: () => M;
  readonly #byKey: Map<string, M> = new Map();

  constructor(type: M['type'], create: () => M, help?: string) {
    super(help);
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
    const created = this.#create();
    this.#byKey.set(newKey, created);
    return created;
  }

  /** Yields the keys and metrics in the order in which the keys first occurred. */
  entries(): Iterable<readonly [string, M]> {
    return this.#byKey.entries();
  }

  override dump(name: string, sink: MetricSink): void {
    for (const [key, metric] of this.#byKey) metric.dump(`${key}_${name}`, sink);
  }

  /** Resets the values to 0; the keys stay, as in Apache ZooKeeper. */
  override reset(): void {
    for (const metric of this.#byKey.values()) metric.reset();
  }
}
