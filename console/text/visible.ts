/** A piece of a text. An escape stands for a character that has no shape, or changes others. */
export type Piece = { readonly text: string; readonly isEscape: boolean };

/** Controls, format characters (bidi, zero width), odd spaces, and halves of surrogate pairs. */
const HIDDEN = /((?! )[\p{Cc}\p{Cf}\p{Cs}\p{Z}\u115f\u1160\u3164\uffa0])/u;
const SHORT: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/** Splits a text at hidden characters. With `isMultiline`, tabs and line ends are kept. */
export function toPieces(
  text: string,
  { isMultiline }: { readonly isMultiline?: boolean } = {},
): Piece[] {
  const pieces: Piece[] = [];
  const parts = text.split(HIDDEN);
  let plain = '';
  for (const [index, part] of parts.entries()) {
    const isCrLf = part === '\r' && parts[index + 1] === '' && parts[index + 2] === '\n';
    if (index % 2 === 0 || (isMultiline && (part === '\n' || part === '\t' || isCrLf))) {
      plain += part;
      continue;
    }
    if (plain !== '') pieces.push({ text: plain, isEscape: false });
    plain = '';
    pieces.push({ text: toEscape(part), isEscape: true });
  }
  if (plain !== '') pieces.push({ text: plain, isEscape: false });
  return pieces;
}

/** Returns a text with escapes for hidden characters, for titles and labels. */
export function visible(text: string): string {
  return toPieces(text)
    .map((piece) => piece.text)
    .join('');
}

/** U+DC80 to U+DCFF stand for bytes that are not UTF-8; see `decodeText`. */
function toEscape(character: string): string {
  const code = character.codePointAt(0)!;
  if (code >= 0xdc80 && code <= 0xdcff) return `\\x${(code - 0xdc00).toString(16)}`;
  const hex = code.toString(16).padStart(4, '0');
  return SHORT[character] ?? (code > 0xffff ? `\\u{${hex}}` : `\\u${hex}`);
}
