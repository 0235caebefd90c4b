import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  isGeneratedToken,
  isSharedToken,
  supersedes,
  tokenAfter,
} from '../../../../../server/clients/secrets/admin-token.ts';

test('a token of one server never replaces another token', () => {
  const local = tokenAfter(null, 0, 'a');
  assert(isGeneratedToken(local) && !isSharedToken(local));
  assert(!supersedes(local, null));
  assert(supersedes(tokenAfter(local, 1, 'b'), local));
});

test('a rotated token replaces the first token of a later leader', () => {
  const rotated = tokenAfter(tokenAfter(null, 1, 'a'), 1, 'b');
  const first = tokenAfter(null, 9, 'c');
  assert(supersedes(rotated, first) && !supersedes(first, rotated));
});

test('of two different tokens, exactly one supersedes the other', () => {
  const first = tokenAfter(null, 1, 'a');
  const tokens = [
    first,
    tokenAfter(null, 1, 'b'),
    tokenAfter(first, 2, 'c'),
    tokenAfter(first, 10, 'd'),
  ];
  for (const a of tokens) {
    for (const b of tokens) {
      assert.equal(Number(supersedes(a, b)) + Number(supersedes(b, a)), a === b ? 0 : 1);
    }
  }
  assert(supersedes(tokens[3]!, tokens[2]!));
});
