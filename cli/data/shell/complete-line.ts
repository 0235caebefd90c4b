import { shellWord } from '../../../lib/text/shell-word.ts';
import { childPath } from '../../../lib/text/znode-path.ts';
import { type CommandEntry, dashed } from '../../command/command.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { needsQuotes, splitPromptLine } from './prompt-words.ts';
import { findCommand, OWN_COMMANDS } from './shell-commands.ts';
import { ZKCLI_COMMANDS, ZKCLI_USAGES } from './zkcli/zkcli.ts';

/** The candidates, and the end of the line that each replaces, as `node:readline` takes them. */
export type Completion = [candidates: string[], replaced: string];

export type CompletionPorts = {
  readonly entries: readonly CommandEntry[];
  readonly workingDirectory: string;
  /** Resolves with the names of the children; with none if they cannot be read. */
  children(path: string): Promise<readonly string[]>;
};

/** Completes a command, an option or a path. `line` ends at the cursor. */
export async function completeLine(line: string, ports: CompletionPorts): Promise<Completion> {
  const words = [...splitPromptLine(line)];
  const last = words.at(-1)?.end === line.length ? words.pop()! : { text: '', start: line.length };
  const typed = line.slice(last.start);
  const before = words.map(({ text }) => text);
  const isOkapi = before[0] === 'okapi';
  if (isOkapi || before[0] === 'help') before.shift();
  const choose = (names: readonly string[]): Completion => {
    const found = [...new Set(names)].filter((it) => it.startsWith(last.text)).sort();
    return [found.length === 1 ? [`${found[0]} `] : found, typed];
  };
  const names = ports.entries.flatMap(({ name, aliases = [] }) => [name, ...aliases]);
  if (before.length === 0) {
    const others = isOkapi ? [] : [...ZKCLI_USAGES.keys(), ...OWN_COMMANDS.keys()];
    return choose([...names.map((name) => name.split(' ')[0]!), ...others]);
  }
  const text = (await findCommand(before, ports.entries)?.load())?.text;
  const zkCli = isOkapi ? undefined : ZKCLI_COMMANDS.get(before[0]!);
  const options = [
    ...[...(zkCli?.flags ?? []), ...(zkCli?.values ?? [])].map((name) => `-${name}`),
    ...(text?.options ?? []).map(({ name }) => dashed(name)),
  ];
  if (last.text.startsWith('-')) return choose(options.filter((it) => it !== '-?'));
  const choices = text?.options.find(({ name }) => dashed(name) === before.at(-1))?.choices;
  if (choices !== undefined) return choose(choices);
  const group = `${before.join(' ')} `;
  const members = names.filter((it) => it.startsWith(group)).map((it) => it.slice(group.length));
  const takesPath =
    before[0] === 'cd' ||
    (zkCli && zkCli.hasPath !== false) ||
    text?.operands.some((it) => it.isZnode);
  const named = choose(members);
  return named[0].length > 0 || takesPath !== true ? named : completePath(last.text, typed, ports);
}

/** @param typed the word with its quotes */
async function completePath(
  word: string,
  typed: string,
  ports: CompletionPorts,
): Promise<Completion> {
  const folder = word.slice(0, word.lastIndexOf('/') + 1);
  const start = word.slice(folder.length);
  const parent = resolvePath(folder || '.', ports);
  const names = (await ports.children(parent))
    .filter((name) => name.startsWith(start) && !/[\p{Cc}\p{Bidi_Control}]/u.test(name))
    .sort();
  const [only] = names.length === 1 ? names : [];
  const hasChildren =
    only !== undefined && (await ports.children(childPath(parent, only))).length > 0;
  const ending = only === undefined ? '' : hasChildren ? '/' : ' ';
  // A relative name that begins with a dash would be read as an option.
  const prefix = folder === '' && names.some((name) => name.startsWith('-')) ? './' : folder;
  if (typed === word && prefix === folder && !names.some((name) => needsQuotes(folder + name))) {
    return [names.map((name) => name + ending), start];
  }
  return [names.map((name) => shellWord(prefix + name) + ending), typed];
}
