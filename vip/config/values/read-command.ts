import type { Diagnostics } from '../diagnostics.ts';
import type { Command, ScriptUser } from '../model.ts';
import { type Statement, statementText } from '../statement.ts';

/** Characters that a backslash and a letter stand for. */
const ESCAPES: ReadonlyMap<string, string> = new Map([
  ['n', '\n'],
  ['t', '\t'],
  ['r', '\r'],
]);

/**
 * Returns the program of a line such as `notify_master "/x.sh master" root`; null if there is no
 * line, or no program in it.
 */
export function readCommand(
  statement: Statement | null,
  options: {
    /** User if the line names none. */
    readonly user: ScriptUser | null;
    /** Whether a user and a group can follow the program. */
    readonly takesUser: boolean;
    readonly diagnostics: Diagnostics;
  },
): Command | null {
  if (statement === null) return null;
  const { word, rest, place } = statement;
  const { diagnostics } = options;
  const [program = '', ...others] = splitCommand(rest);
  if (program.trim() === '') {
    diagnostics.warn(place, {
      what: `${word} names no program`,
      instead: 'nothing is run',
      remedy: 'name one, or remove the line',
    });
    return null;
  }
  const hasUser = options.takesUser && others.length > 0 && others.every(isUserName);
  const text = hasUser || others.length === 0 ? program : withoutOuterQuotes(rest);
  if (text !== program) {
    diagnostics.warn(place, {
      what: `${statementText(statement)} has arguments outside of the quotes`,
      instead: 'they belong to the command',
      keepalived: options.takesUser
        ? 'takes them for a user, and runs nothing'
        : `runs ${program} without them`,
      remedy: `write ${word} "${text.replaceAll('"', "'")}"`,
    });
  }
  const [user, group = null] = hasUser ? others : [];
  return {
    argv: toArguments(text, { statement, diagnostics }),
    text,
    user: user === undefined ? options.user : { user, group: group?.replace(/^:/, '') ?? null },
    place,
  };
}

function toArguments(
  text: string,
  { statement, diagnostics }: { readonly statement: Statement; readonly diagnostics: Diagnostics },
): readonly string[] {
  // A connection test that only bash understands.
  if (text.includes('/dev/tcp/')) return ['/bin/bash', '-c', text];
  // keepalived's form for a file that must be readable.
  if (text.startsWith('<')) return ['/bin/sh', '-c', text];
  if (!needsShell(text)) return splitCommand(text);
  diagnostics.note(statement.place, {
    what: `${statement.word} uses signs of a shell`,
    instead: 'a shell runs it',
    keepalived: 'passes the signs to the program as arguments',
  });
  return ['/bin/sh', '-c', text];
}

/**
 * Whether a command has signs that only a shell understands. Single signs inside of a word, as in
 * an URL, are not among them.
 */
function needsShell(text: string): boolean {
  const withVariables = text.replace(/'[^']*'/g, "''");
  const plain = withVariables.replace(/"(?:\\.|[^"\\])*"/g, '""');
  return (
    /\$[A-Za-z_({?]|`/.test(withVariables) ||
    /(?:^|\s)(?:\||\d?[<>]|&>|&(?:\s|$)|~\/)|\|\||&&|;(?:\s|$)/.test(plain)
  );
}

/** Splits a command as keepalived does: with both kinds of quotes, and backslashes. */
export function splitCommand(text: string): readonly string[] {
  const words = text.match(/(?:"(?:\\.|[^"\\])*"?|'(?:\\.|[^'\\])*'?|\\.|[^\s"'\\])+/gs) ?? [];
  return words.map((word) =>
    word.replace(
      /"((?:\\.|[^"\\])*)"?|'((?:\\.|[^'\\])*)'?|\\./gs,
      (found, double?: string, single?: string) =>
        (double ?? single ?? found).replace(
          /\\(.)/gs,
          (_, letter) => ESCAPES.get(letter) ?? letter,
        ),
    ),
  );
}

/** Returns `"a b" c` as `a b c`. */
function withoutOuterQuotes(text: string): string {
  return text.replace(/^(["'])(.*?)\1/, '$2');
}

/** Arguments such as `master` are more common than users of this name. */
function isUserName(text: string): boolean {
  return (
    /^:?[a-z_][\w-]*\$?$/i.test(text) && !/^(?:master|backup|fault|stop|start|up|down)$/i.test(text)
  );
}
