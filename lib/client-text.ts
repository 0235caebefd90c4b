/** Control characters, and the separators at which some programs split lines. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: these are escaped
const UNPRINTABLE = /[\u0000-\u001f\u007f-\u009f\u2028\u2029]/g;

/**
 * Returns a text with escapes like `\u000a` for all that could end a line or control a terminal.
 */
export function escapeUnprintable(text: string): string {
  return text.replace(
    UNPRINTABLE,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** Returns a text, or its first `maxLength` characters and an ellipsis if it is longer. */
export function shortened(text: string, maxLength: number): string {
  return text.length <= maxLength ? text : `${text.slice(0, maxLength)}…`;
}
