import { equal } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { PLANTED } from '../sim/threads/planted-bugs.ts';
import { inRepository } from '../support/repository.ts';

test('each bug of the simulation of threads edits an expression that exists once', () => {
  for (const [name, { edits }] of Object.entries(PLANTED)) {
    for (const [file, from] of edits) {
      const code = readFileSync(inRepository(`dist/${file}.js`), 'utf8');
      const advice = `adapt '${name}' in test/sim/threads/planted-bugs.ts`;
      equal(code.split(from).length - 1, 1, `${file}.ts must contain ${from} once; ${advice}`);
    }
  }
});
