import assert from 'node:assert/strict';
import { performance } from 'node:perf_hooks';
import { test } from 'node:test';
import { TerminalProgress } from '../../../../cli/output/io/terminal-progress.ts';

test('progress is not drawn while another program reads the output', (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  for (const isPiped of [false, true]) {
    const written: string[] = [];
    const progress = new TerminalProgress(
      { isTTY: true, write: (it) => written.push(it) },
      isPiped,
    );
    progress.begin('reading', null, 'znodes');
    nowMs += 1000;
    progress.advance(256);
    assert.equal(written.length, isPiped ? 0 : 1);
  }
});
