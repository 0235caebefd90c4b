/**
 * The words of a line at the prompt. As in zkCli, quotes count only at the start of a word, so that
 * `set /a {"b":1}` needs none. A word that starts with a quote is read as sh reads it, and so
 * is a whole word in the form `$'…'`, in which commands print paths with control characters.
 */
import { fromByteEscapes } from '../../../lib/text/shell-word.ts';

export type PromptWord = {
  readonly text: string;
  /** Range of the word in the line, with its quotes. */
  readonly start: number;
  readonly end: number;
  /** Whether the line ends before the closing quote. */
  readonly isOpen: boolean;
};

const PIECE = /'([^']*)('?)|"((?:\\["\\]|[^"])*)("?)|\\(.)|([^ \t])/suy;

/** Splits a line, which can be incomplete. */
export function splitPromptLine(line: string): readonly PromptWord[] {
  const words: PromptWord[] = [];
  const piece = new RegExp(PIECE);
  const first = /\$'([^']*)'(?![^ \t])|[^ \t'"][^ \t]*|['"]/g;
  for (let found = first.exec(line); found !== null; found = first.exec(line)) {
    const start = found.index;
    const text = found[1] === undefined ? found[0] : fromByteEscapes(found[1]);
    let word = { text, start, end: first.lastIndex, isOpen: false };
    if (/^['"]/.test(found[0])) {
      word = { ...word, text: '' };
      piece.lastIndex = start;
      for (let next = piece.exec(line); next !== null; next = piece.exec(line)) {
        const [, single, singleEnd, double, doubleEnd, escaped, plain] = next;
        const text = single ?? double?.replace(/\\(["\\])/g, '$1') ?? escaped ?? plain;
        const isOpen = singleEnd === '' || doubleEnd === '';
        word = { text: word.text + text, start, end: piece.lastIndex, isOpen };
      }
      first.lastIndex = word.end;
    }
    words.push(word);
  }
  return words;
}

/** Returns whether a word needs quotes at the prompt. */
export function needsQuotes(text: string): boolean {
  return /^$|^\$?['"]|[ \t]/.test(text);
}
