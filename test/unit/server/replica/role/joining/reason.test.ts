import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { REASON_KINDS } from '../../../../../../server/replica/role/joining/reason.ts';
import { REPOSITORY } from '../../../../../support/repository.ts';

test('the troubleshooting guide has one entry for each kind of reason', async () => {
  const page = await readFile(path.join(REPOSITORY, 'docs/troubleshooting.md'), 'utf8');
  const section = page.split(/^## /m).find((it) => it.startsWith('By reason\n')) ?? '';
  const kinds = [...section.matchAll(/^\| `([^`]+)` \|/gm)].map(([, kind]) => kind);
  assert.deepEqual(kinds, REASON_KINDS);
});
