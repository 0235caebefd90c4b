/** Control characters, separators at which some programs split lines, and bidi controls. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: these are escaped
const UNPRINTABLE = /[\u0000-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

/**
 * Returns a text with escapes like `\u000a` for all that could end a line, control a terminal, or
 * reorder what is shown. They are JSON's escapes, so JSON without line breaks keeps its value.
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
