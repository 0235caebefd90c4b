import type { Arguments } from './arguments.ts';
import type { CommandOption } from './command.ts';
import type { Environment } from './environment.ts';
import { CommandError, Exit } from './exit.ts';

/** Option of every command that calls `requireConsent`. */
export const YES_OPTION: CommandOption = {
  name: 'yes',
  value: null,
  describe: 'do not ask for confirmation',
};

/** Option of the commands that fail if they have done only a part of their job. */
export const PARTIAL_OPTION: CommandOption = {
  name: 'partial',
  value: null,
  describe: 'exit with 0 even if the result is incomplete',
};

/** Returns the exit code for an incomplete result, which the command has described. */
export function partialExit(args: Arguments, { out }: Pick<Environment, 'out'>): Exit {
  if (args.flag('partial')) return Exit.FINE;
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
  args: Arguments,
  ports: Pick<Environment, 'canAsk' | 'confirm'>,
): Promise<void> {
  if (args.flag('yes') || (await ports.confirm(question))) return;
  throw new CommandError(
    ports.canAsk()
      ? 'nothing was changed: the answer was not yes'
      : 'nothing was changed: there is no terminal to ask for confirmation; add --yes',
  );
}
