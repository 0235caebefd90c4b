import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { SERVICE_TRANSITIONS } from '../../../../../server/clients/connection/service-state.ts';
import { MEMBER_TRANSITIONS } from '../../../../../server/replica/role/member-state.ts';
import { inRepository } from '../../../../support/repository.ts';

const PAGE = inRepository('docs/internals/replication.md');

test('docs/internals/replication.md has the tables of transitions', () => {
  const rows = readFileSync(PAGE, 'utf8').matchAll(/^\| `([a-z ]+)` \|[^|]+\| (.+) \|$/gm);
  const documented = [...rows].map(([, from, next]) => `${from}: ${next?.replaceAll('`', '')}`);
  const tables = Object.entries({ ...MEMBER_TRANSITIONS, ...SERVICE_TRANSITIONS });
  const expected = tables
    .filter(([from]) => from !== 'stopped')
    .map(([from, next]) => `${from}: ${next.filter((to) => to !== 'stopped').join(', ')}`);
  assert.deepEqual(documented, expected);
});
