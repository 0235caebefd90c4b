/**
 * Replaces characters that word processors, web pages and input methods put in the place of ASCII:
 * typographic quotes, dashes before a number, blanks of other widths, full-width letters and signs.
 * The length stays the same.
 */
export function plainCharacters(line: string): string {
  // Most lines have none.
  if (!/[^\t -~]/.test(line)) return line;
  return line
    .replace(/[\u00a0\u1680\u2000-\u200d\u202f\u205f\u3000\ufeff\0]/g, ' ')
    .replace(/[\u201c-\u201f]/g, '"')
    .replace(/[\u2018-\u201b]/g, "'")
    .replace(/[\u2010-\u2015\u2212](?=\d)/g, '-')
    .replace(/[\uff01-\uff5e]/g, (wide) => String.fromCharCode(wide.charCodeAt(0) - 0xfee0));
}

/**
 * Returns a line without its comment, which begins with `#` or `!` outside of double quotes, and
 * the offset of that character. `\#` and `\!` stand for the characters themselves.
 */
export function withoutComment(line: string): { readonly text: string; readonly end: number } {
  let text = '';
  let isQuoted = false;
  for (let at = 0; at < line.length; at++) {
    const character = line[at]!;
    const next = line[at + 1];
    if (character === '\\' && next !== undefined) {
      text += !isQuoted && (next === '#' || next === '!') ? next : character + next;
      at++;
      continue;
    }
    if (character === '"') isQuoted = !isQuoted;
    else if (!isQuoted && (character === '#' || character === '!')) {
      return { text: text.trim(), end: at };
    }
    text += character;
  }
  return { text: text.trim(), end: line.length };
}
