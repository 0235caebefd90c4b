import type { TreeReader } from '../../../subtree/tree/tree-port.ts';
import type { CommonArguments, Options, Values } from '../../command/command.ts';
import type { Context, TargetOptions } from '../../command/context.ts';
import { MOMENT_FORM } from '../../command/moment.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { ClientTree } from '../../connect/client-tree.ts';
import { FROM_OPTIONS, momentOption, TOKEN_OPTION } from '../history-source/history-options.ts';

/** Options of every command that calls {@link openTree}. */
export const TREE_OPTIONS = {
  at: { value: 'time', describe: `read the state at a point in time, ${MOMENT_FORM}` },
  ...FROM_OPTIONS,
  ...TOKEN_OPTION,
  ...CLIENT_OPTIONS,
} as const satisfies Options;

/** Opens the tree that the options name. Check the operands first. */
export async function openTree(
  args: CommonArguments & Values<typeof TREE_OPTIONS>,
  context: Context,
  options: TargetOptions = {},
): Promise<TreeReader> {
  const moment = momentOption(args, 'at', context.time);
  if (moment === null && args.from === null) {
    const target = await context.openTarget(args, options);
    const state = { target, openScratch: context.openScratch };
    return ClientTree.of(await target.connect(), undefined, state);
  }
  const { openHistory } = await import('../history-source/open-history.ts');
  const { HistoricalTree } = await import('../history-source/historical-tree.ts');
  const history = await openHistory(args, context, options);
  // The present of a server needs no clock. Files can end before it.
  const isNewest = args.at === 'now' && !history.isFiles;
  return new HistoricalTree(history, isNewest ? null : moment, context);
}
