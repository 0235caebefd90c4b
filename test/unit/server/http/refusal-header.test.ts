import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRefusal, toRefusalHeader } from '../../../../server/http/refusal-header.ts';

test('a refusal is read from its header, whatever its text says', () => {
  const parts = { code: 'REFUSED', reason: 'the scheme ü; is off', offersPassword: false } as const;
  const headers = toRefusalHeader(parts);
  assert.deepEqual(readRefusal({ headers, text: 'this request needs authorization' }), parts);
});

test('the refusals of 0.2.0 are read from their text', () => {
  for (const [code, reason, remedy] of [
    ['NO_CREDENTIALS', 'this request needs authorization', 'authorize with the token'],
    ['NO_ADMINISTRATOR', 'the token is invalid', 'the server has no token and no super user: set'],
    ['REFUSED', 'the token is invalid', 'authorize with the token'],
  ]) {
    assert.deepEqual(readRefusal({ text: `${reason}; ${remedy}\n` }), {
      code,
      reason,
      offersPassword: true,
    });
  }
});
