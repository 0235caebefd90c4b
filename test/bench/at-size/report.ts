import { median } from '../../../cli/bench/figures.ts';

/** What was measured, round by round; null: that server has no such thing, or was not there. */
export type Row = {
  readonly what: string;
  readonly unit: string;
  readonly okapi: readonly number[];
  readonly other: readonly number[];
  /**
   * What the quotient of the medians, Okapi's by the other's, may be at most; null: it is only
   * shown.
   */
  readonly atMost: number | null;
};

/** The value that `share` of all are not above. */
export function quantile(sorted: ArrayLike<number>, share: number): number {
  if (sorted.length === 0) return Number.NaN;
  return sorted[Math.min(Math.ceil(sorted.length * share), sorted.length) - 1]!;
}

/**
 * A table of medians with their ranges, quotients and targets.
 *
 * @param columns what `okapi` and `other` of the rows are of
 */
export function table(
  title: string,
  columns: readonly [string, string],
  rows: readonly Row[],
): string {
  const cells = [
    ['', columns[0], columns[1], 'ratio', 'target', ''],
    ...rows.map((row) => {
      const ratio = median(row.okapi) / median(row.other);
      const isMet = row.atMost === null || Number.isNaN(ratio) ? '' : verdict(ratio, row.atMost);
      return [
        `${row.what} (${row.unit})`,
        summary(row.okapi),
        summary(row.other),
        Number.isFinite(ratio) ? ratio.toPrecision(2) : '',
        row.atMost === null ? '' : `≤ ${row.atMost}`,
        isMet,
      ];
    }),
  ];
  const widths = cells[0]!.map((_, column) => Math.max(...cells.map((row) => row[column]!.length)));
  const lines = cells.map((row) => row.map((cell, i) => cell.padEnd(widths[i]!)).join('  '));
  return `\n${title}\n${lines.map((line) => `  ${line.trimEnd()}\n`).join('')}`;
}

function verdict(ratio: number, atMost: number): string {
  return ratio <= atMost ? 'met' : 'MISSED';
}

function summary(values: readonly number[]): string {
  if (values.length === 0) return '–';
  const [low, high] = [Math.min(...values), Math.max(...values)];
  const range = values.length === 1 ? '' : ` [${shown(low)} – ${shown(high)}]`;
  return `${shown(median(values))}${range}`;
}

function shown(value: number): string {
  return value >= 100 ? value.toFixed(0) : value.toPrecision(3);
}
