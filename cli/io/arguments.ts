import { nearestName } from '../../lib/nearest-name.ts';
import type { SystemProperties } from '../../server/config/config.ts';
import { type Command, invalid } from '../command.ts';
import { COMMANDS, type CommandEntry, type LoadedCommand } from '../command-table.ts';
import type { HelpStyle } from '../help/help-text.ts';
import { type CommandText, JSON_OPTION, ToolArguments, usageOf } from '../tool/tool.ts';
import { type Options, readOptions } from './options.ts';

/** Words that a command line can begin with. */
const FIRST_WORDS: ReadonlySet<string> = new Set(
  COMMANDS.map(({ name }) => name.split(' ', 1)[0]!),
);

/** Group of commands with keepalived's options, where `-D` is no property. */
const KEEPALIVED_GROUP = 'vip';

/** Layout of help in a file or a pipe. */
const PLAIN_STYLE: HelpStyle = { width: 80, hasColor: false };

/**
 * Parses the arguments after the program's name, and loads the modules of the command. Prints
 * nothing and does not end the process.
 */
export async function parseArguments(
  args: readonly string[],
  style: HelpStyle = PLAIN_STYLE,
): Promise<Command> {
  const isKeepalived = args.find((arg) => !arg.startsWith('-')) === KEEPALIVED_GROUP;
  const { rest, systemProperties } = isKeepalived
    ? { rest: args, systemProperties: new Map<string, string>() }
    : takeSystemProperties(args);
  const javaOption = rest.find((arg) => arg.startsWith('-X'));
  if (javaOption !== undefined) return invalid(`${javaOption} is an option of the JVM; remove it`);
  const operands = rest.slice(0, rest.includes('--') ? rest.indexOf('--') : undefined);
  const isVersion = operands.includes('--version');
  const isHelp = operands.some((arg) => arg === '--help' || arg === '-h') || rest[0] === 'help';
  const found = findCommand(rest[0] === 'help' ? rest.slice(1) : rest);
  if (found === undefined && isVersion) return { kind: 'version' };
  if (found === undefined) return isHelp ? helpWithoutCommand(rest, style) : unknown(rest);
  const loaded = await found.entry.load();
  // Some commands have an option of this name.
  const ownsVersion = loaded.text.options.some(({ name }) => name === 'version');
  if (isVersion && !ownsVersion) return { kind: 'version' };
  const options = isDataCommand(loaded)
    ? [...loaded.text.options, JSON_OPTION]
    : loaded.text.options;
  const text: CommandText = { ...loaded.text, options };
  if (isHelp) {
    const { commandHelp } = await import('../help/help-text.ts');
    return { kind: 'help', text: commandHelp(text, style) };
  }
  const given =
    loaded.kind === 'agent'
      ? (await import('../vip/keepalived-options.ts')).expandKeepalivedOptions(found.rest)
      : found.rest;
  const read = await readOptions(given, text);
  if (read.kind === 'invalid') return invalid(read.message, text.name);
  return toCommand(loaded, read, systemProperties);
}

function isDataCommand({ kind }: LoadedCommand): boolean {
  return kind === 'tool' || kind === 'client';
}

