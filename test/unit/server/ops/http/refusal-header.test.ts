import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusalIn, toRefusalHeader } from '../../../../../server/ops/http/refusal-header.ts';

test('a refusal is read from its header', () => {
  const parts = { code: 'REFUSED', reason: 'the scheme ü; is off', offersPassword: false } as const;
  const headers = toRefusalHeader(parts);
  assert.deepEqual(refusalIn(headers), parts);
});
