/** The pages that describe the code name only types and methods that exist. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { ALLOWED_IMPORTS } from '../support/architecture-rules.ts';
import { REPOSITORY } from '../support/repository.ts';

const read = (file: string): string => readFileSync(path.join(REPOSITORY, file), 'utf8');

const SOURCES = [...ALLOWED_IMPORTS.keys()]
  .filter((top) => top !== 'jute-ts' && top !== 'test')
  .flatMap((top) =>
    readdirSync(path.join(REPOSITORY, top), { recursive: true }).map((it) => `${top}/${it}`),
  )
  .filter((file) => file.endsWith('.ts') && !/\/(dist|node_modules)\//.test(file))
  .map((file) => read(file));

/** Whether a type or `Type.method` exists; true for any other text. */
function exists(name: string): boolean {
  const [, type, member] = /^([A-Z][a-z]\w*)(?:\.(#?\w+))?$/.exec(name) ?? [];
  if (type === undefined) return true;
  const declaration = new RegExp(`^export (class|interface|type|const) ${type}\\b`, 'm');
  const method = new RegExp(`^  ${member}\\(`, 'm');
  return SOURCES.some((it) => declaration.test(it) && (member === undefined || method.test(it)));
}

for (const page of [
  'docs/internals/architecture.md',
  'docs/internals/code-tour.md',
  'docs/internals/storage.md',
]) {
  test(`the types and methods that ${page} names exist`, () => {
    const prose = read(page).replace(/^```[\s\S]*?^```/gm, '');
    const names = [...prose.matchAll(/`([^`]+)`/g)].map(([, name = '']) => name);
    const missing = names.filter((name) => !exists(name));
    assert.deepEqual(missing, []);
  });
}

test('docs/internals/code-tour.md has a row for every WritePath', () => {
  const found = [...SOURCES.join('').matchAll(/class (\w+) implements WritePath\b/g)];
  assert.ok(found.length > 0);
  const page = read('docs/internals/code-tour.md');
  const missing = found.map(([, name]) => name).filter((name) => !page.includes(`| \`${name}\` |`));
  assert.deepEqual(missing, []);
});
