import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withChecksum } from '../../../../storage/metadata/checksum.ts';
import { decodeSessionKeys, encodeSessionKeys } from '../../../../storage/metadata/session-keys.ts';

const VALUE = { keys: ['ab'.repeat(32)], isInUse: true };

test('format 1 is read as it was released', () => {
  const text = `{"format":1,"keys":["${'ab'.repeat(32)}"],"isInUse":true,"checksum":"929c198b"}\n`;
  assert.deepEqual(decodeSessionKeys(Buffer.from(text), 'f'), { kind: 'valid', value: VALUE });
  assert.equal(String(encodeSessionKeys(VALUE)), text);
});

test('no flipped bit and no truncation gives other keys or prevents the start', () => {
  const bytes = encodeSessionKeys(VALUE);
  const invalid = { kind: 'invalid', error: null };
  for (let bit = 0; bit < 8 * (bytes.length - 1); bit++) {
    const flipped = Buffer.from(bytes);
    flipped[bit >> 3]! ^= 1 << (bit & 7);
    assert.deepEqual(decodeSessionKeys(flipped, 'f'), invalid, `bit ${bit}`);
    assert.deepEqual(decodeSessionKeys(bytes.subarray(0, bit >> 3), 'f'), invalid);
  }
});

test('a later format is an error', () => {
  const stored = decodeSessionKeys(Buffer.from(JSON.stringify(withChecksum({ format: 2 }))), 'f');
  assert.match(
    String(stored.kind === 'invalid' && stored.error),
    /format 2; start the later release/,
  );
});
