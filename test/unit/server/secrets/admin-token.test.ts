import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  isGeneratedToken,
  isLaterToken,
  isSharedToken,
  tokenAfter,
} from '../../../../server/secrets/admin-token.ts';

test('a token of one server never replaces another token', () => {
  const local = tokenAfter(null, 0, 'a');
  assert(isGeneratedToken(local) && !isSharedToken(local));
  assert(!isLaterToken(local, null));
  assert(isLaterToken(tokenAfter(local, 1, 'b'), local));
});

test('a rotated token replaces the first token of a later leader', () => {
  const rotated = tokenAfter(tokenAfter(null, 1, 'a'), 1, 'b');
  const first = tokenAfter(null, 9, 'c');
  assert(isLaterToken(rotated, first) && !isLaterToken(first, rotated));
});

test('of two different tokens, exactly one is later', () => {
  const first = tokenAfter(null, 1, 'a');
  const tokens = [
    first,
    tokenAfter(null, 1, 'b'),
    tokenAfter(first, 2, 'c'),
    tokenAfter(first, 10, 'd'),
  ];
  for (const a of tokens) {
    for (const b of tokens) {
      assert.equal(Number(isLaterToken(a, b)) + Number(isLaterToken(b, a)), a === b ? 0 : 1);
    }
  }
  assert(isLaterToken(tokens[3]!, tokens[2]!));
});