async function toCommand(
  loaded: LoadedCommand,
  { words, options }: Options,
  systemProperties: SystemProperties,
): Promise<Command> {
  switch (loaded.kind) {
    case 'server': {
      const { serverCommand } = await import('../server/server-arguments.ts');
      const command = serverCommand(words, systemProperties);
      const format = options.get('log');
      return command.kind === 'server' && (format === 'json' || format === 'text')
        ? { ...command, logFormat: format }
        : command;
    }
    case 'status':
      return (await import('../status/status-arguments.ts')).statusCommand(
        words,
        new ToolArguments(words, options, systemProperties),
      );
    case 'version':
      return { kind: 'version' };
    case 'container': {
      const { containerAction } = await import('../container/container-start.ts');
      return { kind: 'container', action: containerAction(options), configFile: words[0] ?? null };
    }
    case 'control':
    case 'bench':
    case 'agent':
    case 'tool':
    case 'client':
    case 'vip': {
      const { text } = loaded;
      const missing = text.words.find(
        (word, at) => word.required !== false && words[at] === undefined,
      );
      if (missing !== undefined) {
        const usage = `okapi ${usageOf(text)}`;
        return invalid(`${usage}: <${missing.name}> is missing: ${missing.describe}`, text.name);
      }
      const isRepeated = text.words.at(-1)?.isRepeated === true;
      const more = isRepeated ? [] : words.slice(text.words.length);
      if (more.length > 0) return invalid(`too many arguments: ${more.join(' ')}`, text.name);
      const args = new ToolArguments(words, options, systemProperties);
      if (loaded.kind === 'tool') return { kind: 'tool', tool: loaded.text, args };
      if (loaded.kind === 'client') return { kind: 'client', tool: loaded.text, args };
      if (loaded.kind === 'bench' || loaded.kind === 'agent') return { kind: loaded.kind, args };
      if (loaded.kind === 'vip') return { kind: 'vip', tool: loaded.text, args };
      return { kind: 'control', name: text.name, args };
    }
  }
}

/**
 * Extracts `-Dkey=value`, as Java does, and `-D key=value`. A key alone has an empty value. yargs
 * would split the keys at their dots.
 */
function takeSystemProperties(args: readonly string[]): {
  rest: readonly string[];
  systemProperties: SystemProperties;
} {
  const systemProperties = new Map<string, string>();
  const rest: string[] = [];
  for (let i = 0; i < args.length; i++) {
    const arg = args[i]!;
    if (!arg.startsWith('-D')) {
      rest.push(arg);
      continue;
    }
    const assignment = arg === '-D' ? (args[++i] ?? '') : arg.slice(2);
    const [key = '', ...value] = assignment.split('=');
    systemProperties.set(key, value.join('='));
  }
  return { rest, systemProperties };
}

/** Finds the command, whose name options can precede. `rest` are the arguments without the name. */
function findCommand(
  args: readonly string[],
): { readonly entry: CommandEntry; readonly rest: readonly string[] } | undefined {
  const at = args.findIndex((arg) => FIRST_WORDS.has(arg));
  const isFirst = args.slice(0, at).every((arg) => arg.startsWith('-'));
  if (at < 0 || !isFirst) return undefined;
  const rest = [...args.slice(0, at), ...args.slice(at + 1)];
  const double = COMMANDS.find(({ name }) => name === `${args[at]} ${args[at + 1]}`);
  if (double !== undefined) {
    rest.splice(at, 1);
    return { entry: double, rest };
  }
  const entry = COMMANDS.find(({ name }) => name === args[at]);
  return entry === undefined ? undefined : { entry, rest };
}

async function helpWithoutCommand(args: readonly string[], style: HelpStyle): Promise<Command> {
  const { generalHelp, groupHelp } = await import('../help/help-text.ts');
  const [group] = args.filter((arg) => !arg.startsWith('-') && arg !== 'help');
  if (group === undefined) return { kind: 'help', text: generalHelp(style) };
  const members = membersOf(group);
  if (members.length === 0) return unknown([group]);
  return { kind: 'help', text: groupHelp(group, members, style) };
}

function unknown(args: readonly string[]): Command {
  const [name, second] = args.filter((arg) => !arg.startsWith('-'));
  if (name === undefined) {
    const [option] = args;
    if (option !== undefined) return invalid(`${option} needs a command`);
    return invalid('No command given. okapi server starts a server.');
  }
  const members = membersOf(name);
  if (members.length > 0) {
    const choices = members.map((member) => `okapi ${member.name}`).join(', ');
    const problem =
      second === undefined ? `okapi ${name} needs a command` : `unknown command: ${name} ${second}`;
    return invalid(`${problem}; choose one of ${choices}`, name);
  }
  const meant = nearestName(name, FIRST_WORDS);
  return invalid(
    `unknown command: ${name}${meant === undefined ? '' : `; did you mean okapi ${meant}?`}`,
  );
}

function membersOf(group: string): readonly CommandEntry[] {
  return COMMANDS.filter(({ name }) => name.startsWith(`${group} `));
}
