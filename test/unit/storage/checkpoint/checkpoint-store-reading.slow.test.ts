import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdir, readdir, readFile, rm, stat, truncate } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import { LmdbCheckpointStore } from '../../../../storage/io/lmdb-checkpoint-store.ts';
import type { LmdbAccess } from '../../../../storage/io/lmdb-view.ts';
import { CheckpointTable } from '../../../../storage/ports.ts';
import { fingerprintOf } from '../../../support/fingerprint.ts';
import { modulePath } from '../../../support/repository.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';
import { RECORD_COUNT, recordOf } from '../checkpoint-writing-process.ts';

const temp = await makeTempDir('checkpoint-reading');
after(() => temp.remove());

const PROGRAM = modulePath('test/unit/storage/checkpoint-writing-process');
const READING: readonly LmdbAccess[] = ['read', 'read unshared'];

/** Creates a checkpoint in a process that has ended. */
async function makeCheckpoint(name: string): Promise<string> {
  const directory = path.join(temp.path, name);
  await mkdir(directory);
  const writer = startWriter(directory);
  await commit(writer, 1);
  await stop(writer);
  return directory;
}

function startWriter(directory: string): ChildProcess {
  return fork(PROGRAM, [directory], { execArgv: [] });
}

async function commit(writer: ChildProcess, generation: number): Promise<void> {
  writer.send(generation);
  const [answer] = await once(writer, 'message');
  equal(answer, generation);
}

async function stop(writer: ChildProcess): Promise<void> {
  const gone = once(writer, 'exit');
  writer.disconnect();
  await gone;
}

/** Reads all nodes, and checks that they are of that generation. */
async function checkNodes(store: LmdbCheckpointStore, generation: number): Promise<void> {
  const expected = recordOf(generation);
  let count = 0;
  await store.read(CheckpointTable.NODES, (_hi, _lo, bytes, start, end) => {
    count++;
    if (expected.compare(bytes, start, end) === 0) return;
    equal(bytes.toString('latin1', start, end), expected.toString('latin1'));
  });
  equal(count, RECORD_COUNT);
}

test('a reader sees the checkpoint that it opened when a server commits others meanwhile', async (t) => {
  const directory = path.join(temp.path, 'beside');
  await mkdir(directory);
  const writer = startWriter(directory);
  // After a failure, these would keep the process from ending and reporting it.
  t.after(() => writer.kill('SIGKILL'));
  await commit(writer, 1);
  const early = new LmdbCheckpointStore(directory, 'read');
  t.after(() => early.close());
  equal((await early.open())?.toString(), 'meta 1');
  // There are enough commits to reuse all pages that no reader sees.
  for (let generation = 2; generation <= 8; generation++) await commit(writer, generation);
  const late = new LmdbCheckpointStore(directory, 'read');
  t.after(() => late.close());
  equal((await late.open())?.toString(), 'meta 8');
  if (process.platform === 'linux') {
    // By this lock, LMDB tells a reader from one that has died.
    const { ino } = await stat(path.join(directory, 'lock.mdb'));
    const lock = new RegExp(` ${process.pid} \\S+:${ino} ${process.pid} ${process.pid}$`, 'm');
    match(await readFile('/proc/locks', 'utf8'), lock);
  }
  await Promise.all([checkNodes(early, 1), checkNodes(late, 8)]);
  await commit(writer, 9);
  await checkNodes(early, 1);
  await early.close();
  await late.close();
  await commit(writer, 10);
  await stop(writer);
});

test('a reader changes no file when no process has the checkpoint open', async () => {
  const directory = await makeCheckpoint('alone');
  const before = await fingerprintOf(directory);
  const store = new LmdbCheckpointStore(directory, 'read unshared');
  equal((await store.open())?.toString(), 'meta 1');
  await checkNodes(store, 1);
  await store.close();
  deepEqual(await fingerprintOf(directory), before);
});

test('a reader reports a system error with the path', async () => {
  const directory = await makeCheckpoint('system-error');
  await rm(path.join(directory, 'lock.mdb'));
  await mkdir(path.join(directory, 'lock.mdb'));
  const store = new LmdbCheckpointStore(directory, 'read');
  await rejects(store.open(), { code: 'EISDIR', path: directory });
  await store.close();
});

for (const access of READING) {
  test(`a reader creates no checkpoint when there is none (${access})`, async () => {
    const directory = path.join(temp.path, `none-${access}`);
    const store = new LmdbCheckpointStore(directory, access);
    equal(await store.open(), null);
    await store.read(CheckpointTable.NODES, () => ok(false, 'there is no record'));
    await store.close();
    await rejects(stat(directory), { code: 'ENOENT' });
  });

  test(`a reader cannot change the checkpoint (${access})`, async () => {
    const directory = await makeCheckpoint(`refused-${access}`);
    const data = await readFile(path.join(directory, 'data.mdb'));
    const store = new LmdbCheckpointStore(directory, access);
    const meta = await store.open();
    const transaction = store.begin(meta);
    transaction.remove(CheckpointTable.NODES, 0, 1);
    await rejects(transaction.commit(Buffer.from('other')), /open for reading only/);
    await rejects(store.setAside(null), /open for reading only/);
    await checkNodes(store, 1);
    await store.close();
    ok(data.equals(await readFile(path.join(directory, 'data.mdb'))));
  });

  test(`a reader opens a copy without lock.mdb, and does not create that file (${access})`, async () => {
    const directory = path.join(temp.path, `copy-${access}`);
    const original = await makeCheckpoint(`original-${access}`);
    await cp(path.join(original, 'data.mdb'), path.join(directory, 'data.mdb'));
    const store = new LmdbCheckpointStore(directory, access);
    await store.open();
    await checkNodes(store, 1);
    await store.close();
    deepEqual(await readdir(directory), ['data.mdb']);
  });

  test(`a reader reports a truncated file as damaged, and does not change it (${access})`, async () => {
    const directory = await makeCheckpoint(`cut-${access}`);
    await rm(path.join(directory, 'lock.mdb'));
    const file = path.join(directory, 'data.mdb');
    const { size } = await stat(file);
    await truncate(file, size - 100 * 4096);
    const store = new LmdbCheckpointStore(directory, access);
    await rejects(store.open(), /the checkpoint is damaged: it is truncated to \d+ of \d+ bytes/);
    await store.close();
    // A few missing pages have no effect or are detected. They never end the process.
    await truncate(file, size);
    await truncate(file, size - 3 * 4096);
    const short = new LmdbCheckpointStore(directory, access);
    await short
      .open()
      .then(() => short.read(CheckpointTable.NODES, () => {}))
      .catch((error: Error) => ok(/the checkpoint is damaged/.test(error.message), error.message));
    await short.close();
    equal((await stat(file)).size, size - 3 * 4096);
  });
}
