import { isEphemeralNode } from '../../../client/node-stat.ts';
import { toBytesText, toCountText } from '../../../lib/text/quantities.ts';
import { nameOf } from '../../../protocol/path.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import { Exit } from '../../command/exit.ts';
import { fittedTable, textWidth } from '../../output/fitted-table.ts';
import { pathText } from '../../output/value-text.ts';
import { paint, shownPath } from '../../output/visible-text.ts';
import { openTree, TREE_OPTIONS } from './open-tree.ts';
import { childNames, type WalkEntry, walkEntries } from './read-tree.ts';
import { entryJson, statColumns } from './stat-text.ts';
import { SUBTREE_OPERAND, subtreePath } from './subtree-arguments.ts';
import { TreeVisit } from './visit-tree.ts';

const TEXT = {
  name: 'ls',
  description: 'Prints the children of a znode in alphabetical order, one per line.',
  operands: { path: SUBTREE_OPERAND },
  options: {
    recursive: { short: 'Rr', describe: 'print the paths of all descendants' },
    long: { short: 'l', describe: 'also print size, version, child count and time' },
    ...TREE_OPTIONS,
  },
  examples: [
    ['ls', 'the top level'],
    ['ls -l /app', 'with sizes and versions'],
    ['ls -R / -s zk1:2181', 'everything on another server'],
  ],
} as const satisfies Declaration;

/** Rows that are aligned with each other; a longer listing is printed in parts. */
const TABLE_ROWS = 5000;
const HEADINGS = ['NAME', 'SIZE', 'VERSION', 'CHILDREN', 'MODIFIED', 'KIND'];

export const ls = defineCommand(TEXT, async (args, context) => {
  const { out, style, time } = context;
  const path = subtreePath(args.path, context);
  const { recursive: isRecursive, long: isLong, json: isJson } = args;
  const tree = await openTree(args, context);
  if (!isRecursive && !isLong && !isJson) {
    for (const name of await childNames(tree, path)) out.line(shownPath(name, style));
    return Exit.FINE;
  }
  const rows: string[][] = [];
  const visit = new TreeVisit(context);
  await visit.each(
    walkEntries(tree, { path, parts: 'stat', depth: isRecursive ? Infinity : 1 }),
    (entry) => {
      if (entry.depth === 0) return;
      const name = isRecursive ? entry.path : nameOf(entry.path);
      if (isJson) out.json(entryJson(entry, time));
      else if (!isLong) out.line(shownPath(name, style));
      else if (rows.push(rowOf(name, entry, context)) === TABLE_ROWS)
        print(rows.splice(0), context);
    },
  );
  print(rows, context);
  return visit.end();
});

function rowOf(name: string, entry: WalkEntry, { style, time }: Context): string[] {
  const shown = style.isTerminal === true ? shownPath(name, style) : pathText(name);
  if (entry.kind === 'denied') return [shown, '?'];
  const { stat } = entry;
  if (style.isTerminal !== true) return [shown, ...statColumns(stat, time)];
  return [
    shown,
    toBytesText(stat.dataLength),
    String(stat.version),
    toCountText(stat.numChildren),
    time.formatLocal(stat.mtimeMs),
    isEphemeralNode(stat) ? 'ephemeral' : '',
  ];
}

function print(rows: readonly string[][], { out, style }: Context): void {
  if (rows.length === 0) return;
  if (style.isTerminal !== true) {
    for (const line of fittedTable(rows, { style, right: [1] })) out.line(line);
    return;
  }
  const headings = rows.some((row) => row[5]) ? HEADINGS : HEADINGS.slice(0, -1);
  // Names are never shortened, so that they can be pasted. A very long one has a line of its own.
  const table = [headings.map((it) => paint(it, 'bold', style)), ...rows].map((row) =>
    textWidth(row[0]!) > style.width - 10
      ? { alone: row[0]!, row: row.with(0, '') }
      : { alone: '', row },
  );
  const layout = { right: [1, 2, 3], optional: [2, 3, 5, 4] };
  const lines = fittedTable(
    table.map(({ row }) => row),
    { ...layout, style },
  );
  for (const [at, line] of lines.entries()) {
    const { alone } = table[at]!;
    out.line(alone === '' ? line : `${alone}\n${line}`);
  }
}
