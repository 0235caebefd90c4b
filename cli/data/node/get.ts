import type { Arguments } from '../../command/arguments.ts';
import type { Command } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import { Exit } from '../../command/exit.ts';
import { PATH_OPERAND } from '../../command/znode-operands.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { dataJson } from '../../output/value-text.ts';
import { openTree, TREE_OPTIONS } from './open-tree.ts';
import { readNode } from './read-tree.ts';
import { statJson } from './stat-text.ts';

export const get: Command = {
  text: {
    name: 'get',
    description:
      'Prints the data of a znode, byte for byte; on a terminal, control characters are ' +
      'escaped. With --json it also prints the Stat, and encodes binary data as base64.',
    operands: [PATH_OPERAND],
    options: TREE_OPTIONS,
    examples: [
      ['get /hello', 'print the data'],
      ['get /app/config > config.xml', 'save it to a file'],
      ['get /hello --json', 'with version, times and owner'],
    ],
  },
  run,
};

async function run(args: Arguments, context: Context): Promise<Exit> {
  const path = resolvePath(args.operand(0), context);
  const { data, stat } = await readNode(await openTree(args, context), path, 'data');
  if (args.flag('json')) {
    context.out.json({ path, ...dataJson(data), ...statJson(stat, context.time) });
  } else if (data !== null) context.out.bytes(data);
  return Exit.FINE;
}
