import { PRIMITIVES, type Type } from './model.ts';
import type { RecordNames } from './names.ts';

/** Returns the TypeScript type of a field. */
export function typeOf(type: Type, names: RecordNames): string {
  switch (type.kind) {
    case 'primitive':
      return PRIMITIVES[type.name].ts;
    case 'vector':
      return `readonly ${itemsOf(type, names)} | null`;
    case 'map':
      return `readonly ${itemsOf(type, names)}`;
    case 'record':
      return names.get(type.record)!;
  }
}

/**
 * Returns the type of the mutable array to which a reader adds the items of a vector or the entries
 * of a map.
 */
export function itemsOf(type: Type & { kind: 'vector' | 'map' }, names: RecordNames): string {
  if (type.kind === 'map') {
    return `(readonly [${typeOf(type.key, names)}, ${typeOf(type.value, names)}])[]`;
  }
  const item = typeOf(type.item, names);
  return item.includes(' ') ? `(${item})[]` : `${item}[]`;
}
