import { toBytesText, toCountText } from '../../../lib/text/quantities.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import { fittedTable } from '../../output/fitted-table.ts';
import { paint, shownPath } from '../../output/visible-text.ts';
import { openTree, TREE_OPTIONS } from './open-tree.ts';
import { walkEntries } from './read-tree.ts';
import { SUBTREE_OPERAND, subtreePath } from './subtree-arguments.ts';
import { TreeVisit } from './visit-tree.ts';

const TEXT = {
  name: 'du',
  description:
    'Prints the data size and znode count of each child’s subtree, followed by the total. A ' +
    'terminal shows the 20 largest; a pipe gets all of them as tab-separated bytes, znodes and ' +
    'path.',
  operands: { path: SUBTREE_OPERAND },
  options: {
    depth: {
      short: 'd',
      value: 'levels',
      isCount: true,
      describe: 'print subtrees down to this depth; default 1, or 0 for the total only',
    },
    top: {
      short: 'n',
      value: 'count',
      isCount: true,
      describe: 'print only this many of the largest',
    },
    sort: { value: 'key', choices: ['bytes', 'znodes'], describe: 'sort in descending order by' },
    ...TREE_OPTIONS,
  },
  examples: [
    ['du', 'find the largest subtrees'],
    ['du /app -d 3 --sort znodes', 'find the subtrees with the most znodes'],
  ],
} as const satisfies Declaration;

const TERMINAL_ROWS = 20;

type Usage = { readonly path: string; bytes: number; znodes: number };

export const du = defineCommand(TEXT, async (args, context) => {
  const { out, style } = context;
  const path = subtreePath(args.path, context);
  const maxDepth = args.depth ?? 1;
  const isTable = style.isTerminal === true && !args.json;
  const limit = args.top ?? (isTable ? TERMINAL_ROWS : Number.POSITIVE_INFINITY);
  const isSorted = Number.isFinite(limit) || args.sort !== null;
  const key = args.sort === 'znodes' ? 'znodes' : 'bytes';
  const print = (it: Usage): void => {
    if (args.json) out.json(it);
    else out.line(`${it.bytes}\t${it.znodes}\t${shownPath(it.path, style)}`);
  };
  const largest: Usage[] = [];
  const trim = (): Usage[] =>
    largest.sort((a, b) => b[key] - a[key] || b.znodes - a.znodes).splice(limit);
  let rowCount = 0;
  /** The subtrees that contain the current znode, by depth. */
  const open: Usage[] = [];
  const closeFrom = (depth: number): void => {
    while (open.length > Math.max(depth, 1)) {
      const usage = open.pop()!;
      rowCount += 1;
      if (!isSorted) print(usage);
      else if (largest.push(usage) > 2 * limit + 1000) trim();
    }
  };
  const tree = await openTree(args, context);
  const visit = new TreeVisit(context);
  await visit.each(walkEntries(tree, { path, parts: 'stat' }), (entry) => {
    closeFrom(entry.depth);
    if (entry.depth <= maxDepth) open.push({ path: entry.path, bytes: 0, znodes: 0 });
    for (const usage of open) {
      usage.bytes += entry.kind === 'node' ? entry.stat.dataLength : 0;
      usage.znodes += 1;
    }
  });
  closeFrom(1);
  trim();
  if (isTable) printTable(largest, rowCount - largest.length, open[0]!, context);
  else for (const usage of [...largest, ...open]) print(usage);
  return visit.end();
});

function printTable(
  largest: readonly Usage[],
  omitted: number,
  total: Usage,
  { out, style }: Context,
): void {
  const rowOf = ({ bytes, znodes, path }: Usage, note = ''): string[] => [
    toBytesText(bytes),
    toCountText(znodes),
    shownPath(path, style) + note,
  ];
  const rows = [
    ['SIZE', 'ZNODES', 'PATH'].map((it) => paint(it, 'bold', style)),
    ...largest.map((it) => rowOf(it)),
    ...(omitted > 0 ? [['', '', `… ${toCountText(omitted)} more; --top shows them`]] : []),
    rowOf(total, ' (total)'),
  ];
  for (const line of fittedTable(rows, { style, right: [0, 1] })) out.line(line);
}
