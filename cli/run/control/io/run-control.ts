import { type Arguments, type CommonArguments, defineCommand } from '../../../command/command.ts';
import type { Context } from '../../../command/context.ts';
import { Exit } from '../../../command/exit.ts';
import { findConfigFile } from '../../../connect/config/io/config-file.ts';
import { ScriptVariables } from '../../../connect/config/io/script-variables.ts';
import { findDataSource } from '../../../files/data-source.ts';
import type { Output } from '../../../output/output.ts';
import { readServerConfig } from '../../server/io/server-config.ts';
import { restartText, startForegroundText, startText, stopText } from '../control-text.ts';
import type { ServerPaths } from './pid-file.ts';
import { startServer } from './start-server.ts';
import { stopServer } from './stop-server.ts';

export const start = defineCommand(startText, async (args, { out }) =>
  startIn(await withVariables(args, out), args, out),
);

export const stop = defineCommand(stopText, async (args, context) =>
  stopIn(await withVariables(args, context.out), args, context),
);

export const restart = defineCommand(restartText, async (args, context) => {
  if (args.rolling) {
    const { runRollingRestart } = await import(
      '../../../ensemble/maintenance/io/run-rolling-restart.ts'
    );
    return runRollingRestart(args, context);
  }
  const setup = await withVariables(args, context.out);
  const exitCode = await stopIn(setup, args, context);
  return exitCode === Exit.FINE ? startIn(setup, args) : exitCode;
});

export const startForeground = defineCommand(startForegroundText, async (args, { out }) => {
  const path = await useConfigFile(args, out);
  const { runServer } = await import('../../server/io/run-server.ts');
  return runServer({ source: { kind: 'file', path }, systemProperties: args.systemProperties });
});

async function useConfigFile(args: Arguments<typeof stopText>, out: Output): Promise<string> {
  const file = await findConfigFile(args['zoo.cfg']);
  out.error(`Using config: ${file}`);
  return file;
}

/** A configuration file, and the variables of zkServer.sh that belong to it. */
type Setup = { readonly file: string; readonly variables: ScriptVariables };

async function withVariables(args: Arguments<typeof stopText>, out: Output): Promise<Setup> {
  const file = await useConfigFile(args, out);
  return { file, variables: await ScriptVariables.of(file) };
}

/** @param out receives the remarks about the variables; absent if they are printed already */
async function startIn(setup: Setup, { systemProperties }: CommonArguments, out?: Output) {
  const { config } = await readServerConfig({ kind: 'file', path: setup.file }, systemProperties);
  for (const line of setup.variables.remarks(config)) out?.error(line);
  return startServer(placeOf(setup, config), systemProperties);
}

async function stopIn(setup: Setup, { systemProperties }: CommonArguments, context: Context) {
  // A server can be stopped even if its configuration has become invalid.
  const source = await findDataSource(setup.file, { systemProperties }, await context.openDisk());
  for (const line of setup.variables.remarks(source)) context.out.error(line);
  return stopServer(placeOf(setup, source));
}

function placeOf(
  { file, variables }: Setup,
  { dataDir, dataLogDir }: Omit<ServerPaths, 'configFile'>,
): ServerPaths {
  const [pidFile, logDir] = [variables.get('ZOOPIDFILE'), variables.get('ZOO_LOG_DIR')];
  return { configFile: file, dataDir, dataLogDir, pidFile, logDir };
}
