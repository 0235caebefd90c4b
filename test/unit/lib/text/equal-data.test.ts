import assert from 'node:assert/strict';
import { test } from 'node:test';
import { equalData } from '../../../../lib/text/equal-data.ts';

test('equalData notices each byte, and tells null from empty', () => {
  for (const length of [1, 256, 257, 259, 260]) {
    const [a, b] = [new Uint8Array(length), new Uint8Array(length + 1).subarray(1)];
    assert.equal(equalData(a, b), true);
    for (let at = 0; at < length; at++) {
      assert.equal(equalData(a, b.fill(0).fill(1, at, at + 1)), false, `${at} of ${length}`);
    }
  }
  assert.equal(equalData(null, new Uint8Array(0)), false);
  assert.equal(equalData(null, null), true);
});
