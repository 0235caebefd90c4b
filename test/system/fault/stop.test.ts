import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { openClient } from '../../../client/io/connect.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { failingFiles } from './failing-files.ts';
import { OkapiRun } from './okapi-run.ts';

const CONFIG = { stopTimeoutMs: '5000', socketThreads: '2' };

/** Makes the socket threads spin instead of reporting that they have finished. */
const SPINS_AT_STOP = `
import { parentPort } from 'node:worker_threads';
const post = parentPort?.postMessage.bind(parentPort);
if (post) parentPort.postMessage = (message, ...rest) => {
  while (message?.kind === 'finished');
  post(message, ...rest);
};`;

/** Starts a thread that waits in the kernel, and makes SIGWINCH an unexpected error. */
const blocksAndFails = (fifo: string): string => `
import { open } from 'node:fs/promises';
import { isMainThread, Worker } from 'node:worker_threads';
if (isMainThread) {
  new Worker('process.getBuiltinModule("fs").readFileSync(${JSON.stringify(fifo)})', { eval: true });
  globalThis.writer = await open(${JSON.stringify(fifo)}, 'w');
  process.on('SIGWINCH', () => { throw new Error('planted'); });
}`;

const preload = (source: string): Record<string, string> => ({
  NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(source)}`,
});

const PID_NAMESPACE = ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc'] as const;

async function makePlace(t: TestContext): Promise<{ dataDir: string; port: number }> {
  const temp = await makeTempDir('stop');
  t.after(() => temp.remove());
  return { dataDir: temp.path, port: await freePort() };
}

/** Starts a server with {@link blocksAndFails}. */
async function startBlocked(t: TestContext, wrapper: readonly string[] = []): Promise<OkapiRun> {
  const place = await makePlace(t);
  const fifo = path.join(place.dataDir, 'fifo');
  assert.equal(spawnSync('mkfifo', [fifo]).status, 0);
  const env = preload(blocksAndFails(fifo));
  const run = await OkapiRun.start(t, { ...place, config: { socketThreads: '0' }, env, wrapper });
  await run.whenServing();
  return run;
}

describe('the end of a server', { concurrency: true, skip: process.platform !== 'linux' }, () => {
  test('a stop that waits for a spinning thread ends at its limit, and names the thread', async (t) => {
    const place = { ...(await makePlace(t)), config: CONFIG, env: preload(SPINS_AT_STOP) };
    const run = await OkapiRun.start(t, place);
    await run.whenServing();
    const { exitCode, output } = await run.end('SIGTERM');
    assert.match(output, /"waitingFor":"the socket threads".*has not ended within stopTimeoutMs/);
    assert.equal(exitCode, 20, output);
  });

  test('a stop that waits for a hanging disk ends, and loses nothing that was acknowledged', async (t) => {
    const failing = await failingFiles(t, 'stall');
    if (failing === null) return;
    const place = { ...(await makePlace(t)), config: CONFIG };
    const stall = path.join(place.dataDir, 'stall');
    const run = await OkapiRun.start(t, { ...place, env: { ...failing, STALL_FILE: stall } });
    await run.whenServing();
    const client = openClient({ servers: `127.0.0.1:${place.port}`, sessionTimeoutMs: 40_000 });
    t.after(() => client.close());
    await client.create('/acknowledged', null);
    await writeFile(stall, '');
    const pending = assert.rejects(client.create('/pending', null));
    await until(async () => /^Outstanding: 1/m.test(await fourLetterWord(place.port, 'srvr')));
    const { exitCode, output } = await run.end('SIGTERM');
    assert.match(output, /"waitingFor":"the disk of the transaction log"/);
    assert.equal(exitCode, null, 'only SIGKILL ends a thread that waits for the disk');
    await pending;
    await rm(stall);
    await (await OkapiRun.start(t, place)).whenServing();
    assert.notEqual(await client.exists('/acknowledged'), null);
    await client.close();
  });

  test('an unexpected error ends the process although a thread waits in the kernel', async (t) => {
    const { exitCode, output } = await (await startBlocked(t)).end('SIGWINCH');
    assert.match(output, /planted.*unexpected error; exiting/);
    assert.equal(exitCode, null);
  });

  test('so it does in the first process of a container, which SIGKILL does not end', {
    skip:
      (!('execve' in process) && 'needs Node.js 22.15') ||
      (spawnSync('unshare', [...PID_NAMESPACE.slice(1), 'true']).status !== 0 && 'needs unshare'),
  }, async (t) => {
    const run = await startBlocked(t, PID_NAMESPACE);
    const child = await readFile(`/proc/${run.pid}/task/${run.pid}/children`, 'utf8');
    assert.match(child, /^[1-9]\d* $/);
    process.kill(Number(child), 'SIGWINCH');
    const { exitCode, output } = await run.whenEnded();
    assert.match(output, /planted.*unexpected error; exiting/);
    assert.equal(exitCode, 1);
  });
});
