import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { test } from 'node:test';
import { JobScratch } from '../../../../../server/io/http/job-scratch.ts';
import { IS_WINDOWS } from '../../../../support/platform.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';

const MIB = 1 << 20;

test('the temporary files of a query leave space for the server, and end with the query', async (t) => {
  const temp = await makeTempDir('scratch');
  t.after(() => temp.remove());
  const disk = { space: async () => ({ freeBytes: 23 * MIB, totalBytes: 100 * MIB }) };
  const scratch = new JobScratch(temp.path, 10 * MIB, disk);
  const [first, second] = [await scratch.open(), await scratch.open()];
  const block = Buffer.alloc(MIB, 'x');
  await first.append(block);
  await second.append(block);
  await assert.rejects(first.append(block), /too little free space/);
  await first.close();
  await second.append(block);
  assert.equal(String(await second.read(MIB, 2)), 'xx');
  // Windows can keep the name of a removed file until it is closed.
  if (!IS_WINDOWS) assert.deepEqual(await readdir(temp.path), []);
  await scratch.close();
  assert.deepEqual(await readdir(temp.path), []);
  await assert.rejects(second.read(0, 1), { code: 'EBADF' });
  await assert.rejects((await scratch.open()).read(0, 1), { code: 'EBADF' });
});
