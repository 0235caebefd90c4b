import type { Histogram } from './histogram.ts';
import type { ThreadUsage } from './thread-usage.ts';

/** Result of a case in one round on one server. */
export type Sample = {
  readonly operationCount: number;
  readonly elapsedMs: number;
  /** In µs. */
  readonly latencies: Histogram;
  /** CPU time of the server for each ms of this sample; null if it was not measured. */
  readonly serverCpuShare: number | null;
  /** Null in a row to which the server's CPU time is not attributed. */
  readonly threadUsage: ThreadUsage | null;
  /** Share of the time in which this process was busy. */
  readonly generatorShare: number;
  /** Number of requests without a reply, at the end or when the command stopped to wait. */
  readonly unansweredCount: number;
};

/** Names of the figures of a sample, in the order of the report. */
export const FIGURE_NAMES = [
  'opsPerSecond',
  'p50Ms',
  'p99Ms',
  'p999Ms',
  'maxMs',
  'cpuMicrosPerOp',
] as const;
export type FigureName = (typeof FIGURE_NAMES)[number];

/** A figure is null if it was not measured. */
export type Figures = Readonly<Record<FigureName, number | null>>;

/** Ratio of two servers: the median of the rounds, and the lowest and the highest. */
export type Ratio = { readonly median: number; readonly low: number; readonly high: number };

export function figuresOf(sample: Sample): Figures {
  const { latencies, operationCount, elapsedMs, serverCpuShare } = sample;
  const latencyMs = (share: number): number | null =>
    latencies.count === 0 ? null : latencies.quantile(share) / 1000;
  return {
    opsPerSecond: elapsedMs > 0 ? (operationCount * 1000) / elapsedMs : null,
    p50Ms: latencyMs(0.5),
    p99Ms: latencyMs(0.99),
    p999Ms: latencyMs(0.999),
    maxMs: latencyMs(1),
    cpuMicrosPerOp: microsPerOp(sample, serverCpuShare),
  };
}

/** Converts a share of a processor during a sample to CPU time for each operation. */
export function microsPerOp(
  { elapsedMs, operationCount }: Sample,
  share: number | null,
): number | null {
  return share === null || operationCount === 0
    ? null
    : (share * elapsedMs * 1000) / operationCount;
}

/** Returns the median of each figure. */
export function medianFigures(rounds: readonly Figures[]): Figures {
  return mapFigures((name) => {
    const values = rounds.flatMap((round) => round[name] ?? []);
    return values.length === 0 ? null : median(values);
  });
}

/**
 * Compares two servers round by round, because what disturbs a round usually disturbs both.
 */
export function ratiosOf(
  first: readonly Figures[],
  second: readonly Figures[],
): Readonly<Record<FigureName, Ratio | null>> {
  return mapFigures((name) =>
    ratioOf(
      first.map((round) => round[name]),
      second.map((round) => round[name]),
    ),
  );
}

/** Compares one figure of two servers in the rounds in which both have it. */
export function ratioOf(
  first: readonly (number | null)[],
  second: readonly (number | null)[],
): Ratio | null {
  const ratios = first.flatMap((dividend, round) => {
    const divisor = second[round] ?? null;
    return dividend === null || divisor === null || divisor === 0 ? [] : [dividend / divisor];
  });
  if (ratios.length === 0) return null;
  return { median: median(ratios), low: Math.min(...ratios), high: Math.max(...ratios) };
}

function mapFigures<T>(figureOf: (name: FigureName) => T): Readonly<Record<FigureName, T>> {
  const entries = FIGURE_NAMES.map((name) => [name, figureOf(name)]);
  return Object.fromEntries(entries) as Record<FigureName, T>;
}

/** Returns the middle value, or the mean of the two in the middle. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length / 2;
  return (sorted[Math.ceil(middle) - 1]! + sorted[Math.floor(middle)]!) / 2;
}
