import { toCountText } from '../../lib/text/quantities.ts';
import {
  FIGURE_NAMES,
  type FigureName,
  type Figures,
  figuresOf,
  median,
  medianFigures,
  microsPerOp,
  type Ratio,
  ratioOf,
  ratiosOf,
  type Sample,
} from './figures.ts';
import type { ThreadShare } from './thread-usage.ts';

/** Samples of one row of the report, from each server. */
export type ResultRow = {
  readonly name: string;
  readonly servers: readonly {
    readonly address: string;
    /** One for each round. */
    readonly samples: readonly Sample[];
    /** Whether the requests were those of ClickHouse Keeper; absent if the case has no choice. */
    readonly hasKeeperRequests?: boolean | undefined;
  }[];
};

export type TableOptions = {
  /** Addresses of the servers. */
  readonly addresses: readonly string[];
  /** Whether the CPU time of a server is measured. */
  readonly hasCpu: boolean;
};

/** Threads with a lower share of a processor are idle for the purposes of the report. */
const MIN_SHARE = 0.01;

const TITLES: Readonly<Record<FigureName, string>> = {
  opsPerSecond: 'op/s',
  p50Ms: 'p50 ms',
  p99Ms: 'p99 ms',
  p999Ms: 'p99.9 ms',
  maxMs: 'max ms',
  cpuMicrosPerOp: 'CPU µs/op',
};
const NAME_COLUMNS = 13;
/** Of a single server, a line fits a terminal of 80 columns. */
const FIGURE_COLUMNS = 11;
const RATIO_COLUMNS = 13;
/** Share of its time from which this process limits what it measures. */
const BUSY_SHARE = 0.95;

/**
 * Formats the results for people. All columns have fixed widths, so that a row can be printed as
 * soon as it is measured.
 */
export class BenchTable {
  readonly #names: readonly FigureName[];
  readonly #serverColumns: number;

  constructor({ addresses, hasCpu }: TableOptions) {
    this.#names = FIGURE_NAMES.filter((name) => hasCpu || name !== 'cpuMicrosPerOp');
    const isComparison = addresses.length > 1;
    this.#serverColumns = isComparison ? Math.max(...addresses.map(({ length }) => length)) : 0;
  }

  header(): string {
    return this.#line('case', 'server', (name) => TITLES[name]);
  }

  /** Returns a line for each server; of two, also their ratio. The busiest threads follow. */
  row({ name, servers }: ResultRow): readonly string[] {
    const rounds = servers.map(({ samples }) => samples.map(figuresOf));
    const lines = servers.map(({ address }, i) => {
      const figures = medianFigures(rounds[i]!);
      return this.#line(i === 0 ? name : '', address, (it) => figureText(it, figures[it]));
    });
    const [first, second] = rounds;
    const below = [...requestLines(servers), ...threadLines(servers)];
    if (first === undefined || second === undefined) return [...lines, ...below];
    const ratios = ratiosOf(first, second);
    const ratioLine = this.#line('', 'ratio', (it) => ratioText(ratios[it]));
    return [...lines, ratioLine, ...below, ''];
  }

  #line(name: string, server: string, cell: (name: FigureName) => string): string {
    const columns = this.#serverColumns === 0 ? FIGURE_COLUMNS : RATIO_COLUMNS;
    const cells = this.#names.map((it) => cell(it).padStart(columns));
    const place = this.#serverColumns === 0 ? '' : `  ${server.padEnd(this.#serverColumns)}`;
    return name.padEnd(NAME_COLUMNS) + place + cells.join('');
  }
}

/** Returns a line for each server on which the case has chosen its requests. */
function requestLines(servers: ResultRow['servers']): readonly string[] {
  return servers.flatMap(({ address, hasKeeperRequests }) => {
    if (hasKeeperRequests === undefined) return [];
    const kind = hasKeeperRequests
      ? "ClickHouse Keeper's"
      : "ZooKeeper's; the server does not announce Keeper's";
    return [`  requests${servers.length > 1 ? ` to ${address}` : ''}: ${kind}`];
  });
}

/** Returns a line for each server whose threads were measured; of two, also their ratio. */
function threadLines(servers: ResultRow['servers']): readonly string[] {
  const lines = servers.flatMap(({ address, samples }) => {
    const [busiest, ...others] = threadFiguresOf(samples);
    if (busiest === undefined) return [];
    const shown = [busiest, ...others.filter(({ isMain }) => isMain)];
    const place = servers.length > 1 ? ` of ${address}` : '';
    return [`  busiest thread${place}: ${shown.map(threadText).join('; ')}`];
  });
  const ratio = threadRatioOf(servers);
  return ratio === null ? lines : [...lines, `  busiest thread, ratio: ${ratioText(ratio)}`];
}

function threadText({ name, cpuMicrosPerOp, cpuShare }: ThreadFigures): string {
  return `${name}, ${threeDigits(cpuMicrosPerOp)} µs/op, ${Math.round(cpuShare * 100)} % CPU`;
}

function figureText(name: FigureName, value: number | null): string {
  if (value === null) return '-';
  return name === 'opsPerSecond' ? toCountText(Math.round(value)) : threeDigits(value);
}

function ratioText(ratio: Ratio | null): string {
  if (ratio === null) return '-';
  return `${ratio.median.toFixed(2)} ±${((ratio.high - ratio.low) / 2).toFixed(2)}`;
}

/** Formats a number with three digits or more: `0.123`, `12.3`, `1,234`. */
function threeDigits(value: number): string {
  if (value >= 100) return toCountText(Math.round(value));
  return value.toFixed(value >= 10 ? 1 : value >= 1 ? 2 : 3);
}

