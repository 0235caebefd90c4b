import type { PrimitiveName } from './ast.ts';
import type { Position } from './schema-error.ts';

/** A checked type: references are resolved to records. */
export type Type =
  | { readonly kind: 'primitive'; readonly name: PrimitiveName }
  | { readonly kind: 'vector'; readonly item: Type }
  | { readonly kind: 'map'; readonly key: Type; readonly value: Type }
  | { readonly kind: 'record'; readonly record: RecordType };

export type Field = { readonly name: string; readonly type: Type; readonly doc: readonly string[] };

export type RecordType = {
  readonly name: string;
  readonly module: string;
  readonly doc: readonly string[];
  readonly position: Position;
  /** Set after all names are known, because records can refer to each other. */
  fields: readonly Field[];
  /**
   * Whether a value can contain values of the same record; readers must limit the depth of these.
   */
  isRecursive: boolean;
};

export type Module = {
  /** Full name, such as `org.example.data`. */
  readonly name: string;
  /** Name of the emitted file without extension: the last part of the module's name. */
  readonly fileName: string;
  readonly doc: readonly string[];
  readonly records: RecordType[];
};

/** For each primitive: its least size, the name in its methods of the runtime, and its type. */
export const PRIMITIVES: Readonly<
  Record<PrimitiveName, { readonly bytes: number; readonly method: string; readonly ts: string }>
> = {
  byte: { bytes: 1, method: 'Byte', ts: 'number' },
  boolean: { bytes: 1, method: 'Bool', ts: 'boolean' },
  int: { bytes: 4, method: 'Int', ts: 'number' },
  long: { bytes: 8, method: 'Long', ts: 'Int64' },
  float: { bytes: 4, method: 'Float', ts: 'number' },
  double: { bytes: 8, method: 'Double', ts: 'number' },
  ustring: { bytes: 4, method: 'String', ts: 'string | null' },
  buffer: { bytes: 4, method: 'Buffer', ts: 'Uint8Array | null' },
};

/** Returns the least number of bytes of a value: with nulls and empty collections. */
export function minBytes(type: Type): number {
  switch (type.kind) {
    case 'primitive':
      return PRIMITIVES[type.name].bytes;
    case 'vector':
    case 'map':
      return 4;
    case 'record':
      return type.record.fields.reduce((sum, field) => sum + minBytes(field.type), 0);
  }
}

/** Whether every value of the type takes `minBytes`. */
export function isFixedSize(type: Type): boolean {
  switch (type.kind) {
    case 'primitive':
      return type.name !== 'ustring' && type.name !== 'buffer';
    case 'vector':
    case 'map':
      return false;
    case 'record':
      return type.record.fields.every((field) => isFixedSize(field.type));
  }
}

/** Returns the type as in a schema, with records by their short name. */
export function typeText(type: Type): string {
  switch (type.kind) {
    case 'primitive':
      return type.name;
    case 'vector':
      return `vector<${typeText(type.item)}>`;
    case 'map':
      return `map<${typeText(type.key)},${typeText(type.value)}>`;
    case 'record':
      return type.record.name;
  }
}
