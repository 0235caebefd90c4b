/**
 * Declares commands, operands and options to yargs, which parses, validates, suggests and
 * completes. Each call has its own instance, which neither prints nor ends the process.
 */
import yargs, { type Argv } from 'yargs';
import type { SystemProperties } from '../../../config/config.ts';
import { nearestName } from '../../../lib/nearest-name.ts';
import { toArguments } from '../arguments.ts';
import {
  type Command,
  type CommandEntry,
  type CommandOption,
  type CommandText,
  dashed,
  operandRange,
  optionOf,
  optionUsage,
  usageOf,
} from '../command.ts';
import { InvocationError } from '../exit.ts';

export const PROGRAM = 'okapi';

const NUMBER = /^-?\d+(\.\d+)?$/;

/** Our wording of the messages of yargs. */
const MESSAGES = {
  'Arguments %s and %s are mutually exclusive':
    '--%s and --%s exclude each other; omit one of them',
  'Argument unexpected for: %s': 'the flag %s takes no value; give it alone, or omit it',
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
export function parseArguments<Args>(
  line: readonly string[],
  { text }: Command<Args>,
  systemProperties?: SystemProperties,
): Args {
  const end = line.includes('--') ? line.indexOf('--') : line.length;
  const given = line.slice(0, end);
  // With this option, yargs would print completions and validate nothing.
  const request = given.find((word) => /^--?get-yargs-completions(=|$)/.test(word));
  if (request !== undefined) throw unknownOption(request, text);
  const spelt = given.flatMap((word) => withoutGroup(word, text));
  const words = spelt.map((word) => flagOf(word, spelt, text) ?? word);
  // A flag that is switched off conflicts with nothing.
  const off = words.flatMap((word, at) =>
    word !== spelt[at] && spelt[at]!.endsWith('=false') ? word.slice(2) : [],
  );
  const declared = text.options.map(({ conflicts, ...it }) =>
    !conflicts || off.includes(it.name) || off.includes(conflicts) ? it : { ...it, conflicts },
  );
  // An unknown option can have taken an operand as its value, so it is reported first.
  const parser = newParser().middleware((it) => checkWords(it, given, text), true);
  const {
    _: before,
    '--': after = [],
    ...options
  } = defineOptions(parser, declared).parseSync([...words, ...line.slice(end)]);
  for (const name of off) delete options[name];
  // Positionals of yargs would be read again as options, and would miss those after `--`.
  const operands = [...before, ...(after as string[])].map(String);
  for (const option of text.options) {
    const { name, describe, required, implies, isValueOptional } = option;
    const value = options[name];
    if (value === undefined) {
      if (required) throw new InvocationError(`${optionUsage(option)} is missing: ${describe}`);
    } else if (implies !== undefined && options[implies] === undefined) {
      throw new InvocationError(`--${name} needs --${implies}`);
    } else if (isValueOptional && words.includes(`--${name}`) && !NUMBER.test(`${value || 0}`)) {
      // The word after the option is an operand, as in `status --watch zoo.cfg`.
      operands.push(String(value));
      options[name] = '';
    }
  }
  checkCount(operands, text);
  return toArguments(text, operands, options, systemProperties) as Args;
}

/** Spells out `-lR` and `-szk1:2181`, which yargs cannot read beside zkCli's `-server`. */
function withoutGroup(word: string, text: CommandText): readonly string[] {
  const isName = text.options.some(({ name }) => name.length > 1 && word.startsWith(`-${name}`));
  return (/^-[^-][^=]/.test(word) && !isName && groupOf(word.slice(1), text)) || [word];
}

/**
 * Returns `--force` for `--force=true` and `--force=false`. Null for other words, and if the flag
 * is given again, perhaps with the opposite value; yargs then refuses the word.
 */
function flagOf(word: string, words: readonly string[], text: CommandText): string | null {
  const [, name = ''] = /^([^=]+)=(?:true|false)$/.exec(word) ?? [];
  const option = optionOf(name, text);
  if (option === undefined || option.value !== undefined) return null;
  const count = words.filter((it) => optionOf(it.split('=')[0]!, text) === option).length;
  return count === 1 ? `--${option.name}` : null;
}

/** Returns the options of a group of letters; null if it is none. */
function groupOf(letters: string, text: CommandText): readonly string[] | null {
  const option = optionOf(`-${letters[0]}`, text);
  if (option === undefined) return null;
  const [long, rest] = [`--${option.name}`, letters.slice(1)];
  if (rest === '') return [long];
  // Letters alone are rather a misspelt name, as in `-sever`, than a value.
  if (option.value !== undefined)
    return /^[a-z-]+(=|$)/i.test(rest) ? null : [`${long}=${rest.replace(/^=/, '')}`];
  const others = groupOf(rest, text);
  return others && [long, ...others];
}

/** Refuses unknown options, and words that could be meant as an option or as an operand. */
function checkWords(
  { _: operands, $0, '--': after, ...options }: Record<string, unknown> & { _: unknown[] },
  words: readonly string[],
  text: CommandText,
): void {
  const known = text.options.flatMap(({ name, short = '' }) => [name, ...short]);
  const key = Object.keys(options).find((it) => !known.includes(it));
  if (key !== undefined) {
    const word = words.map((it) => it.split('=')[0]!).find((it) => it.replace(/^--?/, '') === key);
    throw unknownOption(word ?? dashed(key), text);
  }
  const negative = operands.find((it) => /^-[\d.]/.test(String(it)));
  if (negative !== undefined) {
    throw new InvocationError(`unknown option: ${negative}; put -- before it if it is an argument`);
  }
  for (const [at, word] of words.entries()) {
    const [option, next] = [optionOf(word, text), words[at + 1]];
    if (option && option.value === undefined && /^(true|false)$/i.test(next ?? '')) {
      throw new InvocationError(
        `${word} ${next}: a flag takes no value; give ${word} alone or omit it, or put -- before ${next} if that is an argument`,
      );
    }
  }
}

function unknownOption(word: string, text: CommandText): InvocationError {
  const { options } = text;
  // yargs suggests only commands. Any two letters are near each other.
  const names = options.map(({ name }) => name).filter(({ length }) => length > 1);
  const letters = word.replace(/^--?/, '');
  const meant = word.length > 2 && nearestName(letters, names);
  const hasValue = optionOf(word.slice(0, 2), text)?.value !== undefined;
  const apart = hasValue ? `; write ${word.slice(0, 2)} ${word.slice(2)} for that value` : '';
  return new InvocationError(
    `unknown option: ${word}${meant ? `; did you mean --${meant}?` : apart}`,
  );
}

function checkCount(operands: readonly string[], text: CommandText): void {
  const { min, max } = operandRange(text);
  if (operands.length > max) {
    throw new InvocationError(`too many arguments: ${operands.slice(max).join(' ')}`);
  }
  if (operands.length >= min) return;
  const { name, describe } = text.operands[operands.length]!;
  throw new InvocationError(`${PROGRAM} ${usageOf(text)}: <${name}> is missing: ${describe}`);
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
  const parser = newParser().updateStrings({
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
  const parser = newParser().completion('completion', false);
  if (words.length <= 1) defineCommands(parser, entries, 0);
  if (words.length === 2) defineCommands(parser, membersOf(words[0], entries), 1);
  // Letters would double the list, and say less than the names.
  if (text !== undefined)
    defineOptions(
      parser,
      text.options.map(({ short, ...it }) => it),
    );
  // The shell filters by the last word. yargs would omit `start` after `start`, and offer `--f`.
  const isOption = words.at(-1)?.startsWith('-') === true;
  const candidates = await parser.getCompletion([...words.slice(0, -1), isOption ? '-' : '']);
  // Without a candidate for an operand, the shell completes the names of files.
  return candidates.filter((it) => it.startsWith('-') === isOption);
}

function newParser(): Argv {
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
      'populate--': true,
    })
    .fail((message) => {
      throw new InvocationError(message);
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

function defineOptions(parser: Argv, options: readonly CommandOption[]): Argv {
  for (const option of options) {
    const { name, short = '', value, describe, choices, conflicts } = option;
    parser.option(name, {
      // Without `nargs`, a flag would read `--dry-run=yes` as false.
      ...(value === undefined ? { type: 'boolean', nargs: 0 } : { type: 'string' }),
      alias: [...short],
      describe,
      choices,
      conflicts,
      coerce: (given) => toValue(given, option),
    });
  }
  return parser;
}

/** Converts what yargs has read for an option into the type that `Arguments` promises. */
function toValue(given: boolean | string | readonly string[], option: CommandOption): unknown {
  const name = dashed(option.name);
  if (given === true) return true;
  // yargs reads a flag with something attached, as in `-r5`, as false.
  if (given === false) throw new InvocationError(`${name} takes no value; give it alone`);
  if (typeof given !== 'string') {
    if (option.isRepeatable !== true) throw new InvocationError(`${name} is given twice`);
    return given.join(',');
  }
  // After a short option, yargs takes `--` as the value.
  if (given === '--' || (given === '' && option.isValueOptional !== true)) {
    throw new InvocationError(`${name} needs a value: ${optionUsage(option)}`);
  }
  if (option.isCount !== true) return option.parse?.(given, `${name} ${given}`) ?? given;
  if (/^\d{1,15}$/.test(given)) return Number(given);
  throw new InvocationError(`${name} ${given}: expected a whole number, as in ${name} 10`);
}

function membersOf(
  group: string | undefined,
  entries: readonly CommandEntry[],
): readonly CommandEntry[] {
  return entries.filter(({ name }) => name.startsWith(`${group} `));
}
