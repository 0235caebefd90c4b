/** Control characters, line separators, and marks that reorder text. */
const CONTROL = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/u;
/** An interactive bash expands `!` after `\'`, so neither is written as it is. */
const ESCAPED = new RegExp(`${CONTROL.source}|['!\\\\]`, 'gu');
const SHORT_ESCAPES: Readonly<Record<string, string>> = {
  '\t': '\\t',
  '\n': '\\n',
  '\r': '\\r',
  '\\': '\\\\',
};

/**
 * Returns `text` as one word of a shell command. Controls are written in the form `$'\xc2\x9b'`:
 * the output would replace them by escapes, which name another path inside of plain quotes.
 */
export function shellWord(text: string): string {
  return CONTROL.test(text) ? `$'${text.replace(ESCAPED, byteEscapesOf)}'` : scriptWord(text);
}

/** Returns `text` as one word of a script for any sh, such as dash, which lacks `$'…'`. */
export function scriptWord(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

/** Returns a word of a shell command, with quotes only if it needs them. */
export function pastedWord(word: string): string {
  return /^[\w/.,:@=+-]+$/.test(word) ? word : shellWord(word);
}

/** Reads what `shellWord` writes between `$'` and `'`. */
export function fromByteEscapes(escaped: string): string {
  return escaped.replace(/(?:\\x[0-9a-f]{2})+|\\[tnr\\]/g, (run) => {
    const short = Object.keys(SHORT_ESCAPES).find((it) => SHORT_ESCAPES[it] === run);
    const bytes = Uint8Array.from(run.split('\\x').slice(1), (hex) => Number.parseInt(hex, 16));
    return short ?? new TextDecoder().decode(bytes);
  });
}

/** The bash of macOS has no `\u`, and later versions need a UTF-8 locale for it. */
function byteEscapesOf(character: string): string {
  const toEscape = (byte: number): string => `\\x${byte.toString(16).padStart(2, '0')}`;
  return (
    SHORT_ESCAPES[character] ?? Array.from(new TextEncoder().encode(character), toEscape).join('')
  );
}