/** Returns what limits the meaning of a row's figures; usually nothing. */
export function remarksOf({ name, servers }: ResultRow, isOpenLoop: boolean): readonly string[] {
  return servers.flatMap(({ address, samples }) => {
    const found: string[] = [];
    const unansweredCount = samples.reduce((sum, sample) => sum + sample.unansweredCount, 0);
    if (unansweredCount > 0) {
      found.push(
        `${name}: ${address} did not reply to ${toCountText(unansweredCount)} requests in time; ` +
          'their latencies count as the time for which they waited',
      );
    }
    // In an open loop, this process does not sleep between two requests.
    if (!isOpenLoop && samples.some(({ generatorShare }) => generatorShare > BUSY_SHARE)) {
      found.push(`${name}: this command was busy all the time; ${address} may be faster`);
    }
    return found;
  });
}

/** Returns why rounds of a row have no figures of threads; usually the same for every row. */
export function threadRemarksOf({ servers }: ResultRow): readonly string[] {
  return servers.flatMap(({ address, samples }) => {
    const where = threadFiguresOf(samples).length > 0 ? ' in some rounds' : '';
    return [...new Set(samples.flatMap((sample) => whyNoThreads(sample) ?? []))].map(
      (why) => `the busiest thread of ${address} is unknown${where}: ${why}`,
    );
  });
}

/** Returns a row as a JSON object, with every round and the distribution of all latencies. */
export function rowJson({ name, servers }: ResultRow): Record<string, unknown> {
  const rounds = servers.map(({ samples }) => samples.map(figuresOf));
  const [first, second] = rounds;
  return {
    case: name,
    servers: servers.map(({ address, samples, hasKeeperRequests }, i) => ({
      server: address,
      ...(hasKeeperRequests !== undefined && { keeperRequests: hasKeeperRequests }),
      ...medianFigures(rounds[i]!),
      ...threadsJson(samples),
      rounds: samples.map((sample, round) => ({
        ...(rounds[i]![round] as Figures),
        ...threadsJson([sample]),
        operations: sample.operationCount,
        seconds: sample.elapsedMs / 1000,
        unanswered: sample.unansweredCount,
        generatorShare: Number(sample.generatorShare.toFixed(3)),
        latenciesMicros: [...sample.latencies.buckets()],
      })),
    })),
    ...(first === undefined || second === undefined
      ? {}
      : { ratio: { ...ratiosOf(first, second), busiestThread: threadRatioOf(servers) } }),
  };
}

function threadsJson(samples: readonly Sample[]): Record<string, unknown> {
  const threads = threadFiguresOf(samples);
  const [why = null] = threads.length > 0 ? [] : samples.flatMap((it) => whyNoThreads(it) ?? []);
  return { busiestThread: threads[0] ?? null, threads, threadsUnavailable: why };
}

/** CPU time of a thread of a server: the medians of the rounds. */
type ThreadFigures = {
  readonly id: number;
  readonly name: string;
  readonly isMain: boolean;
  readonly cpuMicrosPerOp: number;
  /** Share of one processor. */
  readonly cpuShare: number;
};

/**
 * Returns the busiest thread and all others that are not idle, the busiest first. Only the rounds
 * in which threads were measured count; without such a round, the result is empty.
 */
function threadFiguresOf(samples: readonly Sample[]): readonly ThreadFigures[] {
  const rounds = samples.filter((sample) => threadsOf(sample) !== null);
  const byId = new Map(rounds.flatMap((round) => threadsOf(round) ?? []).map((it) => [it.id, it]));
  return [...byId.values()]
    .map(({ id, name, isMain }) => ({
      id,
      name,
      isMain,
      cpuMicrosPerOp: median(rounds.flatMap((round) => threadMicrosPerOp(round, id) ?? [])),
      cpuShare: median(rounds.flatMap((round) => shareOf(round, id) ?? [])),
    }))
    .sort((a, b) => b.cpuMicrosPerOp - a.cpuMicrosPerOp)
    .filter(({ cpuShare }, i) => i === 0 || cpuShare >= MIN_SHARE);
}

/** Compares the CPU time for each operation of the busiest threads of two servers. */
function threadRatioOf([first, second]: ResultRow['servers']): Ratio | null {
  if (first === undefined || second === undefined) return null;
  const roundsOf = (samples: readonly Sample[]): readonly (number | null)[] => {
    const [busiest] = threadFiguresOf(samples);
    return busiest === undefined ? [] : samples.map((it) => threadMicrosPerOp(it, busiest.id));
  };
  return ratioOf(roundsOf(first.samples), roundsOf(second.samples));
}

/** Returns why a sample has no figures of threads; null if it has them, or is not meant to. */
function whyNoThreads({ threadUsage, operationCount }: Sample): string | null {
  if (threadUsage === null) return null;
  if (threadUsage.kind === 'unavailable') return threadUsage.why;
  return operationCount === 0 ? 'no operation ended in the measured time; raise --seconds' : null;
}

function threadsOf({ threadUsage, operationCount }: Sample): readonly ThreadShare[] | null {
  return threadUsage?.kind === 'measured' && operationCount > 0 ? threadUsage.threads : null;
}

function shareOf(sample: Sample, id: number): number | null {
  const threads = threadsOf(sample);
  return threads === null ? null : (threads.find((it) => it.id === id)?.share ?? 0);
}

function threadMicrosPerOp(sample: Sample, id: number): number | null {
  return microsPerOp(sample, shareOf(sample, id));
}
