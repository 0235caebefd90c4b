/** A key of zoo.cfg or of a `-D` property. */
export type ConfigKey = {
  /** Name as in zoo.cfg; for a family (`server.N`) with a placeholder. */
  readonly name: string;
  /** Pattern of the names of a family; absent for a single key. */
  readonly family?: RegExp;
  readonly type: ValueType;
  /** Description for operators, in one line. */
  readonly meaning: string;
  readonly status: KeyStatus;
  /**
   * Documented names that Apache ZooKeeper ignores because its code reads another one. Okapi
   * accepts them.
   */
  readonly aliases?: readonly string[];
  /**
   * Apache ZooKeeper reads the key only from `-D`, and ignores it in zoo.cfg. Okapi accepts both.
   */
  readonly jvmOnly?: true;
  /** The value never appears in a message. */
  readonly secret?: true;
  /** Apache ZooKeeper does not know the key. An invalid value prevents the start. */
  readonly own?: true;
  /**
   * Whether a server can be less protected if a value other than the default is lost. Such a value
   * takes effect or prevents the start: if it is a boolean that Java would read as false against
   * the intention, if its name is misspelled, or if it is in a JVM flag that only a shell can
   * evaluate.
   *
   * All keys of `keys-security.ts` and `keys-tls.ts` protect, unless they have `protects: false`,
   * which is for keys that only grant or relax something. In the other tables, add
   * `{ protects: true }`. The code that reads the key must report an error, not a warning, if it
   * cannot apply the value. Of a boolean, `true` is the value that protects, unless the field is
   * `'ifFalse'`.
   */
  readonly protects?: boolean | 'ifFalse';
  /** Keys of which one must be set, and not to its default, for this key to protect anything. */
  readonly onlyWith?: readonly string[];
};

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

/** A converted value; null if a key without a default has an empty value. */
export type Value = boolean | number | string | null;

/** Effect of a key. */
export type KeyStatus =
  | { readonly kind: 'used' }
  /** Accepted without a check of its value, because Okapi does not have what it configures. */
  | { readonly kind: 'notApplicable' }
  /** Known and checked, but `feature` is not in this release. */
  | {
      readonly kind: 'later';
      readonly feature: string;
      /** Why a value other than the default prevents the start; null if it only has no effect. */
      readonly refused: string | null;
    };

const INT_MAX = 0x7fff_ffff;

/** A value `true` or `false`, in any case. */
export function boolean(defaultValue: boolean): ValueType {
  return { kind: 'boolean', default: defaultValue };
}

/** A value `yes` or `no`, for keys that Apache ZooKeeper compares with one of these words. */
export function yesNo(defaultValue: boolean): ValueType {
  return { kind: 'yesNo', default: defaultValue };
}

/** A whole number of 32 bits, decimal or with `0x`, within `limits`. */
export function integer(
  defaultValue: number | null,
  limits: { readonly min?: number; readonly max?: number; readonly floor?: number } = {},
): ValueType {
  const { min = -INT_MAX - 1, max = INT_MAX, floor = null } = limits;
  return { kind: 'integer', default: defaultValue, min, max, floor };
}

/** A whole number from `min` to `max`, or the default `auto`, whose value is null. */
export function integerOrAuto(min: number, max: number): ValueType {
  return { kind: 'integer', default: null, min, max, floor: null, hasAuto: true };
}

/** Whole hours, or a whole number with the unit `ms`, `s`, `m`, `h` or `d`. */
export function hours(defaultValue: number): ValueType {
  return {
    kind: 'integer',
    default: defaultValue,
    min: -INT_MAX - 1,
    max: INT_MAX,
    floor: null,
    isHours: true,
  };
}

/** A TCP port; 0 lets the operating system choose. */
export function port(defaultValue: number | null): ValueType {
  return integer(defaultValue, { min: 0, max: 65_535 });
}

/** A number with a decimal point. */
export function decimal(defaultValue: number, min: number, max: number): ValueType {
  return { kind: 'decimal', default: defaultValue, min, max };
}

/** One of several words, in any case. */
export function choice(defaultValue: string | null, values: readonly string[]): ValueType {
  return { kind: 'choice', default: defaultValue, values };
}

export function text(defaultValue: string | null = null): ValueType {
  return { kind: 'text', default: defaultValue };
}

type Extras = Pick<
  ConfigKey,
  'aliases' | 'jvmOnly' | 'secret' | 'family' | 'protects' | 'onlyWith'
>;

/** Returns a key that has an effect in this release. A test checks that the server reads it. */
export function used(
  name: string,
  type: ValueType,
  meaning: string,
  extras: Extras = {},
): ConfigKey {
  return { name, type, meaning, status: { kind: 'used' }, ...extras };
}

/** Returns a key of Okapi's own, which Apache ZooKeeper does not know. */
export function own(
  name: string,
  type: ValueType,
  meaning: string,
  extras: Extras = {},
): ConfigKey {
  return { ...used(name, type, meaning, extras), own: true };
}

/** Returns a key of Java, its libraries, or threads that Okapi does not have. */
export function notApplicable(name: string, meaning: string, extras: Extras = {}): ConfigKey {
  return { name, type: text(), meaning, status: { kind: 'notApplicable' }, ...extras };
}

/** Returns a function for the keys of a feature that is not in this release. */
export function later(
  feature: string,
): (name: string, type: ValueType, meaning: string, extras?: Extras) => ConfigKey {
  return (name, type, meaning, extras = {}) => ({
    name,
    type,
    meaning,
    status: { kind: 'later', feature, refused: null },
    ...extras,
  });
}

/**
 * Returns the key so that a value other than the default prevents the start; `why` is the reason.
 */
export function refused(key: ConfigKey, why: string): ConfigKey {
  const { status } = key;
  return status.kind === 'later' ? { ...key, status: { ...status, refused: why } } : key;
}
