import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isAuthor } from '../../../../history/reader/author-finder.ts';
import type { ApiAuthor } from '../../../../subtree/api/api-types.ts';

test('an author is found by each form in which its address is shown', () => {
  for (const [address, port, wanted, expected] of [
    ['10.0.0.5', 4711, '10.0.0.5', true],
    ['10.0.0.5', 4711, '/10.0.0.5:4711', true],
    ['10.0.0.5', null, '10.0.0.5:4711', true],
    ['::ffff:10.0.0.5', 4711, '10.0.0.5:4711', true],
    ['::1', 4711, '[0:0:0:0:0:0:0:1]:4711', true],
    ['0:0:0:0:0:0:0:1', 4711, '::1', true],
    ['fe80::a%eth0', 4711, '[FE80:0:0:0:0:0:0:A%2]:4711', true],
    ['10.0.0.5', 4711, '10.0.0.5:4712', false],
    ['10.0.0.5', null, '10.0.0.50:4711', false],
    ['::1', 4711, '[::2]:4711', false],
    [null, null, '', false],
  ] as const) {
    const author = { address, port, users: [] } as unknown as ApiAuthor;
    assert.equal(isAuthor(author, wanted), expected, `${address} ${port} ${wanted}`);
  }
});
