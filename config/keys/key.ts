import { type Typed, text } from './value-types.ts';

/** The columns of a key besides its name and type. `Other` are the names of other keys. */
type Columns<Field, Other> = {
  /** Description for operators, in one line. */
  readonly meaning: string;
  /**
   * Field of `Config` that has the value, such as `tickTimeMs`, or one in a part of it, such as
   * `ensemble.oraclePath`. Absent if `config/sections/` only derives other values from the key.
   */
  readonly field?: Field;
  /**
   * Present if the members of an ensemble compare the key, and a new member receives it.
   *
   * - `critical`: a difference changes what happens to data, to sessions or to rights, so that a
   *   server that differs must not become a member. All other differences are only reported.
   * - `secret`: critical, but only whether the key is set leaves the server.
   * - `access`: the key decides what is open to clients, so it does not apply to a witness.
   * - `minor`: any other key.
   */
  readonly shared?: 'critical' | 'secret' | 'minor' | 'access';
  /**
   * A running server applies a new value; see `running-config.ts`. Its code must read the fields of
   * such a key from `Config` at each use, and keep no copy.
   */
  readonly reloads?: true;
  /** Pattern of the names of a family; absent for a single key. */
  readonly family?: RegExp;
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
  readonly onlyWith?: readonly Other[];
};

/** A key of zoo.cfg or of a `-D` property, whose value is a `T`. */
export type ConfigKey<Name = string, T = unknown, Field = string, Other = Name> = Typed<T> &
  Columns<Field, Other> & {
    /** Name as in zoo.cfg; for a family (`server.N`) with a placeholder. */
    readonly name: Name;
    readonly status: KeyStatus;
    /** Apache ZooKeeper does not know the key. An invalid value prevents the start. */
    readonly own?: true;
  };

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

/** Returns a key that has an effect in this release. A test checks that the server reads it. */
export function used<
  Name extends string,
  T,
  Field extends string = never,
  Other extends string = never,
>(name: Name, typed: Typed<T>, columns: Columns<Field, Other>): ConfigKey<Name, T, Field, Other> {
  return { name, ...typed, status: { kind: 'used' }, ...columns };
}

/** Returns a key of Okapi's own, which Apache ZooKeeper does not know. */
export const own: typeof used = (...row) => ({ ...used(...row), own: true });

type Extras = Omit<Columns<never, never>, 'meaning' | 'shared'>;
/** A key without an effect has no value to read. */
type IdleKey<Name> = ConfigKey<Name, unknown, never, never>;

/** Returns a key of Java, its libraries, or threads that Okapi does not have. */
export function notApplicable<Name extends string>(
  name: Name,
  meaning: string,
  extras: Extras = {},
): IdleKey<Name> {
  return { name, ...text(), meaning, status: { kind: 'notApplicable' }, ...extras };
}

/** Returns a function for the keys of a feature that is not in this release. */
export function later(feature: string) {
  const status = { kind: 'later', feature, refused: null } as const;
  return <Name extends string>(
    name: Name,
    typed: Typed<unknown>,
    meaning: string,
    extras: Extras = {},
  ): IdleKey<Name> => ({ name, ...typed, meaning, status, ...extras });
}

/**
 * Returns the key so that a value other than the default prevents the start; `why` is the reason.
 */
export function refused<Name>(key: IdleKey<Name>, why: string): IdleKey<Name> {
  const { status } = key;
  return status.kind === 'later' ? { ...key, status: { ...status, refused: why } } : key;
}
