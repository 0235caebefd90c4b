import { equal, ok } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import type { DiskSpace } from '../../../storage/ports.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { failingFiles } from './failing-files.ts';

const FILE_DISK = path.resolve(import.meta.dirname, '../../../storage/io/file-disk.js');
const PROGRAM = `
  const { FileDisk } = await import(process.argv[1]);
  console.log(JSON.stringify(await new FileDisk().space(process.argv[2])));
`;

test('FileDisk returns the free bytes that df shows when blocks are smaller than transfers', {
  skip: process.platform === 'linux' ? false : 'needs LD_PRELOAD',
}, async (t) => {
  const env = await failingFiles(t, 'blocks');
  if (env === null) return;
  const temp = await makeTempDir('blocks');
  t.after(() => temp.remove());
  const args = ['--input-type=module', '-e', PROGRAM, pathToFileURL(FILE_DISK).href, temp.path];
  const output = execFileSync(process.execPath, args, { env: { ...process.env, ...env } });
  const { freeBytes, totalBytes } = JSON.parse(String(output)) as DiskSpace;
  const shown = execFileSync('df', ['-P', '-B1', temp.path], { encoding: 'utf8' });
  const [, total, , available] = shown.split('\n')[1]!.split(/\s+/).map(Number);
  equal(totalBytes, total);
  // Other processes write to the disk too.
  ok(Math.abs(freeBytes - available!) < totalBytes / 20, `${freeBytes} of ${available}`);
});
