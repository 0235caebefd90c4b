import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { performance } from 'node:perf_hooks';
import type { EnsembleHints } from '../../../../health/learned-ensemble.ts';
import type { CommonArguments } from '../../../command/command.ts';
import type { Context } from '../../../command/context.ts';
import { Exit, InvocationError } from '../../../command/exit.ts';
import { findHints } from '../../../connect/members/io/find-hints.ts';
import { systemEnsemblePorts } from '../../../connect/members/io/system-ensemble-ports.ts';
import { findServerAccess } from '../../../connect/tls/io/find-server-access.ts';
import type { ServerAccess } from '../../../connect/tls/io/server-access.ts';
import { statusOptions } from '../../status/status-arguments.ts';
import { rollingRestart } from '../rolling-restart.ts';

/** The options of `okapi restart` that --rolling reads. */
type Args = CommonArguments & {
  readonly with: string | null;
  readonly timeout: number | null;
  readonly all: boolean;
  readonly 'client-configuration': string | null;
};

const DEFAULT_LIMIT_SECONDS = 300;

/** Runs `okapi restart --rolling`. */
export async function runRollingRestart(args: Args, { out, pause }: Context): Promise<Exit> {
  const command = args.with;
  if (command === null) {
    throw new InvocationError(
      "--rolling needs the command that restarts one member, as in --with 'ssh {host} sudo systemctl restart okapi'",
    );
  }
  const limitMs = 1000 * (args.timeout ?? DEFAULT_LIMIT_SECONDS);
  const file = args['client-configuration'];
  const access = await findServerAccess(file);
  const hints = await hintsOf(args, access);
  const options = { hints, restartsAll: args.all, command, limitMs };
  await rollingRestart(file === null ? options : { ...options, clientConfiguration: file }, {
    servers: systemEnsemblePorts(access),
    runShell,
    pause,
    nowMs: () => performance.now(),
    out,
  });
  return Exit.FINE;
}

async function hintsOf(args: Args, access: ServerAccess): Promise<EnsembleHints> {
  const { servers, systemProperties } = statusOptions({
    ...args,
    server: null,
    watch: null,
    json: false,
  });
  if (servers !== null) return findHints({ servers, systemProperties }, access);
  throw new InvocationError(
    '--rolling needs the members, as in zk1,zk2,zk3 or zk1 --all, or the path of a zoo.cfg with server lines',
  );
}

async function runShell(command: string): Promise<number> {
  const child = spawn(command, { shell: true, stdio: ['ignore', 'inherit', 'inherit'] });
  const [exitCode] = (await once(child, 'exit')) as [number | null];
  return exitCode ?? 1;
}
