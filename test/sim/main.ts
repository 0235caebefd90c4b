/**
 * Runs simulations from the command line: `npm run sim -- [--seed S] [--seeds N] [--filter kind of
 * faults]`.
 *
 * Runs N seeds, starting with S (both default to 1). `--seed new` draws S, and prints it.
 * `--brief` omits the counts of events at the end.
 *
 * The filter selects a kind of faults or a simulation: `ensemble` simulates whole ensembles, `zab`
 * those with wrong elections, `keeper` those with the requests of ClickHouse Keeper, `election-all`
 * and similar ones elections, `vip` leases of virtual addresses, `recipes` the client's
 * recipes, `backup` an operator with backups and accidents, `overload` bursts and sick disks,
 * `declared` changes of `declaredSize`, `repair` damaged volumes, `retention` clients that stay
 * connected in failovers, and `threads` a server with socket threads. Stops at the first failure,
 * prints how to reproduce it, and exits with code 1.
 */
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { BackupRun } from './backup/backup-run.ts';
import { commitOfSeed } from './commit-of-seed.ts';
import { DeclaredRun } from './declared/declared-run.ts';
import { FAULTS as ELECTION_FAULTS } from './election/election-profile.ts';
import { ElectionRun, ElectionRunFailure } from './election/election-run.ts';
import { EnsembleRun, EnsembleRunFailure } from './ensemble/ensemble-run.ts';
import { KEEPER, ZAB } from './ensemble/profile.ts';
import { overloadRun } from './overload/overload-run.ts';
import { recipesRun } from './recipes/recipes-run.ts';
import { RepairRun } from './repair/repair-run.ts';
import { retentionRun } from './retention/retention-run.ts';
import { Counts } from './storage/counts.ts';
import { FAULTS, type Faults } from './storage/profile.ts';
import { report } from './storage/report.ts';
import { StorageRun, StorageRunFailure } from './storage/storage-run.ts';
import { ThreadsRunFailure, ThreadsSimulation } from './threads/threads-simulation.ts';
import { VipRun, VipRunFailure } from './vip/vip-run.ts';

const OPTIONS = {
  seed: { type: 'string', default: '1' },
  seeds: { type: 'string', default: '1' },
  filter: { type: 'string' },
  brief: { type: 'boolean' },
} as const;

/** Runs one seed of a simulation of ensembles. Returns the number of occurrences of each event. */
type RunEnsemble = (
  seed: number,
) => Iterable<[string, number]> | Promise<Iterable<[string, number]>>;

const threads = new ThreadsSimulation();

const ENSEMBLES: ReadonlyMap<string, RunEnsemble> = new Map<string, RunEnsemble>([
  ['ensemble', async (seed) => Object.entries(await new EnsembleRun({ seed }).run())],
  ['zab', async (seed) => Object.entries(await new EnsembleRun({ seed, profile: ZAB }).run())],
  [
    'keeper',
    async (seed) => Object.entries(await new EnsembleRun({ seed, profile: KEEPER }).run()),
  ],
  ['overload', async (seed) => Object.entries(await overloadRun({ seed }).run())],
  ['retention', async (seed) => Object.entries(await retentionRun({ seed }).run())],
  ['recipes', async (seed) => Object.entries(await recipesRun({ seed }).run())],
  ['backup', async (seed) => Object.entries(await new BackupRun({ seed }).run())],
  ['declared', async (seed) => Object.entries(await new DeclaredRun({ seed }).run())],
  ['repair', async (seed) => Object.entries(await new RepairRun({ seed }).run())],
  ['vip', (seed) => new VipRun({ seed }).run()],
  ['named-lease', (seed) => new VipRun({ seed, isNamed: true }).run()],
  ['threads', async (seed) => (await threads.run(seed)).counts],
  ...ELECTION_FAULTS.map(
    (faults) =>
      [
        `election-${faults}`,
        (seed: number) => Object.entries(new ElectionRun({ seed, faults }).run()),
      ] as [string, RunEnsemble],
  ),
]);

const FAILURES = [
  EnsembleRunFailure,
  ElectionRunFailure,
  VipRunFailure,
  ThreadsRunFailure,
] as const;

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
  const faults = FAULTS.find((name) => name === values.filter);
  const runEnsemble = ENSEMBLES.get(values.filter ?? '');
  if (values.filter !== undefined && faults === undefined && runEnsemble === undefined) {
    process.stderr.write(`--filter is one of ${[...FAULTS, ...ENSEMBLES.keys()].join(', ')}\n`);
    return EXIT_USAGE;
  }
  if (values.seed === 'new') {
    // Before the run, so that the seeds are also known if it hangs or crashes.
    const filter = values.filter === undefined ? '' : ` --filter ${values.filter}`;
    const command = `npm run sim -- --seed ${first} --seeds ${count}${filter}`;
    process.stdout.write(`new seeds at commit ${commitOfSeed()}: ${command}\n`);
  }
  const startMs = performance.now();
  const progress = new ProgressLine(count);
  const storage = new Counts();
  const ensembles = new Map<string, number>();
  for (let done = 0; done < count; done++) {
    const failure =
      runEnsemble === undefined
        ? await runSeed(first + done, faults, storage)
        : await runEnsembleSeed(first + done, runEnsemble, ensembles);
    if (failure !== null) {
      progress.end();
      process.stderr.write(failure);
      return 1;
    }
    progress.show(done + 1, first + done);
  }
  progress.end();
  const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
  const total = runEnsemble === undefined ? storage : Object.fromEntries(ensembles);
  const result = values.brief ? 'the simulation has passed' : JSON.stringify(total);
  process.stdout.write(`${count} seeds in ${seconds} s: ${result}\n`);
  return 0;
}

async function runSeed(
  seed: number,
  faults: Faults | undefined,
  total: Counts,
): Promise<string | null> {
  try {
    total.add(await new StorageRun({ seed, faults }).run());
    return null;
  } catch (error) {
    if (error instanceof StorageRunFailure) return report(error);
    throw error;
  }
}

async function runEnsembleSeed(
  seed: number,
  run: RunEnsemble,
  total: Map<string, number>,
): Promise<string | null> {
  try {
    for (const [what, count] of await run(seed)) total.set(what, (total.get(what) ?? 0) + count);
    return null;
  } catch (error) {
    if (FAILURES.some((failure) => error instanceof failure)) return (error as Error).message;
    throw error;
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
 * Prints progress: one line that is overwritten on a terminal, otherwise a line at each interval.
 */
class ProgressLine {
  readonly #count: number;
  #shownMs: number = performance.now();

  constructor(count: number) {
    this.#count = count;
  }

  show(done: number, seed: number): void {
    const text = `${done} of ${this.#count} seeds, last ${seed}`;
    if (process.stderr.isTTY) process.stderr.write(`\r${text}`);
    else if (performance.now() - this.#shownMs > PROGRESS_MS) {
      this.#shownMs = performance.now();
      process.stderr.write(`${text}\n`);
    }
  }

  end(): void {
    if (process.stderr.isTTY) process.stderr.write('\n');
  }
}

process.exitCode = await main();
