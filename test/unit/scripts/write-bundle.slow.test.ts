import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { inRepository } from '../../support/repository.ts';

const FOLDER = inRepository('dist/cli/bundle');

test('a library that few configurations need is only in the file that is loaded for it', () => {
  const scripts = readdirSync(FOLDER).filter((name) => /\.c?js$/.test(name));
  const withText = (text: string): string[] =>
    scripts.filter((name) => readFileSync(`${FOLDER}/${name}`).includes(text));
  assert.deepEqual(withText('RE2JSSyntaxException'), ['java-pattern.cjs']);
  assert.deepEqual(withText('forge.rc2'), ['pkcs12-crypto.cjs']);
});
