/** Accepted values of a key, and its default; null for no default. */
export type ValueType =
  | { readonly kind: 'boolean'; readonly default: boolean }
  | { readonly kind: 'yesNo'; readonly default: boolean }
  | {
      readonly kind: 'integer';
      readonly default: number | null;
      readonly min: number;
      readonly max: number;
      /** Smaller values are raised to this one with a warning, as in Apache ZooKeeper. */
      readonly floor: number | null;
      /** Whether `auto` is accepted too. It is the default, and its value is null. */
      readonly hasAuto?: true;
      /** Whether it counts hours, and a unit can follow it. The value is then a fraction. */
      readonly isHours?: true;
    }
  | {
      readonly kind: 'decimal';
      readonly default: number;
      readonly min: number;
      readonly max: number;
    }
  | { readonly kind: 'choice'; readonly default: string | null; readonly values: readonly string[] }
  | { readonly kind: 'text'; readonly default: string | null };

/** A parsed value; null if a key without a default is not set. */
export type Value = boolean | number | string | null;

/** The second column of a key: what zoo.cfg accepts, and how that becomes a value of type `T`. */
export type Typed<T> = {
  readonly type: ValueType;
  /** Converts a value that `type` accepts, or its default. */
  read(value: Value): T;
  /** Returns a text for zoo.cfg that stands for this value. */
  write(value: T): string;
};

const INT_MAX = 0x7fff_ffff;
const INT = { kind: 'integer', min: -INT_MAX - 1, max: INT_MAX, floor: null } as const;
const KIB = 1024;
/** Largest number of KiB whose bytes are a safe integer. */
export const MAX_KIB = Number.MAX_SAFE_INTEGER / KIB;

type Bounds = { readonly min?: number; readonly max?: number; readonly floor?: number };

/** A value `true` or `false`, in any case. */
export function boolean(defaultValue: boolean): Typed<boolean> {
  return unconverted({ kind: 'boolean', default: defaultValue });
}

/** A value `yes` or `no`, for keys that Apache ZooKeeper compares with one of these words. */
export function yesNo(defaultValue: boolean): Typed<boolean> {
  const type = { kind: 'yesNo', default: defaultValue } as const;
  return { type, read: Boolean, write: (value) => (value ? 'yes' : 'no') };
}

/** A whole number of 32 bits, decimal or with `0x`, within `bounds`. */
export function integer(defaultValue: number, bounds?: Bounds): Typed<number>;
export function integer(defaultValue: null, bounds?: Bounds): Typed<number | null>;
export function integer(defaultValue: number | null, bounds: Bounds = {}): Typed<number | null> {
  return unconverted({ ...INT, default: defaultValue, ...bounds });
}

/** The bounds of a TCP port; 0 lets the operating system choose. */
export const PORT: Bounds = { min: 0, max: 65_535 };

/** A whole number from `min` to `max`, or the default `auto`. */
export function integerOrAuto(min: number, max: number): Typed<number | 'auto'> {
  const type = { ...INT, default: null, min, max, hasAuto: true } as const;
  return { type, read: (value) => (value === null ? 'auto' : Number(value)), write: String };
}

/** Whole hours, or a whole number with the unit `ms`, `s`, `m`, `h` or `d`. */
export function hours(defaultValue: number): Typed<number> {
  return unconverted({ ...INT, default: defaultValue, isHours: true });
}

/** A number with a decimal point. */
export function decimal(defaultValue: number, min: number, max: number): Typed<number> {
  return unconverted({ kind: 'decimal', default: defaultValue, min, max });
}

/** One of several words, in any case. */
export function choice<const Word extends string, Default extends Word | null>(
  defaultValue: Default,
  values: readonly Word[],
): Typed<Word | Default> {
  return unconverted({ kind: 'choice', default: defaultValue, values });
}

/** One of the words that are keys of `values`, which has the value for each. */
export function named<const T>(defaultWord: string, values: Readonly<Record<string, T>>): Typed<T> {
  const words = Object.keys(values);
  return {
    type: choice(defaultWord, words).type,
    read: (word) => values[`${word}`]!,
    write: (value) => words.find((word) => values[word] === value) ?? `${value}`,
  };
}

/** Any text. An empty one stands for the default, or for null if there is none. */
export function text(): Typed<string | null>;
export function text(defaultValue: string): Typed<string>;
export function text(defaultValue: string | null = null): Typed<string | null> {
  const type = { kind: 'text', default: defaultValue } as const;
  return { ...unconverted(type), read: (value) => (value ? `${value}` : defaultValue) };
}

/** Names that are separated by commas. */
export function list(): Typed<readonly string[]> {
  return { type: text().type, read: (value) => namesIn(`${value ?? ''}`), write: sortedList };
}

/** An address to listen on; null for the default, which is every address. */
export function listenAddress(): Typed<string | null> {
  const every = '0.0.0.0';
  const read = (host: string) => (host === every ? null : host);
  return converted(text(every), read, (host) => host ?? every);
}

/** The path of a URL; its value has no slash at the end. */
export function urlPath(defaultValue: string): Typed<string> {
  return converted(
    text(defaultValue),
    (path) => path.replace(/\/+$/, ''),
    (path) => path || '/',
  );
}

/** A number that 0 and less disable; their value is null. */
export function limit(number: Typed<number>): Typed<number | null> {
  const read = (value: number) => (value > 0 ? value : null);
  return converted(number, read, (value) => value ?? 0);
}

/** A number whose value is null if it is negative. */
export function unlessNegative(number: Typed<number>): Typed<number | null> {
  const read = (value: number) => (value < 0 ? null : value);
  return converted(number, read, (value) => value ?? -1);
}

/** A number whose value is 0 if it is negative. */
export function atLeastZero(number: Typed<number>): Typed<number> {
  return converted(number, (value) => Math.max(0, value), Number);
}

/** A size that zoo.cfg has in KiB; its value is in bytes. */
export function kib<T extends number | null>(size: Typed<T>): Typed<T> {
  const times = (factor: number) => (value: T) => (value === null ? null : value * factor) as T;
  return converted(size, times(KIB), times(1 / KIB));
}

/** Returns the names in a list that is separated by commas. */
export function namesIn(names: string): string[] {
  return names.split(',').flatMap((name) => name.trim() || []);
}

/** Returns a list that is equal for all orders of the same items. */
export function sortedList(items: Iterable<string | number>): string {
  return [...new Set(items)].sort().join();
}

/** The caller guarantees that `type` parses to `T`. */
function unconverted<T extends Value>(type: ValueType): Typed<T> {
  return { type, read: (value) => value as T, write: (value) => `${value ?? ''}` };
}

function converted<A, B>(from: Typed<A>, read: (a: A) => B, write: (b: B) => A): Typed<B> {
  return {
    type: from.type,
    read: (value) => read(from.read(value)),
    write: (value) => from.write(write(value)),
  };
}
