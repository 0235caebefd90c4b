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

export const start = defineCommand(startText, async (args, { out }) => {
  const file = await useConfigFile(args, out);
  const variables = await ScriptVariables.of(file);
  return startIn(file, args, { variables, out });
});

export const stop = defineCommand(stopText, async (args, context) => {
  const file = await useConfigFile(args, context.out);
  return stopIn(file, args, { variables: await ScriptVariables.of(file), context });
});

export const restart = defineCommand(restartText, async (args, context) => {
  if (args.rolling) {
    const { runRollingRestart } = await import(
      '../../../ensemble/maintenance/io/run-rolling-restart.ts'
    );
    return runRollingRestart(args, context);
  }
  const file = await useConfigFile(args, context.out);
  const variables = await ScriptVariables.of(file);
  const exitCode = await stopIn(file, args, { variables, context });
  return exitCode === Exit.FINE ? startIn(file, args, { variables }) : exitCode;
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

/** @param out receives the remarks about the variables; absent if they are printed already */
async function startIn(
  file: string,
  { systemProperties }: CommonArguments,
  { variables, out }: { readonly variables: ScriptVariables; readonly out?: Output },
): Promise<number> {
  const { config } = await readServerConfig({ kind: 'file', path: file }, systemProperties);
  for (const line of variables.remarks(config)) out?.error(line);
  return startServer(placeOf(file, config, variables), systemProperties);
}

async function stopIn(
  file: string,
  { systemProperties }: CommonArguments,
  { variables, context }: { readonly variables: ScriptVariables; readonly context: Context },
): Promise<number> {
  // A server can be stopped even if its configuration has become invalid.
  const source = await findDataSource(file, { systemProperties }, await context.openDisk());
  for (const line of variables.remarks(source)) context.out.error(line);
  return stopServer(placeOf(file, source, variables));
}

function placeOf(
  configFile: string,
  { dataDir, dataLogDir }: Omit<ServerPaths, 'configFile'>,
  variables: ScriptVariables,
): ServerPaths {
  const [pidFile, logDir] = [variables.get('ZOOPIDFILE'), variables.get('ZOO_LOG_DIR')];
  return { configFile, dataDir, dataLogDir, pidFile, logDir };
}
