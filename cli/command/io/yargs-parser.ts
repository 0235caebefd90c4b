/**
 * Declares commands, operands and options to yargs, which parses, validates, suggests and
 * completes. Each call has its own instance, which neither prints nor ends the process.
 */
import yargs, { type ArgumentsCamelCase, type Argv } from 'yargs';
import { nearestName } from '../../../lib/nearest-name.ts';
import {
  type CommandEntry,
  type CommandOption,
  type CommandText,
  dashed,
  operandRange,
  optionUsage,
  usageOf,
} from '../command.ts';
import { InvocationError } from '../exit.ts';

export type ParsedArguments = {
  readonly operands: readonly string[];
  /** By name without dashes; `true` for a flag. */
  readonly options: ReadonlyMap<string, string | true>;
};

export const PROGRAM = 'okapi';

/** Our wording of the messages of yargs. */
const MESSAGES = {
  'Arguments %s and %s are mutually exclusive':
    '--%s and --%s exclude each other; omit one of them',
  'Invalid values:': 'a value is not accepted:',
  'Argument: %s, Given: %s, Choices: %s': '--%s %s; write one of %s',
};

/** What does the work of a command of zkCli. The nearest name would do something else. */
const FOR_ZKCLI: ReadonlyMap<string, string> = new Map([
  ['deleteall', 'rm -r'],
  ['rmr', 'rm -r'],
  ['getAcl', 'acl'],
  ['setAcl', 'acl --set'],
  ['addWatch', 'watch'],
  ['listquota', 'quota'],
  ['setquota', 'quota set'],
  ['delquota', 'quota delete'],
]);

/**
 * Parses what follows the name of a command. Operands that begin with a dash follow after `--`.
 *
 * @throws InvocationError
 */
export function parseArguments(line: readonly string[], text: CommandText): ParsedArguments {
  // With this option, yargs would print completions and validate nothing.
  const end = line.includes('--') ? line.indexOf('--') : undefined;
  const request = line.slice(0, end).find((arg) => /^--?get-yargs-completions(=|$)/.test(arg));
  if (request !== undefined) throw new InvocationError(`unknown option: ${request}`);
  const pinned = withPinnedFlags(line, text);
  try {
    return parse(pinned ?? line, text);
  } catch (error) {
    if (pinned === null || !(error instanceof InvocationError)) throw error;
    // The word cannot be an operand, as in `get /a --json true`, so it is the value of the flag.
    return parse(line, text);
  }
}

function parse(line: readonly string[], text: CommandText): ParsedArguments {
  const parser = newParser((message) => reword(message, text));
  defineOptions(parser, text);
  defineOperands(parser, text);
  const parsed = parser.strictOptions().parseSync(joinNumbers(line, text));
  const options = new Map<string, string | true>();
  for (const { name } of text.options) {
    const value = parsed[name];
    if (value === true || typeof value === 'string') options.set(name, value);
  }
  return { operands: operandsOf(parsed), options };
}

/**
 * Explains a line that names no command, with a suggestion if yargs has one.
 *
 * @throws InvocationError
 */
export function rejectUnknownCommand(
  line: readonly string[],
  entries: readonly CommandEntry[],
): never {
  const words = line.filter((arg) => !arg.startsWith('-')).slice(0, 2);
  const members = membersOf(words[0], entries);
  const group = members.length === 0 ? [] : words.slice(0, 1);
  const names = members.map(({ name }) => `${PROGRAM} ${name}`).join(', ');
  const choices = names && `; choose one of ${names}`;
  const given = words.slice(0, group.length + 1);
  const unknown = `unknown command: ${given.join(' ')}`;
  const meant = FOR_ZKCLI.get(words[0] ?? '');
  if (meant !== undefined)
    throw new InvocationError(`${unknown}; did you mean ${PROGRAM} ${meant}?`);
  const subject = group.length === 0 ? line[0] : `${PROGRAM} ${group[0]}`;
  const missing = subject
    ? `${subject} needs a command${choices}`
    : 'No command given. okapi server starts a server.';
  const parser = newParser((message) => message).updateStrings({
    'Did you mean %s?': `${unknown}; did you mean ${[PROGRAM, ...group].join(' ')} %s?`,
  });
  defineCommands(parser, names ? members : entries, group.length)
    .recommendCommands()
    .demandCommand(1, 0, missing, unknown + choices)
    .parseSync(given.slice(group.length));
  // The first word of a group is a command to yargs, and no line with such a word gets here.
  throw new InvocationError(unknown + choices);
}

