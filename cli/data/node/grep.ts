import { isUtf8 } from 'node:buffer';
import { asBuffer } from '../../../lib/as-buffer.ts';
import { isGzip, MAX_OPENED_BYTES, openGzip } from '../../../lib/gzip-value.ts';
import { type Arguments, type Declaration, defineCommand } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import { Exit } from '../../command/exit.ts';
import { shortened, textWidth } from '../../output/fitted-table.ts';
import type { TextStyle } from '../../output/output.ts';
import { paint, shownPath, visibleLine } from '../../output/visible-text.ts';
import { openTree, TREE_OPTIONS } from './open-tree.ts';
import { literalPattern, regularExpression } from './patterns.ts';
import { walkEntries } from './read-tree.ts';
import { ALWAYS_RECURSIVE, SUBTREE_OPERAND, subtreePath } from './subtree-arguments.ts';
import { TreeVisit } from './visit-tree.ts';

const TEXT = {
  name: 'grep',
  description:
    'Searches the data in subtrees, and prints each matching line after its znode path. On a ' +
    'terminal, long lines are trimmed to the matching part. Gzip values are decompressed, up to ' +
    `${MAX_OPENED_BYTES >> 20} MiB each.\n\n` +
    'The exit code is 0 if a line matches, and 1 if none does. It is also 1, with a message on ' +
    'standard error, if the search fails or is incomplete.',
  operands: {
    pattern: { describe: 'a regular expression, as for grep -E' },
    path: { ...SUBTREE_OPERAND, isRepeated: true },
  },
  options: {
    'ignore-case': { short: 'i', describe: 'match case-insensitively' },
    'fixed-strings': {
      short: 'F',
      conflicts: 'extended-regexp',
      describe: 'the pattern is plain text',
    },
    'extended-regexp': { short: 'E', describe: 'the pattern is a regular expression (default)' },
    'word-regexp': { short: 'w', describe: 'match whole words only' },
    'files-with-matches': { short: 'l', describe: 'print only the paths' },
    'line-number': { short: 'n', describe: 'print line numbers' },
    quiet: { short: 'q', describe: 'print nothing; stop at the first match' },
    ...ALWAYS_RECURSIVE,
    ...TREE_OPTIONS,
  },
  examples: [
    ['grep -wF 10.0.0.5', 'which znodes mention this address'],
    ["grep -il 'password|secret' /app", 'only their paths'],
  ],
} as const satisfies Declaration;

type Match = { readonly number: number; readonly text: string };

export const grep = defineCommand(TEXT, async (args, context) => {
  const source = args['fixed-strings'] ? literalPattern(args.pattern) : args.pattern;
  const flags = args['ignore-case'] ? 'i' : '';
  const plain = regularExpression(source, flags);
  const pattern = args['word-regexp']
    ? new RegExp(`(?<!\\w)(?:${plain.source})(?!\\w)`, flags)
    : plain;
  const words = args.path.length > 0 ? args.path : [null];
  const paths = words.map((it) => subtreePath(it, context));
  const tree = await openTree(args, context);
  const visit = new TreeVisit(context);
  let hasMatch = false;
  let isPartial = false;
  for (const path of paths) {
    await visit.each(walkEntries(tree, { path, parts: 'data' }), (entry) => {
      if (entry.kind === 'denied' || entry.data === null) return true;
      const data = isGzip(entry.data) ? openGzip(entry.data) : entry.data;
      if (data === null) {
        isPartial = true;
        context.out.error(
          `cannot search ${shownPath(entry.path, context.style)}: its gzip is damaged, or has over ${MAX_OPENED_BYTES >> 20} MiB; pipe okapi get into zgrep`,
        );
        return true;
      }
      const matches = matchesIn(data, pattern);
      if (matches.length === 0) return true;
      hasMatch = true;
      const isBinary = !isUtf8(data) || data.includes(0);
      if (!args.quiet) print({ path: entry.path, matches, isBinary, pattern }, args, context);
      return !args.quiet;
    });
    if (hasMatch && args.quiet) return Exit.FINE;
  }
  return visit.end() === Exit.FINE && hasMatch && !isPartial ? Exit.FINE : Exit.FOUND_PROBLEM;
});

function matchesIn(data: Uint8Array, pattern: RegExp): Match[] {
  const lines = asBuffer(data).toString().split(/\r?\n/);
  if (lines.at(-1) === '') lines.pop();
  const matches: Match[] = [];
  for (const [at, text] of lines.entries()) {
    if (pattern.test(text)) matches.push({ number: at + 1, text });
  }
  return matches;
}

type Found = {
  readonly path: string;
  readonly matches: readonly Match[];
  readonly isBinary: boolean;
  readonly pattern: RegExp;
};

function print(
  { path, matches, isBinary, pattern }: Found,
  args: Arguments<typeof TEXT>,
  { out, style }: Context,
): void {
  const shown = paint(shownPath(path, style), 'cyan', style);
  if (args['files-with-matches']) out.line(args.json ? JSON.stringify({ path }) : shown);
  else if (isBinary) {
    out.line(args.json ? JSON.stringify({ path, binary: true }) : `${shown}: binary data matches`);
  } else {
    for (const { number, text } of matches) {
      const prefix = args['line-number'] ? `${shown}:${number}:` : `${shown}:`;
      if (args.json) out.json({ path, line: number, text });
      else if (style.isTerminal !== true) out.line(prefix + text);
      else out.line(prefix + excerpt(text, pattern, style.width - textWidth(prefix), style));
    }
  }
}

/** Returns the part of a line around its first match that fits `room` columns. */
function excerpt(text: string, pattern: RegExp, room: number, style: TextStyle): string {
  const width = Math.max(room, 24);
  const { index, 0: matched } = pattern.exec(text)!;
  let before = visibleLine(text.slice(0, index));
  if (textWidth(visibleLine(text)) > width && textWidth(before) > width / 3) {
    before = `…${[...before.slice(-width)].slice(-Math.floor(width / 4)).join('')}`;
  }
  const match = shortened(visibleLine(matched), width - textWidth(before));
  const rest = width - textWidth(before + match);
  const after = rest > 0 ? shortened(visibleLine(text.slice(index + matched.length)), rest) : '';
  return before + paint(match, 'red', style) + after;
}
