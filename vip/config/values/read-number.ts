import type { Diagnostics } from '../diagnostics.ts';
import { type Statement, statementText } from '../statement.ts';

export type NumberRange = {
  readonly min: number;
  readonly max: number;
  /** What counts if there is no number. */
  readonly otherwise: number;
  /** What `otherwise` means, as in `it runs without one`. */
  readonly otherwiseText?: string;
  /** What counts for a number below and above the range; default `otherwise`. */
  readonly outside?: readonly [below: number, above: number];
  /** Whether keepalived refuses a number within the range. */
  readonly refused?: (value: number) => boolean;
};

/** Milliseconds of the units that people write. */
const UNITS: ReadonlyMap<string, number> = new Map([
  ['ms', 1],
  ['s', 1000],
  ['sec', 1000],
  ['second', 1000],
  ['seconds', 1000],
  ['m', 60_000],
  ['min', 60_000],
  ['h', 3_600_000],
]);

/** Returns the number of a line such as `priority 100`; null if there is no line. */
export function readInteger(
  statement: Statement | null,
  range: NumberRange,
  diagnostics: Diagnostics,
): number | null {
  if (statement === null) return null;
  const [text = ''] = statement.values;
  if (/^[+-]?\d+$/.test(text)) return withinRange(Number(text), statement, range, diagnostics);
  return invalid(statement, range, diagnostics);
}

/** Returns the milliseconds of a line such as `interval 2`; null if there is no line. */
export function readMillis(
  statement: Statement | null,
  range: NumberRange,
  diagnostics: Diagnostics,
): number | null {
  if (statement === null) return null;
  const [text = ''] = statement.values;
  const [, number = '', unit = 's'] = /^(\d*[.,]?\d+)([a-z]*)$/i.exec(text) ?? [];
  const factor = UNITS.get(unit === '' ? 's' : unit.toLowerCase());
  if (number === '' || factor === undefined) {
    const otherwise = invalid(statement, range, diagnostics);
    return Math.round(otherwise * 1000);
  }
  const seconds = (Number(number.replace(',', '.')) * factor) / 1000;
  if (!/^\d*\.?\d+$/.test(text)) {
    diagnostics.warn(statement.place, {
      what: `${statementText(statement)} has a unit or a comma`,
      instead: `${seconds} s count`,
      keepalived: 'refuses the value, and takes the default',
      remedy: `write ${statement.word} ${seconds}`,
    });
  } else if (range.refused?.(seconds) === true) {
    diagnostics.note(statement.place, {
      what: `keepalived does not accept ${statementText(statement)}`,
      instead: 'it counts',
      keepalived: 'reports it, and takes the default',
    });
  }
  return Math.round(withinRange(seconds, statement, range, diagnostics) * 1000);
}

function withinRange(
  value: number,
  statement: Statement,
  range: NumberRange,
  diagnostics: Diagnostics,
): number {
  if (value >= range.min && value <= range.max) return value;
  const [below, above] = range.outside ?? [range.otherwise, range.otherwise];
  const result = value < range.min ? below : above;
  diagnostics.warn(statement.place, {
    what: `${statementText(statement)} is out of range`,
    instead: (result === range.otherwise && range.otherwiseText) || `${result} counts`,
    keepalived: result === range.otherwise ? null : 'takes the default',
    remedy: `write a number from ${range.min} to ${range.max}`,
  });
  return result;
}

function invalid(statement: Statement, range: NumberRange, diagnostics: Diagnostics): number {
  diagnostics.warn(statement.place, {
    what: `${statementText(statement)} has no valid number`,
    instead: range.otherwiseText ?? `${range.otherwise} counts`,
    remedy: `write a number from ${range.min} to ${range.max}`,
  });
  return range.otherwise;
}
