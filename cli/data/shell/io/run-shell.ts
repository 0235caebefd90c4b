import { openClient } from '../../../../client/io/connect.ts';
import type { OkapiClient } from '../../../../client/okapi-client.ts';
import { decodeLines, NOT_UTF8 } from '../../../../lib/decode-text.ts';
import {
  type Arguments,
  type Command,
  type CommandTable,
  defineCommand,
} from '../../../command/command.ts';
import { type Context, DEFAULT_SERVER, type SystemContext } from '../../../command/context.ts';
import { Exit, InvocationError } from '../../../command/exit.ts';
import { parseCommandLine } from '../../../command/io/parse-command-line.ts';
import { openTarget, type SystemTarget } from '../../../connect/io/open-target.ts';
import { MAX_REFUSALS } from '../../../connect/report-outages.ts';
import { findClientConfiguration } from '../../../connect/tls/io/find-server-access.ts';
import type { ServerAccess } from '../../../connect/tls/io/server-access.ts';
import { serverVersion } from '../../../io/version.ts';
import { OutputClosedError } from '../../../output/output.ts';
import { visibleText } from '../../../output/visible-text.ts';
import { connectedClient } from '../okapi-commands.ts';
import { Shell } from '../shell.ts';
import { dataCommands } from '../shell-commands.ts';
import { ShellSession } from '../shell-session.ts';
import { SHELL_TEXT } from '../shell-text.ts';
import { ZkCli } from '../zkcli/zkcli.ts';

type Args = Arguments<typeof SHELL_TEXT>;

/** Returns the context for one command of the shell. */
type NewContext = (shell: Context) => SystemContext;

/** Java's abbreviations of populous zones that are not the initials of their English names. */
const ABBREVIATIONS: Readonly<Record<string, string>> = {
  'Coordinated Universal': 'UTC',
  'Central European': 'CET',
  'Eastern European': 'EET',
  'Western European': 'WET',
  Moscow: 'MSK',
  Türkiye: 'TRT',
  Turkey: 'TRT',
  Alaska: 'AKST',
  'Alaska Daylight': 'AKDT',
  'Hawaii-Aleutian': 'HST',
  'Mexican Pacific': 'MST',
  Brasilia: 'BRT',
  Amazon: 'AMT',
  Argentina: 'ART',
  Chile: 'CLT',
  'Chile Summer': 'CLST',
  Colombia: 'COT',
  Peru: 'PET',
  Uruguay: 'UYT',
  Venezuela: 'VET',
  Iran: 'IRST',
  Pakistan: 'PKT',
  Bangladesh: 'BDT',
  Nepal: 'NPT',
  Indochina: 'ICT',
  'Western Indonesia': 'WIB',
  'Central Indonesia': 'WITA',
  'Eastern Indonesia': 'WIT',
  Malaysia: 'MYT',
  Singapore: 'SGT',
  'Hong Kong': 'HKT',
  Macao: 'CST',
  Taiwan: 'CST',
  Taipei: 'CST',
};

/** Returns `okapi shell`, which also runs the commands on data of a table. */
export function shellCommand(table: CommandTable, newContext: NewContext): Command {
  return defineCommand(SHELL_TEXT, (args, context) => run(args, context, table, newContext));
}

/** Only the server limits requests, and a reply can have the names of millions of children. */
const MAX_FRAME_BYTES = 256 << 20;
/** Without a server, each line of a script waits for the next attempt to connect. */
const RECONNECT_MAX_MS = 1000;

/** What the prompt says when the session enters a state. */
const NEWS: Readonly<Record<string, string>> = {
  disconnected: 'The connection is lost; connecting again.',
  expired: 'The session has expired: its ephemeral znodes and its watches are gone.',
  authFailed: 'The server has rejected the login, and ended the session.',
  closed: 'The session is closed.',
  connectedReadOnly: 'Connected to a server that serves only reads.',
  connected: 'Connected.',
};

async function run(
  args: Args,
  context: Context,
  table: CommandTable,
  newContext: NewContext,
): Promise<number> {
  const { out } = context;
  const { stdin, stdout } = process;
  const timeoutMs = args.timeout ?? 30_000;
  if (timeoutMs < 1 || timeoutMs >= 2 ** 31) {
    throw new InvocationError(`-timeout ${timeoutMs}: out of range; write milliseconds, as 30000`);
  }
  const isPrompt = args.command.length === 0 && stdin.isTTY === true && stdout.isTTY === true;
  const extraSessions: OkapiClient[] = [];
  const target = await openTarget(
    args,
    {},
    (it) => extraSessions.push(it),
    await accessByFlags(args),
  );
  const servers = target.connectString ?? DEFAULT_SERVER;
  const print = {
    // `line` would let colours in data through.
    out: (text: string) => out.line(stdout.isTTY ? visibleText(text) : text),
    error: (text: string) => out.error(text),
  };
  let printAbove = (work: () => void): void => work();
  const announce = (text: string): void =>
    printAbove(() => {
      print.out(text);
      out.flush();
    });
  announce(`Connecting to ${servers}`);
  const session: ShellSession = new ShellSession(servers, {
    open: (connectString) => startClient(connectString, timeoutMs, args, target),
    onState: (state) => (isPrompt ? announce(NEWS[state] ?? state) : zkCli.printState(state)),
  });
  const zkCli = new ZkCli(session, {
    ...print,
    announce,
    drained: () => out.drained().catch(ignoreClosedOutput),
    formatDate: javaDateFormat(),
    readText: context.readText,
    version: serverVersion,
  });
  const entries = dataCommands(table);
  const shell = new Shell(isPrompt ? 'prompt' : 'script', {
    ...print,
    ...{ session, zkCli, entries, target },
    parse: (words) => parseCommandLine(words, table),
    newContext: () => newContext(context),
    ownsInput: args.command.length === 0,
    askPassword: context.askPassword,
    confirm: context.confirm,
  });
  try {
    if (args.waitforconnection && !(await connectsWithin(session, timeoutMs, context))) {
      print.error(
        'Exception in thread "main" java.io.IOException: org.apache.zookeeper.KeeperException$ConnectionLossException: KeeperErrorCode = ConnectionLoss',
      );
      return Exit.FOUND_PROBLEM;
    }
    if (isPrompt) {
      await connectedClient(session).catch((error: Error) => print.error(error.message));
      print.out('help lists the commands, Tab completes, and Ctrl-D leaves.');
      const { runPrompt } = await import('./run-prompt.ts');
      await runPrompt(shell, {
        ...context,
        session,
        entries,
        onTerminal: (it) => (printAbove = it),
      });
      return Exit.FINE;
    }
    await runScript(shell, args.command, context);
    return shell.exitCode;
  } finally {
    // zkCli leaves its session to expire, so the ephemeral znodes of a script outlast the script.
    const isLeftOpen = !isPrompt && zkCli.hasCreatedEphemeral;
    if (session.isConnected && !isLeftOpen) await session.close({ isSilent: true });
    await Promise.all(extraSessions.map((it) => it.close()));
  }
}

