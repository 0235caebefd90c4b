import { deepEqual, equal } from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { RollingFile } from '../../../../../server/io/log/rolling-file.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';

async function newFile(
  t: TestContext,
): Promise<{ readonly file: string; readonly log: RollingFile }> {
  const temp = await makeTempDir('rolling-file');
  const file = path.join(temp.path, 'missing', 'audit.log');
  const log = new RollingFile({ file, maxBytes: 10, keptCount: 2 });
  t.after(() => log.close());
  t.after(() => temp.remove());
  return { file, log };
}

function write(log: RollingFile, text: string): Promise<Error | null> {
  return new Promise((resolve) => log.write(Buffer.from(text), (error) => resolve(error)));
}

test('RollingFile begins a new file and removes the oldest when the limits are reached', async (t) => {
  const { file, log } = await newFile(t);
  for (const text of ['first\n', 'second\n', 'third\n', 'a\n', 'fourth\n']) {
    equal(await write(log, text), null);
  }
  log.writeNow(Buffer.from('last\n'));
  const names = [file, `${file}.1`, `${file}.2`];
  const texts = await Promise.all(names.map((name) => readFile(name, 'utf8')));
  deepEqual(texts, ['fourth\nlast\n', 'third\na\n', 'second\n']);
});

test('RollingFile reports an error and continues when its directory is available again', async (t) => {
  const { file, log } = await newFile(t);
  const directory = path.dirname(file);
  await writeFile(directory, 'in the way');
  const error = (await write(log, 'lost\n')) as NodeJS.ErrnoException;
  equal(error.code, 'EEXIST');
  await rm(directory);
  equal(await write(log, 'written\n'), null);
  equal(await readFile(file, 'utf8'), 'written\n');
});
