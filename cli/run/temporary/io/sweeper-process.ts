/**
 * Removes a temporary ensemble when standard input ends, which it also does if the process that has
 * started the ensemble is killed. The argument is the directory. Each line of the input lists the
 * processes of the servers that run at that moment.
 *
 * If a server may still use the directory, it stays, and the exit code says so.
 */
import { readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { PidFile } from '../../control/io/pid-file.ts';
import { SWEEP_REFUSED } from '../sweep-refused.ts';

// A supervisor can send these to all processes, and this one has to be the last.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});

const directory = process.argv[2]!;
const lastLine = (await text(process.stdin)).split('\n').at(-2) ?? '';
const failures: Error[] = [];
const note = (error: NodeJS.ErrnoException): null => {
  // These show that there is no such process or data.
  if (!['ESRCH', 'ENOENT', 'ENOTDIR'].includes(error.code ?? '')) failures.push(error);
  return null;
};
for (const pid of lastLine.match(/[1-9]\d*/g) ?? []) kill(Number(pid));
// Servers that the user has started on data in this directory.
for (const entry of (await readdir(directory, { withFileTypes: true }).catch(note)) ?? []) {
  // A link can lead to the data of any server.
  if (!entry.isDirectory()) continue;
  const dataDir = path.join(directory, entry.name);
  const pidFile = new PidFile({ configFile: '', dataDir, dataLogDir: dataDir });
  const pid = await pidFile.lockHolder().catch(note);
  if (pid !== null) kill(pid);
}
if (failures.length === 0) await rm(directory, { recursive: true, force: true, maxRetries: 10 });
else process.exitCode = SWEEP_REFUSED;

/** The data is deleted anyway, so a server has nothing to complete. */
function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch (error) {
    note(error as Error);
  }
}
