import type { Options, Values } from './command.ts';
import type { Environment } from './environment.ts';
import { CommandError, Exit } from './exit.ts';

/** Option of every command that calls `requireConsent`. */
export const YES_OPTION = {
  yes: { describe: 'do not ask for confirmation' },
} as const satisfies Options;

/** Option of the commands that fail if they have done only a part of their job. */
export const PARTIAL_OPTION = {
  partial: { describe: 'exit with 0 even if the result is incomplete' },
} as const satisfies Options;

/** Returns the exit code for an incomplete result, which the command has described. */
export function partialExit(
  args: Values<typeof PARTIAL_OPTION>,
  { out }: Pick<Environment, 'out'>,
): Exit {
  if (args.partial) return Exit.FINE;
  out.error('the result is incomplete; --partial accepts that');
  return Exit.FOUND_PROBLEM;
}

/**
 * Resolves if the command line has `--yes`, or if the user answers `question` with yes.
 *
 * @throws CommandError after another answer, and without a terminal
 */
export async function requireConsent(
  question: string,
  args: Values<typeof YES_OPTION>,
  ports: Pick<Environment, 'canAsk' | 'confirm'>,
): Promise<void> {
  if (args.yes || (await ports.confirm(question))) return;
  throw new CommandError(
    ports.canAsk()
      ? 'nothing was changed: the answer was not yes'
      : 'nothing was changed: there is no terminal to ask for confirmation; add --yes',
  );
}
