/**
 * The entry of each test process. It runs one test file or several, which then share the start of a
 * process, modules and compiled code. `$OKAPI_TEST_PROGRESS` names a JSON file with a
 * {@link Progress}, from which this process takes its files, and which it keeps up to date.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';

export type Progress = {
  readonly files: readonly string[];
  /** Time for which the process may continue after its last test, in ms. */
  readonly graceMs: number;
  /** File that is being loaded or whose tests are running; null before and after all files. */
  readonly current: string | null;
  /** Other files whose tests have not begun. All paths are absolute. */
  readonly waiting: readonly string[];
  /** Time for the tests of each file that has ended, in ms. */
  readonly durationsMs: Readonly<Record<string, number>>;
};

const PROGRESS_FILE = process.env['OKAPI_TEST_PROGRESS']!;
const { files, graceMs } = JSON.parse(readFileSync(PROGRESS_FILE, 'utf8')) as Progress;

type Position = Pick<Progress, 'current' | 'waiting'>;

const durationsMs: Record<string, number> = {};
const last = { file: null as string | null, sinceMs: 0 };

function record(position: Position): void {
  const nowMs = performance.now();
  if (last.file !== null) durationsMs[last.file] = nowMs - last.sinceMs;
  Object.assign(last, { file: position.current, sinceMs: nowMs });
  const progress: Progress = { files, graceMs, ...position, durationsMs };
  writeFileSync(PROGRESS_FILE, JSON.stringify(progress));
}

/** Registers an empty suite, which is a heading in the report and records when it is reached. */
function mark(title: string, position: Position): void {
  describe(title, () => before(() => record(position)));
}

async function load(): Promise<void> {
  for (const [index, file] of files.entries()) {
    record({ current: file, waiting: files.filter((other) => other !== file) });
    const name = path
      .relative('.', file)
      .replace(/^dist./, '')
      .replace(/\bdist\b/, 'src')
      .replace(/\.js$/, '.ts');
    mark(name, { current: file, waiting: files.slice(index + 1) });
    try {
      await import(pathToFileURL(file).href);
    } catch (error) {
      test(`${name} loads`, () => Promise.reject(error));
    }
  }
  // A hook that throws skips the later ones, and Node.js 24 still exits with 0. So the end is
  // recorded by the last hook, and the timer starts before the first.
  describe('end of the files', () => before(() => void setTimeout(abandon, graceMs).unref()));
  after(() => record({ current: null, waiting: [] }));
}

/** Fails a process that outlives its tests, as when a failed test has not closed its server. */
function abandon(): void {
  const open = [...new Set(process.getActiveResourcesInfo())].join(', ');
  process.stdout.write(`✖ the tests have ended, but have left something open: ${open}\n`);
  // Node's runner prints its failures and its summary at this event.
  process.emit('beforeExit', 1);
  setImmediate(() => process.stdout.write('', () => process.exit(1)));
}

// Tests wait until all files are loaded. Otherwise Node.js 24 and later run the `after` hooks of a
// file early if all tests of the files before it have ended.
const loaded = Promise.resolve().then(load);
before(() => loaded);
await loaded;
