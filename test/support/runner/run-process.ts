/** Runs test files in one process, so that neither a test nor its children can hang the caller. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { unwatchFile, watchFile } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { modulePath } from '../repository.ts';
import { inRunFolder } from './run-folder.ts';
import type { Progress } from './shared-process.ts';

export type ProcessOptions = {
  readonly env: Readonly<Record<string, string>>;
  /** Time after which a test fails, in ms. */
  readonly timeoutMs: number;
  /**
   * Further time without a result or a new file after which all processes are killed, in ms. They
   * also get this time to exit after the last test.
   */
  readonly graceMs: number;
  /** Whether garbage may pile up, because the tests do not measure their memory. */
  readonly hasLargeHeap?: boolean;
  /** Receives each line of the report as it appears, with its line break. */
  readonly onLine: (line: string) => void;
};

export type ProcessResult = {
  readonly hasPassed: boolean;
  /** Output of Node's runner. */
  readonly report: string;
  readonly durationMs: number;
  /** Time for each file that has ended, in ms. */
  readonly durationsMs: Progress['durationsMs'];
  /** Files whose tests had not begun when the process ended early. */
  readonly notBegun: readonly string[];
};

const HAS_GROUPS = process.platform !== 'win32';
const HAS_FLAGS = /^2[46]\./.test(process.versions.node);

/**
 * Tests allocate many large buffers, and V8 would mark the whole heap after each few of them. That
 * is a third of the CPU time of a simulation. Servers that tests start do not get this flag.
 * Other versions can lack it, and an unknown flag prevents the start.
 */
const RARE_COLLECTIONS = HAS_FLAGS ? ['--external-memory-accounted-in-global-limit'] : [];
/** Saves a further sixth of the CPU time of a simulation. */
const LARGE_HEAP = HAS_FLAGS ? ['--initial-old-space-size=512', '--min-semi-space-size=32'] : [];
/** A line of the report about a test that has ended. */
const RESULT_LINE = /^ *[✔✖﹣]/;
const PROGRESS_INTERVAL_MS = 250;

const SHARED_PROCESS = modulePath('test/support/runner/shared-process');

/**
 * Runs files with Node's runner. That alone waits forever for a test that ignores SIGTERM,
 * and for each process that has inherited the output of a test.
 */
export function runProcess(
  files: readonly string[],
  options: ProcessOptions,
): Promise<ProcessResult> {
  return inRunFolder(async ({ folder, temporary }) => {
    const startMs = performance.now();
    const progressFile = path.join(folder, 'progress.json');
    const { graceMs } = options;
    const start: Progress = { files, graceMs, current: null, waiting: files, durationsMs: {} };
    await writeFile(progressFile, JSON.stringify(start));
    let report = '';
    const onLine = (line: string): void => {
      report += line;
      options.onLine(line);
    };
    const env = {
      ...options.env,
      TMPDIR: temporary,
      TEMP: temporary,
      OKAPI_TEST_PROGRESS: progressFile,
    };
    const code = await runNode(progressFile, { ...options, env, onLine });
    const durationMs = performance.now() - startMs;
    if (code === null) onLine(`✖ killed after ${Math.round(durationMs)} ms\n`);
    const progress = await readFile(progressFile, 'utf8');
    const { current, waiting, durationsMs } = JSON.parse(progress) as Progress;
    if (current !== null) onLine(`✖ the process ended in ${current}\n`);
    const hasPassed = code === 0 && current === null && waiting.length === 0;
    // A process that has not reached its first file would not reach it the next time.
    const notBegun = current === null ? [] : waiting;
    return { hasPassed, report, durationMs, durationsMs, notBegun };
  });
}

/** Runs Node's runner in a process group, kills what is left of it, and returns the exit code. */
async function runNode(progressFile: string, options: ProcessOptions): Promise<number | null> {
  const { env, timeoutMs, graceMs, onLine } = options;
  const args = [
    ...RARE_COLLECTIONS,
    '--enable-source-maps',
    ...(options.hasLargeHeap ? LARGE_HEAP : []),
    ...['--test-reporter=spec', `--test-timeout=${timeoutMs}`, SHARED_PROCESS],
  ];
  const child = spawn(process.execPath, args, {
    detached: HAS_GROUPS,
    stdio: ['ignore', 'pipe', 'pipe'],
    // With NODE_TEST_CONTEXT, the runner would take itself for a test. Colours would hide results.
    env: { ...process.env, ...env, NODE_TEST_CONTEXT: undefined, FORCE_COLOR: undefined },
  });
  // On Windows, the children of a Node.js process end with it.
  const killAll = (): void => (HAS_GROUPS ? killGroup(child.pid) : void child.kill());
  const outputs = [child.stdout, child.stderr];
  const timer = setTimeout(() => {
    killAll();
    // A process that has left the group can still hold the pipes.
    for (const output of outputs) output.destroy();
  }, timeoutMs + graceMs);
  for (const input of outputs) {
    createInterface({ input }).on('line', (line) => {
      if (RESULT_LINE.test(line)) timer.refresh();
      onLine(`${line}\n`);
    });
  }
  // Nothing is reported while files load, or while tests do not yield to the event loop.
  watchFile(progressFile, { interval: PROGRESS_INTERVAL_MS }, () => timer.refresh());
  process.on('exit', killAll);
  child.on('exit', killAll);
  const [code] = await once(child, 'close');
  process.off('exit', killAll);
  unwatchFile(progressFile);
  clearTimeout(timer);
  return code;
}

function killGroup(leader: number | undefined): void {
  try {
    if (leader !== undefined) process.kill(-leader, 'SIGKILL');
  } catch (error) {
    // No process is left. macOS reports EPERM if only zombies are.
    if (!['ESRCH', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}
