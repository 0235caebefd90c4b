import { equal } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { inRepository } from '../../support/repository.ts';
import { PLANTED } from '../../system/soak/planted-faults.ts';

test('each fault of the soak edits an expression that exists once', () => {
  for (const [name, edits] of Object.entries(PLANTED)) {
    for (const [file, from] of edits) {
      const code = readFileSync(inRepository(`dist/${file}.js`), 'utf8');
      const advice = `adapt '${name}' in test/system/soak/planted-faults.ts`;
      equal(code.split(from).length - 1, 1, `${file}.ts must contain ${from} once; ${advice}`);
    }
  }
});
