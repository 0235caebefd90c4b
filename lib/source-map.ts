/** The fields of a source map (ECMA-426) that a lookup needs. */
export type SourceMap = { readonly sources: readonly string[]; readonly mappings: string };

/** A position in generated code. Both numbers begin with 1, as in a stack trace. */
export type Position = { readonly line: number; readonly column: number };

const BASE64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const COMMA = 0x2c;
const HAS_MORE_DIGITS = 32;

/**
 * Returns `file:line` of the source for each position that the map covers.
 *
 * The `SourceMap` of Node.js allocates an array for each of the bundle's segments, which would
 * stall a server. This scans the text once.
 *
 *     mappings = line (';' line)*      line = segment (',' segment)*
 *     segment  = column [source sourceLine sourceColumn [name]]      as differences, in Base64 VLQ
 */
export function findSources(map: SourceMap, positions: readonly Position[]): Map<Position, string> {
  const digits = Array.from({ length: 128 }, (_, code) =>
    BASE64.indexOf(String.fromCharCode(code)),
  );
  const found = new Map<Position, string>();
  const fields = new Int32Array(5);
  map.mappings.split(';').forEach((text, index) => {
    if (text === '') return;
    const wanted = positions.filter(({ line }) => line === index + 1);
    fields[0] = 0;
    for (let at = 0, field = 0, value = 0, shift = 0; at <= text.length; at++) {
      const code = at < text.length ? text.charCodeAt(at) : COMMA;
      if (code === COMMA) {
        for (const position of wanted) {
          if (field === 1 || fields[0]! >= position.column) continue;
          found.set(position, `${map.sources[fields[1]!]}:${fields[2]! + 1}`);
        }
        field = 0;
        continue;
      }
      const digit = digits[code]!;
      value |= (digit % HAS_MORE_DIGITS) << shift;
      shift += 5;
      if (digit >= HAS_MORE_DIGITS) continue;
      fields[field++]! += value & 1 ? -(value >> 1) : value >> 1;
      value = shift = 0;
    }
  });
  return found;
}
