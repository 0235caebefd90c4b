import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { openClient } from '../../../client/io/connect.ts';
import { freePort } from '../../support/free-port.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { OkapiRun } from './okapi-run.ts';

/** Makes each thread print its start, and each flag of V8 that it sets. */
const TRACER = `
import { writeSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import v8 from 'node:v8';
import { isMainThread } from 'node:worker_threads';
const { setFlagsFromString } = v8;
v8.setFlagsFromString = (flag) => {
  writeSync(2, 'trace: flag\\n');
  setFlagsFromString(flag);
};
syncBuiltinESMExports();
if (!isMainThread) writeSync(2, 'trace: worker with gc as ' + typeof globalThis.gc + '\\n');`;

/** Returns the nice values of the threads of a process. */
async function nicenessOf(pid: number): Promise<Set<string | undefined>> {
  const tasks = await readdir(`/proc/${pid}/task`);
  const stats = await Promise.all(
    tasks.map((task) => readFile(`/proc/${pid}/task/${task}/stat`, 'utf8')),
  );
  return new Set(stats.map((stat) => stat.slice(stat.lastIndexOf(') ') + 2).split(' ')[16]));
}

test('all threads of a server have one priority, and no flag of V8 changes after the first worker has started', {
  skip: process.platform !== 'linux' && 'needs /proc',
}, async (t) => {
  const temp = await makeTempDir('threads');
  t.after(() => temp.remove());
  const port = await freePort();
  const run = await OkapiRun.start(t, {
    dataDir: temp.path,
    port,
    config: { socketThreads: '4', snapCount: '100' },
    env: { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(TRACER)}` },
  });
  await run.whenServing();
  const client = openClient({ servers: `127.0.0.1:${port}`, sessionTimeoutMs: 30_000 });
  t.after(() => client.close());
  // Socket threads collect garbage after such znodes are deleted, and after the tree has ended.
  while (!run.output.includes('wrote a checkpoint')) {
    await client.create('/a', Buffer.alloc(200_000));
    await client.delete('/a');
  }
  assert.equal((await nicenessOf(run.pid)).size, 1);
  await client.close();
  const { exitCode, output } = await run.end('SIGTERM');
  assert.equal(exitCode, 0, output);
  const trace = output.match(/(?<=trace: ).*/g) ?? [];
  const changes = trace.filter((line, i) => line !== trace[i - 1]);
  assert.deepEqual(changes, ['flag', 'worker with gc as function']);
});
