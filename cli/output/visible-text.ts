import { isUtf8 } from 'node:buffer';
import { asBuffer } from '../../lib/as-buffer.ts';
import { shellWord } from '../../lib/text/shell-word.ts';
import type { TextStyle } from './output.ts';

/** Control characters of C0 and C1 except tab and line feed, and marks that reorder text. */
const CONTROLS =
  '\\x00-\\x08\\x0b-\\x1f\\x7f-\\x9f\\u061c\\u200e\\u200f\\u2028-\\u202e\\u2066-\\u2069';
const IN_LINE = new RegExp(`[\\t\\n${CONTROLS}]`, 'g');
const IN_TEXT = new RegExp(`(?!\\r\\n)[${CONTROLS}]`, 'g');
/** Also leaves the sequences of {@link paint}. */
const IN_PAINTED_TEXT = new RegExp(
  `(?!\\r\\n|\\x1b\\[(?:[0127]|2[27]|3[1-69])m)[${CONTROLS}]`,
  'g',
);
const SHORT_ESCAPES: Readonly<Record<string, string>> = { '\t': '\\t', '\n': '\\n', '\r': '\\r' };

const PAINTS = { bold: 1, dim: 2, inverse: 7, red: 31, green: 32, yellow: 33, cyan: 36 } as const;

/** Returns text in a colour or weight, if the output has colours. Escape the text first. */
export function paint(text: string, how: keyof typeof PAINTS, { hasColor }: TextStyle): string {
  return hasColor && text !== '' ? `\u001b[${PAINTS[how]}m${text}\u001b[0m` : text;
}

/** Returns text for one line or cell, with all control characters escaped as in JSON. */
export function visibleLine(text: string): string {
  return text.replace(IN_LINE, escapeOf);
}

/** Like {@link visibleLine}, but keeps tabs and line ends. */
export function visibleText(text: string): string {
  return text.replace(IN_TEXT, escapeOf);
}

/** Like {@link visibleText}, but keeps colours. */
export function visiblePaintedText(text: string): string {
  return text.replace(IN_PAINTED_TEXT, escapeOf);
}

/** Like {@link visibleText}, for data. Data that is not UTF-8 has `\xff` for bytes beyond ASCII. */
export function visibleData(data: Uint8Array): string {
  if (isUtf8(data)) return visibleText(asBuffer(data).toString());
  return asBuffer(data)
    .toString('latin1')
    .replace(/[^\t\n -~]/g, (it) => `\\x${it.charCodeAt(0).toString(16).padStart(2, '0')}`);
}

/**
 * Returns a name or path for output. On a terminal it is quoted where a shell needs that, so that
 * it can be pasted into a command. In a pipe it is unchanged, unless it would break the line.
 */
export function shownPath(path: string, { isTerminal }: TextStyle): string {
  if (isTerminal !== true) return path.includes('\n') ? JSON.stringify(path) : path;
  // Spaces and invisible characters beyond ASCII would be lost or overlooked without quotes.
  if (!/[^\w@%+=:,./\u00a1-\uffff-]|[\s\u00ad\u061c\u200b-\u206f]|^=/.test(path)) return path;
  return shellWord(path);
}

function escapeOf(character: string): string {
  return SHORT_ESCAPES[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
