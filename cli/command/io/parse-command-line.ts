import type { SystemProperties } from '../../../config/config.ts';
import { toArguments } from '../arguments.ts';
import {
  type AnyArguments,
  type Command,
  type CommandEntry,
  type CommandTable,
  defineCommand,
  entriesOf,
} from '../command.ts';
import { Exit, InvocationError } from '../exit.ts';
import { refusalOn } from '../system-need.ts';

/** What a command line asks for. */
export type Invocation = {
  readonly command: Command;
  readonly args: AnyArguments;
  /** Why the line is invalid; `command` then prints this, and ends with exit code 2. */
  readonly problem?: string;
};

/** First argument with which the scripts of `okapi completion` call the program. */
const COMPLETION_REQUEST = '--get-yargs-completions';

/** The program in which `-s` has another meaning, and what takes its place, by command. */
const FOR_FOREIGN_S: ReadonlyMap<string, string> = new Map([
  ['create', 'zkCli; --sequential appends a number'],
  ['get', 'zkCli; okapi stat prints the Stat'],
  ['lock', 'flock; --shared shares the lock'],
  ['ls', 'zkCli; okapi stat prints the Stat'],
  ['set', 'zkCli; okapi stat prints the Stat'],
]);

/**
 * Parses the arguments after the program's name, and loads the module of the command. Requests for
 * help or completions, and invalid lines, become commands that print. Has no state and no effect.
 */
export async function parseCommandLine(
  line: readonly string[],
  table: CommandTable,
): Promise<Invocation> {
  if (line[0] === COMPLETION_REQUEST) return completion(line.slice(1), table);
  const entries = entriesOf(table);
  const { rest, systemProperties } = takeSystemProperties(await separated(line, entries), table);
  const options = rest.slice(0, rest.includes('--') ? rest.indexOf('--') : undefined);
  const isHelp = options.includes('--help') || options.includes('-h') || rest[0] === 'help';
  const { entry, others } = findEntry(rest[0] === 'help' ? rest.slice(1) : rest, entries);
  const command = await entry?.load();
  // Some commands have an option of this name.
  const ownsVersion = command?.text.options.some(({ name }) => name === 'version') === true;
  if (options.includes('--version') && !ownsVersion) return parseCommandLine(['version'], table);
  const first = others.find((arg) => !arg.startsWith('-') && arg !== 'help');
  const group = entries.some(({ name }) => name.startsWith(`${first} `)) ? first : undefined;
  const isTopic = first === 'all' || table.sections.some(({ topic }) => topic === first);
  if (isHelp && (command !== undefined || first === group || isTopic)) {
    const { commandHelp, generalHelp, groupHelp, topicHelp } = await import('../help-text.ts');
    return builtIn('help', async (_, { out, style }) => {
      if (command !== undefined) {
        // A command can have the name of a topic.
        const parts = [
          commandHelp(command.text, style),
          topicHelp(command.text.name, table, style),
        ];
        out.line(parts.join('\n\n').trimEnd());
      } else if (group !== undefined) out.line(groupHelp(group, table, style));
      else out.line(first ? topicHelp(first, table, style) : generalHelp(table, style));
      return Exit.FINE;
    });
  }
  try {
    // Node.js has replaced the invalid bytes of an argument.
    const damaged = line.findIndex((arg) => arg.includes('\ufffd'));
    if (damaged >= 0) {
      throw new InvocationError(
        `argument ${damaged + 1} is not valid UTF-8, or contains U+FFFD; use a UTF-8 locale, or give such data as - on standard input`,
      );
    }
    const hasOwnX = command?.text.options.some(({ name }) => name === 'X');
    const javaOption = !hasOwnX && options.find((arg) => arg.startsWith('-X'));
    if (javaOption) throw new InvocationError(`${javaOption} is an option of the JVM; remove it`);
    if (command === undefined) {
      return (await import('./yargs-parser.ts')).rejectUnknownCommand(others, entries);
    }
    const remedy = FOR_FOREIGN_S.get(command.text.name);
    const path = options.find((arg, i) => options[i - 1] === '-s' && arg.startsWith('/'));
    if (remedy !== undefined && path !== undefined) {
      throw new InvocationError(`-s ${path}: -s names the servers, unlike in ${remedy}`);
    }
    const args = await readArguments(others, command, systemProperties);
    const refusal = entry?.needs && refusalOn(process.platform, entry.needs, args);
    if (!refusal) return { command, args };
    return {
      command: { ...command, run: () => Promise.reject(new InvocationError(refusal)) },
      args,
    };
  } catch (error) {
    if (!(error instanceof InvocationError)) throw error;
    return invalid(error.message, entry?.name ?? group);
  }
}

