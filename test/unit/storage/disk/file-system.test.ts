import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { type TestContext, test } from 'node:test';
import { FileDisk } from '../../../../storage/io/file-disk.ts';
import { syncDirectorySync } from '../../../../storage/io/file-system.ts';
import { needsPosix } from '../../../support/platform.ts';
import { makeFolder } from '../../../support/temp-dir.ts';

const REFUSAL = Object.assign(new Error('EPERM'), { code: 'EPERM' });

function folderWithFiles(): string {
  const folder = makeFolder('sync');
  for (const name of ['old', 'new']) fs.writeFileSync(`${folder}/${name}`, name);
  return folder;
}

/** No file system gives these errors on demand, so functions of `fs` are replaced. */
function exportReplacements(t: TestContext): void {
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
}

test('EPERM from the sync of a directory is a failure', {
  skip: needsPosix('sync of directories'),
}, async (t) => {
  const folder = folderWithFiles();
  t.mock.method(fs, 'fsync', (_: number, done: fs.NoParamCallback) => done(REFUSAL));
  t.mock.method(fs, 'fsyncSync', () => assert.fail(REFUSAL));
  exportReplacements(t);
  const disk = new FileDisk();
  await assert.rejects(disk.makeDirectory(`${folder}/made`), REFUSAL);
  await assert.rejects(disk.rename(`${folder}/new`, `${folder}/old`), REFUSAL);
  await assert.rejects(disk.remove(`${folder}/old`), REFUSAL);
  assert.throws(() => syncDirectorySync(folder), REFUSAL);
});

test('EPERM from the sync of a file is a failure on every system', async (t) => {
  const file = `${folderWithFiles()}/old`;
  await new FileDisk().syncFile(file);
  const handle = await fs.promises.open(file);
  await handle.close();
  t.mock.method(Object.getPrototypeOf(handle), 'sync', () => Promise.reject(REFUSAL));
  await assert.rejects(new FileDisk().syncFile(file), REFUSAL);
});

test('a file is replaced although a reader has it open during the first attempt', async (t) => {
  const folder = folderWithFiles();
  const reader = await fs.promises.open(`${folder}/old`);
  const { rename } = fs;
  t.mock.method(fs, 'rename', (from: string, to: string, done: fs.NoParamCallback) =>
    rename(from, to, (error) => void reader.close().then(() => done(error))),
  );
  exportReplacements(t);
  await new FileDisk().rename(`${folder}/new`, `${folder}/old`);
  assert.equal(fs.readFileSync(`${folder}/old`, 'utf8'), 'new');
});
