import type { Int64 } from 'jute-ts';
import type { SystemProperties } from '../../config/config.ts';
import { int64FromHex } from '../../protocol/int64.ts';
import type { AnyArguments, CommandText } from './command.ts';
import { InvocationError } from './exit.ts';

/** Returns the `Arguments` of a command, with a value for each operand and option of its text. */
export function toArguments(
  text: CommandText,
  operands: readonly string[],
  options: Readonly<Record<string, unknown>> = {},
  systemProperties: SystemProperties = new Map(),
): AnyArguments {
  const args: Record<string, unknown> = {};
  for (const [at, { name, isRepeated }] of text.operands.entries()) {
    args[name] = isRepeated ? operands.slice(at) : (operands[at] ?? null);
  }
  for (const { name, value } of text.options) {
    args[name] = options[name] ?? (value === undefined ? false : null);
  }
  return { ...args, operands, systemProperties };
}

/** Returns whether the command line has the option whose value this is. */
export function isGiven(value: unknown): boolean {
  return value !== null && value !== false;
}

/**
 * Parses a zxid or session id as printed in logs: hexadecimal, with or without 0x.
 *
 * @throws InvocationError
 */
export function parseId(text: string, where: string, what = 'zxid'): Int64 {
  const id = int64FromHex(text.replace(/^0x/i, ''));
  if (id !== undefined) return id;
  throw new InvocationError(
    `${where}: expected a ${what} in hexadecimal, as in logs and file names, such as 0x100000001`,
  );
}
