/** Runs the files of all layers except `unit` so that two processors stay busy; for `.ci/run`. */
import assert from 'node:assert/strict';
import path from 'node:path';
import { environmentOf, filesOf, folderOf } from './layer-files.ts';
import { type FileResult, runFile } from './run-file.ts';
import { summaryOf, withoutSummary } from './summary.ts';

type Job = { readonly layer: string; readonly file: string };

/** The longest file takes two minutes, and five on a slow machine. */
const USUAL = { niceness: 0, timeoutMs: 600_000, graceMs: 20_000 };
/** These files have only what the others leave of the processors. */
const BACKGROUND = { niceness: 19, timeoutMs: 2_100_000, graceMs: 20_000 };
/** Layers whose results do not depend on time. */
const BACKGROUND_LAYERS: readonly string[] = ['sim', 'cost'];
/** Number of lines of a failure that are repeated at the end. */
const FAILURE_LINES = 200;

const results = new Map<Job, FileResult>();

async function jobsOf(layer: string, filter = ''): Promise<Job[]> {
  const files = await filesOf(layer, filter);
  assert(files.length > 0, `layer ${layer} has no test files; run \`npm run build\` first`);
  return files.map((file) => ({ layer, file }));
}

function nameOf({ layer, file }: Job): string {
  return `${layer} ${path.relative(folderOf(layer), file)}`;
}

function say(text: string): void {
  process.stdout.write(`\n== ${text} (${new Date().toISOString().slice(11, 19)})\n`);
}

/** Takes jobs from a queue, which other calls can share, and runs them one after the other. */
async function work(queue: Job[]): Promise<void> {
  for (let job = queue.shift(); job !== undefined; job = queue.shift()) {
    const options = BACKGROUND_LAYERS.includes(job.layer) ? BACKGROUND : USUAL;
    const result = await runFile(job.file, { ...options, env: environmentOf(job.layer) });
    results.set(job, result);
    const verdict = result.hasPassed ? 'passed' : 'FAILED';
    say(`${nameOf(job)}: ${verdict} in ${Math.round(result.durationMs / 1000)} s`);
    process.stdout.write(withoutSummary(result.report));
  }
}

function failedJobs(): Job[] {
  return [...results].filter(([, { hasPassed }]) => !hasPassed).map(([job]) => job);
}

async function runAll(): Promise<void> {
  const background = [...(await jobsOf('sim')), ...(await jobsOf('cost'))];
  const paired = [
    ...(await jobsOf('slow')),
    ...(await jobsOf('interop')),
    ...(await jobsOf('differential')),
    ...(await jobsOf('fault', 'vip/')),
  ];
  // These load servers to their limits. `npm pack` can write the bundle that the others run.
  const single = [...(await jobsOf('fault', '!vip/')), ...(await jobsOf('package'))];
  const foreground = async (): Promise<void> => {
    await Promise.all([work(paired), work(paired)]);
    await work(single);
    await work(background);
  };
  await Promise.all([work(background), foreground()]);
}

function printFailures(): void {
  for (const job of failedJobs()) {
    const report = withoutSummary(results.get(job)?.report ?? '');
    const start = report.indexOf('✖ failing tests:');
    const lines = report.slice(Math.max(0, start)).split('\n');
    const shown = start < 0 ? lines.slice(-FAILURE_LINES) : lines.slice(0, FAILURE_LINES);
    say(`failure of ${nameOf(job)}`);
    process.stdout.write(`${shown.join('\n')}\n`);
  }
}

// The processes of the tests are killed at the exit.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
await runAll();
printFailures();
const failed = failedJobs();
say(failed.length === 0 ? 'all files passed' : `failed: ${failed.map(nameOf).join(', ')}`);
process.stdout.write(summaryOf([...results.values()], performance.now()));
process.exitCode = failed.length === 0 ? 0 : 1;
