import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { needsPosix } from '../../../support/platform.ts';
import { moduleUrl } from '../../../support/repository.ts';

const skip = needsPosix('signals');
const PROGRAM = `
  import { writeSync } from 'node:fs';
  import { onceSignal } from "${moduleUrl('lib/io/once-signal')}";
  const interrupt = () => process.kill(process.pid, 'SIGINT');
  onceSignal('SIGINT', () => {
    writeSync(1, 'stopping');
    interrupt();
    writeSync(1, ', still');
  });
  setInterval(interrupt, 50);`;

for (const [script, title, expected] of [
  [
    'start',
    'under npm start, an echo of a signal is ignored, and a later one kills',
    'stopping, still',
  ],
  [undefined, 'without npm, the second signal kills', 'stopping'],
] as const) {
  test(title, { skip }, () => {
    const { stdout, signal } = spawnSync(process.execPath, ['--input-type=module', '-e', PROGRAM], {
      env: { ...process.env, npm_lifecycle_event: script },
      timeout: 60_000,
    });
    assert.deepEqual([String(stdout), signal], [expected, 'SIGINT']);
  });
}
