/** A test that no run of CI names would never run. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { inRepository } from '../../support/repository.ts';
import { LAYERS } from '../../support/runner/layers.ts';

const { parse } = createRequire(import.meta.url)('yaml');
const read = (file: string): string => readFileSync(inRepository(file), 'utf8');
const all = /^all=\(([^)]*)\)/m.exec(read('.ci/full'))![1]!.split(/\s+/);

test('.ci/full has each layer of the runner', () => {
  for (const layer of Object.keys(LAYERS)) assert(all.includes(layer), layer);
});

test('the nightly jobs have each layer of .ci/full once', () => {
  const { layers } = parse(read('.github/workflows/nightly.yml')).jobs.full.strategy.matrix;
  assert.deepEqual(layers.join(' ').split(' ').sort(), all.toSorted());
});

test('each landing runs the unit tests that npm test leaves out', () => {
  assert.match(read('.ci/run'), /^newcomer$/m);
  assert.match(
    read('.ci/newcomer'),
    /^ +npm test\n(.*\n)? +npm run test:one -- --only heavy .*unit$/m,
  );
});