/**
 * Returns the completions of the last word, in the format of the shell that SHELL names.
 *
 * @param text the command that the other words name, if any
 */
export async function complete(
  words: readonly string[],
  entries: readonly CommandEntry[],
  text: CommandText | undefined,
): Promise<readonly string[]> {
  const parser = newParser((message) => message).completion('completion', false);
  if (words.length <= 1) defineCommands(parser, entries, 0);
  if (words.length === 2) defineCommands(parser, membersOf(words[0], entries), 1);
  if (text !== undefined) defineOptions(parser, text);
  // The shell filters by the last word. yargs would omit `start` after `start`, and offer `--f`.
  const isOption = words.at(-1)?.startsWith('-') === true;
  const candidates = await parser.getCompletion([...words.slice(0, -1), isOption ? '-' : '']);
  // Without a candidate for an operand, the shell completes the names of files.
  return candidates.filter((it) => it.startsWith('-') === isOption);
}

function newParser(explain: (message: string) => string): Argv {
  // yargs would query the working directory, which fails if that has been deleted.
  return yargs([], '/')
    .scriptName(PROGRAM)
    .help(false)
    .version(false)
    .exitProcess(false)
    .detectLocale(false)
    .updateStrings(MESSAGES)
    .parserConfiguration({
      'parse-numbers': false,
      'parse-positional-numbers': false,
      'camel-case-expansion': false,
      'boolean-negation': false,
      'dot-notation': false,
      'short-option-groups': false,
    })
    .fail((message) => {
      throw new InvocationError(explain(message));
    });
}

/** Declares the words at position `depth` of the names. */
function defineCommands(parser: Argv, entries: readonly CommandEntry[], depth: number): Argv {
  const names = entries.map(({ name }) => name.split(' '));
  for (const word of new Set(names.map((words) => words[depth]!))) {
    const own = entries[names.findIndex((it) => it[depth] === word && it.length === depth + 1)];
    const members = names.flatMap((it) => (it[depth] === word ? it.slice(depth + 1) : []));
    parser.command(word, own?.summary ?? members.join(', '));
  }
  return parser;
}

function defineOptions(parser: Argv, text: CommandText): void {
  for (const option of text.options) {
    const { name, value, describe, choices, required, conflicts, implies } = option;
    parser.option(name, {
      type: value === null ? 'boolean' : 'string',
      describe,
      choices,
      conflicts,
      implies,
      demandOption: required,
      // A flag that is switched off, as by `--json=false`, conflicts with nothing.
      coerce: (given) => (value === null ? given || undefined : toValue(given, option)),
    });
  }
}

/**
 * Declares the number of operands. They are not positionals of yargs, which would read them again
 * as options, and would miss those after `--`.
 */
function defineOperands(parser: Argv, text: CommandText): void {
  const { min, max } = operandRange(text);
  const demand = (parsed: ArgumentsCamelCase): void => {
    // An unknown option can have taken an operand as its value, and is the better message.
    const { _, $0, '--': rest, ...options } = parsed;
    if (Object.keys(options).some((key) => !text.options.some(({ name }) => name === key))) return;
    const given = operandsOf(parsed);
    const { name, describe } = text.operands[given.length] ?? {};
    const missing = `${PROGRAM} ${usageOf(text)}: <${name}> is missing: ${describe}`;
    parser.demandCommand(min, max, missing, `too many arguments: ${given.slice(max).join(' ')}`);
  };
  parser.middleware(demand, true);
}

