/** Which command a line of the shell names. */
import type { CommandEntry, CommandTable } from '../../command/command.ts';
import { parseOptions, UnknownOptionError } from './zkcli/syntax.ts';
import { ZKCLI_COMMANDS, ZKCLI_USAGES } from './zkcli/zkcli.ts';
import { ZkCliError } from './zkcli/zkcli-error.ts';

/** Commands of the shell itself, with their help. */
export const OWN_COMMANDS: ReadonlyMap<string, string> = new Map([
  ['cd', 'cd [path | -]: change the working directory'],
  ['pwd', 'pwd: print the working directory'],
  ['help', 'help [command]: list the commands, or describe one'],
  ['exit', 'exit: close the session and leave, as quit and Ctrl-D do'],
]);

/** Returns the commands of `okapi` that run in a shell: those of the sections on data. */
export function dataCommands({ sections }: CommandTable): readonly CommandEntry[] {
  return sections
    .filter(({ isAboutData }) => isAboutData === true)
    .flatMap(({ commands }) => commands)
    .filter(({ name }) => name !== 'shell');
}

/** Returns the command that the first words name; the longest name wins. */
export function findCommand(
  words: readonly string[],
  entries: readonly CommandEntry[],
): CommandEntry | undefined {
  const named = (text: string): CommandEntry | undefined =>
    entries.find(({ name, aliases = [] }) => name === text || aliases.includes(text));
  return named(words.slice(0, 2).join(' ')) ?? named(words[0] ?? '');
}

/**
 * Returns whether a line at the prompt is zkCli's: if zkCli has the command and all its options.
 * zkCli's `history` takes no words.
 */
export function isZkCliLine([name = '', ...words]: readonly string[]): boolean {
  if (name === 'history') return words.length === 0;
  const command = ZKCLI_COMMANDS.get(name);
  if (command === undefined) return ZKCLI_USAGES.has(name);
  try {
    parseOptions(words, command);
    return true;
  } catch (error) {
    if (!(error instanceof ZkCliError)) throw error;
    return !(error instanceof UnknownOptionError);
  }
}
