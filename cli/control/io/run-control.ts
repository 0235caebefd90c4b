import { printing } from '../../io/printing.ts';
import { readServerConfig } from '../../io/server-config.ts';
import { systemToolPorts } from '../../io/tool-process.ts';
import { findDataSource } from '../../tool/data-source.ts';
import { reportFailure } from '../../tool/run-tool.ts';
import type { ToolArguments } from '../../tool/tool.ts';
import { findConfigFile } from './config-file.ts';
import type { ServerPlace } from './pid-file.ts';
import { ScriptVariables } from './script-variables.ts';
import { startServer } from './start-server.ts';
import { stopServer } from './stop-server.ts';

/** Runs a command that starts or stops a server, and sets the exit code. Errors are printed. */
export async function runControl(name: string, args: ToolArguments): Promise<void> {
  if (args.flag('rolling')) {
    const { runRollingRestart } = await import('../../maintenance/io/run-rolling-restart.ts');
    process.exitCode = await runRollingRestart(args);
    return;
  }
  const { systemProperties } = args;
  let foregroundFile: string | null = null;
  process.exitCode = await printing(name, async (out, progress) => {
    try {
      const file = await findConfigFile(args.optionalWord(0));
      out.error(`Using config: ${file}`);
      if (name === 'start-foreground') {
        foregroundFile = file;
        return 0;
      }
      const variables = await ScriptVariables.of(file);
      if (name !== 'start') {
        // A server can be stopped even if its configuration has become invalid.
        const ports = systemToolPorts(out, progress);
        const source = await findDataSource(file, { systemProperties }, ports);
        for (const line of variables.remarks(source)) out.error(line);
        const exitCode = await stopServer(placeOf(file, source, variables));
        if (name === 'stop' || exitCode !== 0) return exitCode;
      }
      const { config } = await readServerConfig({ kind: 'file', path: file }, systemProperties);
      if (name === 'start') for (const line of variables.remarks(config)) out.error(line);
      return await startServer(placeOf(file, config, variables), systemProperties);
    } catch (error) {
      return reportFailure(name, error, out);
    }
  });
  if (foregroundFile === null) return;
  const { runServer } = await import('../../io/run-server.ts');
  await runServer({
    kind: 'server',
    source: { kind: 'file', path: foregroundFile },
    systemProperties,
  });
}

function placeOf(
  configFile: string,
  { dataDir, dataLogDir }: Omit<ServerPlace, 'configFile'>,
  variables: ScriptVariables,
): ServerPlace {
  const [pidFile, logDir] = [variables.get('ZOOPIDFILE'), variables.get('ZOO_LOG_DIR')];
  return { configFile, dataDir, dataLogDir, pidFile, logDir };
}