/** Runs the command of the arguments, or else the lines of standard input. */
async function runScript(shell: Shell, words: readonly string[], { out }: Context): Promise<void> {
  if (words.length > 0) return shell.runWords(words, new AbortController().signal);
  out.line('Welcome to ZooKeeper!\nJLine support is disabled');
  out.flush();
  for await (const { number, text: line, isValid } of decodeLines(process.stdin)) {
    // No command begins with #, so people use such lines as comments.
    if (!isValid && !/^\s*#/.test(line)) {
      throw new InvocationError(`line ${number} of standard input ${NOT_UTF8}`);
    }
    // Nothing aborts a line: SIGINT ends the process.
    await shell.runLine(line, new AbortController().signal);
    out.flush();
    await out.drained().catch(ignoreClosedOutput);
    if (shell.hasEnded) return;
  }
}

/** Returns TLS as CLIENT_JVMFLAGS sets it for zkCli.sh, unless there is a client configuration. */
async function accessByFlags(args: Args): Promise<ServerAccess | undefined> {
  if (findClientConfiguration(args['client-configuration']) !== null) return undefined;
  const flags = (process.env['CLIENT_JVMFLAGS'] ?? '').split(/\s+/);
  if (!flags.some((it) => /^-Dzookeeper\.client\.secure=true$/i.test(it))) return undefined;
  const lines = flags
    .filter((it) => /^-Dzookeeper\.(client\.secure|ssl\.(?!quorum\.))/.test(it))
    .map((it) => it.slice(2).replaceAll('\\', '\\\\'));
  const { loadClientConfiguration } = await import(
    '../../../connect/tls/io/load-client-configuration.ts'
  );
  const read = async (): Promise<Uint8Array> => Buffer.from(lines.join('\n'));
  return loadClientConfiguration('CLIENT_JVMFLAGS', undefined, read);
}

function startClient(
  servers: string,
  sessionTimeoutMs: number,
  args: Args,
  { access, login: { sasl, identity } }: SystemTarget,
): OkapiClient {
  return openClient({
    servers,
    sessionTimeoutMs,
    readOnly: args['read-only'],
    maxFrameBytes: MAX_FRAME_BYTES,
    reconnectMaxMs: RECONNECT_MAX_MS,
    maxRefusals: MAX_REFUSALS,
    tls: access.tls,
    ...(sasl === null ? {} : { sasl }),
    auth: identity === null ? [] : { scheme: identity.scheme, credentials: identity.id },
  });
}

function connectsWithin(session: ShellSession, ms: number, { pause }: Context): Promise<boolean> {
  const connected = session.client.whenConnected().then(
    () => true,
    () => false,
  );
  return Promise.race([connected, pause(ms).then(() => false)]);
}

/** A script goes on without a reader, as in zkCli: its writes matter. */
function ignoreClosedOutput(error: unknown): void {
  if (!(error instanceof OutputClosedError)) throw error;
}

/** Returns a function that formats a time as `java.util.Date`: `Sun Mar 01 13:00:00 CET 2026`. */
export function javaDateFormat(timeZone?: string): (ms: number) => string {
  let format: Intl.DateTimeFormat | undefined;
  return (ms) => {
    if (Number.isNaN(new Date(ms).getTime())) return String(ms);
    // Loading the names of the zones takes as long as a short command.
    format ??= new Intl.DateTimeFormat('en-US', {
      ...({ weekday: 'short', month: 'short', day: '2-digit', year: 'numeric' } as const),
      ...({ hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23' } as const),
      timeZoneName: 'long',
      timeZone,
    });
    const { weekday, month, day, hour, minute, second, year, timeZoneName } = Object.fromEntries(
      format.formatToParts(ms).map(({ type, value }) => [type, value]),
    );
    const zone = abbreviate(timeZoneName ?? 'UTC');
    return `${weekday} ${month} ${day} ${hour}:${minute}:${second} ${zone} ${year}`;
  };
}

function abbreviate(name: string): string {
  if (/^GMT[+-]00:00$/.test(name)) return 'UTC';
  const known = ABBREVIATIONS[name.replace(/( Standard)? Time$/, '')];
  return known ?? (name.includes(' ') ? name.replace(/[^A-Z]/g, '') : name);
}
