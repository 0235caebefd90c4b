import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseProperties } from '../../../config/properties.ts';
import { Random } from '../../support/random.ts';

/** Texts, and how java.util.Properties of Java 17 reads them (with trimmed keys and values). */
const AS_JAVA: readonly [text: string, entries: Readonly<Record<string, string>>][] = [
  ['a=b', { a: 'b' }],
  ['a = b ', { a: 'b' }],
  ['a:b', { a: 'b' }],
  ['a b', { a: 'b' }],
  ['a\tb', { a: 'b' }],
  ['  a  =  b', { a: 'b' }],
  ['a', { a: '' }],
  ['a=', { a: '' }],
  ['=b', { '': 'b' }],
  ['a==b', { a: '=b' }],
  ['a= =b', { a: '=b' }],
  ['a : = b', { a: '= b' }],
  ['# c\n! d\na=1', { a: '1' }],
  ['a=1#2', { a: '1#2' }],
  ['a=b\\\n   c', { a: 'bc' }],
  ['a=b\\\\\nc=d', { a: 'b\\', c: 'd' }],
  ['a=b\\\n#c', { a: 'b#c' }],
  ['a=b\\\n\nc=d', { a: 'b', c: 'd' }],
  ['\\\na=b', { a: 'b' }],
  ['a\\ b=c', { 'a b': 'c' }],
  ['a\\=b=c', { 'a=b': 'c' }],
  ['a\\:b:c', { 'a:b': 'c' }],
  ['a=\\t|\\n|\\r|\\f|\\q|\\\\', { a: '|\n|\r|\f|q|\\' }],
  ['a=\\u0041\\u00e9', { a: 'Aé' }],
  ['a=1\na=2', { a: '2' }],
  ['a=b\\', { a: 'b' }],
  ['a=b\r\nc=d\re=f', { a: 'b', c: 'd', e: 'f' }],
  ['   # x\na=b', { a: 'b' }],
  ['a\\\nb=c', { ab: 'c' }],
  ['a=\\ b', { a: 'b' }],
  ['a\\u003db=c', { 'a=b': 'c' }],
  ['# x\\\na=b', { a: 'b' }],
  ['a=b\\\n  \\\n c', { a: 'bc' }],
  ['a\fb', { a: 'b' }],
  ['a=\\', { a: '' }],
  ['a\\tb=1', { 'a\tb': '1' }],
];

test('parseProperties reads a text like java.util.Properties', () => {
  for (const [text, expected] of AS_JAVA) {
    const entries: Record<string, string> = {};
    for (const { key, value } of parseProperties(text).properties) entries[key] = value;
    assert.deepEqual(entries, expected, JSON.stringify(text));
  }
});

test('parseProperties returns the line on which a setting begins', () => {
  const { properties } = parseProperties('# comment\n\na=1\\\n  2\r\nb=3\rc=4\n');
  assert.deepEqual(
    properties.map(({ key, line }) => [key, line]),
    [
      ['a', 3],
      ['b', 5],
      ['c', 6],
    ],
  );
});

test('parseProperties returns repeated keys in order', () => {
  const { properties } = parseProperties('a=1\nb=2\na=3');
  assert.deepEqual(
    properties.map(({ key, value }) => key + value),
    ['a1', 'b2', 'a3'],
  );
});

test('parseProperties returns a fault when a \\u escape is invalid', () => {
  for (const broken of ['\\u12', '\\uzzzz', '\\u']) {
    assert.deepEqual(parseProperties(`a=1\nb=${broken}`).faults, [{ line: 2, escape: broken }]);
  }
});

const ALPHABET = [
  'a',
  'Z',
  '0',
  '.',
  '/',
  '#',
  '!',
  '=',
  ':',
  '\\',
  ' ',
  '\t',
  '\n',
  '\r',
  'ü',
  '€',
  '\u{1f600}',
];

/** Returns a key or value without white space around it, which parsing removes. */
function randomPart(random: Random): string {
  const length = random.below(8);
  const text = Array.from({ length }, () => random.pick(ALPHABET)).join('');
  return text.trim();
}

/** Writes a character in one of the ways in which it stands for itself. */
function written(character: string, random: Random): string {
  const named: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };
  const mustEscape = /[\\#!=: \t\n\r]/.test(character);
  const wantsHex = random.below(6) === 0 || (mustEscape && random.below(3) === 0);
  if (wantsHex) {
    const units = character.split('').map((unit) => unit.charCodeAt(0).toString(16));
    return units.map((hex) => `\\u${hex.padStart(4, '0')}`).join('');
  }
  const plain = named[character] ?? (mustEscape ? `\\${character}` : character);
  return random.below(8) === 0 ? `${plain}\\\n${random.pick(['', '  ', '\t'])}` : plain;
}

test('parseProperties returns the same text for each way to write it', () => {
  for (let seed = 1; seed <= 3000; seed++) {
    const random = Random.withState(seed);
    const expected: [key: string, value: string][] = [];
    let text = random.pick(['', '# comment\n', '\n\n', '  ! a = b\\\n']);
    for (let count = 1 + random.below(4); count > 0; count--) {
      const [key, value] = [`k${randomPart(random)}`, randomPart(random)];
      expected.push([key, value]);
      const spell = (part: string): string => [...part].map((it) => written(it, random)).join('');
      text +=
        random.pick(['', ' ', '\t']) + spell(key) + random.pick(['=', ':', ' = ', '\t:', '=  ']);
      text += spell(value) + random.pick(['\n', '\r\n', '\r', '\n# comment = 1\n', ' \n\n']);
    }
    const { properties, faults } = parseProperties(text);
    const found = properties.map(({ key, value }) => [key, value]);
    assert.deepEqual([found, faults], [expected, []], `seed ${seed}: ${JSON.stringify(text)}`);
  }
});
