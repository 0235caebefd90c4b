import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { readStages } from '../../../../support/dockerfile.ts';
import { inRepository } from '../../../../support/repository.ts';

test('the build stage copies only what exists, and each folder that is compiled', () => {
  const read = (file: string): string => readFileSync(inRepository(file), 'utf8');
  const copied = readStages(read('deploy/docker/Dockerfile'))[0]!
    .filter(({ name }) => name === 'COPY')
    .flatMap(({ text }) => text.split(/\s+/).slice(0, -1));
  assert.deepEqual(
    copied.filter((it) => !existsSync(inRepository(it))),
    [],
  );
  const { include }: { include: string[] } = JSON.parse(read('tsconfig.json'));
  assert.deepEqual(
    include.filter((it) => !copied.includes(it)),
    ['test'],
  );
});
