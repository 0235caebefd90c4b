import type { Arguments } from '../../command/arguments.ts';
import type { Command } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import { connect } from '../../command/context.ts';
import { Exit, InvocationError } from '../../command/exit.ts';
import { PATH_OPERAND, VERSION_OPTION } from '../../command/znode-operands.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { deleteAll, listSubtree } from './delete-tree.ts';

export const deleteNode: Command = {
  text: {
    name: 'delete',
    description:
      'Deletes a znode that has no children. With --recursive it deletes the descendants first, so ' +
      'that other clients can see a part of a large subtree. Unlike rm, it never asks, and prints ' +
      'nothing.',
    operands: [PATH_OPERAND],
    options: [
      {
        name: 'recursive',
        short: 'rR',
        value: null,
        conflicts: 'version',
        describe: 'delete its descendants, too',
      },
      VERSION_OPTION,
      ...CLIENT_OPTIONS,
    ],
    examples: [
      ['delete /hello', 'a single znode'],
      ['delete /app --recursive', 'a whole subtree'],
    ],
  },
  run,
};

async function run(args: Arguments, context: Context): Promise<Exit> {
  const path = resolvePath(args.operand(0), context);
  const version = args.count('version');
  if (path === '/' || path === '/zookeeper') throw new InvocationError(`${path} cannot be deleted`);
  const client = await connect(args, context);
  if (args.flag('recursive')) {
    await deleteAll(client, (await listSubtree(client, path, context, 'fail')).paths, context);
  } else await client.delete(path, version ?? -1);
  if (args.flag('json')) context.out.json({ path });
  return Exit.FINE;
}
