/** A socket thread of a real server stands still, or ends without an error. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, test } from 'node:test';
import { freePort } from '../support/free-port.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { OkapiRun } from './okapi-run.ts';

/** Lets the first socket thread that can remove the file `trigger` execute `fault`. */
function preloadOf(trigger: string, fault: string): string {
  return `
import { execFileSync } from 'node:child_process';
import { unlink } from 'node:fs';
import { workerData } from 'node:worker_threads';
if (workerData?.toMain !== undefined) {
  setInterval(() => unlink(${JSON.stringify(trigger)}, (error) => { if (!error) { ${fault} } }), 20);
}`;
}

const FAULTS = [
  ['is in an endless loop', 'for (;;);', /it has done nothing for 5 s/],
  // Node.js cannot terminate such a thread. The child ends with the server.
  [
    'is blocked in a call of the system',
    "execFileSync('sh', ['-c', 'while echo; do sleep 1; done'], { stdio: 'pipe' });",
    /it has done nothing for 5 s/,
  ],
  ['ends without an error', 'process.exit(0);', /it has ended with the exit code 0/],
] as const;

describe('a server ends, and says why, if a socket thread', { concurrency: true }, () => {
  for (const [name, fault, reason] of FAULTS) {
    test(name, async (t) => {
      const temp = await makeTempDir('failed-thread');
      const trigger = path.join(temp.path, 'trigger');
      const preload = encodeURIComponent(preloadOf(trigger, fault));
      const run = await OkapiRun.start(t, {
        dataDir: temp.path,
        port: await freePort(),
        config: { socketThreads: '2' },
        env: { NODE_OPTIONS: `--import="data:text/javascript,${preload}"` },
      });
      t.after(() => temp.remove());
      await run.whenServing();
      await writeFile(trigger, '');
      const { exitCode, output } = await run.whenEnded();
      assert.notEqual(exitCode, 0);
      assert.match(output, /a socket thread has failed/);
      assert.match(output, reason);
    });
  }
});
