import assert from 'node:assert/strict';
import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { test } from 'node:test';
import { LmdbCheckpointStore } from '../../../../storage/io/lmdb-checkpoint-store.ts';
import { NEEDS_LINKS, NEEDS_LMDB } from '../../../support/platform.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

async function bytesAfterCommit(path: string): Promise<number> {
  const store = new LmdbCheckpointStore(path);
  await store.begin(await store.open()).commit(Buffer.from('meta'));
  await store.close();
  return store.fileBytes;
}

test('a new checkpoint removes what an interrupted rebuild has left', {
  skip: NEEDS_LMDB,
}, async (t) => {
  const temp = await makeTempDir('removal');
  t.after(() => temp.remove());
  mkdirSync(`${temp.path}/checkpoint.removed`);
  assert.ok((await bytesAfterCommit(`${temp.path}/checkpoint`)) > 0);
  assert.equal(existsSync(`${temp.path}/checkpoint.removed`), false);
});

test('a linked checkpoint is never oversized, so that it stays on its disk', {
  skip: NEEDS_LINKS,
}, async (t) => {
  const temp = await makeTempDir('removal');
  t.after(() => temp.remove());
  mkdirSync(`${temp.path}/other`);
  symlinkSync(`${temp.path}/other`, `${temp.path}/checkpoint`);
  assert.equal(await bytesAfterCommit(`${temp.path}/checkpoint`), 0);
});
