import type { CommandOption, Operand } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import { resolvePath } from '../../command/znode-path.ts';

/** Operand of the commands that read a subtree. */
export const SUBTREE_OPERAND: Operand = {
  name: 'path',
  describe: 'znode path; default /',
  required: false,
  isZnode: true,
};

/** For commands whose namesakes in a shell need `-r`. */
export const ALWAYS_RECURSIVE: CommandOption = {
  name: 'recursive',
  short: 'rR',
  value: null,
  describe: 'include descendants (default)',
};

/** Returns the path of {@link SUBTREE_OPERAND}. @throws InvocationError */
export function subtreePath(word: string | null, context: Context): string {
  return resolvePath(word ?? context.workingDirectory ?? '/', context);
}
