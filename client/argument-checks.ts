/**
 * Checks of arguments at run time, for programs in JavaScript. A wrong argument would otherwise be
 * converted silently, and the server would store something else than the caller meant.
 */
import { nearestName } from '../lib/nearest-name.ts';

/**
 * Checks one value.
 *
 * @param name the function and the argument, as in `create: options.mode`
 * @throws TypeError with that name
 */
export type Check = (value: unknown, name: string) => void;

/** Returns a check that `accepts` a value, which is described as `expected`. */
export function expecting(expected: string, accepts: (value: unknown) => boolean): Check {
  return (value, name) => {
    if (!accepts(value)) throw new TypeError(`${name} must be ${expected}, not ${shown(value)}`);
  };
}

export const STRING: Check = expecting('a string', (value) => typeof value === 'string');
export const BOOLEAN: Check = expecting('true or false', (value) => typeof value === 'boolean');
export const FUNCTION: Check = expecting('a function', (value) => typeof value === 'function');
export const BYTES: Check = expecting('a Buffer or Uint8Array', isBytes);
export const STRING_OR_BYTES: Check = expecting(
  'a string, Buffer or Uint8Array',
  (value) => typeof value === 'string' || isBytes(value),
);
export const INT32: Check = expecting(
  'a whole number of 32 bits',
  (value) => typeof value === 'number' && (value | 0) === value,
);
/** Accepts Infinity, too. */
export const NOT_NEGATIVE: Check = expecting(
  'a number of 0 or more',
  (value) => typeof value === 'number' && value >= 0,
);

export function wholeNumber(min: number, max: number): Check {
  return expecting(
    `a whole number from ${min} to ${max}`,
    (value) => Number.isInteger(value) && (value as number) >= min && (value as number) <= max,
  );
}

/**
 * Checks the arguments of a method that has `count` parameters. Other surplus values than functions
 * are accepted, because `Array.prototype.map` passes an index and the array.
 *
 * @throws TypeError for a callback, which would never be called
 */
export function checkNoCallback(args: ArrayLike<unknown>, count: number, method: string): void {
  for (let index = count; index < args.length; index++) {
    if (typeof args[index] !== 'function') continue;
    throw new TypeError(
      `${method}: there is no callback argument, because the methods return promises; use await or then`,
    );
  }
}

/** Returns a check that also accepts undefined and null. */
export function optional(check: Check): Check {
  return (value, name) => {
    if (value !== undefined && value !== null) check(value, name);
  };
}

/** Returns a check that also accepts undefined. */
export function omissible(check: Check): Check {
  return (value, name) => {
    if (value !== undefined) check(value, name);
  };
}

const ARRAY: Check = expecting('an array', Array.isArray);
const OBJECT: Check = expecting('an object', isRecord);

/** Returns the check of an array. */
export function arrayOf(check: Check): Check {
  return (value, name) => {
    ARRAY(value, name);
    for (const [index, item] of (value as unknown[]).entries()) check(item, `${name}[${index}]`);
  };
}

/** Returns the check of a value, or of an array of such values. */
export function oneOrMany(check: Check): Check {
  return (value, name) => (Array.isArray(value) ? arrayOf(check) : check)(value, name);
}

const SWITCH_OR_OBJECT: Check = expecting(
  'true, false or an object',
  (value) => typeof value === 'boolean' || isRecord(value),
);

/** Returns the check of an option that is true, false, or an object that passes `check`. */
export function switchOr(check: Check): Check {
  return (value, name) => {
    SWITCH_OR_OBJECT(value, name);
    if (isRecord(value)) check(value, name);
  };
}

/** Returns the check of an object. It can have further fields. */
export function objectOf(fields: Readonly<Record<string, Check>>): Check {
  const checks = Object.entries(fields);
  return (value, name) => {
    OBJECT(value, name);
    for (const [key, check] of checks) {
      check((value as Record<string, unknown>)[key], `${name}.${key}`);
    }
  };
}

/**
 * Returns the check of an object with optional fields. It can have further fields, as if it is a
 * part of a program's settings, unless one stands in place of a missing field with a similar name.
 *
 * @param synonyms names that other clients have for these fields
 */
export function optionsOf(
  fields: Readonly<Record<string, Check>>,
  synonyms: ReadonlyMap<string, string> = new Map(),
): Check {
  const checkFields = objectOf(fields);
  const known = Object.keys(fields);
  return (value, name) => {
    OBJECT(value, name);
    const given = value as Record<string, unknown>;
    for (const key of Object.keys(given)) {
      if (known.includes(key) || given[key] === undefined || given[key] === false) continue;
      const meant = synonyms.get(key) ?? known.find((field) => isSimilar(key, field));
      if (meant === undefined || given[meant] !== undefined) continue;
      throw new TypeError(`${name}.${key} is not an option; use ${meant}`);
    }
    checkFields(value, name);
  };
}

/** Short names such as `name` and `mode` differ in two letters by chance. */
function isSimilar(key: string, field: string): boolean {
  if (`${key}Ms` === field || key === `${field}s` || key.toLowerCase() === field.toLowerCase()) {
    return true;
  }
  return field.length > 4 && nearestName(key, [field]) !== undefined;
}

/** Returns whether a value is a Uint8Array, also one of another realm, as in tests with Jest. */
export function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && (value as Uint8Array)[Symbol.toStringTag] === 'Uint8Array';
}

/** Returns whether a value is an object with fields, and no list or promise. */
export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  return !(Symbol.iterator in value) && !(value instanceof Promise);
}

/** Describes a value for a message. A text can be a password, and is not shown. */
function shown(value: unknown): string {
  if (Array.isArray(value)) return 'an array';
  if (typeof value === 'object' && value !== null) {
    const kind = Object.prototype.toString.call(value).slice('[object '.length, -1);
    return kind === 'Object' ? 'an object' : `an object of type ${kind}`;
  }
  const isShown = ['number', 'boolean', 'undefined', 'object'].includes(typeof value);
  return isShown ? String(value) : `a ${typeof value}`;
}
