/** Runs the files of a plan, each once, and prints reports, times, failures and the summary. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { REPOSITORY } from '../repository.ts';
import { ALL_SEEDS } from '../seed-count.ts';
import { variablesForThreads } from '../socket-threads.ts';
import { LAYERS, runnablePathOf, type TestFile } from './layers.ts';
import type { Stage } from './plan.ts';
import { ProgressLine } from './progress-line.ts';
import { type ProcessResult, runProcess } from './run-process.ts';
import {
  type FileTime,
  failureOf,
  slowestOf,
  summaryOf,
  wholeFailureOf,
  withoutSummary,
} from './summary.ts';

/** Files of one layer that share a process. */
type Job = readonly [TestFile, ...TestFile[]];

/**
 * `lines` appear at once, if no other process writes. `reports` appear when their process has
 * ended. `progress` names only the tests that fail.
 */
type Output = 'lines' | 'reports' | 'progress';

/** The options of the same names in test/run.ts. */
export type RunOptions = {
  readonly resume: boolean;
  readonly brief: boolean;
  readonly verbose: boolean;
};

/** Each process loads the modules again, and V8 compiles them again. */
const UNIT_FILES_PER_PROCESS = 250;
/**
 * Each simulated server allocates buffers of 1 MiB, and uses little of them. With this limit, glibc
 * maps new pages for them in place of clearing old ones: a quarter of a simulation of storage.
 */
const FRESH_PAGES = { MALLOC_MMAP_THRESHOLD_: String(512 << 10) };
const GRACE_MS = 60_000;
/** Has a line for each file that has passed. */
const PASSED_FILE = path.join(REPOSITORY, 'dist/.passed-tests');
/** Number of files in the list of the slowest. */
const SLOWEST_COUNT = { usual: 20, brief: 3 };

/** Returns whether all files have passed. With `resume`, those that have passed before count. */
export async function runPlan(plan: readonly Stage[], options: RunOptions): Promise<boolean> {
  const { resume, brief } = options;
  const startMs = performance.now();
  writeFileSync(PASSED_FILE, '', { flag: resume ? 'a' : 'w' });
  const passed = new Set(readFileSync(PASSED_FILE, 'utf8').split('\n').slice(0, -1));
  if (resume) say(`files that have passed before: ${passed.size}`);
  const stages = plan.map(({ files, concurrency }) => ({
    concurrency,
    files: files.filter((file) => !passed.has(nameOf([file]))),
  }));

  const output = outputOf(plan, options, process.stdout.isTTY);
  const run = new Run(output, stages.flatMap(({ files }) => files).length);
  for (const stage of stages) {
    const queue = jobsOf(stage);
    await Promise.all(Array.from({ length: stage.concurrency }, () => run.work(queue)));
  }
  run.end();

  const times = [...run.results].flatMap(([job, result]) => timesOf(job, result));
  const slowest = slowestOf(times, brief ? SLOWEST_COUNT.brief : SLOWEST_COUNT.usual);
  if (times.length > 1) say('the slowest files', slowest);
  const failed = [...run.results].filter(([, { hasPassed }]) => !hasPassed);
  for (const [job, { report }] of failed) {
    const heading = `failure of ${nameOf(job)}`;
    if (output === 'progress') say(heading, wholeFailureOf(report));
    // The only report of a run ends with its failures already.
    else if (run.results.size > 1 || resume) say(heading, failureOf(report));
  }
  const names = failed.map(([job]) => nameOf(job)).join(', ');
  const summary = summaryOf([...run.results.values()], performance.now() - startMs);
  say(failed.length === 0 ? 'all files passed' : `failed: ${names}`, summary);
  return failed.length === 0;
}

/** Returns how a run shows its tests. */
export function outputOf(
  plan: readonly Stage[],
  { brief, verbose }: Pick<RunOptions, 'brief' | 'verbose'>,
  isTerminal: boolean,
): Output {
  const isSerial = plan.every(({ concurrency, files }) => concurrency === 1 || files.length === 1);
  if (!verbose && (brief || (isTerminal && !isSerial))) return 'progress';
  return isSerial ? 'lines' : 'reports';
}

