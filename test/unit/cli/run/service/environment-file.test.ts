import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  parseEnvironmentFile,
  splitWords,
} from '../../../../../cli/run/service/environment-file.ts';
import { Random } from '../../../../support/random.ts';

const FILES: readonly (readonly [text: string, variables: Record<string, string>])[] = [
  ['# A="-x"\n; B=1\n\nA="-D -S 6"\n', { A: '-D -S 6' }],
  ["A='-f /a b'\r\nB = -D  \r\n", { A: '-f /a b', B: '-D' }],
  ['A=-D \\\n  -P\nA2="-D\n-P"', { A: '-D   -P', A2: '-D\n-P' }],
  ['A=1\nA=\nB=2', { A: '', B: '2' }],
  ['export A=1\nno assignment\n=3\nB="$A \\"x\\""', { B: '$A "x"' }],
  // systemd knows no comment after a value.
  ['A="-D" # details', { A: '-D# details' }],
];

for (const [text, variables] of FILES) {
  test(`parseEnvironmentFile reads ${JSON.stringify(text)}`, () => {
    assert.deepEqual(Object.fromEntries(parseEnvironmentFile(text)), variables);
  });
}

test('splitWords removes quotes', () => {
  assert.deepEqual(splitWords(` -f "/a b"  -i 'k'a\\ 1 `), ['-f', '/a b', '-i', 'ka 1']);
});

test('any quoted value is read back, and any text is read to its end', () => {
  const random = new Random(1);
  for (let round = 0; round < 2000; round++) {
    const value = Array.from({ length: 12 }, () => random.pick([...'aA =#;"\'\\$\n\r'])).join('');
    const text = `A="${value.replace(/["\\$]/g, '\\$&')}"\nB=1\n`;
    assert.deepEqual(Object.fromEntries(parseEnvironmentFile(text)), { A: value, B: '1' });
    for (const parsed of parseEnvironmentFile(value).values()) splitWords(parsed);
  }
});
