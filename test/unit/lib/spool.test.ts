import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openScratchFile } from '../../../lib/io/scratch-file.ts';
import { Spool } from '../../../lib/spool.ts';
import { Random } from '../../support/random.ts';

type Item = [key: string, number: number, text: string];

test('a spool returns its items in a stable order, from memory and from its file', async () => {
  let fileCount = 0;
  const openFile = () => openScratchFile().finally(() => fileCount++);
  for (let seed = 0; seed < 12; seed++) {
    const random = new Random(seed + 1);
    const items = Array.from({ length: seed * 30 }, (_, at): Item => {
      const text = random.pick(['', '\ud800\n"', '日'.repeat(3000)]);
      return [random.pick(['', 'a', 'a\0b', 'é', '🦓']), at, text];
    });
    const order = seed % 3 === 0 ? {} : { keyOf: ([key]: Item) => key };
    const spool = new Spool<Item>({ ...order, openFile, heldCharacters: 80_000 });
    for (const item of items) await spool.add(item);
    if ('keyOf' in order) items.sort(([a], [b]) => Number(a > b) - Number(a < b));
    for (const pass of [1, 2]) {
      const read: Item[] = [];
      for await (const batch of spool.batches()) read.push(...batch);
      assert.deepEqual(read, items, `seed ${seed}, pass ${pass}`);
    }
    await spool.close();
  }
  assert(fileCount > 5 && fileCount < 12, `${fileCount} files`);
});

test('a scratch file of several steps has its bytes, and can be closed twice at once', async () => {
  const file = await openScratchFile();
  for (const byte of [1, 2, 3]) await file.append(Buffer.alloc(3 << 20, byte));
  assert.deepEqual([...(await file.read((6 << 20) - 1, 2))], [2, 3]);
  await Promise.all([file.close(), file.close()]);
  await assert.rejects(file.read(0, 1), { code: 'EBADF' });
});