class Run {
  readonly results = new Map<Job, ProcessResult>();
  readonly #output: Output;
  readonly #progress: ProgressLine | null;

  constructor(output: Output, fileCount: number) {
    this.#output = output;
    this.#progress = output === 'progress' ? new ProgressLine(process.stdout, fileCount) : null;
  }

  end(): void {
    this.#progress?.end();
  }

  /** Takes jobs from a queue, which other calls can share, and runs them one after the other. */
  async work(queue: Job[]): Promise<void> {
    for (let job = queue.shift(); job !== undefined; job = queue.shift()) {
      const result = await this.#run(job);
      this.results.set(job, result);
      if (result.hasPassed) {
        appendFileSync(PASSED_FILE, job.map((file) => `${nameOf([file])}\n`).join(''));
      }
      const rest = job.filter(({ source }) => result.notBegun.includes(runnablePathOf(source)));
      if (isJob(rest)) queue.push(rest);
      if (this.#output === 'progress') continue;
      const verdict = result.hasPassed ? 'passed' : 'FAILED';
      const heading = `${nameOf(job)}: ${verdict} in ${Math.round(result.durationMs / 1000)} s`;
      say(heading, this.#output === 'reports' ? withoutSummary(result.report) : '');
    }
  }

  #run(job: Job): Promise<ProcessResult> {
    const [{ layer }] = job;
    const onlyComputes = layer === 'sim';
    const files = job.map(({ source }) => runnablePathOf(source));
    return runProcess(files, {
      env: { ...variablesOf(job[0]), ...((onlyComputes || layer === 'unit') && FRESH_PAGES) },
      timeoutMs: LAYERS[layer].timeoutMs,
      hasLargeHeap: onlyComputes,
      graceMs: GRACE_MS,
      onLine: (line) => this.#show(line),
    });
  }

  #show(line: string): void {
    if (this.#output === 'lines') process.stdout.write(withoutSummary(line));
    this.#progress?.read(line);
  }
}

/** Returns the variables that the process of a file gets. */
export function variablesOf(file: TestFile): Record<string, string> {
  const socketThreads = file.socketThreads ?? LAYERS[file.layer].socketThreads;
  return {
    ...(file.layer === 'slow' ? { [ALL_SEEDS]: '1' } : {}),
    ...(socketThreads === null ? {} : variablesForThreads(socketThreads)),
  };
}

/** Divides a stage into jobs. Neighbours, which often take equally long, go to different jobs. */
function jobsOf({ files, concurrency }: Stage): Job[] {
  if (files[0]?.layer !== 'unit') return files.map((file) => [file]);
  const count = concurrency * Math.ceil(files.length / UNIT_FILES_PER_PROCESS / concurrency);
  const filesOfJob = (job: number): TestFile[] => files.filter((_file, i) => i % count === job);
  return Array.from({ length: count }, (_, job) => filesOfJob(job)).filter(isJob);
}

function timesOf(job: Job, { durationMs, durationsMs }: ProcessResult): FileTime[] {
  if (job.length === 1) return [{ name: nameOf(job), durationMs }];
  return job.flatMap((file) => {
    const ownMs = durationsMs[runnablePathOf(file.source)];
    return ownMs === undefined ? [] : [{ name: nameOf([file]), durationMs: ownMs }];
  });
}

function isJob(files: readonly TestFile[]): files is [TestFile, ...TestFile[]] {
  return files.length > 0;
}

function nameOf([{ layer, source, socketThreads }, ...others]: Job): string {
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  const option = socketThreads === undefined ? '' : ` --socket-threads ${socketThreads}`;
  return `${layer} ${source}${more}${option}`;
}

function say(heading: string, text = ''): void {
  process.stdout.write(`\n== ${heading} (${new Date().toISOString().slice(11, 19)})\n${text}`);
}
