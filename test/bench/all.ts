/**
 * Measures all tables of docs/reference/performance.md and the one of README.md, and writes them
 * there.
 *
 *   npm run bench -- all --dir /var/tmp
 *
 * --dir DIR       where the servers have their data; it must be on a disk
 * --resume        measures only the sections that the results lack
 * --only A,B      measures these sections again, and keeps the others
 * --partial       with --only or --render: writes only the measured tables, with their commit, and
 *                 leaves the others as they are. Its results are in .scratch/bench/partial.json
 * --render        measures nothing, and writes the tables from the results
 * --results FILE  where the results are kept; by default .scratch/bench/results.json
 * --minutes N     the last section leaves out a round that would end later than this; default 120
 * --quick         tries the sections with small sizes, also in a changed tree. Results and pages go
 *                 to .scratch/bench/quick/, and their figures mean nothing.
 *
 * The results are stored after each section. If one fails, the others still run, its cells say
 * that they were not measured, and the exit code is 1.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { REPOSITORY } from '../support/repository.ts';
import { PAGES, renderPage } from './all/pages.ts';
import {
  checkRenderable,
  continued,
  RefusalError,
  type Results,
  readResults,
  writeResults,
} from './all/results.ts';
import { runSection } from './all/run-section.ts';
import { commandOf, SECTIONS, type SectionName } from './all/sections.ts';
import { changedSince, findSetting } from './all/setting.ts';

/** A section that hangs is ended after this multiple of its usual time, and a further minute. */
const PATIENCE = 3;
const EXIT_REFUSED = 2;
const NAMES = Object.keys(SECTIONS) as SectionName[];

const { values } = parseArgs({
  options: {
    dir: { type: 'string', default: tmpdir() },
    resume: { type: 'boolean', default: false },
    only: { type: 'string' },
    partial: { type: 'boolean', default: false },
    render: { type: 'boolean', default: false },
    results: { type: 'string' },
    minutes: { type: 'string', default: '120' },
    quick: { type: 'boolean', default: false },
  },
});
const scratch = path.join(REPOSITORY, '.scratch/bench', values.quick ? 'quick' : '');
const resultsFile = path.resolve(
  values.results ?? path.join(scratch, values.partial ? 'partial.json' : 'results.json'),
);

function say(text: string): void {
  process.stdout.write(`bench all: ${text}\n`);
}

function chosenSections(results: Results): readonly SectionName[] {
  if (values.only === undefined) return NAMES.filter((name) => !(name in results.sections));
  return values.only.split(',').map((name) => {
    if (Object.hasOwn(SECTIONS, name)) return name as SectionName;
    throw new RefusalError(`there is no section ${name}; choose among ${NAMES.join(', ')}`);
  });
}

/** Returns the results with which a run begins, after all checks. */
function begin(directory: string): Results {
  if (!existsSync(directory)) throw new RefusalError(`${directory} does not exist; create it`);
  const setting = findSetting(directory);
  // An earlier part of this run may have written the pages.
  const changed = changedSince('HEAD').find((file) => !(file in PAGES));
  if (changed !== undefined && !values.quick) {
    throw new RefusalError(`figures must be of a commit, but ${changed} differs; commit it`);
  }
  const earlier = values.resume || values.only !== undefined ? readResults(resultsFile) : null;
  const isOutdated = values.partial && earlier?.setting.commit !== setting.commit;
  const results = continued(isOutdated ? null : earlier, setting, changedSince);
  // Finds missing markers before the time is spent.
  renderPages(results);
  return results;
}

/** Resolves with the results, and with whether all chosen sections have passed. */
async function measure(): Promise<readonly [Results, boolean]> {
  const directory = path.resolve(values.dir);
  let results = begin(directory);
  const names = chosenSections(results);
  if (existsSync(resultsFile)) renameSync(resultsFile, `${resultsFile}.before`);
  writeResults(resultsFile, results);
  const minutes = names.reduce((sum, name) => sum + SECTIONS[name].seconds / 60, 0);
  say(`${names.length} sections, about ${Math.ceil(minutes)} min; load average ${loadavg()[0]}`);
  const failures: string[] = [];
  for (const name of names) {
    const { seconds: usual, isElastic = false } = SECTIONS[name];
    const leftSeconds = Math.max(0, Math.round(60 * Number(values.minutes) - process.uptime()));
    const command = [
      ...commandOf(name, values.quick ? 'quick' : 'full'),
      ...(isElastic ? ['--max-seconds', `${leftSeconds}`] : []),
    ];
    say(`${name}, about ${usual} s: ${command.join(' ')}`);
    const startMs = performance.now();
    try {
      const limitMs = 1000 * (PATIENCE * usual + 60);
      const samples = await runSection(command, { directory, limitMs });
      const seconds = Math.round((performance.now() - startMs) / 1000);
      results = { ...results, sections: { ...results.sections, [name]: { samples, seconds } } };
      writeResults(resultsFile, results);
      say(`${name} took ${seconds} s`);
    } catch (error) {
      failures.push(`FAILED: ${name}: ${(error as Error).message}`);
      say(failures.at(-1)!);
    }
  }
  for (const failure of failures) say(failure);
  return [results, failures.length === 0];
}

function storedResults(): Results {
  const results = readResults(resultsFile);
  if (results === null) throw new RefusalError(`${resultsFile} does not exist; measure first`);
  return results;
}

function renderPages(results: Results): (ReturnType<typeof renderPage> & { file: string })[] {
  return Object.entries(PAGES).map(([file, blocks]) => ({
    file,
    ...renderPage(
      readFileSync(path.join(REPOSITORY, file), 'utf8'),
      blocks,
      results,
      values.partial ? 'measured' : 'all',
    ),
  }));
}

/** Returns whether the pages have all their figures. */
function writePages(results: Results): boolean {
  const { commit } = results.setting;
  if (!values.quick) checkRenderable(commit, changedSince(commit));
  const pages = renderPages(results);
  for (const { file, text } of pages) {
    const target = path.join(values.quick ? scratch : REPOSITORY, file);
    mkdirSync(path.dirname(target), { recursive: true });
    writeFileSync(target, text);
    say(`wrote ${target}`);
  }
  const missing = pages.flatMap((page) => page.missing);
  for (const name of missing) say(`FAILED: there are no samples of ${name}`);
  const lacking = values.partial ? [] : NAMES.filter((name) => !(name in results.sections));
  if (lacking.length > 0) say(`NOT MEASURED: ${lacking.join(', ')}; add them with --resume`);
  return missing.length + lacking.length === 0;
}

for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
try {
  if (values.quick && values.results !== undefined) {
    throw new RefusalError('the results of --quick must not pass for real ones; omit --results');
  }
  const [results, hasPassed] = values.render ? [storedResults(), true] : await measure();
  process.exitCode = writePages(results) && hasPassed ? 0 : 1;
} catch (error) {
  if (!(error instanceof RefusalError)) throw error;
  process.stderr.write(`bench all: ${error.message}\n`);
  process.exitCode = EXIT_REFUSED;
}
