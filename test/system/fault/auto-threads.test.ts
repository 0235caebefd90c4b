/** `socketThreads=auto` in real processes, which are told that the machine has 16 processors. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { openClient } from '../../../client/io/connect.ts';
import { SystemMachine } from '../../../server/io/system-machine.ts';
import { freePort } from '../../support/free-port.ts';
import { metric } from '../../support/metric.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { OkapiRun } from './okapi-run.ts';

const { cpuQuota, memoryBytes, hasAddressLimit, canSharePort } = new SystemMachine().resources();
const skip =
  (cpuQuota < 8 || memoryBytes < 2 ** 31 || hasAddressLimit) &&
  'needs 2 GiB, and neither a CPU quota nor a limit of virtual memory';

const MANY_PROCESSORS = `
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
os.availableParallelism = () => 16;
syncBuiltinESMExports();`;

/** Makes the constructor of socket threads throw, as it does at a limit of tasks. */
const NO_THREADS = `${MANY_PROCESSORS}
import threads from 'node:worker_threads';
threads.Worker = class extends threads.Worker {
  constructor(file, options) {
    if (options?.name === 'sockets') throw new Error('EAGAIN');
    super(file, options);
  }
};
syncBuiltinESMExports();`;

async function start(
  t: TestContext,
  place: { readonly port: number; readonly preload: string; readonly socketThreads: string },
): Promise<OkapiRun> {
  const { port, preload, socketThreads } = place;
  const temp = await makeTempDir('auto-threads');
  const run = await OkapiRun.start(t, {
    dataDir: temp.path,
    port,
    config: { socketThreads },
    env: { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(preload)}` },
  });
  t.after(() => temp.remove());
  return run;
}

/** Checks that a server answers a read, reports `count` threads, and stops. Returns its log. */
async function serveAndStop(run: OkapiRun, port: number, count: number): Promise<string> {
  await run.whenServing();
  const client = openClient({ servers: `127.0.0.1:${port}`, sessionTimeoutMs: 30_000 });
  await client.getData('/').finally(() => client.close());
  assert.equal(await metric(port, 'zk_socket_thread_count'), count);
  const { exitCode, output } = await run.end('SIGTERM');
  assert.equal(exitCode, 0, output);
  return output;
}

test('auto starts threads on a large machine, and logs why without a warning', {
  skip,
}, async (t) => {
  const port = await freePort();
  const run = await start(t, { port, preload: MANY_PROCESSORS, socketThreads: 'auto' });
  const output = await serveAndStop(run, port, canSharePort ? 4 : 1);
  const line = output.split('\n').find((it) => it.includes('socketThreads=auto: ')) ?? '';
  assert.match(line, /"level":"info"/);
});

test('if a thread cannot start, auto serves without threads, and a number prevents the start', {
  skip,
}, async (t) => {
  const port = await freePort();
  const run = await start(t, { port, preload: NO_THREADS, socketThreads: 'auto' });
  assert.match(await serveAndStop(run, port, 0), /cannot start a socket thread: EAGAIN/);
  const refused = await start(t, { port, preload: NO_THREADS, socketThreads: '1' });
  const { exitCode, output } = await refused.whenEnded();
  assert.equal(exitCode, 1);
  assert.match(output, /cannot start a socket thread: EAGAIN; .* set a lower socketThreads/);
});

for (const [architecture, answersReads] of [
  ['x64', true],
  ['arm64', false],
] as const) {
  test(`on ${architecture}, the threads of auto answer ${answersReads ? '' : 'no '}reads`, {
    skip,
  }, async (t) => {
    const port = await freePort();
    const preload = `${MANY_PROCESSORS}
Object.defineProperty(process, 'arch', { value: '${architecture}' });`;
    const run = await start(t, { port, preload, socketThreads: 'auto' });
    await run.whenServing();
    const client = openClient({ servers: `127.0.0.1:${port}`, sessionTimeoutMs: 30_000 });
    for (let i = 0; i < 100; i++) await client.getData('/');
    await client.close();
    assert.equal((await metric(port, 'zk_socket_thread_read_count')) > 0, answersReads);
    await serveAndStop(run, port, canSharePort ? 4 : 1);
  });
}
