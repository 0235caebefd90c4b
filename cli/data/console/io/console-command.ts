import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';
import { isSrvName, parseConnectString } from '../../../../client/connect-string.ts';
import { isFinal, type OkapiClient } from '../../../../client/okapi-client.ts';
import { examineMember } from '../../../../health/member-answer.ts';
import type { Log } from '../../../../lib/log.ts';
import { consoleFiles } from '../../../../server/io/http/console-files.ts';
import { HttpPort } from '../../../../server/io/http/http-port.ts';
import { SystemClock } from '../../../../server/io/system-clock.ts';
import { CONSOLE_PATH } from '../../../../server/ops/http/static.ts';
import { type Arguments, type Declaration, defineCommand } from '../../../command/command.ts';
import { type Context, DEFAULT_SERVER, type Target } from '../../../command/context.ts';
import { CommandError, Exit, hasFailed, InvocationError } from '../../../command/exit.ts';
import { SERVER_OPTIONS, SESSION_OPTIONS } from '../../../connect/client-options.ts';
import { openTarget, type SystemTarget } from '../../../connect/io/open-target.ts';
import { visibleLine } from '../../../output/visible-text.ts';
import { FROM_OPTIONS } from '../../history-source/history-options.ts';
import { runUntil } from '../../write/io/lasting-session.ts';
import { CODE_MINUTES, ConsoleAccess } from '../console-access.ts';
import { ConsoleRouter } from '../console-router.ts';
import { KeptSession } from '../kept-session.ts';
import { openRoutes } from './open-routes.ts';

const TEXT = {
  name: 'console',
  description:
    'Serves the web console on 127.0.0.1 until Ctrl-C, and opens it in a browser. It connects as ' +
    'a client with this command’s credentials, so it works with TLS, SASL, a single forwarded ' +
    'port, and Apache ZooKeeper, whose history requires --from.\n\n' +
    `The printed link can be used once, within ${CODE_MINUTES} minutes; press Enter for a new ` +
    'one. $BROWSER selects the browser.',
  options: {
    port: {
      value: 'number',
      isCount: true,
      describe: 'port to listen on at 127.0.0.1; default: any free port',
    },
    'read-only': { describe: 'reject all changes' },
    'no-open': { describe: 'print the link without opening a browser' },
    ...FROM_OPTIONS,
    ...SESSION_OPTIONS,
    'token-file': SERVER_OPTIONS['token-file'],
  },
  examples: [
    ['console -s zk1 --auth digest:bob', 'browse and edit with bob’s permissions'],
    ['console --read-only --from /var/lib/zookeeper', 'Apache ZooKeeper, with its history'],
  ],
  endsProcess: true,
} as const satisfies Declaration;

const HOST = '127.0.0.1';
const PROCESS_STAT = '/proc/self/stat';
const IDLE_MS = 60_000;
/** Time for closing the sessions. A server that does not answer lets them expire. */
const CLOSE_MS = 2000;

export const consoleCommand = defineCommand(TEXT, async (args, context) => {
  const port = args.port ?? 0;
  if (port > 65_535) throw new InvocationError(`--port ${port}: expected at most 65535`);
  const sessions = new Set<OkapiClient>();
  const target = await openTarget(args, {}, (client) => {
    sessions.add(client);
    client.onState((state) => void (isFinal(state) && sessions.delete(client)));
  });
  const stop = context.stopSignal();
  try {
    await runUntil({ stop, timeoutMs: null }, (signal) =>
      serve({ args, context, target, port }, signal),
    );
  } finally {
    const closed = Promise.all([...sessions].map((client) => client.close()));
    await Promise.race([closed, context.pause(CLOSE_MS)]);
  }
  return Exit.FINE;
});

type Served = {
  readonly args: Arguments<typeof TEXT>;
  readonly context: Context;
  readonly target: SystemTarget;
  readonly port: number;
};

async function serve({ args, context, target, port }: Served, signal: AbortSignal): Promise<void> {
  const { out, pause } = context;
  const note = (text: string): void => out.error(visibleLine(text));
  const atEnd = (end: () => void): void =>
    signal.aborted ? end() : signal.addEventListener('abort', end);
  const clock = new SystemClock();
  let hasStarted = false;
  const session = new KeptSession({
    connect: target.connect,
    pause,
    onChange: (problem) => {
      if (hasStarted) note(problem === null ? 'connected' : `no connection (${problem}); retrying`);
    },
  });
  atEnd(() => session.close());
  const routes = await openRoutes({ args, context, target, session, clock });
  session.start(await firstSession(target, { hasFiles: args.from !== null, note }));
  hasStarted = true;

  const log = logOf(note);
  const access = new ConsoleAccess({
    clock,
    newSecret: () => randomBytes(24).toString('base64url'),
  });
  const isReadOnly = args['read-only'];
  const files = consoleFiles();
  const router = new ConsoleRouter({ ...routes, isReadOnly, access, files, clock, log });
  const http = new HttpPort({
    answer: (request) => router.answer(request),
    idleTimeoutMs: IDLE_MS,
    onInsecureAdmin: () => {},
    log,
  });
  const listener = createServer({ noDelay: true }, (socket) => http.take(socket, Buffer.alloc(0)));
  const page = `http://${HOST}:${await listen(listener, port)}${CONSOLE_PATH}`;
  atEnd(() => {
    listener.close();
    http.close();
  });
  if (signal.aborted) return;

  const newLink = (): string => `${page}#code=${access.newCode()}`;
  const name = visibleLine(target.connectString ?? DEFAULT_SERVER);
  out.line(`The ${isReadOnly ? 'read-only ' : ''}console of ${name} is at\n\n  ${newLink()}\n`);
  out.line(`The link works once, within ${CODE_MINUTES} minutes. Enter: a new link. Ctrl-C: quit.`);
  out.flush();
  if (!args['no-open']) {
    atEnd(openInBrowser(newLink(), (why) => note(`cannot open a browser: ${why}; use the link`)));
  }
  atEnd(
    onEnter(() => {
      out.line(`  ${newLink()}`);
      out.flush();
    }),
  );
  await once(signal, 'abort');
}

