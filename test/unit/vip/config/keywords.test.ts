import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { unsupportedWords } from '../../../../vip/config/keywords.ts';
import { inRepository } from '../../../support/repository.ts';

const MANUAL = inRepository('docs/reference/vip.md');

test('the manual lists exactly the words that are not supported', () => {
  const [, section = ''] = readFileSync(MANUAL, 'utf8').split('### Unsupported keywords');
  const rows = section.split('\n#')[0]!.matchAll(/^\| [^|]+\|(.*)\|$/gm);
  const listed = [...rows].flatMap(([, words = '']) => words.match(/(?<=`)[\w-]+(?=`)/g) ?? []);
  assert.deepEqual(new Set(listed), unsupportedWords());
});
