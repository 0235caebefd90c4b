import { type Declaration, defineCommand } from '../../command/command.ts';
import { shownPath } from '../../output/visible-text.ts';
import { FIND_OPTIONS, findFilter } from './find-filter.ts';
import { openTree, TREE_OPTIONS } from './open-tree.ts';
import { walkEntries } from './read-tree.ts';
import { entryJson } from './stat-text.ts';
import { SUBTREE_OPERAND, subtreePath } from './subtree-arguments.ts';
import { TreeVisit } from './visit-tree.ts';

const TEXT = {
  name: 'find',
  description:
    'Prints the paths of the znodes in a subtree that match all conditions. Options also ' +
    'accept a single dash, as in -name. To search data, use okapi grep.',
  operands: { path: SUBTREE_OPERAND },
  options: {
    ...FIND_OPTIONS,
    maxdepth: { value: 'levels', isCount: true, describe: 'descend at most this many levels' },
    ...TREE_OPTIONS,
  },
  examples: [
    ["find /app --name 'lock-*'", 'by name'],
    ['find --size +100k', 'large values'],
    ['find /app --since 1h', 'data that was written in the last hour'],
    ['find --type ephemeral', 'all ephemeral znodes'],
  ],
} as const satisfies Declaration;

export const find = defineCommand(TEXT, async (args, context) => {
  const { out, style, time } = context;
  const path = subtreePath(args.path, context);
  const isWanted = findFilter(args, time);
  const maxDepth = args.maxdepth ?? undefined;
  const isJson = args.json;
  const tree = await openTree(args, context);
  const visit = new TreeVisit(context);
  await visit.each(walkEntries(tree, { path, parts: 'stat', depth: maxDepth }), (entry) => {
    if (!isWanted(entry)) return;
    if (isJson) out.json(entryJson(entry, time));
    else out.line(shownPath(entry.path, style));
  });
  return visit.end();
});
