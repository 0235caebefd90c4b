import { median } from '../../../cli/bench/figures.ts';
import type { ThreadFigures } from '../../../cli/bench/thread-figures.ts';
import { record } from '../samples.ts';

/** What `okapi bench --json` prints of a server in a case. */
export type ServerRound = {
  readonly opsPerSecond: number | null;
  readonly cpuMicrosPerOp: number | null;
  readonly threads: readonly ThreadFigures[];
  readonly threadsUnavailable: string | null;
};

/** The rounds of a case, for each server. */
export type CaseRounds = {
  readonly name: string;
  readonly servers: readonly (readonly ServerRound[])[];
};

/**
 * Threads of Apache's server that no setting multiplies, by the 15 bytes that the kernel keeps of
 * their names. Selectors, workers and event loops are not among them, nor are the JVM's threads.
 */
const APACHE_SERIAL =
  /^(SyncThread|ProcessThread|RequestThrottle|CommitProcessor|QuorumPeer|LearnerHandler|Sender-)/;

/** Returns tables in Markdown: the serial threads, the other threads, and the throughput. */
export function serialTables(titles: readonly string[], cases: readonly CaseRounds[]): string {
  const table = (heading: string, cell: (rounds: readonly ServerRound[]) => string): string =>
    [
      [heading, ...titles],
      [heading, ...titles].map(() => '---'),
      ...cases.map(({ name, servers }) => [name, ...servers.map(cell)]),
    ]
      .map((cells) => `| ${cells.join(' | ')} |\n`)
      .join('');
  return [
    table('Busiest serial thread, µs/op', (rounds) => busiestText(rounds, isSerial)),
    table('Busiest other thread, µs/op', (rounds) => busiestText(rounds, (it) => !isSerial(it))),
    table('All threads, µs/op', (rounds) =>
      rangeText(rounds.flatMap((it) => it.cpuMicrosPerOp ?? [])),
    ),
    table('Throughput, op/s', (rounds) => rangeText(rounds.flatMap((it) => it.opsPerSecond ?? []))),
  ].join('\n');
}

/** Records the CPU time of the busiest serial thread, the busiest other one, and all threads. */
export function recordSerial(titles: readonly string[], cases: readonly CaseRounds[]): void {
  for (const { name, servers } of cases) {
    for (const [i, rounds] of servers.entries()) {
      const figures = {
        serial: busiest(rounds, isSerial)?.values ?? [],
        other: busiest(rounds, (it) => !isSerial(it))?.values ?? [],
        all: rounds.flatMap((it) => it.cpuMicrosPerOp ?? []),
      };
      for (const [figure, values] of Object.entries(figures)) {
        for (const value of values) record([titles[i]!, name, figure], value);
      }
    }
  }
}

function isSerial({ isMain, name }: ThreadFigures): boolean {
  return isMain || APACHE_SERIAL.test(name);
}

function busiestText(
  rounds: readonly ServerRound[],
  isWanted: (thread: ThreadFigures) => boolean,
): string {
  const thread = busiest(rounds, isWanted);
  return thread === undefined ? '–' : `${rangeText(thread.values)}, ${thread.name}`;
}

/** Returns the thread with the highest median among those that `isWanted` selects. */
function busiest(
  rounds: readonly ServerRound[],
  isWanted: (thread: ThreadFigures) => boolean,
): { readonly name: string; readonly values: readonly number[] } | undefined {
  const measured = rounds.filter(({ threadsUnavailable }) => threadsUnavailable === null);
  const wanted = measured.flatMap(({ threads }) => threads).filter(isWanted);
  return wanted
    .map(({ id, name }) => ({
      name,
      // A round lists no thread that was idle in it.
      values: measured.map(
        ({ threads }) => threads.find((it) => it.id === id)?.cpuMicrosPerOp ?? 0,
      ),
    }))
    .sort((a, b) => median(b.values) - median(a.values))[0];
}

/** Formats the median with the lowest and the highest value. */
function rangeText(values: readonly number[]): string {
  if (values.length === 0) return '–';
  const text = (value: number): string => Number(value.toPrecision(3)).toLocaleString('en-US');
  return `${text(median(values))} (${text(Math.min(...values))} to ${text(Math.max(...values))})`;
}
