import { ok } from 'node:assert/strict';
import { EnsembleRun } from './ensemble-run.ts';

/**
 * Runs seeds. Reports a failure as `npm run sim` does. Returns the number of occurrences of each
 * event.
 */
export async function runSeeds(first: number, count: number): Promise<ReadonlyMap<string, number>> {
  const total = new Map<string, number>();
  for (let seed = first; seed < first + count; seed++) {
    for (const [what, often] of Object.entries(await new EnsembleRun({ seed }).run())) {
      total.set(what, (total.get(what) ?? 0) + often);
    }
  }
  return total;
}

/** Fails if the seeds have not reached a case often enough, because that case was not tested. */
export function mustReach(total: ReadonlyMap<string, number>): void {
  for (const [what, least] of Object.entries(LEAST)) {
    const count = total.get(what) ?? 0;
    ok(count >= least, `'${what}' happens ${count} times, less than ${least}`);
  }
}

/** Minimum number of occurrences in 75 seeds. */
const LEAST: Readonly<Record<string, number>> = {
  'virtual seconds': 1000,
  epochs: 150,
  committed: 10_000,
  acknowledged: 10_000,
  reads: 10_000,
  events: 2500,
  'sessions expired': 40,
  crash: 50,
  restart: 50,
  'crash all': 50,
  'crash leader': 50,
  cut: 50,
  'cut leader': 50,
  'slow listening': 50,
  'crashed in a job': 8,
  'sessions confirmed': 25_000,
  partition: 50,
  reset: 50,
  pause: 50,
  'slow disk': 50,
  'disk error': 50,
  'handed over': 75,
  "operator's end: ended": 25,
  'long name': 500,
  'name beyond ASCII': 500,
  'deep path': 50,
  'large value': 3,
  'the disk of the transaction log is full': 10,
  'receiving a snapshot from the leader': 40,
  'truncated a log file, because the leader sent TRUNC': 3,
  'loaded the checkpoint': 100,
  'truncating the log': 8,
};
