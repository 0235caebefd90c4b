import type { Int64 } from 'jute-ts';
import { int64ToDecimal, javaDouble } from '../../admin/java-format.ts';

/** A number that is written as it is: 64 bits, or a double with its fraction. */
export class JsonNumber {
  readonly text: string;

  private constructor(text: string) {
    this.text = text;
  }

  /** Returns a Java `long`. */
  static long(value: Int64): JsonNumber {
    return new JsonNumber(int64ToDecimal(value));
  }

  /** Returns a Java `double`, such as `0.0`. */
  static double(value: number): JsonNumber {
    return new JsonNumber(javaDouble(value));
  }
}

export type JsonObject = { readonly [name: string]: JsonValue };

/** A value of a reply. The names in a map are data, such as the ids of sessions. */
export type JsonValue =
  | string
  | number
  | boolean
  | null
  | JsonNumber
  | readonly JsonValue[]
  | ReadonlyMap<string, JsonValue>
  | JsonObject;

/**
 * Formats a value like Apache's AdminServer: a line for each field of an object, arrays in one
 * line, and spaces on both sides of a colon. Scripts read these replies with line tools, too.
 */
export function jsonText(value: JsonValue, indentation = ''): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (value instanceof JsonNumber) return value.text;
  if (isList(value)) {
    const elements = value.map((element) => jsonText(element, indentation));
    return elements.length === 0 ? '[ ]' : `[ ${elements.join(', ')} ]`;
  }
  const fields = value instanceof Map ? [...value] : Object.entries(value);
  if (fields.length === 0) return '{ }';
  const inner = `${indentation}  `;
  const lines = fields.map(
    ([name, field]) => `${inner}${JSON.stringify(name)} : ${jsonText(field, inner)}`,
  );
  return `{\n${lines.join(',\n')}\n${indentation}}`;
}

function isList(value: object): value is readonly JsonValue[] {
  return Array.isArray(value);
}
