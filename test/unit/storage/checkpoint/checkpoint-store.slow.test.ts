import { deepEqual, equal, rejects } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cp, readFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { Worker } from 'node:worker_threads';
import { readPuts } from '../../../../storage/checkpoint/checkpoint-block.ts';
import { LmdbCheckpointStore } from '../../../../storage/io/lmdb-checkpoint-store.ts';
import { LmdbRecords } from '../../../../storage/io/lmdb-records.ts';
import { CheckpointTable, type CheckpointTransaction } from '../../../../storage/ports.ts';
import { SimCheckpointStore } from '../../../sim/checkpoint-store.ts';
import { Random } from '../../../support/random.ts';
import { modulePath } from '../../../support/repository.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';
import { RECORD_BYTES, RECORD_COUNT } from '../checkpoint-closing-process.ts';
import { describeCheckpointStore, type StoreUnderTest } from '../checkpoint-store-conformance.ts';

function simulated(store: SimCheckpointStore): StoreUnderTest {
  return {
    store,
    run: async (promise) => {
      store.step();
      return promise;
    },
    openAt: (path) => store.storeAt(path),
    kill: async () => simulated(store.crash()),
    remove: async () => {},
  };
}

async function lmdb(from?: string): Promise<StoreUnderTest> {
  const temp = await makeTempDir('checkpoint');
  const directory = `${temp.path}/checkpoint`;
  // A killed process leaves the content that its files have at that moment, so a copy of them is
  // equivalent.
  if (from !== undefined && existsSync(`${from}/data.mdb`)) {
    await cp(`${from}/data.mdb`, `${directory}/data.mdb`);
  }
  const store = new LmdbCheckpointStore(directory);
  return {
    store,
    run: (promise) => promise,
    openAt: (place) => new LmdbCheckpointStore(place),
    kill: () => lmdb(directory),
    remove: async () => {
      await store.close();
      await temp.remove();
    },
  };
}

describeCheckpointStore('the simulated store', async () =>
  simulated(new SimCheckpointStore(new Random(1))),
);
describeCheckpointStore('the store in LMDB', () => lmdb());

test('a store leaves no files when nothing was committed', async () => {
  const { store, remove } = await lmdb();
  equal(await store.open(), null);
  await store.read(CheckpointTable.NODES, () => {});
  equal(existsSync(store.path), false);
  await remove();
});

const skip = process.platform === 'linux' ? false : 'only Linux says what is mapped';

test('a store unmaps its file after reading a large table, and accepts further checkpoints', {
  skip,
}, async () => {
  const temp = await makeTempDir('checkpoint');
  const directory = `${temp.path}/checkpoint`;
  const isMapped = async (): Promise<boolean> =>
    (await readFile('/proc/self/maps', 'utf8')).includes(directory);
  let store = new LmdbCheckpointStore(directory);
  const put = async (base: Buffer | null, meta: Buffer, count: number): Promise<void> => {
    const transaction = store.begin(base);
    const bytes = Buffer.alloc(1 << 16);
    for (let lo = 0; lo < count; lo++) {
      transaction.put(CheckpointTable.NODES, 0, lo, bytes, 0, bytes.length);
    }
    await transaction.commit(meta);
  };
  const read = async (): Promise<number> => {
    let count = 0;
    await store.read(CheckpointTable.NODES, () => {
      count++;
    });
    return count;
  };
  try {
    await store.open();
    await put(null, Buffer.from('first'), 300);
    await store.close();
    store = new LmdbCheckpointStore(directory);
    const meta = await store.open();
    equal(await isMapped(), true);
    equal(await read(), 300);
    equal(await isMapped(), false);
    await put(meta, Buffer.from('second'), 320);
    equal(await isMapped(), true);
    equal(await read(), 320);
  } finally {
    await store.close();
    await temp.remove();
  }
});

