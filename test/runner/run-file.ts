/** Runs one test file so that neither the file nor a process that it starts can hang the caller. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { open, readFile } from 'node:fs/promises';
import path from 'node:path';
import { inRunFolder } from './run-folder.ts';

export type FileOptions = {
  readonly env: Readonly<Record<string, string>>;
  /** As for `nice`: 0 is the usual priority, 19 the lowest. */
  readonly niceness: number;
  /** Time after which Node's runner reports the tests as failed and asks them to end, in ms. */
  readonly timeoutMs: number;
  /** Further time after which all their processes are killed, in ms. */
  readonly graceMs: number;
};

export type FileResult = {
  readonly hasPassed: boolean;
  /** Output of Node's runner. */
  readonly report: string;
  readonly durationMs: number;
};

/**
 * Runs a file with Node's runner. That alone waits forever for a test that ignores SIGTERM, and for
 * each process that has inherited the output of a test.
 */
export function runFile(file: string, options: FileOptions): Promise<FileResult> {
  const { env, niceness, timeoutMs, graceMs } = options;
  return inRunFolder(async ({ folder, temporary }) => {
    const startMs = performance.now();
    const reportFile = path.join(folder, 'report');
    const output = await open(reportFile, 'a');
    const limitSeconds = (timeoutMs + graceMs) / 1000;
    // `timeout` creates a process group. The option `detached` would also create a session, and
    // Linux gives each session an equal share of the processors, whatever its priority is.
    const child = spawn(
      'timeout',
      [
        ...['--signal=KILL', String(limitSeconds), 'nice', '-n', String(niceness)],
        ...[
          process.execPath,
          '--test',
          '--test-reporter=spec',
          `--test-timeout=${timeoutMs}`,
          file,
        ],
      ],
      {
        stdio: ['ignore', output.fd, output.fd],
        // With NODE_TEST_CONTEXT, the runner would take itself for a test.
        env: { ...process.env, ...env, TMPDIR: temporary, NODE_TEST_CONTEXT: undefined },
      },
    );
    const killAll = (): void => killGroup(child.pid);
    process.on('exit', killAll);
    const [code, signal] = await once(child, 'exit');
    process.off('exit', killAll);
    killAll();
    const durationMs = performance.now() - startMs;
    if (signal !== null) await output.write(`\n✖ killed after ${Math.round(durationMs)} ms\n`);
    await output.close();
    return { hasPassed: code === 0, report: await readFile(reportFile, 'utf8'), durationMs };
  });
}

function killGroup(leader: number | undefined): void {
  try {
    if (leader !== undefined) process.kill(-leader, 'SIGKILL');
  } catch (error) {
    // No process is left.
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
