import path from 'node:path';
import type { Arguments } from '../../../command/command.ts';
import type { Environment } from '../../../command/environment.ts';
import { Exit, InvocationError } from '../../../command/exit.ts';
import { SYSTEM_SHELL } from '../../../output/io/system-shell.ts';
import { loginLink } from '../../server/io/login-link.ts';
import type { serverText } from '../../server/server-text.ts';
import { MAX_MEMBERS } from '../temporary-layout.ts';
import { welcomeLines } from '../temporary-text.ts';
import { type MemberState, TemporaryEnsemble } from './temporary-ensemble.ts';

const DEFAULT_PORT = 2181;
const MAX_FIRST_PORT = 65_535 - MAX_MEMBERS;
const OVERRIDING_VARIABLES = ['OKAPI_SERVER', 'OKAPI_AUTH', 'OKAPI_TOKEN'];
/** An interval keeps the process running when no member is left. */
const IDLE_MS = 3_600_000;

/** Runs `okapi server --temporary` until a signal, and reports what the members do. */
export async function runTemporary(
  args: Arguments<typeof serverText>,
  environment: Environment,
): Promise<Exit> {
  const { memberCount, firstPort } = readOptions(args);
  const { out, time } = environment;
  const stop = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort());
  const stopped = new Promise((resolve) => stop.signal.addEventListener('abort', resolve));
  const print = (lines: readonly string[]): void => {
    for (const line of lines) out.line(line);
    out.flush();
  };
  const main = process.argv[1]!;
  let ensemble: TemporaryEnsemble | null = null;
  const onChange = (id: number, state: MemberState): void => {
    if (ensemble === null) return;
    const event = `${time.formatLocal(time.nowMs()).slice(11)}  server ${id} ${stateText(state)}`;
    const again = SYSTEM_SHELL.startServer(ensemble.layout.members[id - 1]!.configFile);
    print(state.kind === 'ended' ? [event, `          to start it again: ${again}`] : [event]);
  };
  // The layout has a line for this key, and a line takes precedence over a property.
  const isThreads = (key: string): boolean => /^(zookeeper\.)?socketThreads$/.test(key);
  const properties = [...args.systemProperties];
  try {
    ensemble = await TemporaryEnsemble.start({
      memberCount,
      firstPort,
      program: [...process.execArgv, main],
      serverOptions: [
        `--log=${args.log ?? 'text'}`,
        ...properties.filter(([key]) => !isThreads(key)).map(([key, value]) => `-D${key}=${value}`),
      ],
      settings: new Map(
        properties.filter(([key]) => isThreads(key)).map(([, value]) => ['socketThreads', value]),
      ),
      onChange,
      signal: stop.signal,
    });
  } catch (error) {
    if (error === stop.signal.reason) return Exit.FINE;
    throw error;
  }
  const { layout } = ensemble;
  const members = layout.members.map(({ id }) => {
    const state = ensemble.stateOf(id);
    return { role: state?.kind === 'serving' ? state.mode : '', pid: ensemble.pidOf(id)! };
  });
  const program =
    path.basename(main) === 'okapi' && !main.includes('/node_modules/.bin/')
      ? null
      : [process.execPath, main];
  const overriding = OVERRIDING_VARIABLES.filter((name) => environment.environmentVariable(name));
  const hasConsole = ![...args.systemProperties].some(([key, value]) =>
    /^(zookeeper\.)?http\.(console|enabled)=false$/i.test(`${key}=${value}`),
  );
  // Not the token, which the first leader may still replace on this member.
  const login = { user: 'super', password: layout.auth.split(':').at(-1)! };
  const page = `http://${layout.members[0]!.address}/ui/`;
  const consoleLink = hasConsole ? await loginLink(page, login) : null;
  const facts = { shell: SYSTEM_SHELL, program, members, firstPort, overriding, consoleLink };
  print(welcomeLines(layout, facts));
  const idle = setInterval(() => {}, IDLE_MS);
  await stopped;
  clearInterval(idle);
  await ensemble.remove();
  print(['', `Stopped, and removed ${layout.directory}.`]);
  return Exit.FINE;
}

/** @throws InvocationError */
function readOptions(args: Arguments<typeof serverText>) {
  if (args.operands.length > 0) {
    throw new InvocationError(
      `--temporary makes its own configuration and directory; remove ${args.operands.join(' ')}, and use --first-port or -Dkey=value`,
    );
  }
  const memberCount = args.members;
  if (memberCount !== null && (memberCount < 1 || memberCount > MAX_MEMBERS)) {
    throw new InvocationError(
      `--members ${memberCount}: a temporary ensemble has 1 to ${MAX_MEMBERS} members; try --members 3`,
    );
  }
  const port = args['first-port'] ?? DEFAULT_PORT;
  if (port > MAX_FIRST_PORT) {
    throw new InvocationError(
      `--first-port ${port} is too high; name a port up to ${MAX_FIRST_PORT}, or 0 for any`,
    );
  }
  return { memberCount, firstPort: port === 0 ? null : port };
}

function stateText(state: MemberState): string {
  switch (state.kind) {
    case 'loading':
      return 'loads its data';
    case 'stopping':
      return 'stops';
    case 'looking':
      return 'looks for a leader';
    case 'serving':
      return `serves as ${state.mode}`;
    case 'ended':
      return `has ended with ${state.cause}`;
  }
}
