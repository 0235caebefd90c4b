import { equal } from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ProgressLine } from '../../support/runner/progress-line.ts';

const CLEAR = '\r\u001b[K';
const REPORT = [
  '✔ test/unit/a.test.ts (1ms)',
  '✔ good (1ms)',
  '  ✖ bad',
  '✖ failing tests:',
  '✖ bad',
];

/** Returns what appears for {@link REPORT}, if the run ends after the given time. */
function shown(t: TestContext, isTTY: boolean, durationMs: number): string {
  t.mock.timers.enable({ apis: ['setInterval', 'Date'] });
  let text = '';
  const progress = new ProgressLine({ isTTY, write: (more) => (text += more) }, 2);
  for (const line of REPORT) progress.read(`${line}\n`);
  t.mock.timers.tick(durationMs);
  progress.end();
  t.mock.timers.tick(durationMs);
  return text;
}

test('a pipe gets plain lines, even while no test ends, and each failure at once', (t) => {
  equal(
    shown(t, false, 15_000),
    '0 of 2 test files after 0 s\n✖ bad\n1 of 2 test files after 15 s\n',
  );
});

test('a terminal gets one line, which is erased before a failure and at the end', (t) => {
  const parts = ['0 of 2 test files after 0 s', '✖ bad\n', '1 of 2 test files after 0 s', ''];
  equal(shown(t, true, 250), parts.map((part) => CLEAR + part).join(''));
});
