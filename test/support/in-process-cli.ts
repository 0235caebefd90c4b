/**
 * Commands of `okapi` in the process of the test, through the real table of commands and parser.
 *
 *     const { okapi, client } = await startCli(t);
 *     await client.create('/a', 'one');
 *     assert.equal((await okapi('get /a')).out, 'one');
 */
import { Readable, Writable } from 'node:stream';
import type { TestContext } from 'node:test';
import type { Context } from '../../cli/command/context.ts';
import { parseCommandLine } from '../../cli/command/io/parse-command-line.ts';
import { runCommand } from '../../cli/command/run-command.ts';
import { COMMAND_TABLE } from '../../cli/command-table.ts';
import { ConsoleOutput } from '../../cli/output/io/console-output.ts';
import { connect, type OkapiClient } from '../../client/index.ts';
import { InProcessPort } from './in-process-port.ts';
import type { ServerOptions } from './test-server.ts';
import { contextOf } from './tool-run.ts';

/** Words with single spaces between them, or a list if a word has a space. */
export type CommandLine = string | readonly string[];

/** Parts of the context to replace, such as `confirm`, and the streams of the command. */
export type CliOptions = Partial<Context> & {
  /** Standard input; empty by default. */
  readonly input?: string | Uint8Array;
  /** Width of the terminal that gets the output; by default, a pipe gets it. */
  readonly columns?: number | undefined;
};

export type CliResult = {
  readonly exitCode: number;
  /** Standard output and standard error, each without its last line break. */
  readonly out: string;
  readonly err: string;
  /** The lines of `out`. */
  readonly lines: readonly string[];
  /** Standard output, unchanged. */
  readonly bytes: Buffer;
};

export type Cli = {
  /** Runs a command on the server, unless the line names another one with `-s`. */
  readonly okapi: (line: CommandLine, options?: CliOptions) => Promise<CliResult>;
  /** A session on the server, to prepare znodes and to check them. */
  readonly client: OkapiClient;
  readonly port: InProcessPort;
};

/** A kind of server for cases that also run on real processes, with `SERVERS`. */
export type CaseServer = {
  readonly name: string;
  readonly skip: string | false;
  start(options: Pick<ServerOptions, 'config'>): Promise<StartedServer>;
};

export type StartedServer = {
  readonly port: number;
  readonly dataDir?: string;
  stop(): Promise<void>;
};

export const IN_PROCESS: CaseServer = { name: 'Okapi', skip: false, start: InProcessPort.start };

const REAL_INPUT = Object.getOwnPropertyDescriptor(process, 'stdin')!;
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const;

/** Starts an empty server for one test, with the lines of zoo.cfg in `config`. */
export async function startCli(t: TestContext, config: ServerOptions['config'] = {}): Promise<Cli> {
  const port = await InProcessPort.start({ config });
  const client = await connect(port.address);
  t.after(() => client.close().finally(() => port.stop()));
  const okapi: Cli['okapi'] = (line, options) =>
    runInProcess(withServer(line, port.address), options);
  return { okapi, client, port };
}

/** Adds `-s` to a line that has none, before the command of `okapi lock`. */
export function withServer(line: CommandLine, address: string): readonly string[] {
  const words = wordsOf(line);
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  return words.slice(0, end).includes('-s') ? words : words.toSpliced(end, 0, '-s', address);
}

/** Runs a command line as `cli/run-process.ts` does. Nobody answers its questions. */
export async function runInProcess(
  line: CommandLine,
  { input = '', columns, ...changed }: CliOptions = {},
): Promise<CliResult> {
  const isTerminal = columns !== undefined;
  const stdout = Object.assign(new KeptStream(), { isTTY: isTerminal });
  const stderr = new KeptStream();
  const output = new ConsoleOutput({ stdout, stderr, beforePrint: () => {} });
  const context = contextOf(output);
  const { command, args } = await parseCommandLine(wordsOf(line), COMMAND_TABLE);
  const exitCode = await withInput(input, () =>
    runCommand(command, args, {
      ...context,
      style: { width: columns ?? 80, hasColor: false, isTerminal },
      canAsk: () => false,
      confirm: async () => false,
      stopSignal: () => new AbortController().signal,
      ...changed,
    }),
  );
  await context.close();
  await output.end();
  const [bytes, errors] = [Buffer.concat(stdout.chunks), Buffer.concat(stderr.chunks)];
  const [out, err] = [String(bytes).replace(/\n$/, ''), String(errors).replace(/\n$/, '')];
  return { exitCode, out, err, lines: bytes.length === 0 ? [] : out.split('\n'), bytes };
}

/** Takes all bytes at once, as a file does. */
class KeptStream extends Writable {
  readonly chunks: Buffer[] = [];

  constructor() {
    super({ highWaterMark: 2 ** 30 });
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.chunks.push(Buffer.from(chunk));
    done();
  }
}

function wordsOf(line: CommandLine): readonly string[] {
  return typeof line === 'string' ? line.split(' ') : line;
}

/** Replaces standard input during `run`. Also removes the listeners for signals that it adds. */
async function withInput<T>(input: string | Uint8Array, run: () => Promise<T>): Promise<T> {
  const known = new Set(SIGNALS.flatMap((signal) => process.listeners(signal)));
  const value = Readable.from([Buffer.from(input)], { objectMode: false });
  Object.defineProperty(process, 'stdin', { configurable: true, value });
  try {
    return await run();
  } finally {
    Object.defineProperty(process, 'stdin', REAL_INPUT);
    for (const signal of SIGNALS) {
      for (const it of process.listeners(signal)) if (!known.has(it)) process.off(signal, it);
    }
  }
}
