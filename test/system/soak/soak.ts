import { BusyEnsemble, type BusyOptions, type SoakResult } from './busy-ensemble.ts';
import { JUDGED_MINUTES } from './checks/memory-trend.ts';
import { pause } from './stage.ts';

export type SoakOptions = BusyOptions & {
  /** Time of the load. It is longer if the first round of incidents needs that. */
  readonly seconds: number;
  readonly print: (line: string) => void;
};

const MINUTE_MS = 60_000;
const MAX_INCIDENT_MS = 8000;

/** Runs the busy ensemble for a time, and prints its progress. Rejects with a SoakFailure. */
export async function soak(options: SoakOptions): Promise<SoakResult> {
  const { seconds, print } = options;
  const startedMs = performance.now();
  const note = (text: string): void =>
    print(`${new Date(performance.now() - startedMs).toISOString().slice(11, 19)} ${text}`);
  const incidentMs = Math.min(MAX_INCIDENT_MS, Math.ceil((seconds * 1000) / 8));
  const busy = await BusyEnsemble.start({ incidentMs, onNote: note, ...options });
  note(`seed ${busy.seed}: all workloads run on ${busy.connectString}`);
  await busy.run(async (signal) => {
    for (let leftMs = seconds * 1000; leftMs > 0; leftMs -= MINUTE_MS) {
      const [before, ms] = [busy.counts.replies, Math.min(leftMs, MINUTE_MS)];
      await pause(ms, signal);
      signal.throwIfAborted();
      const { replies } = busy.counts;
      const rate = `${countText(((replies - before) * 1000) / ms)} a second`;
      const memory = busy.members.map(({ memoryByMinute }) => megabytes(memoryByMinute.at(-1)));
      note(`${countText(replies)} replies checked, ${rate}; servers have ${memory.join(', ')} MB`);
    }
  });
  note('completing the incidents, and waiting for all clients to end');
  const result = await busy.finish();
  for (const line of summaryOf(result)) print(line);
  note(`passed: ${countText(result.replies)} replies checked, seed ${busy.seed}`);
  return result;
}

function summaryOf({ workloads, incidents, threadReads, passes, memory }: SoakResult): string[] {
  const row = (name: string, ...cells: readonly string[]): string =>
    name.padEnd(12) + cells.map((cell) => cell.padStart(16)).join('');
  const happened = Object.entries(incidents).map(([name, count]) => `${count} × ${name}`);
  return [
    row('workload', 'checked replies', 'rounds'),
    ...Object.entries(workloads).map(([name, { replies, rounds }]) =>
      row(name, countText(replies), countText(rounds)),
    ),
    `incidents: ${happened.join(', ') || 'none'}`,
    `reads that socket threads answered since their last start: ${countText(threadReads)}`,
    `passes of constant compaction: ${passes?.map(countText).join('; ') ?? 'off'}`,
    ...memory.map((verdict, index) => {
      const text =
        verdict === null
          ? `not judged, because it has run for less than ${JUDGED_MINUTES} minutes`
          : `${megabytes(verdict.earlyBytes)} MB early, ${megabytes(verdict.lateBytes)} MB late`;
      return `memory of server ${index + 1}: ${text}`;
    }),
  ];
}

function countText(count: number): string {
  return Math.round(count).toLocaleString('en-US');
}

function megabytes(bytes: number | undefined): string {
  return bytes === undefined ? '?' : (bytes / 1e6).toFixed(0);
}
