import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { MessageChannel, Worker } from 'node:worker_threads';
import { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import { RunFailure } from '../runner.ts';
import { checkRecords, ReplyChecker } from './checkers.ts';
import { count } from './history.ts';
import { drawProfile } from './profile.ts';
import { Scheduler, THREAD_COUNT } from './scheduler.ts';
import type { RunOrder, RunResult, SimThreadData } from './sim-thread.ts';

export type RunSummary = {
  /** Number of occurrences of each case. */
  readonly counts: ReadonlyMap<string, number>;
  /** Hash of all replies and records, and of their times. */
  readonly digest: string;
};

/**
 * Runs a complete server with two socket threads on three workers, of which the Scheduler lets one
 * run at a time. The workers are used for many seeds, and keep the process alive only during a run.
 */
export class ThreadsSimulation {
  readonly #plantsBugs: boolean;
  #workers: readonly Worker[] | null = null;
  #runCount = 0;

  constructor({ plantsBugs = false }: { readonly plantsBugs?: boolean } = {}) {
    this.#plantsBugs = plantsBugs;
  }

  /**
   * Runs one seed, with a bug of `planted-bugs.ts` if one is named.
   *
   * @throws RunFailure
   */
  async run(seed: number, bug: string | null = null): Promise<RunSummary> {
    const profile = drawProfile(seed);
    const memory = Scheduler.allocate((THREAD_COUNT - 1) * profile.clientsPerThread);
    const results = await this.#execute({ seed, runNumber: ++this.#runCount, bug, memory });
    const threads = results.map(({ history }) => history);
    const counts = new Map([['steps', new Scheduler(memory, 0, new Random(0)).stepCount]]);
    for (const [what, often] of threads.flatMap((it) => [...it.counts])) count(counts, what, often);
    try {
      // A damaged record is the cause of whatever follows.
      checkRecords(threads);
      new ReplyChecker(profile, threads, counts).check();
      for (const { violation } of results) {
        if (violation !== null) throw new Violation(violation.property, violation.what);
      }
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      throw new RunFailure({ seed, filter: 'threads', settings: profile }, error);
    }
    const events = threads.map(({ clients, taken }) => [clients, [...taken]]);
    return { counts, digest: createHash('sha1').update(JSON.stringify(events)).digest('hex') };
  }

  async #execute(order: Omit<RunOrder, 'ports'>): Promise<RunResult[]> {
    this.#workers ??= Array.from({ length: THREAD_COUNT }, (_, index) => {
      const worker = new Worker(new URL('./sim-thread.js', import.meta.url), {
        workerData: { index, plantsBugs: this.#plantsBugs } satisfies SimThreadData,
      });
      worker.unref();
      return worker;
    });
    const channels = this.#workers.slice(1).map(() => new MessageChannel());
    const results = this.#workers.map(async (worker, index) => {
      const ports = index === 0 ? channels.map(({ port1 }) => port1) : [channels[index - 1]!.port2];
      worker.postMessage({ ...order, ports } satisfies RunOrder, ports);
      // Node.js keeps the process alive while there is a listener.
      const [result] = await once(worker, 'message');
      return result as RunResult;
    });
    return await Promise.all(results);
  }
}
