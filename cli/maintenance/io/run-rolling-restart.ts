import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { performance } from 'node:perf_hooks';
import { setTimeout as pause } from 'node:timers/promises';
import { findHints } from '../../ensemble/io/find-hints.ts';
import { systemEnsemblePorts } from '../../ensemble/io/system-ensemble-ports.ts';
import type { EnsembleHints } from '../../ensemble/learned-ensemble.ts';
import { findServerAccess } from '../../io/find-server-access.ts';
import { printing } from '../../io/printing.ts';
import type { ServerAccess } from '../../io/server-access.ts';
import { statusCommand } from '../../status/status-arguments.ts';
import { reportFailure } from '../../tool/run-tool.ts';
import type { ToolArguments } from '../../tool/tool.ts';
import { InvocationError, ToolExit } from '../../tool/tool-ports.ts';
import { rollingRestart } from '../rolling-restart.ts';

const DEFAULT_LIMIT_SECONDS = 300;

/** Runs `okapi restart --rolling`. Resolves with the exit code; errors are printed. */
export function runRollingRestart(args: ToolArguments): Promise<number> {
  return printing('restart', async (out) => {
    try {
      const command = args.text('with');
      if (command === null) {
        throw new InvocationError(
          "--rolling needs the command that restarts one member, as in --with 'ssh {host} sudo systemctl restart okapi'",
        );
      }
      const limitMs = 1000 * (args.count('timeout') ?? DEFAULT_LIMIT_SECONDS);
      const file = args.text('client-configuration');
      const access = await findServerAccess(file);
      const hints = await hintsOf(args, access);
      const restartsAll = args.flag('all');
      await rollingRestart(
        {
          hints,
          restartsAll,
          command,
          limitMs,
          ...(file === null ? {} : { clientConfiguration: file }),
        },
        {
          servers: systemEnsemblePorts(access),
          runShell,
          pause: (ms) => pause(ms),
          nowMs: () => performance.now(),
          out,
        },
      );
      return ToolExit.FINE;
    } catch (error) {
      return reportFailure('restart', error, out);
    }
  });
}

async function hintsOf(args: ToolArguments, access: ServerAccess): Promise<EnsembleHints> {
  const parsed = statusCommand(args.words, args);
  if (parsed.kind === 'invalid') throw new InvocationError(parsed.message);
  if (parsed.kind === 'status') return { named: [{ host: parsed.host, port: parsed.port }] };
  if (parsed.kind === 'members' && parsed.servers !== null) {
    return findHints({ ...parsed, servers: parsed.servers }, access);
  }
  throw new InvocationError(
    '--rolling needs the members, as in zk1,zk2,zk3 or zk1 --all, or the path of a zoo.cfg with server lines',
  );
}

async function runShell(command: string): Promise<number> {
  const child = spawn(command, { shell: true, stdio: ['ignore', 'inherit', 'inherit'] });
  const [exitCode] = (await once(child, 'exit')) as [number | null];
  return exitCode ?? 1;
}
