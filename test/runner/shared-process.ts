/**
 * A test file for Node's runner that runs several test files, which thereby share the start of a
 * process, modules and compiled code. `$OKAPI_TEST_PROGRESS` names a JSON file with a
 * {@link Progress}, from which this process takes its files, and which it keeps up to date.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';

export type Progress = {
  /** File that is being loaded or whose tests are running; null before and after all files. */
  readonly current: string | null;
  /** Other files whose tests have not begun. All paths are absolute. */
  readonly waiting: readonly string[];
  /** Time for the tests of each file that has ended, in ms. */
  readonly durationsMs: Readonly<Record<string, number>>;
};

const PROGRESS_FILE = process.env['OKAPI_TEST_PROGRESS']!;
const files = (JSON.parse(readFileSync(PROGRESS_FILE, 'utf8')) as Progress).waiting;

type Position = Omit<Progress, 'durationsMs'>;

const durationsMs: Record<string, number> = {};
const last = { file: null as string | null, sinceMs: 0 };

function record(position: Position): void {
  const nowMs = performance.now();
  if (last.file !== null) durationsMs[last.file] = nowMs - last.sinceMs;
  Object.assign(last, { file: position.current, sinceMs: nowMs });
  writeFileSync(PROGRESS_FILE, JSON.stringify({ ...position, durationsMs } satisfies Progress));
}

/** Registers an empty suite, which is a heading in the report and records when it is reached. */
function mark(title: string, position: Position): void {
  describe(title, () => before(() => record(position)));
}

async function load(): Promise<void> {
  for (const [index, file] of files.entries()) {
    record({ current: file, waiting: files.filter((other) => other !== file) });
    const name = path.relative('dist', file).replace(/\.js$/, '.ts');
    mark(name, { current: file, waiting: files.slice(index + 1) });
    try {
      await import(pathToFileURL(file).href);
    } catch (error) {
      test(`${name} loads`, () => Promise.reject(error));
    }
  }
  mark('end of the files', { current: null, waiting: [] });
}

// Tests wait until all files are loaded. Otherwise Node.js 24 and later run the `after` hooks of a
// file early if all tests of the files before it have ended.
const loaded = Promise.resolve().then(load);
before(() => loaded);
await loaded;
