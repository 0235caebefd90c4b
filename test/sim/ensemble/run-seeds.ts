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
export function mustReach(total: ReadonlyMap<string, number>, seeds: number): void {
  for (const [what, per150] of Object.entries(LEAST)) {
    const least = Math.ceil((per150 * seeds) / 150);
    const count = total.get(what) ?? 0;
    ok(count >= least, `'${what}' happens ${count} times, less than ${least}`);
  }
}

/** Minimum number of occurrences in 150 seeds. */
const LEAST: Readonly<Record<string, number>> = {
  'virtual seconds': 2000,
  epochs: 300,
  committed: 20_000,
  acknowledged: 20_000,
  reads: 20_000,
  events: 5000,
  'sessions expired': 80,
  'compaction passes': 5000,
  crash: 100,
  restart: 100,
  'crash all': 100,
  'crash leader': 100,
  cut: 100,
  'cut leader': 100,
  'slow listening': 100,
  'crashed in a job': 15,
  'sessions confirmed': 50_000,
  partition: 100,
  reset: 100,
  pause: 100,
  'slow disk': 100,
  'disk error': 100,
  'handed over': 150,
  "operator's end: ended": 50,
  'long name': 1000,
  'name beyond ASCII': 1000,
  'deep path': 100,
  'large value': 5,
  'the disk of the transaction log is full': 20,
  'receiving a snapshot from the leader': 80,
  'truncated a log file, because the leader sent TRUNC': 5,
  'loaded the checkpoint': 200,
  'truncating the log': 15,
};
