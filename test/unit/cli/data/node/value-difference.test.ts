import assert from 'node:assert/strict';
import { test } from 'node:test';
import { valueDifference } from '../../../../../cli/data/node/value-difference.ts';
import { textWidth } from '../../../../../cli/output/fitted-table.ts';

const STYLE = { width: 80, hasColor: false, isTerminal: true };

function difference(before: string, after: string, width: number): string[] {
  return valueDifference(Buffer.from(before), Buffer.from(after), STYLE, { width });
}

test('a long line is shortened around its change', () => {
  const json = (pool: number): string =>
    JSON.stringify({ hosts: 'h'.repeat(200), pool, users: 'u'.repeat(200) });
  assert.deepEqual(difference(json(10), json(50), 30), [
    '-…h","pool":10,"users":"uuuuu…',
    '+…h","pool":50,"users":"uuuuu…',
  ]);
  assert.deepEqual(difference('the pool has 10', 'the pool has 50', 18), [
    '-the pool has 10',
    '+the pool has 50',
  ]);
});

test('each of several changed lines shows its change, also after wide characters', () => {
  const text = (end: string): string =>
    ['の', '😀', '\t'].map((it) => it.repeat(99) + end).join('\n');
  for (const width of [30, 33, 72]) {
    const lines = difference(text('old'), text('new'), width).slice(1);
    assert.equal(lines.length, 6);
    for (const line of lines) {
      assert.match(line, /^-…[の😀 ]+old$|^\+…[の😀 ]+new$/u);
      assert.ok(textWidth(line) <= width, line);
    }
  }
});
