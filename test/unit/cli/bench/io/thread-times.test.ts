import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { readThreadName, readThreadTimes } from '../../../../../cli/bench/io/usage-meter.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';

test('readThreadTimes reads schedstat, and has a reason if that is not possible', async (t) => {
  const { path, remove } = await makeTempDir('proc');
  t.after(remove);
  const read = (): unknown => {
    const times = readThreadTimes(path);
    return times.kind === 'times' ? [times.processMs, ...times.threadMs] : times.why;
  };
  assert.match(String(read()), /ENOENT.*check that the server runs/);
  writeFileSync(`${path}/stat`, '7 (java) S 0 0 0 0 0 0 0 0 0 0 3 4 0');
  for (const id of [7, 8]) mkdirSync(`${path}/task/${id}`, { recursive: true });
  assert.match(String(read()), /no schedstat/);
  writeFileSync(`${path}/task/7/schedstat`, '0 0 0\n');
  assert.match(String(read()), /no schedstat/);
  writeFileSync(`${path}/task/7/schedstat`, '2500000 9 9\n');
  assert.deepEqual(read(), [70, [7, 2.5]]);

  writeFileSync(`${path}/task/7/comm`, 'Sync\u001bThread:0\n');
  assert.equal(readThreadName(path, 7), 'Sync?Thread:0');
  assert.equal(readThreadName(path, 8), 'thread 8');
});
