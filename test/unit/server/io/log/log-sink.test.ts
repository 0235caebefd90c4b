import { equal } from 'node:assert/strict';
import { open, readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { sinkFor } from '../../../../../server/io/log/log-sink.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';

test('lines that wait for a thread precede the last ones, and are written once', async (t) => {
  const temp = await makeTempDir('log-sink');
  t.after(() => temp.remove());
  const name = path.join(temp.path, 'log');
  const file = await open(name, 'a');
  const sink = sinkFor(file.fd);
  const write = (text: string): Promise<unknown> =>
    new Promise((resolve) => sink.write(Buffer.from(text), resolve));
  const first = write('a');
  sink.writeNow(Buffer.from('b'));
  equal(await first, null);
  await write('c');
  await file.close();
  equal(await readFile(name, 'utf8'), 'abc');
});
