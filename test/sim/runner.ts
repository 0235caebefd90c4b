/** Runs the seeds of any simulation, for the tests and for `npm run sim`. */
import { deepEqual, fail, ok } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { Violation } from './checkers/violation.ts';

/** Number of occurrences of each event. */
export type Counts = Readonly<Record<string, number>>;

/** A list of seeds, or a number N for the seeds 1 to N. */
type Seeds = number | Iterable<number>;

type RunResult = Counts | ReadonlyMap<string, number>;
export type RunSeed = (seed: number) => RunResult | Promise<RunResult>;

type FailedRun = {
  readonly seed: number;
  /** Value of `--filter` that repeats the run. */
  readonly filter: string;
  /** What the seed has drawn. */
  readonly settings?: object;
  /** The last events. */
  readonly narrative?: readonly string[];
};

/** Failure of a run that found a bug. Its message has all that is needed to reproduce it. */
export class RunFailure extends Error {
  override readonly name: string = 'RunFailure';
  /** The beginning of the report: the seed and the cause. */
  readonly summary: string;
  /** Null if the simulated code has thrown an error or ended without a reason. */
  readonly violation: Violation | null;

  constructor({ seed, filter, settings, narrative }: FailedRun, cause: unknown) {
    const summary = `seed ${seed} (${filter}), at commit ${commitOfSeed()}: ${cause}`;
    // A violation that is thrown within a server may end it with another error.
    const errors = chainOf(cause);
    const lines = [
      summary,
      `  again: npm run sim -- --seed ${seed} --filter ${filter}`,
      ...(settings ? [`  settings: ${JSON.stringify(settings)}`] : []),
      ...(narrative ? ['  what happened last (seconds of virtual time):', ...narrative] : []),
      ...errors.map(({ stack }) => `\n${stack}`),
    ];
    super(`${lines.join('\n')}\n`, { cause });
    this.summary = summary;
    this.violation = errors.find((error) => error instanceof Violation) ?? null;
  }

  /** Name of the violated property. Empty without a violation. */
  get property(): string {
    return this.violation?.property ?? '';
  }
}

/** Runs the seeds in order, and returns the sums of their counts. Stops at the first failure. */
export async function runSeeds(seeds: Seeds, run: RunSeed): Promise<Counts> {
  const total: Record<string, number> = {};
  for (const seed of listOf(seeds)) {
    const counts = await run(seed);
    for (const [what, count] of counts instanceof Map ? counts : Object.entries(counts)) {
      total[what] = (total[what] ?? 0) + count;
    }
  }
  return total;
}

/** Runs the seeds of a scenario that has no report of its own, and names the seed that fails. */
export async function forEachSeed(
  seeds: Seeds,
  play: (seed: number) => Promise<void>,
): Promise<void> {
  for (const seed of listOf(seeds)) {
    await play(seed).catch((cause) => Promise.reject(new Error(`seed ${seed}`, { cause })));
  }
}

/**
 * Fails if the seeds have not reached a case often enough, because that case was not tested.
 *
 * @param least the minimum of each event, or the events that must occur once
 */
export function mustReach(total: Counts, least: Counts | readonly string[]): void {
  const minimums = Array.isArray(least) ? least.map((what) => [what, 1]) : Object.entries(least);
  const rare = minimums.filter(([what, count]) => (total[what] ?? 0) < count);
  ok(rare.length === 0, `too rare: ${JSON.stringify(rare)} in ${JSON.stringify(total)}`);
}

/**
 * Runs seeds with a planted bug until one fails, and fails if none does.
 *
 * @param isWanted false continues the search. A bug can violate several properties, and a run ends
 *   at the first.
 */
export async function firstFailure(
  seeds: Seeds,
  run: (seed: number) => unknown,
  isWanted: (failure: RunFailure) => boolean = () => true,
): Promise<RunFailure> {
  const others: string[] = [];
  for (const seed of listOf(seeds)) {
    try {
      await run(seed);
    } catch (error) {
      if (!(error instanceof RunFailure)) throw error;
      if (isWanted(error)) return error;
      others.push(error.summary);
    }
  }
  return fail(['no seed has found the bug', ...others].join('\n'));
}

/**
 * Returns the seeds 1 to `count`, beginning with `first`. A search for a planted bug begins with
 * the seed that has shown it last, and loses nothing if a change of the server shifts the seeds.
 */
export function seedsFrom({
  first = 1,
  count,
}: {
  readonly first?: number | undefined;
  readonly count: number;
}): number[] {
  return Array.from({ length: count }, (_, i) => ((first - 1 + i) % count) + 1);
}

/** Fails unless two runs of one seed have the same narrative, of more than `lineCount` lines. */
export async function mustRepeat<Run extends { run(): Promise<unknown> }>(
  create: (options: { readonly narrativeLines: number }) => Run,
  worldOf: (run: Run) => { readonly narrative: { readonly lines: readonly string[] } },
  lineCount: number,
): Promise<void> {
  const tell = async (): Promise<readonly string[]> => {
    const run = create({ narrativeLines: 100_000 });
    await run.run();
    return worldOf(run).narrative.lines;
  };
  const first = await tell();
  ok(first.length > lineCount);
  deepEqual(await tell(), first);
}

/** Returns the commit of the code, because a seed has the same meaning only with the same code. */
export function commitOfSeed(): string {
  try {
    return execFileSync('git', ['describe', '--always', '--dirty'], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
    }).trim();
  } catch {
    return 'unknown (no git here)';
  }
}

function listOf(seeds: Seeds): Iterable<number> {
  return typeof seeds === 'number' ? seedsFrom({ count: seeds }) : seeds;
}

/** Returns an error and its causes. */
function chainOf(error: unknown): Error[] {
  return error instanceof Error ? [error, ...chainOf(error.cause)] : [];
}
