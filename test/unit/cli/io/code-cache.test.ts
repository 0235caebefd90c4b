import assert from 'node:assert/strict';
import { readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { compileWithCache, writeCodeCache } from '../../../../cli/io/code-cache.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

const CHANGES: Record<string, (file: string) => void> = {
  'it is missing': (file) => rmSync(`${file}.cache`),
  'it is empty': (file) => truncateSync(`${file}.cache`),
  'a bit of it has changed': (file) => {
    const bytes = readFileSync(`${file}.cache`);
    bytes[bytes.length >> 1]! ^= 1;
    writeFileSync(`${file}.cache`, bytes);
  },
  'the script has changed, but not its length': (file) => writeFileSync(file, '2'),
};

for (const [name, change] of Object.entries(CHANGES)) {
  test(`a script runs without its cache when ${name}`, async (t) => {
    const folder = await makeTempDir('code-cache');
    t.after(() => folder.remove());
    const file = `${folder.path}/script.js`;
    writeFileSync(file, '1');
    writeCodeCache(file);
    assert.equal(compileWithCache(file).cachedDataRejected, false);
    change(file);
    const script = compileWithCache(file);
    assert.equal(script.cachedDataRejected, undefined);
    assert.equal(String(script.runInThisContext()), readFileSync(file, 'utf8'));
  });
}
