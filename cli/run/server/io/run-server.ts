import { existsSync, statSync } from 'node:fs';
import { basename, relative, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ConfigError } from '../../../../config/config.ts';
import type { Config } from '../../../../config/config-type.ts';
import { onceSignal } from '../../../../lib/io/once-signal.ts';
import { setV8Flags } from '../../../../lib/io/v8-flags.ts';
import { settledInTime } from '../../../../lib/settled-in-time.ts';
import { adminTokenFile } from '../../../../server/clients/secrets/secret-store.ts';
import { ConfigReloader } from '../../../../server/io/config-reloader.ts';
import { readTokenFile } from '../../../../server/io/http/token-file.ts';
import { limitExit } from '../../../../server/io/limit-exit.ts';
import { openLog, type ServerLog } from '../../../../server/io/log/log.ts';
import { onReloadSignal, usesTerminal } from '../../../../server/io/reload-signal.ts';
import {
  ExitCode,
  type Preparation,
  type RunningServer,
  startServer,
} from '../../../../server/io/server-process.ts';
import { SystemClock } from '../../../../server/io/system-clock.ts';
import { SystemMachine } from '../../../../server/io/system-machine.ts';
import { type LogLevel, toggleDebug, toLogLevel } from '../../../../server/ops/admin/log-level.ts';
import { consoleAddress } from '../../../../server/ops/startup/console-address.ts';
import { ensureStart } from '../../../../server/ops/startup/ensure-start.ts';
import { hasOnlyLocalClients } from '../../../../server/ops/startup/open-access.ts';
import {
  ShutdownDeadline,
  shutdownDeadlineMsOf,
} from '../../../../server/replica/store/shutdown-deadline.ts';
import { FileDisk } from '../../../../storage/io/file-disk.ts';
import { explainSystemError } from '../../../command/system-error.ts';
import { closeUnaskedDebugger } from '../../../io/close-debugger.ts';
import { serverVersion } from '../../../io/version.ts';
import { printError } from '../../../output/io/print-error.ts';
import type { ServerOptions } from '../server-arguments.ts';
import { loginLink } from './login-link.ts';
import { readReloadedConfig, readServerConfig } from './server-config.ts';
import { stateListener } from './state-listener.ts';

const DEFAULT_PORT = 2181;

/** Limit for writing the last lines of the log after the server has stopped. */
const LOG_FLUSH_MS = 500;

/**
 * Time that an exit waits for threads, in seconds. It ends a second after the limit of a stop at
 * the latest.
 */
const EXIT_SECONDS = 4;

const STOP_SIGNALS = ['SIGTERM', 'SIGINT'] as const;
/** Signals with which operators ask keepalived and the JVM for their state. */
const DUMP_SIGNALS = ['SIGUSR1', 'SIGQUIT'] as const;

/**
 * Loads the built-in modules that `listen` and `closeUnaskedDebugger` would load later. Once a flag
 * of V8 has changed, their bytecode is rejected, and Node.js has to compile them.
 */
function loadLazyBuiltins(): void {
  process.getBuiltinModule('node:cluster');
  if (process.features.inspector) process.getBuiltinModule('node:inspector');
}

/**
 * Runs a server until a signal stops it. On SIGTERM and SIGINT it writes all proposals; sessions
 * remain and can be resumed.
 *
 * Resolves with the exit code. The process must then exit, because its threads and ports are open.
 */
export function runServer(
  options: ServerOptions,
  prepare: Preparation | null = null,
): Promise<number> {
  return new Promise((end, reject) => serve(options, prepare, end).catch(reject));
}

