import assert from 'node:assert/strict';
import { test } from 'node:test';
import { editedData } from '../../../../../cli/data/write/edited-data.ts';

test('only a line end that the editor has added at the end is removed', () => {
  const cases: readonly [original: string | null, saved: string, stored: string | null][] = [
    ['a', 'a\n', null],
    ['a', 'b\n', 'b'],
    ['a', 'a\n\n', 'a\n'],
    ['a\n', 'b\n', 'b\n'],
    ['a\n', 'a', 'a'],
    ['a\r\nb', 'a\r\nc\r\n', 'a\r\nc'],
    ['a\r', 'a\r\n', null],
    ['\xff\x00', '\xff\x01\n', '\xff\x01'],
    [null, '', null],
    [null, '\n', null],
    ['a', '', ''],
  ];
  for (const [original, saved, stored] of cases) {
    const before = original === null ? null : Buffer.from(original, 'latin1');
    const data = editedData(before, Buffer.from(saved, 'latin1'));
    assert.equal(data && Buffer.from(data).toString('latin1'), stored, JSON.stringify(saved));
  }
});
