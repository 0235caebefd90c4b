import { ConnectStringError } from '../../../client/connect-string.ts';
import { abortable } from '../../../client/recipes/waiting.ts';
import { ZkError } from '../../../client/zk-error.ts';
import { nearestName } from '../../../lib/nearest-name.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import type { AnyArguments, Command, CommandEntry } from '../../command/command.ts';
import type { Target } from '../../command/context.ts';
import { CommandError, Exit, InvocationError } from '../../command/exit.ts';
import { refusalIn } from '../../command/run-command.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { lineText } from '../../output/value-text.ts';
import { parseAcl } from '../node/acl-operand.ts';
import { BROKEN_JSON, breaksJson, dataIfReadable, lockOutQuestion } from '../write/warnings.ts';
import {
  connectedClient,
  type OkapiCommandPorts,
  runInSession,
  sessionTarget,
} from './okapi-commands.ts';
import { splitPromptLine } from './prompt-words.ts';
import { findCommand, isZkCliLine, OWN_COMMANDS } from './shell-commands.ts';
import type { ShellSession } from './shell-session.ts';
import { type ParsedLine, parseOptions, pathProblem, splitScriptLine } from './zkcli/syntax.ts';
import { ZKCLI_COMMANDS, ZKCLI_USAGES, type ZkCli } from './zkcli/zkcli.ts';
import type { ZkCliCommand } from './zkcli/zkcli-command.ts';
import { ZkCliCrash, ZkCliError } from './zkcli/zkcli-error.ts';

export type ShellPorts = OkapiCommandPorts & {
  readonly session: ShellSession;
  readonly zkCli: ZkCli;
  /** The commands of `okapi` that run in a shell. */
  readonly entries: readonly CommandEntry[];
  /** Parses a command line of `okapi`; an invalid one becomes a command that says so. */
  parse(
    words: readonly string[],
  ): Promise<{ readonly command: Command; readonly args: AnyArguments }>;
  out(text: string): void;
  error(text: string): void;
  /** Asks on the terminal without echo. */
  askPassword(prompt: string): Promise<string | null>;
  /** Asks on the terminal, and resolves with whether the answer is yes. */
  confirm(question: string): Promise<boolean>;
};

/** The operands that commands use, if that is more than their path. */
const OPERANDS: ReadonlyMap<string, readonly string[]> = new Map([
  ['create', ['path', 'data', 'acl']],
  ['set', ['path', 'data']],
  ['setAcl', ['path', 'acl']],
  ['addauth', ['scheme', 'auth']],
  ['connect', ['host:port,…']],
  ['printwatches', ['on|off']],
  ['redo', ['number']],
]);
const QUOTES = `put a word with blanks in quotes, as in '{"a": 1}'`;

/** Number of earlier lines that zkCli's `history` prints. */
const HISTORY_LINES = 10;

/** Runs the lines of a script or of a prompt, and keeps the working directory and the exit code. */
export class Shell {
  readonly #ports: ShellPorts;
  readonly #isPrompt: boolean;
  readonly #lines: string[] = [];
  /** Null in a script before its first `cd`: zkCli refuses relative paths. */
  #directory: string | null;
  #previousDirectory = '/';
  #exitCode: number = Exit.FINE;
  #hasEnded = false;

  constructor(mode: 'script' | 'prompt', ports: ShellPorts) {
    this.#ports = ports;
    this.#isPrompt = mode === 'prompt';
    this.#directory = this.#isPrompt ? '/' : null;
  }

  get workingDirectory(): string {
    return this.#directory ?? '/';
  }

  /** Exit code of the last command. */
  get exitCode(): number {
    return this.#exitCode;
  }

  /** Whether no further line may run, as after `quit`. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Returns whether a word is the name of a command, or its first word. */
  knows(name: string): boolean {
    return this.#names().includes(name);
  }

