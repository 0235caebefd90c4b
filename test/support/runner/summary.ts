/** The closing lines of Node's runner, added up over several processes. */
import type { ProcessResult } from './run-process.ts';

type Result = Pick<ProcessResult, 'hasPassed' | 'report'>;

const COUNTS = ['tests', 'suites', 'pass', 'fail', 'cancelled', 'skipped', 'todo'] as const;
const SUMMARY_LINE = new RegExp(`^ℹ (?:${COUNTS.join('|')}|duration_ms) [\\d.]+\\n`, 'gm');
/** Number of lines of a failure that are repeated at the end of a run. */
const FAILURE_LINES = 200;
/** A line about a test that has passed or was skipped, or about the start of a suite. */
const NO_FAILURE_LINE = /^ *[✔▶﹣] /;

export type FileTime = { readonly name: string; readonly durationMs: number };

/** Returns a report without its summary. */
export function withoutSummary(report: string): string {
  return report.replace(SUMMARY_LINE, '');
}

/** Returns the failed tests of a report, or its end if it names none. */
export function failureOf(report: string): string {
  const lines = withoutSummary(report).trimEnd().split('\n');
  const start = lines.indexOf('✖ failing tests:');
  const shown = start < 0 ? lines.slice(-FAILURE_LINES) : lines.slice(start, start + FAILURE_LINES);
  return `${shown.join('\n')}\n`;
}

/** Returns all of a report but its summary and the tests that have not failed. */
export function wholeFailureOf(report: string): string {
  const lines = withoutSummary(report).trimEnd().split('\n');
  // What follows is the text of errors, which can quote anything.
  const start = lines.indexOf('✖ failing tests:');
  const shown = lines.filter((line, i) => (start >= 0 && i > start) || !NO_FAILURE_LINE.test(line));
  return `${shown.join('\n')}\n`;
}

/** Returns a line for each of the `count` slowest files, the slowest first. */
export function slowestOf(files: readonly FileTime[], count: number): string {
  return files
    .toSorted((a, b) => b.durationMs - a.durationMs)
    .slice(0, count)
    .map(({ name, durationMs }) => `${(durationMs / 1000).toFixed(1).padStart(7)} s  ${name}\n`)
    .join('');
}

/** Returns the summary of all results. A process that fails without a failed test counts as one. */
export function summaryOf(results: readonly Result[], durationMs: number): string {
  const silentCount = results.filter(
    (each) => !each.hasPassed && countOf(each, 'fail') + countOf(each, 'cancelled') === 0,
  ).length;
  const lines = COUNTS.map((name) => {
    const added = name === 'tests' || name === 'fail' ? silentCount : 0;
    return `ℹ ${name} ${results.reduce((sum, each) => sum + countOf(each, name), added)}\n`;
  });
  return `${lines.join('')}ℹ duration_ms ${Math.round(durationMs)}\n`;
}

function countOf({ report }: Result, name: string): number {
  const lines = [...report.matchAll(new RegExp(`^ℹ ${name} (\\d+)$`, 'gm'))];
  return Number(lines.at(-1)?.[1] ?? 0);
}
