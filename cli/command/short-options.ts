import type { CommandOption, CommandText } from './command.ts';

/**
 * Replaces short options and groups of them, as in `-lR` or `-szk1:2181`, by their long forms. A
 * name with one dash, as in `-server`, is no group.
 */
export function expandShortOptions(line: readonly string[], { options }: CommandText): string[] {
  const end = line.includes('--') ? line.indexOf('--') : line.length;
  const expanded = line.slice(0, end).flatMap((arg) => {
    const [, word] = /^-([a-zA-Z0-9][^=]*)/.exec(arg) ?? [];
    if (word === undefined || options.some(({ name }) => name === word)) return [arg];
    return expandGroup(arg.slice(1), options) ?? [arg];
  });
  return [...expanded, ...line.slice(end)];
}

function expandGroup(letters: string, options: readonly CommandOption[]): string[] | null {
  const option = options.find(({ short }) => short?.includes(letters[0]!));
  if (option === undefined) return null;
  const long = `--${option.name}`;
  const rest = letters.slice(1);
  if (rest === '') return [long];
  if (option.value === null) {
    const others = expandGroup(rest, options);
    return others && [long, ...others];
  }
  // Letters alone are rather a misspelled name, as in `-sever`, than a value.
  return /^[a-z-]+$/i.test(rest) ? null : [`${long}=${rest.replace(/^=/, '')}`];
}
