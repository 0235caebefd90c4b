import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeLines, decodeText, isUndecodable } from '../../../lib/decode-text.ts';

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

async function linesOf(bytes: Buffer): Promise<readonly (string | null)[]> {
  const lines: (string | null)[] = [];
  for await (const { text, isValid } of decodeLines([...bytes].map((it) => Uint8Array.of(it)))) {
    lines.push(isValid ? text : null);
  }
  return lines;
}

test('decodeLines reads a script as Windows saves it, in pieces of any size', async () => {
  for (const encoding of ['utf8', 'utf16le'] as const) {
    const bytes = Buffer.from('\ufeffls /ü\r\n\r\nset /a \u2028\ufffd\rget /a', encoding);
    assert.deepEqual(await linesOf(bytes), ['ls /ü', '', 'set /a \u2028\ufffd', 'get /a']);
  }
  assert.deepEqual(await linesOf(Buffer.from('a')), ['a']);
});

test('decodeLines marks the lines with invalid bytes, also at the end', async () => {
  const bytes = Buffer.from('a\n\xe9\nb\n\xe2\x82', 'latin1');
  assert.deepEqual(await linesOf(bytes), ['a', null, 'b', null]);
});