/**
 * Opens the first session, so that a wrong address or password ends the command. Resolves with null
 * if the console is of use without one: to see why there is no quorum, or to read files.
 */
async function firstSession(
  target: Target,
  { hasFiles, note }: { readonly hasFiles: boolean; readonly note: (text: string) => void },
): Promise<OkapiClient | null> {
  const { endpoints } = parseConnectString(target.connectString ?? DEFAULT_SERVER);
  const records = isSrvName(endpoints[0]!.host) && (await target.servers.resolve?.(endpoints[0]!));
  const answers = await Promise.all(
    (records || endpoints).map((address) =>
      examineMember((word) => target.servers.askWord(address, word)),
    ),
  );
  const isStarting = answers.some((it) => it.kind === 'unavailable' && it.isStarting === true);
  if (isStarting && !answers.some(({ kind }) => kind === 'serves')) {
    note('no server serves clients yet; the Ensemble page shows why');
    return null;
  }
  try {
    return await target.connect();
  } catch (error) {
    if (!hasFailed(error, 'UNREACHABLE') || !(hasFiles || isStarting)) throw error;
    note(`${error.message}; retrying`);
    return null;
  }
}

/** Resolves with the port. @throws CommandError */
async function listen(listener: Server, port: number): Promise<number> {
  try {
    await once(listener.listen(port, HOST), 'listening');
    return (listener.address() as AddressInfo).port;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const why = code === 'EADDRINUSE' ? 'another process listens there' : message;
    throw new CommandError(`cannot listen on ${HOST}:${port}: ${why}; omit or change --port`);
  }
}

/** Calls `act` for each line of standard input. Returns a function that stops this. */
function onEnter(act: () => void): () => void {
  if (isInBackground()) return () => {};
  const lines = createInterface({ input: process.stdin, terminal: false });
  // As under nohup, whose standard input cannot be read.
  lines.on('line', act).on('error', () => {});
  return () => lines.close();
}

/** Whether reading the terminal would stop this process, as after `&`. Only Linux tells. */
function isInBackground(): boolean {
  if (process.stdin.isTTY !== true || !existsSync(PROCESS_STAT)) return false;
  const stat = readFileSync(PROCESS_STAT, 'utf8');
  const [, , group, , , foreground] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return foreground !== '-1' && foreground !== group;
}

/** Returns a log that prints errors. Other messages are about browsers that have gone. */
function logOf(note: (text: string) => void): Log {
  const ignore = (): void => {};
  const error = (fields: object, message: string): void =>
    note(`${message}; please report it: ${JSON.stringify(fields)}`);
  return { debug: ignore, info: ignore, warn: ignore, error };
}

/**
 * Opens a link that has a secret in the user's browser. Every user of a machine can read the
 * arguments of a process, so the browser gets a file that only this user can read, and that
 * redirects to the link.
 *
 * @param link needs no escaping in HTML
 * @returns a function that removes the file
 */
function openInBrowser(link: string, onFailure: (reason: string) => void): () => void {
  const program = browserProgram();
  if (program === null) return () => {};
  let folder: string | null = null;
  const remove = (): void => {
    if (folder !== null) rmSync(folder, { recursive: true, force: true });
    process.off('exit', remove);
  };
  process.once('exit', remove);
  try {
    folder = mkdtempSync(join(tmpdir(), 'okapi-console-'));
    const file = join(folder, 'open.html');
    const page =
      `<!doctype html><meta charset="utf-8"><meta http-equiv="refresh" content="0;url=${link}">` +
      `<title>Okapi</title><a href="${link}">Open the console</a>\n`;
    writeFileSync(file, page, { mode: 0o600 });
    // A browser can run for weeks, and shows its environment to its extensions and children.
    const { OKAPI_AUTH: _auth, OKAPI_TOKEN: _token, ...env } = process.env;
    // In its own process group, the browser survives the Ctrl-C that ends the command.
    spawn(program, [pathToFileURL(file).href], { env, detached: true, stdio: 'ignore' })
      .on('error', (error) => onFailure(error.message))
      .unref();
  } catch (error) {
    onFailure((error as Error).message);
  }
  return remove;
}

/** Returns null if the user has no screen on this machine. */
function browserProgram(): string | null {
  const { BROWSER, DISPLAY, WAYLAND_DISPLAY, SSH_CONNECTION } = process.env;
  if (BROWSER === 'none') return null;
  if (BROWSER) return BROWSER;
  if (process.platform === 'darwin') return SSH_CONNECTION ? null : 'open';
  if (process.platform === 'win32') return 'explorer.exe';
  return DISPLAY || WAYLAND_DISPLAY ? 'xdg-open' : null;
}
