import { isEphemeralNode } from '../../../client/node-stat.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { nameOf } from '../../../protocol/path.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { shortened, textWidth } from '../../output/fitted-table.ts';
import type { TextStyle } from '../../output/output.ts';
import { dataJson, dataText } from '../../output/value-text.ts';
import { paint, shownPath, visibleLine } from '../../output/visible-text.ts';
import { openTree, TREE_OPTIONS } from './open-tree.ts';
import { type WalkEntry, walkEntries } from './read-tree.ts';
import { entryJson } from './stat-text.ts';
import { SUBTREE_OPERAND, subtreePath } from './subtree-arguments.ts';
import { TreeVisit } from './visit-tree.ts';

const TEXT = {
  name: 'tree',
  description: 'Prints a znode and its descendants as a tree.',
  operands: { path: SUBTREE_OPERAND },
  options: {
    depth: {
      short: 'Ld',
      value: 'levels',
      isCount: true,
      describe: 'descend at most this many levels',
    },
    data: { describe: 'print the data beside each name' },
    ...TREE_OPTIONS,
  },
  examples: [
    ['tree -L 2', 'the first two levels'],
    ['tree /app --data', 'a subtree with its values'],
  ],
} as const satisfies Declaration;

export const tree = defineCommand(TEXT, async (args, context) => {
  const { out, style, time } = context;
  const path = subtreePath(args.path, context);
  const maxDepth = args.depth ?? undefined;
  const withData = args.data;
  const source = await openTree(args, context);
  /** For each depth, the indentation of the children, and how many of them are still to come. */
  const levels: { readonly indent: string; remaining: number }[] = [];
  let count = 0;
  const visit = new TreeVisit(context);
  await visit.each(
    walkEntries(source, { path, parts: withData ? 'data' : 'stat', depth: maxDepth }),
    (entry) => {
      const { depth } = entry;
      count += 1;
      if (args.json) {
        const data = withData && entry.kind === 'node' ? dataJson(entry.data) : {};
        out.json({ ...entryJson(entry, time), depth, ...data });
        return;
      }
      const parent = levels[depth - 1];
      const isLast = parent === undefined || --parent.remaining <= 0;
      levels[depth] = {
        indent: parent === undefined ? '' : parent.indent + (isLast ? '    ' : '│   '),
        remaining: entry.kind === 'node' ? entry.stat.numChildren : 0,
      };
      const line =
        parent === undefined
          ? shownPath(path, style)
          : `${parent.indent}${isLast ? '└──' : '├──'} ${shownPath(nameOf(entry.path), style)}`;
      out.line(withNotes(line, notesOf(entry, { withData, maxDepth }), style));
    },
  );
  if (style.isTerminal === true && !args.json) out.line(`\n${toPlural(count, 'znode')}`);
  return visit.end();
});

function notesOf(
  entry: WalkEntry,
  { withData, maxDepth }: { withData: boolean; maxDepth: number | undefined },
): string[] {
  if (entry.kind === 'denied') return ['(not permitted)'];
  const { stat, data, depth } = entry;
  const notes = isEphemeralNode(stat) ? ['(ephemeral)'] : [];
  if (depth === maxDepth && stat.numChildren > 0) {
    notes.push(`(${toPlural(stat.numChildren, 'child', 'children')})`);
  }
  if (withData && stat.dataLength > 0) notes.push(visibleLine(dataText(data)));
  return notes;
}

function withNotes(line: string, notes: readonly string[], style: TextStyle): string {
  if (notes.length === 0) return line;
  const text = notes.join('  ');
  if (style.isTerminal !== true) return `${line}  ${text}`;
  const room = Math.max(style.width - textWidth(line) - 2, 16);
  return `${line}  ${paint(shortened(text, room), 'dim', style)}`;
}
