import { valueInApache } from './apache-value.ts';
import type { Findings } from './config-error.ts';
import type { Value, ValueType } from './keys/value-types.ts';
import { meansFalse } from './protection.ts';
import type { Setting } from './setting.ts';
import { findSlip } from './value-slip.ts';

/**
 * Converts a value. An invalid value has the same effect as in Apache ZooKeeper, with a warning, if
 * that does no harm; otherwise the result is undefined, and `findings` has an error.
 *
 * @param isProtecting whether `true` protects this server
 */
export function readValue(
  setting: Setting,
  findings: Findings,
  { isProtecting }: { readonly isProtecting: boolean },
): Value | undefined {
  const { key, name, text } = setting;
  const value = converted(key.type, text);
  if (value === undefined) {
    const shown = key.secret === true ? name : `${name}=${text}`;
    const expected = `write ${expectation(key.type)} (${key.meaning})`;
    const slip = findSlip(setting.raw);
    const isSlip =
      slip !== null && slip.meant !== null && converted(key.type, slip.meant) !== undefined;
    const problem = `${shown} is not accepted${isSlip ? `: ${slip.why}` : ''}`;
    const remedy = isSlip ? `write ${name}=${slip.meant}` : expected;
    // A template leaves an empty value in a file, but a flag without a value is meant as a switch.
    const isOff = meansFalse(text) || (text === '' && setting.line !== null);
    const losesProtection = isProtecting && key.type.kind === 'boolean' && !isOff;
    const inApache = losesProtection ? undefined : valueInApache(key, text);
    if (inApache === undefined) {
      findings.error('BAD_VALUE', setting, name, `${problem}; ${remedy}`);
    } else {
      const instead = `${valueText(key.type, inApache)}, as by Apache ZooKeeper`;
      findings.warn('AS_APACHE', setting, name, `${problem}, and ${instead}; ${remedy}`);
    }
    return inApache;
  }
  const floor = key.type.kind === 'integer' ? key.type.floor : null;
  if (floor === null || typeof value !== 'number' || value >= floor) return value;
  findings.warn('RAISED', setting, name, `${name}=${text} is too small; ${floor} is used`);
  return floor;
}

function converted(type: ValueType, text: string): Value | undefined {
  switch (type.kind) {
    case 'boolean':
      return word(text, ['true', 'false'])?.startsWith('true');
    case 'yesNo':
      // Only lower case counts, as in Apache's server, which checks ACLs with skipACL=YES.
      return text === 'yes' || text === 'no' ? text === 'yes' : undefined;
    case 'choice':
      return word(text, type.values);
    case 'integer':
      if (type.hasAuto === true && word(text, ['auto']) !== undefined) return null;
      return within(wholeNumber(text) ?? (type.isHours && inHours(text)), type.min, type.max);
    case 'decimal':
      return within(
        /^[+-]?\d*\.?\d+(e[+-]?\d+)?$/i.test(text) ? Number(text) : undefined,
        type.min,
        type.max,
      );
    case 'text':
      return text;
  }
}

/** Returns the word that equals `text` in any case. */
function word(text: string, words: readonly string[]): string | undefined {
  return words.find((candidate) => candidate.toLowerCase() === text.toLowerCase());
}

/**
 * Parses a decimal number, or a hexadecimal one with `0x`, as Java's `Integer.getInteger`. A
 * leading zero is invalid, because it makes a number octal for some keys of Apache ZooKeeper and
 * not for others.
 */
function wholeNumber(text: string): number | undefined {
  if (/^[+-]?(0|[1-9]\d*)$/.test(text)) return Number(text);
  const hexadecimal = /^([+-]?)0x([0-9a-f]+)$/i.exec(text);
  if (hexadecimal === null) return undefined;
  const size = Number.parseInt(hexadecimal[2]!, 16);
  return hexadecimal[1] === '-' ? -size : size;
}

const UNITS_PER_HOUR: Readonly<Record<string, number>> = {
  ms: 3_600_000,
  s: 3600,
  m: 60,
  h: 1,
  d: 1 / 24,
};

/** Parses a number with a unit, as Apache's `Time.parseTimeInterval`. */
function inHours(text: string): number | undefined {
  const [, count, unit] = /^([+-]?\d+)(ms|[smhd])$/.exec(text.toLowerCase()) ?? [];
  return unit === undefined ? undefined : Number(count) / UNITS_PER_HOUR[unit]!;
}

function within(value: number | undefined, min: number, max: number): number | undefined {
  return value !== undefined && value >= min && value <= max ? value + 0 : undefined;
}

/** Returns the value that replaces an invalid one, for messages. */
function valueText(type: ValueType, value: Value): string {
  if (value === null) return 'it is ignored';
  if (type.kind === 'yesNo') return `${value === true ? 'yes' : 'no'} is used`;
  return `${value === '' ? 'nothing' : value} is used`;
}

function expectation(type: ValueType): string {
  switch (type.kind) {
    case 'boolean':
      return 'true or false';
    case 'yesNo':
      return 'yes or no';
    case 'choice':
      return `one of ${type.values.map((value) => (value === '' ? 'nothing' : value)).join(', ')}`;
    case 'integer':
      if (type.hasAuto === true) return `auto or a whole number${bounds(type.min, type.max)}`;
      return type.min === type.max ? `${type.min}` : `a whole number${bounds(type.min, type.max)}`;
    case 'decimal':
      return `a number${bounds(type.min, type.max)}`;
    case 'text':
      return 'a text';
  }
}

/** Returns ` from 1 to 9`, without the bounds of a 32-bit integer. */
export function bounds(min: number, max: number): string {
  const from = min > -0x8000_0000 ? ` from ${min}` : '';
  return max < 0x7fff_ffff ? `${from} to ${max}` : from;
}
