import { deepEqual, equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import {
  slowestOf,
  summaryOf,
  wholeFailureOf,
  withoutSummary,
} from '../../support/runner/summary.ts';

const reportOf = (pass: number, fail: number): string =>
  `✔ a test\nℹ a remark\nℹ tests ${pass + fail}\nℹ pass ${pass}\nℹ fail ${fail}\nℹ duration_ms 1.5\n`;

test('summaryOf adds the counts of all files', () => {
  const results = [
    { hasPassed: true, report: reportOf(3, 0) },
    { hasPassed: false, report: reportOf(4, 2) },
  ];
  match(summaryOf(results, 7), /^ℹ tests 9\nℹ suites 0\nℹ pass 7\nℹ fail 2\n.*ℹ duration_ms 7\n$/s);
});

test('summaryOf counts a failure when a file was killed before its summary', () => {
  const summary = summaryOf([{ hasPassed: false, report: '✔ a test\n' }], 7);
  match(summary, /^ℹ fail 1$/m);
});

test('slowestOf lists twenty files, the slowest first', () => {
  const files = Array.from({ length: 30 }, (_, i) => ({ name: `f${i}`, durationMs: 500 * i }));
  const lines = slowestOf(files, 20).trimEnd().split('\n');
  deepEqual([lines.length, lines[0], lines[19]], [20, '   14.5 s  f29', '    5.0 s  f10']);
});

test('withoutSummary keeps the tests and their remarks', () => {
  equal(withoutSummary(reportOf(1, 0)), '✔ a test\nℹ a remark\n');
});

test('summaryOf counts skipped tests', () => {
  const result = { hasPassed: true, report: 'ℹ skipped 2\n' };
  match(summaryOf([result, result], 7), /^ℹ skipped 4$/m);
});

test('wholeFailureOf keeps an error of any length, and what a test has printed', () => {
  const failure = `printed\n  ✖ bad\n✖ failing tests:\n${'  ✔ quoted\n'.repeat(500)}`;
  equal(wholeFailureOf(`▶ suite\n  ✔ good\n  ﹣ skipped\n${failure}ℹ fail 1\n`), failure);
});

test('wholeFailureOf keeps the last words of a process that was killed', () => {
  const failure = 'out of memory\n✖ killed after 5 ms\n';
  equal(wholeFailureOf(`✔ good\n${failure}`), failure);
});
