import { type Declaration, defineCommand } from '../../command/command.ts';
import { Exit } from '../../command/exit.ts';
import { PATH_OPERAND } from '../../command/znode-operands.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { dataJson } from '../../output/value-text.ts';
import { openTree, TREE_OPTIONS } from './open-tree.ts';
import { readNode } from './read-tree.ts';
import { statJson } from './stat-text.ts';

const TEXT = {
  name: 'get',
  description:
    'Prints the data of a znode unchanged, except on a terminal. With --json it also prints the ' +
    'Stat, and encodes binary data as base64.',
  operands: { path: PATH_OPERAND },
  options: TREE_OPTIONS,
  examples: [
    ['get /hello', 'print the data'],
    ['get /app/config > config.xml', 'save it to a file'],
    ['get /hello --json', 'with version, times and owner'],
  ],
} as const satisfies Declaration;

export const get = defineCommand(TEXT, async (args, context) => {
  const path = resolvePath(args.path, context);
  const { data, stat } = await readNode(await openTree(args, context), path, 'data');
  if (args.json) {
    context.out.json({ path, ...dataJson(data), ...statJson(stat, context.time) });
  } else if (data !== null) context.out.bytes(data);
  return Exit.FINE;
});