async function serve(
  options: ServerOptions,
  prepare: Preparation | null,
  end: (exitCode: number) => void,
): Promise<void> {
  loadLazyBuiltins();
  setV8Flags();
  const { source, systemProperties } = options;
  // A person reads the output of a plain `npm start`, even through the pipe of an IDE.
  const isNpmStart = source.kind === 'quickStart' && process.env['npm_lifecycle_event'] === 'start';
  const logFormat = options.logFormat ?? (process.stdout.isTTY || isNpmStart ? 'text' : 'json');
  let level: LogLevel;
  try {
    level = toLogLevel(process.env['OKAPI_LOG_LEVEL'] || 'info');
  } catch (error) {
    printError(`okapi: OKAPI_LOG_LEVEL: ${(error as Error).message}`);
    return end(ExitCode.INVALID_INVOCATION);
  }
  const serverLog = openLog(level, logFormat);
  const { log, output } = serverLog;
  setImmediate(closeUnaskedDebugger);
  let describe: RunningServer['describe'] = () => ({ mode: 'starting' });
  for (const signal of DUMP_SIGNALS) {
    process.on(signal, () => log.warn({ signal, ...describe() }, 'state of the server'));
  }
  process.on('SIGUSR2', () => toggleDebug(serverLog, level, log));
  const exit = async (code: number): Promise<void> => {
    await Promise.race([output.written(), delay(LOG_FLUSH_MS)]);
    end(code);
  };
  // This includes unhandled rejections. The state in memory can be inconsistent, but the data on
  // disk is not.
  process.on('uncaughtException', (error) => {
    log.error(
      { error: error instanceof Error ? error.stack : String(error) },
      'unexpected error; exiting',
    );
    process.exit(ExitCode.UNEXPECTED_ERROR);
  });
  let reloader: ConfigReloader | null = null;
  let isReloadDue = false;
  const reload = (): void => {
    isReloadDue = true;
    reloader?.reload();
  };
  // A pipe cannot be read again.
  const hasFile =
    source.kind === 'file' && existsSync(source.path) && statSync(source.path).isFile();
  // A server without a file is one for a trial, which must not outlive its terminal. That is asked
  // once, because the terminal may be closed before the server serves.
  const endsWithTerminal = !hasFile && usesTerminal();
  if (hasFile) onReloadSignal(reload, log);
  else if (endsWithTerminal) process.removeAllListeners('SIGHUP');
  else process.on('SIGHUP', (signal) => log.info({ signal }, 'there is no file to reload'));
  // The first process of a container ignores signals that it does not handle. Until the server
  // serves, there is nothing to write.
  const stopEarly = (signal: NodeJS.Signals): void => {
    log.info({ signal }, 'stopping before the server has started');
    void exit(0);
  };
  if (process.pid === 1) for (const signal of STOP_SIGNALS) process.on(signal, stopEarly);
  try {
    const parsed = await readServerConfig(source, systemProperties);
    const { config, warnings, notApplicable } = parsed;
    for (const { message } of warnings) log.warn({}, message);
    if (notApplicable.length > 0) {
      log.info({ keys: notApplicable }, 'ignoring keys that do not apply to Okapi');
    }
    const machine = new SystemMachine();
    const clock = new SystemClock();
    await ensureStart(config, { machine, disk: new FileDisk(), clock, log });
    let shutdownDeadline: ShutdownDeadline | null = null;
    limitExit(() => {
      const leftMs = shutdownDeadline?.leftMs() ?? Infinity;
      return Math.min(EXIT_SECONDS, 1 + Math.floor(leftMs / 1000));
    });
    const server = await startServer(
      config,
      serverVersion(),
      serverLog,
      stateListener(log),
      prepare,
      warnings.map(({ message }) => message),
    );
    describe = server.describe;
    if (hasFile) {
      const read = () => readReloadedConfig(source, systemProperties);
      reloader = new ConfigReloader(parsed, { read, server, log });
      if (isReloadDue) reloader.reload();
    }
    let isStopping = false;
    const stop = async (signal: NodeJS.Signals): Promise<void> => {
      if (isStopping) return;
      isStopping = true;
      log.info({ signal }, 'stopping');
      reloader?.stop();
      // No time limit: without this server, the others may have no quorum.
      await server.leave();
      const limit = new ShutdownDeadline(shutdownDeadlineMsOf(config), clock);
      shutdownDeadline = limit;
      settledInTime(server.stop(limit), limit.leftMs(), clock).then(
        (isInTime) => {
          if (isInTime) return exit(0);
          log.error(
            { waitingFor: limit.waitingFor, stopTimeoutMs: config.stopTimeoutMs },
            'the stop has not ended within stopTimeoutMs; exiting; no acknowledged write is lost',
          );
          return exit(ExitCode.STOP_TIMED_OUT);
        },
        (error: Error) => {
          log.error({ waitingFor: limit.waitingFor, error: error.message }, 'the stop has failed');
          return exit(ExitCode.TXNLOG_ERROR);
        },
      );
    };
    for (const signal of STOP_SIGNALS) {
      process.off(signal, stopEarly);
      onceSignal(signal, stop);
    }
    if (endsWithTerminal) process.once('SIGHUP', stop);
    if (logFormat === 'text') await welcome(server, { config, options }, serverLog);
  } catch (error) {
    const { message } = error as Error;
    printError(`okapi: ${explainSystemError(error as Error) ?? message}`);
    end(error instanceof ConfigError ? ExitCode.INVALID_INVOCATION : ExitCode.UNABLE_TO_START);
  }
}

/** Prints what a person who has started the server needs next. */
async function welcome(
  { port, openPorts }: RunningServer,
  { config, options }: { readonly config: Config; readonly options: ServerOptions },
  { output }: ServerLog,
): Promise<void> {
  const main = process.argv[1] ?? 'okapi';
  const program = basename(main) === 'okapi' ? 'okapi' : `node ${relative('', main)}`;
  const ports = `${openPorts.length === 1 ? 'Port' : 'Ports'} ${openPorts.join(', ')}`;
  const open =
    openPorts.length === 0
      ? ''
      : `${ports} can be used from other machines without a login; see ${program} help secure.\n`;
  const state =
    config.ensemble === null
      ? `Okapi serves clients on port ${port}.`
      : `Okapi is a member of an ensemble, and serves clients on port ${port} when there is a leader.`;
  const server = port === DEFAULT_PORT ? '' : ` --server localhost:${port}`;
  // The output of a server with a configuration is a log, which others may read.
  const link = options.source.kind === 'quickStart' ? await consoleLine(config, port) : '';
  output.write(`
${state} Its data is in ${resolve(config.dataDir)}.
${open}${link}In another terminal:  ${program} create /hello world${server}
                      ${program} get /hello${server}
Ctrl-C stops it.

`);
}

/**
 * Returns the line with the console's address; empty without a plaintext console. It logs a browser
 * in only if no other machine could use it, since the output may end up in a log.
 */
async function consoleLine(config: Config, port: number): Promise<string> {
  const page = consoleAddress(config, { port, securePort: null });
  if (page === null || config.clientPort < 0) return '';
  const facts = readTokenFile(adminTokenFile(config));
  return `The console is at ${'token' in facts && hasOnlyLocalClients(config) ? await loginLink(page, facts) : page}\n`;
}