  /** Runs a line, and prints its errors. `signal` ends the command, with its reason as error. */
  async runLine(line: string, signal: AbortSignal): Promise<void> {
    if (this.#isPrompt ? /^\s*(#|$)/.test(line) : line === '') return;
    this.#lines.push(line);
    await this.#record(() => this.#run(this.#split(line), signal));
  }

  /** Runs the command of the program's arguments, and prints its errors. */
  async runWords(words: readonly string[], signal: AbortSignal): Promise<void> {
    this.#lines.push(words.join(' '));
    await this.#record(() => this.#run(words, signal));
  }

  async #record(run: () => Promise<number>): Promise<void> {
    try {
      this.#exitCode = await run();
    } catch (error) {
      const known = [ZkCliError, ZkError, CommandError, InvocationError, ConnectStringError];
      if (!known.some((it) => error instanceof it)) throw error;
      const { message } = error as Error;
      this.#ports.error(this.#isPrompt && error instanceof ZkCliError ? error.reason : message);
      this.#exitCode = error instanceof ZkCliError ? error.exitCode : Exit.FOUND_PROBLEM;
      // The later lines of a script would run on the wrong servers, or in the wrong directory.
      const isFatal = error instanceof ZkCliCrash || !(error instanceof ZkCliError);
      if (isFatal && !this.#isPrompt) this.#hasEnded = true;
    }
  }

  #split(line: string): readonly string[] {
    if (!this.#isPrompt) return splitScriptLine(line);
    const words = splitPromptLine(line);
    if (words.at(-1)?.isOpen === true) {
      throw new InvocationError('the line was not run: a quote is not closed; add the closing one');
    }
    return words.map(({ text }) => text);
  }

  async #run(words: readonly string[], signal: AbortSignal): Promise<number> {
    const [name, ...rest] = words;
    const { session, entries } = this.#ports;
    if (name === undefined) throw new ZkCliError('No command entered');
    if (name === 'quit' || name === 'exit') {
      this.#hasEnded = true;
      if (!this.#isPrompt) await session.close();
      return this.#exitCode;
    }
    if (this.#isPrompt) {
      if (name === 'help') return this.#help(rest, signal);
      if (name !== 'connect' && name !== 'close') this.#renewSession();
      if (!this.knows(name)) throw this.#unknown(name);
    }
    if (name === 'cd') return abortable(this.#changeDirectory(rest), signal);
    if (name === 'pwd') return this.#print(this.workingDirectory);
    if (name === 'okapi') return this.#runOkapi(rest, signal);
    const isZkCli = this.#isPrompt ? isZkCliLine(words) : ZKCLI_USAGES.has(name);
    if (!isZkCli && entries.some((it) => firstWords(it).includes(name))) {
      if (ZKCLI_USAGES.has(name) && rest.includes('-s')) {
        throw new InvocationError(
          `${name}: -s is zkCli's, which lacks another option of this line; omit one of them, or write --server`,
        );
      }
      return this.#runOkapi(words, signal);
    }
    if (this.#isPrompt) await this.#guard(words, signal);
    if (name === 'history') this.#printHistory();
    if (name === 'redo' && rest[0] !== undefined) await this.#redo(rest[0], signal);
    await this.#runZkCli(words, signal);
    return Exit.FINE;
  }

  /** Throws unless a person's line for zkCli is free of its pitfalls, or is confirmed. */
  async #guard(words: readonly string[], signal: AbortSignal): Promise<void> {
    const { session, target, confirm } = this.#ports;
    checkPromptLine(words);
    const command = ZKCLI_COMMANDS.get(words[0]!);
    if (command === undefined) return;
    const line = this.#inDirectory(parseOptions(words.slice(1), command), command);
    // The command reports an invalid path in its own words.
    if (pathProblem(line.operands[0] ?? '') !== null) return;
    const asking = questionBefore(command.name, line, sessionTarget(session, target));
    const question = await abortable(asking, signal);
    if (question === null || (await confirm(question))) return;
    throw new CommandError('nothing was changed: the answer was not yes');
  }

  async #runZkCli(words: readonly string[], signal: AbortSignal): Promise<void> {
    const { zkCli, session, target, askPassword } = this.#ports;
    const [name, scheme, user = ':'] = words;
    if (this.#isPrompt && name === 'addauth' && scheme === 'digest' && !user.includes(':')) {
      const password = await askPassword(`Password of ${user}: `);
      if (password !== null) return this.#runZkCli([name, scheme, `${user}:${password}`], signal);
    }
    try {
      await abortable(zkCli.run(words, this.#inDirectory.bind(this), signal), signal);
    } catch (error) {
      const refusal = refusalIn(error);
      if (this.#isPrompt && error instanceof ZkCliError && refusal !== null) {
        const { explainRefusal } = await import('../../command/explain-refusal.ts');
        const asking = explainRefusal(refusal, [sessionTarget(session, target)], null);
        throw new ZkCliError(`${error.message}\n${await abortable(asking, signal)}`);
      }
      const reason = this.#isPrompt && !session.isConnected ? session.client.lastFailure : null;
      const isLoss = error instanceof ZkCliError && error.code === ErrorCode.CONNECTIONLOSS;
      throw isLoss && reason !== null ? new ZkCliError(`${error.message}: ${reason}`) : error;
    }
    if (name === 'connect' && scheme !== undefined && this.#directory !== null) {
      this.#directory = '/';
    }
  }

  /** Makes the path of a command of zkCli absolute. `ls` alone lists the working directory. */
  #inDirectory(line: ParsedLine, { name, hasPath = true }: ZkCliCommand): ParsedLine {
    const [word = name === 'ls' ? '.' : '', ...others] = line.operands;
    if (this.#directory === null || !hasPath || word === '') return line;
    const path = resolvePath(word, { workingDirectory: this.#directory });
    // The name of a sequential znode can be its number alone.
    const keepsSlash = name === 'create' && line.options.has('s') && word.endsWith('/');
    return { ...line, operands: [keepsSlash && path !== '/' ? `${path}/` : path, ...others] };
  }

  async #runOkapi(words: readonly string[], signal: AbortSignal): Promise<number> {
    const { session, entries, parse } = this.#ports;
    if (!entries.some((it) => firstWords(it).includes(words[0] ?? ''))) {
      throw new ZkCliError(
        `okapi ${words[0] ?? ''}: the shell runs only the commands on data; run it outside`,
      );
    }
    const place = { session, workingDirectory: this.workingDirectory, signal };
    return runInSession(await parse(words), place, this.#ports);
  }

  async #changeDirectory([word = '/', extra]: readonly string[]): Promise<number> {
    if (extra !== undefined) throw new InvocationError('cd takes one path; put it in quotes');
    const { workingDirectory } = this;
    const path = word === '-' ? this.#previousDirectory : resolvePath(word, { workingDirectory });
    const problem = pathProblem(path);
    if (problem !== null) throw new InvocationError(problem);
    const client = await connectedClient(this.#ports.session);
    // A znode that may not be read can have children that may.
    const isPresent = await client.exists(path).then(
      (stat) => stat !== null,
      (error: ZkError) => error.code === ErrorCode.NOAUTH || Promise.reject(error),
    );
    if (!isPresent) throw new CommandError(`Node does not exist: ${path}`);
    this.#previousDirectory = workingDirectory;
    this.#directory = path;
    return Exit.FINE;
  }

  #renewSession(): void {
    const { session, error } = this.#ports;
    if (session.isAlive) return;
    session.renew();
    error(`Opening a new session with ${session.servers}.`);
  }

  #printHistory(): void {
    const first = Math.max(this.#lines.length - 1 - HISTORY_LINES, 0);
    for (const [at, line] of this.#lines.slice(first).entries()) {
      this.#ports.out(`${first + at} - ${line}`);
    }
  }

  /** Runs an earlier line again. As in zkCli, its failure does not reach the exit code. */
  async #redo(number: string, signal: AbortSignal): Promise<void> {
    if (!/^[+-]?(0x[\da-f]+|0[0-7]*|[1-9]\d*)$/i.test(number)) {
      throw new ZkCliCrash(`java.lang.NumberFormatException: For input string: "${number}"`);
    }
    const index = Number(number.replace(/^\+/, '').replace(/^0(?=\d)/, '0o'));
    const line = index < this.#lines.length - 1 ? this.#lines[index] : undefined;
    if (line === undefined) throw new ZkCliError('Command index out of range');
    const words = this.#split(line);
    if (words[0] === 'redo') throw new ZkCliError('No redoing redos');
    this.#lines[this.#lines.length - 1] = line;
    await this.#record(() => this.#run(words, signal));
  }

  async #help(words: readonly string[], signal: AbortSignal): Promise<number> {
    const { entries, out } = this.#ports;
    const [name] = words;
    if (name === undefined) return this.#print(overview(entries));
    if (!this.knows(name)) throw this.#unknown(name);
    if (OWN_COMMANDS.has(name)) return this.#print(OWN_COMMANDS.get(name)!);
    const isOkapi = findCommand(words, entries) !== undefined || !ZKCLI_USAGES.has(name);
    if (ZKCLI_USAGES.has(name)) out(`As in zkCli: ${name} ${ZKCLI_USAGES.get(name)}`);
    if (ZKCLI_USAGES.has(name) && isOkapi) out(`With other options, or after the word okapi:\n`);
    return isOkapi ? this.#runOkapi([...words, '--help'], signal) : Exit.FINE;
  }

  #print(text: string): number {
    this.#ports.out(text);
    return Exit.FINE;
  }

  #names(): readonly string[] {
    const okapi = this.#ports.entries.flatMap(firstWords);
    return [...OWN_COMMANDS.keys(), ...ZKCLI_USAGES.keys(), ...okapi, 'okapi'];
  }

