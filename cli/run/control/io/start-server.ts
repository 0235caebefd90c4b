import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { type FileHandle, mkdir, open } from 'node:fs/promises';
import { hostname, userInfo } from 'node:os';
import path from 'node:path';
import type { SystemProperties } from '../../../../config/config.ts';
import { DIRECTORY_MODE, FILE_MODE } from '../../../../storage/io/file-access.ts';
import { explainSystemError } from '../../../command/system-error.ts';
import { archiveFolder } from '../../../connect/config/io/archive-folders.ts';
import type { StateMessage } from '../../server/io/state-listener.ts';
import { PidFile, type ServerPaths } from './pid-file.ts';
import { StepLine } from './step-line.ts';

/** Part of the log that explains a failed start. */
const MAX_REASON_BYTES = 64 * 1024;
const REASON_LINES = 3;

/**
 * Starts a server in the background, with the messages of zkServer.sh. Resolves with the exit code
 * when the server has loaded its data, or has ended.
 */
export function startServer(
  place: ServerPaths,
  systemProperties: SystemProperties,
): Promise<number> {
  const line = new StepLine('Starting zookeeper ... ');
  return line.guard('FAILED TO START', start(place, systemProperties, line));
}

async function start(
  place: ServerPaths,
  systemProperties: SystemProperties,
  line: StepLine,
): Promise<number> {
  const pidFile = new PidFile(place);
  const state = await (await PidFile.find(place)).state();
  if (state.kind === 'unknown') return line.fail('FAILED TO START', state.why);
  // Within dataDir, the file is a copy.
  if (state.kind === 'foreign' && path.relative(place.dataDir, pidFile.path).startsWith('..')) {
    return line.fail('FAILED TO START', `The ${state.why}; stop it, or set another ZOOPIDFILE.`);
  }
  const running = state.kind === 'running' ? state.pid : await pidFile.lockHolder();
  if (running !== null) {
    line.end(`already running as process ${running}.`);
    return 1;
  }
  const logFile = logFileOf(place.dataDir, place.logDir ?? (await archiveFolder('logs')));
  await mkdir(path.dirname(logFile), { recursive: true, mode: DIRECTORY_MODE });
  const log = await open(logFile, 'a+', FILE_MODE);
  try {
    const { size: logStart } = await log.stat();
    const properties = [...systemProperties].map(([key, value]) => `-D${key}=${value}`);
    const program = [...process.execArgv, process.argv[1] ?? ''];
    const args = [...program, 'server', ...properties, place.configFile];
    const child = spawn(process.execPath, args, {
      detached: true,
      stdio: ['ignore', log.fd, log.fd, 'ipc'],
    });
    if (child.pid === undefined) {
      const [error] = (await once(child, 'error')) as [Error];
      return line.fail('FAILED TO START', error.message);
    }
    try {
      await pidFile.write(child.pid);
    } catch (error) {
      if (child.exitCode === null) {
        const ended = once(child, 'exit');
        child.kill('SIGTERM');
        await ended;
      }
      const reason = explainSystemError(error as Error) ?? (error as Error).message;
      return line.fail('FAILED TO WRITE PID', reason);
    }
    if (await hasStarted(child, line)) {
      child.disconnect();
      child.unref();
      line.end('STARTED');
      return 0;
    }
    await pidFile.remove(child.pid);
    const reason = await reasonIn(log, logStart);
    line.fail('FAILED TO START', `${reason}\nThe log is in ${logFile}.`);
    return child.exitCode || 1;
  } finally {
    await log.close();
  }
}

/** Resolves with true when the server has loaded its data, and with false when it has ended. */
function hasStarted(child: ChildProcess, line: StepLine): Promise<boolean> {
  return new Promise((resolve) => {
    child.on('exit', () => resolve(false));
    child.on('message', (message) => {
      const { okapiState: state } = message as StateMessage;
      if (state.kind === 'loading') line.progress(state.what);
      else resolve(state.kind !== 'stopping');
    });
  });
}

function logFileOf(dataDir: string, logDir: string | null): string {
  if (logDir === null) return path.join(dataDir, 'zookeeper_server.out');
  return path.join(logDir, `zookeeper-${userInfo().username}-server-${hostname()}.out`);
}

/** Returns the sentence with which the server ended, or the last lines of its log. */
async function reasonIn(log: FileHandle, start: number): Promise<string> {
  const { size } = await log.stat();
  const length = Math.min(size - start, MAX_REASON_BYTES);
  const { buffer } = await log.read(Buffer.alloc(length), 0, length, size - length);
  const text = buffer.toString('utf8').trim();
  const sentence = /^okapi: [\s\S]*$/m.exec(text)?.[0];
  return sentence ?? text.split('\n').slice(-REASON_LINES).join('\n');
}
