import { rm } from 'node:fs/promises';
import { dirname, isAbsolute, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { PidFile, type ServerPaths } from './pid-file.ts';
import { lookUpProcess } from './process-lookup.ts';
import { StepLine } from './step-line.ts';

/** Only the parent of a process is told when it ends. */
const LOOK_INTERVAL_MS = 50;
/** Time after which the user learns what the command waits for. */
const EXPLAIN_AFTER_MS = 10_000;

/**
 * Stops the server of a pid file, with the messages of zkServer.sh. Resolves with the exit code
 * when its process has ended. Sends no signal to another program.
 */
export function stopServer(place: ServerPaths): Promise<number> {
  const line = new StepLine('Stopping zookeeper ... ');
  return line.guard('FAILED', stop(place, line));
}

async function stop(place: ServerPaths, line: StepLine): Promise<number> {
  const pidFile = await PidFile.find(place);
  const state = await pidFile.state();
  if (state.kind === 'unknown') return line.fail('FAILED', state.why);
  if (state.kind !== 'running') {
    const other = await pidFile.lockHolder();
    const folder = other === null ? await folderOfStart(place) : null;
    if (folder !== null)
      return line.fail(
        'FAILED',
        `dataDir is relative, and the server runs in ${folder}; run this there.`,
      );
    const why = state.kind === 'missing' ? `could not find file ${pidFile.path}` : `${state.why}`;
    line.end(`no zookeeper to stop (${why})`);
    if (state.kind === 'stale') await rm(pidFile.path, { force: true });
    if (other === null) return 0;
    process.stderr.write(
      `Process ${other} serves this data, and was not started by okapi start; stop it as it was started, as with systemctl stop.\n`,
    );
    return 1;
  }
  const { pid } = state;
  try {
    process.kill(pid, 'SIGTERM');
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === 'EPERM') {
      const remedy = 'run this as that user or root';
      return line.fail('FAILED', `Process ${pid} belongs to another user; ${remedy}.`);
    }
    if (code !== 'ESRCH') return line.fail('FAILED', message);
  }
  for (let waitedMs = 0; ; waitedMs += LOOK_INTERVAL_MS) {
    if ((await lookUpProcess(pid, place.configFile)).kind === 'ended') break;
    if (waitedMs === EXPLAIN_AFTER_MS) {
      process.stderr.write(`\nProcess ${pid} has not ended yet; waiting. Its log says why.\n`);
    }
    await delay(LOOK_INTERVAL_MS);
  }
  await pidFile.remove(pid);
  line.end('STOPPED');
  return 0;
}

/** Finds a server with this zoo.cfg that was started beside it, or in the directory above. */
async function folderOfStart(place: ServerPaths): Promise<string | null> {
  if (isAbsolute(place.dataDir)) return null;
  const beside = dirname(resolve(place.configFile));
  for (const folder of [beside, dirname(beside)]) {
    const [dataDir, dataLogDir] = [
      resolve(folder, place.dataDir),
      resolve(folder, place.dataLogDir),
    ];
    const pid = await new PidFile({ ...place, dataDir, dataLogDir }).lockHolder();
    if (pid !== null && (await lookUpProcess(pid, place.configFile)).kind === 'server')
      return folder;
  }
  return null;
}