function operandsOf(parsed: ArgumentsCamelCase): string[] {
  return [...parsed._, ...((parsed['--'] as string[] | undefined) ?? [])].map(String);
}

/** Returns the value of an option; true if an optional value is omitted. */
function toValue(given: string | readonly string[], option: CommandOption): string | true {
  const name = dashed(option.name);
  if (typeof given !== 'string') {
    if (option.isRepeatable !== true) throw new InvocationError(`${name} is given twice`);
    return given.join(',');
  }
  if (given === '') {
    if (option.isValueOptional === true) return true;
    throw new InvocationError(`${name} needs a value: ${optionUsage(option)}`);
  }
  if (option.isCount === true && !/^\d{1,15}$/.test(given)) {
    throw new InvocationError(`${name} ${given}: expected a whole number, as in ${name} 10`);
  }
  return given;
}

/**
 * yargs reads `true` or `false` after a flag as its value, but in `create /a --parents true` it is
 * the data. Returns the line with `=true` after such flags; null if there is none.
 *
 * Also null unless each option stands once, as `--name` or `--name value` with a required value:
 * beside other forms, every release has read the word as the value, and scripts can rely on that.
 */
function withPinnedFlags(line: readonly string[], { options }: CommandText): string[] | null {
  const pinned = [...line];
  const unused = new Map(options.map((option) => [`--${option.name}`, option]));
  for (const [at, arg] of line.entries()) {
    if (arg === '--') break;
    if (!arg.startsWith('-') || arg === '-') continue;
    const option = unused.get(arg);
    if (option === undefined || option.isValueOptional === true) return null;
    unused.delete(arg);
    if (option.value === null && /^(true|false)$/.test(line[at + 1] ?? '')) pinned[at] += '=true';
  }
  return pinned.some((arg, at) => arg !== line[at]) ? pinned : null;
}

/**
 * Joins options whose value can be omitted with the number that follows, if there is one. Otherwise
 * they would take the next operand.
 */
function joinNumbers(line: readonly string[], text: CommandText): string[] {
  const optional = text.options
    .filter(({ isValueOptional }) => isValueOptional === true)
    .map(({ name }) => `--${name}`);
  const joined: string[] = [];
  for (let i = 0; i < line.length; i++) {
    const arg = line[i]!;
    if (arg === '--') return [...joined, ...line.slice(i)];
    if (!optional.includes(arg)) joined.push(arg);
    else joined.push(`${arg}=${/^\d+(\.\d+)?$/.test(line[i + 1] ?? '') ? line[++i] : ''}`);
  }
  return joined;
}

/** Adds dashes and a remedy to messages of yargs that name an option. */
function reword(message: string, { options }: CommandText): string {
  const [, unknown] = /^Unknown arguments?: ([^,]*)/.exec(message) ?? [];
  if (unknown !== undefined) {
    // yargs suggests only commands. Any two letters are near each other.
    const names = options.map(({ name }) => name).filter(({ length }) => length > 1);
    const meant = unknown.length === 1 ? undefined : nearestName(unknown, names);
    return `unknown option: ${dashed(unknown)}${meant ? `; did you mean --${meant}?` : ''}`;
  }
  const [, absent] = /^Missing required arguments?: ([^,]*)/.exec(message) ?? [];
  const option = options.find(({ name }) => name === absent);
  if (option !== undefined) return `${optionUsage(option)} is missing: ${option.describe}`;
  return message.replace(
    /^(?:Implications failed|Missing dependent arguments):\s+(\S+) -> (\S+)$/,
    '--$1 needs --$2',
  );
}

function membersOf(
  group: string | undefined,
  entries: readonly CommandEntry[],
): readonly CommandEntry[] {
  return entries.filter(({ name }) => name.startsWith(`${group} `));
}
