import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { inRepository } from '../../support/repository.ts';

const FOLDER = inRepository('dist/ui');
const read = (name: string): Buffer => readFileSync(`${FOLDER}/${name}`);
const compressedBytes = (names: Iterable<string>): number =>
  [...names].reduce((sum, name) => sum + read(`${name}.gz`).length, 0);
const allNames = (): string[] => readdirSync(FOLDER).filter((name) => !name.endsWith('.gz'));

test('the first screen has at most 70 kB compressed, and the console 200 kB', (t) => {
  const first = new Set(['index.html']);
  // Files that the page names, and their static imports.
  for (const name of first) {
    const reference = /(?:href=|src=|from|import)"(?:\.\/)?([\w-]+\.(?:js|css|svg))"/g;
    for (const [, target] of String(read(name)).matchAll(reference)) first.add(target!);
  }
  assert(first.size >= 4, 'the page has a script, styles and an icon');
  const firstBytes = compressedBytes(first);
  const allBytes = compressedBytes(allNames().filter((name) => name !== 'LICENSES.txt'));
  t.diagnostic(`first screen ${firstBytes} B, all ${allBytes} B`);
  assert(firstBytes <= 70_000, `the first screen has ${firstBytes} B`);
  assert(allBytes <= 200_000, `the console has ${allBytes} B`);
});

test('each file has an equal compressed copy, and a hash unless its name is fixed', () => {
  for (const name of allNames()) {
    assert(gunzipSync(read(`${name}.gz`)).equals(read(name)), name);
    assert.match(name, /^(index\.html|LICENSES\.txt|[\w-]+-[\da-f]{8}\.(js|css|svg))$/);
  }
});

test('the licences cover libraries and their dependencies', () => {
  for (const name of ['preact', '@preact/signals', '@preact/signals-core']) {
    assert.match(String(read('LICENSES.txt')), new RegExp(`== ${name} \\S+ ==\\s+.*MIT`));
  }
});
