import assert from 'node:assert/strict';
import { isUtf8 } from 'node:buffer';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { decodeText, toText } from '../../../console/text/bytes.ts';
import { capitalized, formatAge, formatBytes } from '../../../console/text/format.ts';
import { quote, toCommand } from '../../../console/text/shell.ts';
import { toPieces, visible } from '../../../console/text/visible.ts';
import { needsPosix } from '../../support/platform.ts';
import { Random } from '../../support/random.ts';

test('hidden characters become escapes, and letters of any script stay', () => {
  assert.equal(
    visible('a\u202eb\0\n\u200b\u00a0\u{e0041}'),
    String.raw`a\u202eb\u0000\n\u200b\u00a0\u{e0041}`,
  );
  assert.equal(visible('<b> שלום 日本 🦒'), '<b> שלום 日本 🦒');
});

test('a text of several lines keeps tabs and line ends, but no lone carriage return', () => {
  assert.deepEqual(toPieces('a\r\n\tb\nc\rd', { isMultiline: true }), [
    { text: 'a\r\n\tb\nc', isEscape: false },
    { text: '\\r', isEscape: true },
    { text: 'd', isEscape: false },
  ]);
});

test('bytes that are not UTF-8 are shown as such', () => {
  const base64 = Buffer.from([0xef, 0xbb, 0xbf, 0x61, 0xff, 0xc3, 0xa9, 0xc3]).toString('base64');
  assert.equal(visible(toText({ base64 })), String.raw`\xef\xbb\xbfa\xff\xc3\xa9\xc3`);
});

test('decoding loses no byte, and agrees with Node.js about what is UTF-8', () => {
  const random = new Random(1);
  const edges = [
    0x41, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc1, 0xc2, 0xe0, 0xed, 0xf0, 0xf4, 0xf5,
  ];
  for (let round = 0; round < 2000; round += 1) {
    const bytes = Buffer.from(Array.from({ length: 1 + (round % 5) }, () => random.pick(edges)));
    const text = decodeText(bytes).text;
    const back = Array.from(text, (it) =>
      /\p{Cs}/u.test(it) ? Buffer.of(it.charCodeAt(0) - 0xdc00) : Buffer.from(it),
    );
    assert.deepEqual(Buffer.concat(back), bytes);
    assert.equal(!/\p{Cs}/u.test(text), isUtf8(bytes), bytes.toString('hex'));
  }
});

test('bash reads a quoted word as it was, and no control character is copied', {
  skip: needsPosix('bash'),
}, () => {
  const random = new Random(2);
  const characters = [...'ab1/ \'"\\$!*?~#;&|<>(){}=`\n\t\x1b\u202eé🦒'];
  const words = Array.from({ length: 300 }, (_, index) =>
    Array.from({ length: index % 7 }, () => random.pick(characters)).join(''),
  );
  const quoted = words.map(quote).join(' ');
  assert.doesNotMatch(quoted, /[\p{Cc}\p{Cf}]/u);
  // A restricted shell, so that a wrongly quoted word could write no file.
  const script = `printf '%s\\0' ${quoted}`;
  const output = execFileSync('bash', ['--norc', '-r', '-c', script], { encoding: 'utf8' });
  assert.deepEqual(output.split('\0').slice(0, -1), words);
  assert.equal(toCommand(['get', false, '/a b', '--at=0x1']), "okapi get '/a b' --at=0x1");
});

test('sizes and ages are short', () => {
  const sizes = [0, 1023, 1024, 1536, 1_048_575, 5 * 2 ** 30].map(formatBytes);
  assert.deepEqual(sizes, ['0 B', '1,023 B', '1 KiB', '1.5 KiB', '1 MiB', '5 GiB']);
  const ages = [-2000, 59_999, 60_000, 7_200_000, 259_200_000].map(formatAge);
  assert.deepEqual(ages, ['just now', '59 s ago', '1 min ago', '2 h ago', '3 days ago']);
});

test('a capital changes no path, key, host or command', () => {
  assert.equal(capitalized('cannot read /app'), 'Cannot read /app');
  for (const text of ['/app is gone', 'http.console is false', 'zk1 is down', 'okapi undo fails']) {
    assert.equal(capitalized(text), text);
  }
});
