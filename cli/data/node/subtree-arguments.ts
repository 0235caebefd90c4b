import type { Operand, Options } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import { resolvePath } from '../../command/znode-path.ts';

/** Operand of the commands that read a subtree. */
export const SUBTREE_OPERAND = {
  describe: 'znode path; default /',
  required: false,
  isZnode: true,
} as const satisfies Operand;

/** For commands whose namesakes in a shell need `-r`. */
export const ALWAYS_RECURSIVE = {
  recursive: { short: 'rR', describe: 'include descendants (default)' },
} as const satisfies Options;

/** Returns the path of {@link SUBTREE_OPERAND}. @throws InvocationError */
export function subtreePath(word: string | null, context: Context): string {
  return resolvePath(word ?? context.workingDirectory ?? '/', context);
}
