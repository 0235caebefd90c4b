import assert from 'node:assert/strict';
import type { Int64 } from 'jute-ts';
import type { SystemProperties } from '../../config/config.ts';
import { int64FromHex } from '../../protocol/int64.ts';
import { InvocationError } from './exit.ts';

/** The validated operands and options of a command, whose text declares each name that is read. */
export class Arguments {
  readonly #operands: readonly string[];
  readonly #options: ReadonlyMap<string, string | true>;
  /** `-D` properties, for commands that read zoo.cfg. */
  readonly systemProperties: SystemProperties;

  constructor(
    operands: readonly string[],
    options: ReadonlyMap<string, string | true>,
    systemProperties: SystemProperties = new Map(),
  ) {
    this.#operands = operands;
    this.#options = options;
    this.systemProperties = systemProperties;
  }

  /** Returns a copy with other values of options. An option whose value is null stays as it is. */
  withOptions(values: Readonly<Record<string, string | null>>): Arguments {
    const options = new Map(this.#options);
    for (const [name, value] of Object.entries(values))
      if (value !== null) options.set(name, value);
    return new Arguments(this.#operands, options, this.systemProperties);
  }

  /** Returns all operands. */
  get operands(): readonly string[] {
    return this.#operands;
  }

  /** Returns a required operand. */
  operand(index: number): string {
    const operand = this.#operands[index];
    if (operand === undefined) throw new InvocationError('an argument is missing');
    return operand;
  }

  /** Returns an optional operand; null if it is absent. */
  optionalOperand(index: number): string | null {
    return this.#operands[index] ?? null;
  }

  flag(name: string): boolean {
    return this.#options.get(name) === true;
  }

  text(name: string): string | null {
    const value = this.#options.get(name);
    return typeof value === 'string' ? value : null;
  }

  /** Returns an option that is declared with `isCount`; null if it is absent. */
  count(name: string): number | null {
    const text = this.text(name);
    if (text === null) return null;
    assert(/^\d+$/.test(text), `the parser has validated --${name}`);
    return Number(text);
  }

  /** @throws InvocationError */
  zxid(name: string): Int64 | null {
    const text = this.text(name);
    return text === null ? null : parseId(text, `--${name} ${text}`, 'zxid');
  }
}

/**
 * Parses a zxid or session id as printed in logs: hexadecimal, with or without 0x.
 *
 * @throws InvocationError
 */
export function parseId(text: string, where: string, what: string): Int64 {
  const id = int64FromHex(text.replace(/^0x/i, ''));
  if (id !== undefined) return id;
  throw new InvocationError(
    `${where}: expected a ${what} in hexadecimal, as in logs and file names, such as 0x100000001`,
  );
}