  #unknown(name: string): Error {
    const meant = nearestName(name, this.#names());
    const remedy = meant === undefined ? 'help lists the commands' : `did you mean ${meant}?`;
    return new InvocationError(`unknown command: ${name}; ${remedy}`);
  }
}

function firstWords({ name, aliases = [] }: CommandEntry): readonly string[] {
  return [name.split(' ')[0]!, ...aliases];
}

function overview(entries: readonly CommandEntry[]): string {
  const width = Math.max(...entries.map(({ name }) => name.length));
  const wrapped = [...ZKCLI_USAGES.keys()].join(' ').replace(/(.{1,76})( |$)/g, '  $1\n');
  return [
    ...Array.from(OWN_COMMANDS.values()),
    '\nCommands of okapi:',
    ...entries.map(({ name, summary }) => `  ${name.padEnd(width)}  ${summary}`),
    `\nCommands of zkCli:\n${wrapped}`,
    "A line is zkCli's if zkCli has the command and all its options, as ls -s;",
    "otherwise it is okapi's, as ls -l and history /app. Write okapi ls to choose.",
  ].join('\n');
}

/**
 * Refuses a line at the prompt of which zkCli would drop a word or a part of an ACL, or whose ACL
 * matches no login. No message repeats a word, which can be a password.
 *
 * @throws InvocationError; ZkCliError for invalid options
 */
