import { shellWord } from '../../lib/text/shell-word.ts';
import { toPieces } from './visible.ts';

/** Returns `okapi` with arguments, quoted for bash and zsh. False and undefined are left out. */
export function toCommand(args: readonly (string | false | undefined)[]): string {
  return ['okapi', ...args.filter((it) => typeof it === 'string').map(quote)].join(' ');
}

/** Quotes a word. Hidden characters become escapes of their bytes, and never reach a terminal. */
export function quote(word: string): string {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word)) return word;
  if (!hasHidden(word)) return shellWord(word);
  return `$'${Array.from(word, escapeCharacter).join('')}'`;
}

function hasHidden(text: string): boolean {
  return toPieces(text).some((piece) => piece.isEscape);
}

function escapeCharacter(character: string): string {
  if (character === '\n') return '\\n';
  if (character === '\\') return '\\\\';
  // An interactive bash expands `!` after `\'`, so neither is written as it is.
  if (!hasHidden(character) && !"'!".includes(character)) return character;
  const code = character.codePointAt(0)!;
  const isByte = code >= 0xdc80 && code <= 0xdcff;
  const bytes = isByte ? [code - 0xdc00] : [...new TextEncoder().encode(character)];
  return bytes.map((byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('');
}
