import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { KernelFiles } from '../../../../server/io/process-memory.ts';

const skip = process.platform !== 'linux' && 'needs /proc';

test('each reading has the present text of the kernel, through one descriptor', {
  skip,
}, async () => {
  const files = new KernelFiles();
  await files.read('/proc/self/comm');
  const openCount = readdirSync('/proc/self/fd').length;
  for (const name of ['a-long-name', 'short']) {
    writeFileSync('/proc/self/comm', name);
    assert.equal(await files.read('/proc/self/comm'), `${name}\n`);
  }
  assert.equal(readdirSync('/proc/self/fd').length, openCount);
});

test('a file that appears later is read whole, also by two callers at once', {
  skip,
}, async (t) => {
  const directory = mkdtempSync(path.join(tmpdir(), 'okapi-kernel-files-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const [files, file] = [new KernelFiles(), path.join(directory, 'memory.stat')];
  await assert.rejects(files.read(file), { code: 'ENOENT' });
  for (const text of ['x'.repeat(100_000), 'y']) {
    writeFileSync(file, text);
    assert.deepEqual(await Promise.all([files.read(file), files.read(file)]), [text, text]);
  }
});
