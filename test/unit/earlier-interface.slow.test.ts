/**
 * Programs, scripts and configurations of the last release find all that they name. If this fails,
 * restore what is missing. Edit a recorded file only where the new form accepts more.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { inRepository } from '../support/repository.ts';
import { versionsWith } from '../support/vectors/okapi-vectors.ts';
import { missingFacts, parseFacts, readInterface } from '../support/vectors/public-interface.ts';

for (const { version, file } of versionsWith('interface.txt')) {
  test(`the commands, options, keys, routes, exports and chart values of version ${version} exist`, async () => {
    const earlier = parseFacts(await readFile(file, 'utf8'));
    assert(earlier.size > 400);
    const today = await readInterface(inRepository('dist'));
    assert.deepEqual(missingFacts(earlier, today), []);
  });
}

test('the npm scripts that users and operators run exist', async () => {
  const { scripts } = JSON.parse(await readFile(inRepository('package.json'), 'utf8'));
  for (const name of ['start', 'test', 'build', 'soak', 'release']) assert(name in scripts, name);
});
