import assert from 'node:assert/strict';
import { lstatSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { DEPLOY_COPIES } from '../../scripts/docs/deploy-copies.ts';
import { REPOSITORY } from '../support/repository.ts';

/** Returns the text of a file, or the contents of a folder by name. */
function contentOf(file: string): unknown {
  const stat = lstatSync(file);
  assert.ok(!stat.isSymbolicLink(), `npm pack would drop ${file}`);
  if (stat.isFile()) return readFileSync(file, 'utf8');
  const names = readdirSync(file);
  return Object.fromEntries(names.map((name) => [name, contentOf(path.join(file, name))]));
}

for (const [copy, source] of DEPLOY_COPIES) {
  test(`${copy} is a copy of ${source}`, () => {
    assert.deepEqual(
      contentOf(path.join(REPOSITORY, copy)),
      contentOf(path.join(REPOSITORY, source)),
      `edit ${source}, run npm run docs and commit the result`,
    );
  });
}
