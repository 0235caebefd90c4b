import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodePath, isSamePath, parentOf, pathText } from '../../../protocol/path-bytes.ts';

test('isSamePath notices a difference at every position of every length', () => {
  for (let length = 0; length < 20; length++) {
    const text = 'a'.repeat(length);
    const inside = { ...encodePath(`xyz${text}z`), pathAt: 3, pathBytes: length };
    assert(isSamePath(inside, encodePath(text)));
    assert(!isSamePath(inside, encodePath(`${text}z`)));
    for (let at = 0; at < length; at++) {
      const other = `${text.slice(0, at)}b${text.slice(at + 1)}`;
      assert(!isSamePath(inside, encodePath(other)), other);
    }
  }
});

test('parentOf returns the path before the last slash', () => {
  const parents = ['/a/é/b', '/a', '/a/', 'a', ''].map((path) => parentOf(encodePath(path)));
  assert.deepEqual(
    parents.map((parent) => parent && pathText(parent)),
    ['/a/é', '', '/a', null, null],
  );
});