test('close waits for all pending requests, but not for the folding of lists', async () => {
  const temp = await makeTempDir('checkpoint');
  const directory = `${temp.path}/checkpoint`;
  const program = modulePath('test/unit/storage/checkpoint-closing-process');
  const { stdout } = await promisify(execFile)(process.execPath, [program, directory]);
  equal(stdout, 'closed');
  const records = new LmdbRecords(directory);
  equal(records.shouldFold, true);
  await records.close();
  const small = new LmdbRecords(directory, { minFoldBytes: 2 ** 40 });
  equal(small.shouldFold, false);
  await small.close();
  const limited = new LmdbRecords(directory, { minFoldBytes: 2 ** 40, maxListBytes: 1 << 20 });
  equal(limited.shouldFold, true, 'there is little memory for lists');
  let limitedCount = 0;
  for (const list of limited.read(CheckpointTable.NODES)) readPuts(list, () => limitedCount++);
  equal(limitedCount, RECORD_COUNT);
  await limited.close();
  const store = new LmdbCheckpointStore(directory);
  const expectAll = async (text: string): Promise<void> => {
    let count = 0;
    await store.read(CheckpointTable.NODES, (_hi, _lo, bytes, start, end) => {
      count++;
      equal(bytes.toString('latin1', start, start + text.length), text);
      equal(end - start, RECORD_BYTES);
    });
    equal(count, RECORD_COUNT);
  };
  try {
    const meta = await store.open();
    equal(meta?.toString(), 'second');
    await expectAll('second');
    // The lists are folded after this commit.
    await store.begin(meta).commit(Buffer.from('third'));
    await expectAll('second');
  } finally {
    await store.close();
    await temp.remove();
  }
});

/** Ends the thread of `store`, as a lack of memory does. */
async function endWorker(t: TestContext, store: LmdbCheckpointStore): Promise<void> {
  const workers: Worker[] = [];
  const post = Worker.prototype.postMessage;
  type PostArgs = Parameters<typeof post>;
  const spy = t.mock.method(
    Worker.prototype,
    'postMessage',
    function (this: Worker, ...args: PostArgs) {
      workers.push(this);
      return post.apply(this, args);
    },
  );
  const read = store.read(CheckpointTable.ACLS, () => {});
  spy.mock.restore();
  await read;
  await workers[0]!.terminate();
}

test('a transaction fails as a whole when the thread of the store ends, and the next one succeeds', async (t) => {
  const temp = await makeTempDir('checkpoint');
  const store = new LmdbCheckpointStore(`${temp.path}/checkpoint`);
  const bytes = Buffer.alloc(1 << 16);
  const put = (transaction: CheckpointTransaction, lo: number): void =>
    transaction.put(CheckpointTable.NODES, 0, lo, bytes, 0, bytes.length);
  const read = async (): Promise<number[]> => {
    const keys: number[] = [];
    await store.read(CheckpointTable.NODES, (_, lo) => keys.push(lo));
    return keys;
  };
  try {
    await store.open();
    const first = store.begin(null);
    put(first, 1);
    await first.commit(Buffer.from('first'));
    for (const end of ['commit', 'abort'] as const) {
      const transaction = store.begin(Buffer.from('first'));
      for (let lo = 2; lo < 20; lo++) put(transaction, lo);
      await endWorker(t, store);
      for (let lo = 20; lo < 40; lo++) put(transaction, lo);
      equal(transaction.queuedBytes, 0, 'nobody waits for what nobody takes');
      if (end === 'abort') await transaction.abort();
      else
        await rejects(
          transaction.commit(Buffer.from('second')),
          /the checkpoint thread ended unexpectedly/,
        );
      deepEqual(await read(), [1]);
    }
    const second = store.begin(Buffer.from('first'));
    put(second, 40);
    await second.commit(Buffer.from('second'));
    deepEqual(await read(), [1, 40]);
  } finally {
    await store.close();
    await temp.remove();
  }
});
