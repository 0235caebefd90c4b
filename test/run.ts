/**
 * Runs one layer of the tests: `node dist/test/run.js <layer> [filter]`.
 *
 * A layer is a folder of test/; the filter keeps the files whose path below that folder contains
 * it, or the others if it begins with `!`. Node's own test runner does the work and has the last
 * word: its summary lines close the output and its exit code is ours.
 */
import { spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { environmentOf, filesOf, folderOf } from './runner/layer-files.ts';
import { inRunFolder } from './runner/run-folder.ts';

type Layer = {
  /** Test files that may run side by side. */
  readonly concurrency: number;
  /** How long one process (and each test in it) may take before it counts as hung. */
  readonly timeoutMs: number;
  /** Number of files that share a process; 1 by default. A process needs a quarter of a second. */
  readonly filesPerProcess?: number;
};

/**
 * Layers that start servers run one file at a time: they measure memory, count sockets and use
 * every core. A simulation needs one core. `slow` are the unit tests in files named
 * `*.slow.test.ts`, which `unit` leaves out, and more seeds of some others.
 */
const LAYERS: Readonly<Record<string, Layer>> = {
  unit: { concurrency: availableParallelism(), timeoutMs: 1_200_000, filesPerProcess: 30 },
  slow: { concurrency: availableParallelism(), timeoutMs: 600_000 },
  interop: { concurrency: 1, timeoutMs: 1_200_000 },
  fault: { concurrency: 1, timeoutMs: 1_200_000 },
  cost: { concurrency: 1, timeoutMs: 900_000 },
  package: { concurrency: 1, timeoutMs: 600_000 },
  differential: { concurrency: 1, timeoutMs: 900_000 },
  sim: { concurrency: 2, timeoutMs: 1_800_000 },
};

/** For a terminal; files and CI get the whole report. */
const QUIET_REPORTER = new URL('./quiet-reporter.js', import.meta.url).href;

/**
 * What the runner reports when there is nothing to run: an empty run must never look like a pass.
 */
const EXIT_USAGE = 2;

function runNode(args: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, args, { stdio: 'inherit', env });
    child.on('error', reject);
    // A runner that was ended by a signal has no code; that is a failure like any other.
    child.on('exit', (code) => resolve(code ?? 1));
  });
}

async function main(layerName: string | undefined, filter: string): Promise<number> {
  const layer = layerName === undefined ? undefined : LAYERS[layerName];
  if (layerName === undefined || layer === undefined) {
    process.stderr.write(
      `usage: node dist/test/run.js <${Object.keys(LAYERS).join('|')}> [filter]\n`,
    );
    return EXIT_USAGE;
  }
  const files = await filesOf(layerName, filter);
  if (files.length === 0) {
    const which = filter === '' ? '' : ` that pass the filter '${filter}'`;
    process.stderr.write(
      `test/run: no test files${which} in ${folderOf(layerName)}; run \`npm run build\` first?\n`,
    );
    return EXIT_USAGE;
  }
  return inRunFolder(async ({ folder, temporary }) =>
    runNode(
      [
        '--test',
        `--test-reporter=${process.stdout.isTTY ? QUIET_REPORTER : 'spec'}`,
        `--test-timeout=${layer.timeoutMs}`,
        `--test-concurrency=${layer.concurrency}`,
        ...(await groupFiles(files, layer.filesPerProcess ?? 1, folder)),
      ],
      { ...process.env, ...environmentOf(layerName), TMPDIR: temporary },
    ),
  );
}

/**
 * Delays the tests until all files of a group are imported. Otherwise Node.js 24 and later run the
 * `after` hooks of a file early if all tests of those before it have ended.
 */
const START_WHEN_LOADED = `
import { before } from 'node:test';
let start;
const loaded = new Promise((resolve) => { start = resolve; });
before(() => loaded);`;

/**
 * Returns files for the test runner, each of which imports up to `size` of `files`. Neighbours,
 * which often take equally long, go to different groups.
 */
async function groupFiles(
  files: readonly string[],
  size: number,
  folder: string,
): Promise<readonly string[]> {
  if (size === 1) return files;
  const count = Math.ceil(files.length / size);
  const groups = Array.from({ length: count }, (_, group) =>
    files.filter((_file, i) => i % count === group),
  );
  return Promise.all(
    groups.map(async (group, i) => {
      const file = path.join(folder, `group-${i + 1}.test.mjs`);
      const imports = group.map(
        (each) => `await import(${JSON.stringify(pathToFileURL(each).href)});`,
      );
      await writeFile(file, [START_WHEN_LOADED, ...imports, 'start();'].join('\n'));
      return file;
    }),
  );
}

process.exitCode = await main(process.argv[2], process.argv[3] ?? '');