export function checkPromptLine([name = '', ...words]: readonly string[]): void {
  const command = ZKCLI_COMMANDS.get(name);
  const operands = command === undefined ? words : parseOptions(words, command).operands;
  const used = OPERANDS.get(name) ?? (command && command.hasPath !== false ? ['path'] : []);
  const extra = operands.slice(used.length);
  // zkCli still reads the old form `get /path true` as `get -w /path`.
  const isWatch = ['ls', 'get', 'stat'].includes(name) && /^(true|watch)$/.test(extra.join(' '));
  if (extra.length > 0 && !isWatch) {
    const mayBeVersion = command?.values?.includes('v') === true && /^\d+$/.test(extra.join(' '));
    const remedy = used.length === 0 ? 'omit the others' : QUOTES;
    throw new InvocationError(
      `the line was not run: it has more words than "${[name, ...used].join(' ')}"; ${mayBeVersion ? 'write a version after -v, or ' : ''}${remedy}`,
    );
  }
  const acl = operands[used.indexOf('acl')];
  if (acl === undefined) return;
  if (name === 'create' && !/^[\w-]+:.*:/s.test(acl)) {
    throw new InvocationError(
      `the line was not run: the word after the data is not an ACL of the form scheme:id:permissions; ${QUOTES}`,
    );
  }
  if (!isReadAlike(acl, parseAcl(acl))) {
    throw new InvocationError(
      `the line was not run: ${name} would drop a part of this ACL; use ${name === 'create' ? 'create --acl' : 'acl --set'}`,
    );
  }
}

/** Returns what to ask before a line that has passed {@link checkPromptLine}; null if nothing. */
async function questionBefore(
  name: string,
  { operands: [path = '', word], options }: ParsedLine,
  target: Target,
): Promise<string | null> {
  if (name === 'deleteall') {
    const count = (await (await target.connect()).exists(path))?.numChildren ?? 0;
    const children = toPlural(count, 'child', 'children');
    return count === 0 ? null : `Delete ${lineText(path)} with ${children} and all below?`;
  }
  if (word === undefined) return null;
  if (name === 'setAcl') return lockOutQuestion(await target.connect(), target, parseAcl(word));
  if (name !== 'set' || options.has('b')) return null;
  const old = await dataIfReadable(await target.connect(), path);
  return breaksJson(old, word) ? `Store it, although ${BROKEN_JSON}?` : null;
}

/** zkCli divides an ACL at each comma, also within an id, and lacks the short form `auth`. */
function isReadAlike(text: string, acl: readonly ACL[]): boolean {
  const entries = text.split(',');
  return entries.length === acl.length && entries.every((it) => it.includes(':'));
}
