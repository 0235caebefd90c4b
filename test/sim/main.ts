/**
 * Runs a simulation from the command line: `npm run sim -- [--seed S] [--seeds N] [--filter NAME]`.
 *
 * Runs N seeds, starting with S (both default to 1). `--seed new` draws S, and prints it.
 * `--brief` omits the counts of events at the end. Stops at the first failure, prints how to
 * reproduce it, and exits with code 1. `--keep-going` prints one line for each failure instead.
 */
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { BackupRun } from './backup/backup-run.ts';
import { DeclaredRun } from './declared/declared-run.ts';
import { FAULTS as ELECTION_FAULTS } from './election/election-profile.ts';
import { ElectionRun } from './election/election-run.ts';
import { EnsembleRun } from './ensemble/ensemble-run.ts';
import { KEEPER, ZAB } from './ensemble/profile.ts';
import { overloadRun } from './overload/overload-run.ts';
import { recipesRun } from './recipes/recipes-run.ts';
import { RepairRun } from './repair/repair-run.ts';
import { retentionRun } from './retention/retention-run.ts';
import type { RunSeed } from './runner.ts';
import { commitOfSeed, RunFailure, runSeeds } from './runner.ts';
import { sickRun } from './sick/sick-run.ts';
import { FAULTS } from './storage/profile.ts';
import { StorageRun } from './storage/storage-run.ts';
import { ThreadsSimulation } from './threads/threads-simulation.ts';
import { VipRun } from './vip/vip-run.ts';

const OPTIONS = {
  seed: { type: 'string', default: '1' },
  seeds: { type: 'string', default: '1' },
  filter: { type: 'string' },
  brief: { type: 'boolean' },
  'keep-going': { type: 'boolean' },
} as const;

const threads = new ThreadsSimulation();

/** Without a filter, the storage is simulated with the faults that each seed draws. */
const runStorage: RunSeed = (seed) => new StorageRun({ seed }).run();

/** The simulations by the value of `--filter`. docs/internals/testing.md describes them. */
const SIMULATIONS: ReadonlyMap<string, RunSeed> = new Map([
  ...FAULTS.map((faults): [string, RunSeed] => [
    faults,
    (seed) => new StorageRun({ seed, faults }).run(),
  ]),
  ['ensemble', (seed) => new EnsembleRun({ seed }).run()],
  ['zab', (seed) => new EnsembleRun({ seed, profile: ZAB }).run()],
  ['keeper', (seed) => new EnsembleRun({ seed, profile: KEEPER }).run()],
  ['overload', (seed) => overloadRun({ seed }).run()],
  ['retention', (seed) => retentionRun({ seed }).run()],
  ['sick', (seed) => sickRun({ seed }).run()],
  ['recipes', (seed) => recipesRun({ seed }).run()],
  ['backup', (seed) => new BackupRun({ seed }).run()],
  ['declared', (seed) => new DeclaredRun({ seed }).run()],
  ['repair', (seed) => new RepairRun({ seed }).run()],
  ['vip', (seed) => new VipRun({ seed }).run()],
  ['named-lease', (seed) => new VipRun({ seed, isNamed: true }).run()],
  ['many-instances', (seed) => new VipRun({ seed, isMany: true }).run()],
  ['threads', async (seed) => (await threads.run(seed)).counts],
  ...ELECTION_FAULTS.map((faults): [string, RunSeed] => [
    `election-${faults}`,
    (seed) => new ElectionRun({ seed, faults }).run(),
  ]),
]);

/** Interval between progress lines if the output is not a terminal, in ms. */
const PROGRESS_MS = 10_000;
const EXIT_USAGE = 2;
/** Range of a drawn seed: above those of the tests, and within the 32 bits that count. */
const NEW_SEEDS = [1_000_000, 2_000_000_000] as const;

async function main(): Promise<number> {
  const values = readOptions();
  if (values === null) return EXIT_USAGE;
  const first = values.seed === 'new' ? randomInt(...NEW_SEEDS) : Number(values.seed);
  const count = Number(values.seeds);
  const run = values.filter === undefined ? runStorage : SIMULATIONS.get(values.filter);
  if (run === undefined) {
    process.stderr.write(`--filter is one of ${[...SIMULATIONS.keys()].join(', ')}\n`);
    return EXIT_USAGE;
  }
  if (values.seed === 'new') {
    // Before the run, so that the seeds are also known if it hangs or crashes.
    const filter = values.filter === undefined ? '' : ` --filter ${values.filter}`;
    const command = `npm run sim -- --seed ${first} --seeds ${count}${filter}`;
    process.stdout.write(`new seeds at commit ${commitOfSeed()}: ${command}\n`);
  }
  const startMs = performance.now();
  let failedCount = 0;
  const keepGoing: RunSeed = async (seed) => {
    try {
      return await run(seed);
    } catch (error) {
      if (!(error instanceof RunFailure)) throw error;
      failedCount += 1;
      process.stdout.write(`${error.summary.split('\n')[0]}\n`);
      return {};
    }
  };
  try {
    const total = await runSeeds(
      withProgress(first, count),
      values['keep-going'] ? keepGoing : run,
    );
    const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
    const result = values.brief ? 'the simulation has passed' : JSON.stringify(total);
    process.stdout.write(
      `${count} seeds in ${seconds} s: ${failedCount > 0 ? `${failedCount} failed` : result}\n`,
    );
    return failedCount > 0 ? 1 : 0;
  } catch (error) {
    if (!(error instanceof RunFailure)) throw error;
    process.stderr.write(error.message);
    return 1;
  }
}

/** Returns the options; null if there are others, after printing the valid ones. */
function readOptions() {
  try {
    return parseArgs({ options: OPTIONS }).values;
  } catch (error) {
    const names = Object.keys(OPTIONS).map((name) => `--${name}`);
    process.stderr.write(`${(error as Error).message}\nThe options are ${names.join(', ')}.\n`);
    return null;
  }
}

/**
 * Yields the seeds, and prints the progress: one line that is overwritten on a terminal, otherwise
 * a line at each interval.
 */
function* withProgress(first: number, count: number): Generator<number> {
  let shownMs = performance.now();
  try {
    for (let done = 0; done < count; done++) {
      yield first + done;
      const text = `${done + 1} of ${count} seeds, last ${first + done}`;
      if (process.stderr.isTTY) process.stderr.write(`\r${text}`);
      else if (performance.now() - shownMs > PROGRESS_MS) {
        shownMs = performance.now();
        process.stderr.write(`${text}\n`);
      }
    }
  } finally {
    if (process.stderr.isTTY) process.stderr.write('\n');
  }
}

process.exitCode = await main();
