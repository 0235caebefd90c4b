/** The closing lines of Node's runner, added up over several files. */
import type { FileResult } from './run-file.ts';

const COUNTS = ['tests', 'suites', 'pass', 'fail', 'cancelled', 'skipped', 'todo'] as const;
const SUMMARY_LINE = new RegExp(`^ℹ (?:${COUNTS.join('|')}|duration_ms) [\\d.]+\\n`, 'gm');

/** Returns a report without its summary. */
export function withoutSummary(report: string): string {
  return report.replace(SUMMARY_LINE, '');
}

/** Returns the summary of all results. A file that fails without a failed test counts as one. */
export function summaryOf(results: readonly FileResult[], durationMs: number): string {
  const silentCount = results.filter(
    (each) => !each.hasPassed && countOf(each, 'fail') + countOf(each, 'cancelled') === 0,
  ).length;
  const lines = COUNTS.map((name) => {
    const added = name === 'tests' || name === 'fail' ? silentCount : 0;
    return `ℹ ${name} ${results.reduce((sum, each) => sum + countOf(each, name), added)}\n`;
  });
  return `${lines.join('')}ℹ duration_ms ${Math.round(durationMs)}\n`;
}

function countOf({ report }: FileResult, name: string): number {
  const lines = [...report.matchAll(new RegExp(`^ℹ ${name} (\\d+)$`, 'gm'))];
  return Number(lines.at(-1)?.[1] ?? 0);
}
