import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeText } from '../../../lib/decode-text.ts';
import { assertLinear } from '../../support/linear-work.ts';

const TEXT = '# Größe\ndataDir=/daten/zürich\n';

function utf16be(text: string): Buffer {
  return Buffer.from(text, 'utf16le').swap16();
}

test('decodeText finds the encoding when the bytes tell it', () => {
  const cases: readonly [name: string, bytes: Buffer, text?: string][] = [
    ['UTF-8', Buffer.from(TEXT)],
    ['UTF-8 with a mark', Buffer.from(`\uFEFF${TEXT}`)],
    ['Latin-1', Buffer.from(TEXT, 'latin1')],
    ['Windows-1252', Buffer.from([0x80, 0x96, 0x81]), '€–\x81'],
    [
      'UTF-8 with a line of Latin-1',
      Buffer.concat([Buffer.from(TEXT), Buffer.from('é\r\n', 'latin1'), Buffer.from(TEXT)]),
      `${TEXT}é\r\n${TEXT}`,
    ],
    ['UTF-16LE with a mark', Buffer.from(`\uFEFF${TEXT}`, 'utf16le')],
    ['UTF-16BE with a mark', utf16be(`\uFEFF${TEXT}`)],
    ['UTF-16LE', Buffer.from(TEXT, 'utf16le')],
    ['UTF-16BE', utf16be(TEXT)],
    ['a single digit in UTF-16LE', Buffer.from('1\r\n', 'utf16le'), '1\r\n'],
    ['nothing', Buffer.alloc(0), ''],
    ['half a character of UTF-16BE', Buffer.from([0xfe, 0xff, 0, 0x31, 0]), '1'],
  ];
  for (const [name, bytes, text = TEXT] of cases) assert.equal(decodeText(bytes).text, text, name);
});

test('decodeText also returns a character for each byte, unless the file is in UTF-16', () => {
  assert.equal(decodeText(Buffer.from('\uFEFFzürich')).asLatin1, 'zÃ¼rich');
  assert.equal(decodeText(Buffer.from('zürich', 'latin1')).asLatin1, 'zürich');
  assert.equal(decodeText(Buffer.from('zurich', 'utf16le')).asLatin1, null);
});

test('the work is linear for a long line in a text that is not UTF-8', () =>
  assertLinear(
    60_000,
    (size) => () => decodeText(Buffer.from(`${'a'.repeat(size)}\n\xff`, 'latin1')),
  ));
