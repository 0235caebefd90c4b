import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import type { Worker } from 'node:worker_threads';
import { INT64_ZERO } from '../../../../../protocol/int64.ts';
import {
  HISTORY_THREAD_TIMES,
  HistoryThread,
  type HistoryThreadOptions,
} from '../../../../../server/io/http/history-thread.ts';
import { PinningDisk } from '../../../../../server/io/http/pinning-disk.ts';
import type { ApiError } from '../../../../../subtree/api/api-error.ts';
import { SimLog } from '../../../../sim/in-process-server.ts';
import { moduleUrl } from '../../../../support/repository.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';

// Neither the thread nor its timers keep a process running.
const keepAlive = setInterval(() => {}, 60_000);
after(() => clearInterval(keepAlive));

type Run = (path: string, signal?: AbortSignal) => AsyncGenerator<Uint8Array>;

function thread(options: Partial<HistoryThreadOptions> = {}): Run {
  const schemes = { digest: null, x509: null, sasl: null };
  const history = new HistoryThread(
    {
      ...HISTORY_THREAD_TIMES,
      entry: moduleUrl('test/unit/server/io/http/faulty-worker'),
      workerData: {
        directories: { logDir: '', snapDir: '' },
        diskLowWaterBytes: null,
        schemes,
        skipAcl: false,
      },
      horizon: () => assert.fail('the visitor has a proof'),
      heapMegabytes: 16,
      ...options,
    },
    new SimLog(),
  );
  return (path, signal = new AbortController().signal) =>
    history.run({
      call: { route: 'node', query: { path } },
      ids: [],
      isAdmin: true,
      isNamedOnly: false,
      address: '127.0.0.1',
      upTo: INT64_ZERO,
      presentRights: () => new Uint8Array(),
      signal,
    });
}

const codeOf = (chunks: AsyncIterable<Uint8Array>): Promise<string> =>
  text(chunks).then(
    () => 'no error',
    (error: ApiError) => error.problem.code,
  );

/** Resolves when the next thread has ended. */
const nextExit = (): Promise<unknown> =>
  new Promise((resolve) => process.once('worker', (it: Worker) => it.once('exit', resolve)));

test('a thread that fails costs its query, and the next query gets another thread', async () => {
  const run = thread();
  for (const path of ['/throw', '/exit', '/memory']) {
    assert.equal(await codeOf(run(path)), 'INTERNAL', path);
    assert.equal(await codeOf(run('/fine')), 'no error', path);
  }
  const missing = thread({ entry: moduleUrl('test/unit/server/io/http/missing') });
  for (let i = 0; i < 3; i++) assert.equal(await codeOf(missing('/fine')), 'INTERNAL');
});

test('a thread ends when it is idle', async () => {
  const run = thread({ idleMs: 1 });
  const ended = nextExit();
  const first = await text(run('/fine'));
  await ended;
  assert.notEqual(await text(run('/fine')), first);
});

test('a closed connection frees its slot, although nothing reads its reply', async () => {
  const run = thread();
  for (let i = 0; i < 5; i++) {
    const connection = new AbortController();
    await run('/endless', connection.signal).next();
    connection.abort();
  }
  assert.equal(await codeOf(run('/fine')), 'no error');
});

test('a query ends at its time limit, and a thread that does not stop is terminated', async () => {
  const ended = nextExit();
  assert.equal(await codeOf(thread({ jobMs: 200, abortMs: 1 })('/stuck')), 'TIMEOUT');
  await ended;
});

test('a pinned file can be read after a purge', async (t) => {
  const temp = await makeTempDir('pin');
  t.after(() => temp.remove());
  const log = `${temp.path}/log.1`;
  await writeFile(log, 'txns');
  const disk = new PinningDisk();
  await disk.pin({ logDir: temp.path, snapDir: temp.path });
  await rm(log);
  for (let i = 0; i < 2; i++) {
    const file = await disk.openForReading(log);
    const bytes = Buffer.alloc(file.bytes);
    await file.read(bytes, 0, bytes.length, 0);
    await file.close();
    assert.equal(String(bytes), 'txns');
  }
  await disk.unpin();
  await assert.rejects(disk.openForReading(log), { code: 'ENOENT' });
});
