/**
 * Removes a temporary ensemble when standard input ends, which it also does if the process that has
 * started the ensemble is killed. The argument is the directory. Each line of the input lists the
 * processes of the servers that run at that moment.
 */
import { readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { PidFile } from '../../control/io/pid-file.ts';

// A supervisor can send these to all processes, and this one has to be the last.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});

const directory = process.argv[2]!;
const lastLine = (await text(process.stdin)).split('\n').at(-2) ?? '';
for (const pid of lastLine.match(/[1-9]\d*/g) ?? []) kill(Number(pid));
// Servers that the user has started on data in this directory.
for (const entry of await readdir(directory, { withFileTypes: true }).catch(() => [])) {
  // A link can lead to the data of any server.
  if (!entry.isDirectory()) continue;
  const dataDir = path.join(directory, entry.name);
  const pidFile = new PidFile({ configFile: '', dataDir, dataLogDir: dataDir });
  const pid = await pidFile.lockHolder().catch(() => null);
  if (pid !== null) kill(pid);
}
await rm(directory, { recursive: true, force: true, maxRetries: 10 });

/** The data is deleted anyway, so a server has nothing to complete. */
function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
