import { deepEqual, equal, ok, rejects } from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { appendFile, mkdir, readdir, writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { LmdbCheckpointStore } from '../../../../storage/io/lmdb-checkpoint-store.ts';
import { readMetaOf } from '../../../../storage/io/lmdb-meta-record.ts';
import { LmdbRecords } from '../../../../storage/io/lmdb-records.ts';
import { CheckpointTable } from '../../../../storage/ports.ts';
import { Random } from '../../../support/random.ts';
import { modulePath } from '../../../support/repository.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';
import { damageSize } from '../damaged-checkpoint.ts';

const INTERRUPTED = modulePath('test/unit/storage/checkpoint-interrupted-process');

async function temporary(t: TestContext): Promise<string> {
  const temp = await makeTempDir('lmdb');
  t.after(() => temp.remove());
  return `${temp.path}/checkpoint`;
}

function openStore(t: TestContext, directory: string): LmdbCheckpointStore {
  const store = new LmdbCheckpointStore(directory);
  t.after(() => store.close());
  return store;
}

async function commit(
  store: LmdbCheckpointStore,
  base: Buffer | null,
  meta: string,
  count = 5000,
): Promise<void> {
  const transaction = store.begin(base);
  const bytes = Buffer.alloc(900, meta);
  for (let lo = 0; lo < count; lo++) {
    transaction.put(CheckpointTable.NODES, 0, lo, bytes, 0, bytes.length);
  }
  await transaction.commit(Buffer.from(meta));
}

async function countNodes(store: LmdbCheckpointStore): Promise<number> {
  let count = 0;
  await store.read(CheckpointTable.NODES, () => {
    count++;
  });
  return count;
}

test('the meta record of a checkpoint can be read without LMDB', async (t) => {
  const directory = await temporary(t);
  const file = `${directory}/data.mdb`;
  equal(readMetaOf(file), null);
  const random = new Random(5);
  await mkdir(directory);
  await writeFile(file, '');
  equal(readMetaOf(file), null);
  let records = new LmdbRecords(directory, { minFoldBytes: 1 << 20 });
  for (let round = 0; round < 12; round++) {
    const meta = Buffer.alloc(1 + random.below(100), round);
    records.begin();
    const before = readMetaOf(file);
    deepEqual(before, records.meta);
    records.commit([], meta);
    deepEqual(readMetaOf(file), meta);
    if (random.chance(30)) {
      await records.close();
      records = new LmdbRecords(directory);
      deepEqual(records.meta, meta);
    }
  }
  await records.close();
});

test('LmdbCheckpointStore starts with an empty store when the first checkpoint was interrupted', async (t) => {
  const directory = await temporary(t);
  // LMDB 3.5.9 ends the process that reuses these pages.
  equal(spawnSync(process.execPath, [INTERRUPTED, directory]).status, 0);
  ok(existsSync(`${directory}/data.mdb`));
  const store = openStore(t, directory);
  equal(await store.open(), null);
  await commit(store, null, 'first');
  equal(await countNodes(store), 5000);
});

test('LmdbCheckpointStore reports damage when it ended two processes and a third process confirms it', async (t) => {
  const directory = await temporary(t);
  const store = openStore(t, directory);
  await commit(store, null, 'first');
  await store.close();
  damageSize(`${directory}/data.mdb`);
  await appendFile(`${directory}/unfinished`, '..');
  const next = openStore(t, directory);
  await rejects(next.open(), /the checkpoint is damaged: LMDB ends its process \(SIG/);
  await next.setAside(`${directory}.damaged`);
  equal(await next.open(), null);
  await commit(next, null, 'second');
  deepEqual((await readdir(directory)).sort(), ['data.mdb', 'lock.mdb']);
});

test('LmdbCheckpointStore uses a checkpoint that is intact after two processes were killed', async (t) => {
  const directory = await temporary(t);
  const store = openStore(t, directory);
  await commit(store, null, 'first');
  await store.close();
  await appendFile(`${directory}/unfinished`, '..');
  const next = openStore(t, directory);
  const meta = await next.open();
  equal(meta?.toString(), 'first');
  equal(await countNodes(next), 5000);
  await commit(next, meta, 'second');
  ok(!existsSync(`${directory}/unfinished`), 'a checkpoint that was written ends the count');
});
