/** Caches with deep pipelines of mixed reads. They make the volume, on threads of their own. */
import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import { type Check, Violation } from '../checks/violation.ts';
import { type Addresses, actors, type Stage, type Tally } from '../stage.ts';

export type PipelineData = {
  readonly seed: number;
  readonly load: number;
  readonly addresses: Addresses;
  readonly index: number;
};

/** What a thread has done since its last report, or why it has failed. */
export type PipelineReport = Tally | { readonly check: Check; readonly message: string };

/** One thread of the load keeps about three of the servers' threads busy. */
const PROCESSORS_FOR_A_THREAD = 4;
const MAX_THREADS = 16;

export function pipelines({ seed, load, addresses, tally, stopping }: Stage): Promise<void> {
  const count = Math.min(MAX_THREADS, Math.ceil(availableParallelism() / PROCESSORS_FOR_A_THREAD));
  return actors(count, (index) => {
    const workerData: PipelineData = { seed, load, addresses, index };
    const worker = new Worker(new URL('./pipeline-thread.js', import.meta.url), { workerData });
    stopping.addEventListener('abort', () => void worker.terminate());
    return new Promise((resolve, reject) => {
      worker.on('message', (report: PipelineReport) => {
        if ('check' in report) return reject(new Violation(report.check, report.message));
        tally.replies += report.replies;
        tally.rounds += report.rounds;
      });
      worker.on('error', reject).on('exit', () => resolve());
    });
  });
}