/** Applies `separateOperands` of the command that a line names, if it has that function. */
async function separated(
  line: readonly string[],
  entries: readonly CommandEntry[],
): Promise<readonly string[]> {
  const { entry, others } = findEntry(line, entries);
  const text = (await entry?.load())?.text;
  return text?.separateOperands ? [text.name, ...text.separateOperands(others, text)] : line;
}

/** @throws InvocationError */
async function readArguments(
  line: readonly string[],
  command: Command,
  systemProperties: SystemProperties,
): Promise<AnyArguments> {
  const { text } = command;
  // `okapi server [FILE]` has nothing to parse, and a restart should not wait for yargs to load.
  if (text.name === 'server' && line.length <= 1 && !line[0]?.startsWith('-')) {
    return toArguments(text, line, {}, systemProperties);
  }
  const { parseArguments } = await import('./yargs-parser.ts');
  return parseArguments(text.expandOptions?.(line) ?? line, command, systemProperties);
}

/**
 * Extracts `-Dkey=value`, as Java does, and `-D key=value`. A key alone has an empty value. After
 * `--`, a command on data or one that runs a program gets them as operands. yargs has no option
 * whose value follows without a separator.
 */
function takeSystemProperties(
  line: readonly string[],
  { sections }: CommandTable,
): { rest: readonly string[]; systemProperties: SystemProperties } {
  const systemProperties = new Map<string, string>();
  const first = line.find((arg) => !arg.startsWith('-'));
  const section = sections.find(({ commands }) => commands.some(({ name }) => name === first));
  if (section?.hasKeepalivedOptions === true) return { rest: line, systemProperties };
  const rest: string[] = [];
  for (let i = 0; i < line.length; i++) {
    const arg = line[i]!;
    if (arg === '--' && (section?.isAboutData === true || section?.runsPrograms === true)) {
      return { rest: [...rest, ...line.slice(i)], systemProperties };
    }
    if (!arg.startsWith('-D')) {
      rest.push(arg);
      continue;
    }
    const assignment = arg === '-D' ? (line[++i] ?? '') : arg.slice(2);
    const [key = '', ...value] = assignment.split('=');
    systemProperties.set(key, value.join('='));
  }
  return { rest, systemProperties };
}

/** Finds the command, whose name options can precede. `others` is the line without that name. */
function findEntry(
  line: readonly string[],
  entries: readonly CommandEntry[],
): { readonly entry?: CommandEntry; readonly others: readonly string[] } {
  const at = line.findIndex(
    (arg, i) => !arg.startsWith('-') && !/^(-s|--?server)$/.test(line[i - 1] ?? ''),
  );
  for (const length of at < 0 ? [] : [2, 1]) {
    const words = line.slice(at, at + length);
    const entry = entries.find(({ name, aliases = [] }) =>
      [name, ...aliases].some((it) => areSameWords(it.split(' '), words)),
    );
    if (entry) return { entry, others: [...line.slice(0, at), ...line.slice(at + length)] };
  }
  return { others: line };
}

function areSameWords(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((word, at) => word === b[at]);
}

/** @param line the words up to the one at the cursor; bash and zsh begin with the program */
function completion(line: readonly string[], table: CommandTable): Invocation {
  const run: Command['run'] = async (_, context) => {
    const { out } = context;
    const entries = entriesOf(table);
    const words = line.slice(line.length > 1 && line[0]!.split('/').at(-1) === 'okapi' ? 1 : 0);
    const { entry, others } = findEntry(words.slice(0, -1), entries);
    const text = (await entry?.load())?.text;
    const { completeZnodes } = await import('../completion/complete-znodes.ts');
    const znodes = text && (await completeZnodes([...others, ...words.slice(-1)], text, context));
    const { ZNODES_MARKER } = await import('../completion/scripts.ts');
    if (znodes) out.line(ZNODES_MARKER);
    const candidates =
      znodes ?? (await (await import('./yargs-parser.ts')).complete(words, entries, text));
    for (const candidate of candidates) out.line(candidate);
    return Exit.FINE;
  };
  // A connection can still be opening.
  return builtIn('completion', run, { endsProcess: true });
}

/** @param topic the command whose help explains more; absent for the general help */
function invalid(reason: string, topic: string | undefined): Invocation {
  const hint = topic ? `${topic} --help describes the command` : '--help lists the commands';
  const problem = `${reason}\n\nokapi ${hint}.`;
  const printing = builtIn('help', async (_, { out }) => {
    out.error(problem);
    return Exit.INVALID_INVOCATION;
  });
  return { ...printing, problem };
}

function builtIn(name: string, run: Command['run'], { endsProcess = false } = {}): Invocation {
  const command = defineCommand({ name, description: '', examples: [], endsProcess }, run);
  return { command, args: toArguments(command.text, []) };
}
