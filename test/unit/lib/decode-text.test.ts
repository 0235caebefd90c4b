import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeText, isUndecodable } from '../../../lib/decode-text.ts';

const TEXT = '# Zürich €😀\r\ndataDir=/data\r\n';

test('decodeText reads UTF-8, and UTF-16 after a byte order mark', () => {
  const wide = (): Buffer => Buffer.from(`\uFEFF${TEXT}`, 'utf16le');
  for (const bytes of [Buffer.from(TEXT), Buffer.from(`\uFEFF${TEXT}`), wide(), wide().swap16()]) {
    assert.equal(decodeText(bytes), TEXT);
  }
  assert.equal(decodeText(Buffer.alloc(0)), '');
  assert.equal(isUndecodable(TEXT), false);
});

test('an invalid byte makes only its own line undecodable', () => {
  const lines = decodeText(Buffer.from('# caf\xe9\na=1\nb=\xe2\x82', 'latin1')).split('\n');
  assert.deepEqual(lines.map(isUndecodable), [true, false, true]);
  assert.equal(lines[1], 'a=1');
});

test('UTF-16 is undecodable without a byte order mark, or with half a character', () => {
  assert.ok(isUndecodable(decodeText(Buffer.from('a=1', 'utf16le'))));
  assert.ok(isUndecodable(decodeText(Buffer.from('\uFEFFa=\ud83d', 'utf16le'))));
});
