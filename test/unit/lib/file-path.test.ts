import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderOf, withoutSlash, withSlashes } from '../../../lib/file-path.ts';
import { temporaryPath } from '../../../storage/disk/replace-file.ts';
import { IS_WINDOWS } from '../../support/platform.ts';

test('a slash separates names on every system', () => {
  assert.deepEqual(['a', '/a', 'a/b/c'].map(folderOf), ['', '/', 'a/b/']);
  assert.deepEqual(['a', '/', 'a/b/'].map(withoutSlash), ['a', '/', 'a/b']);
});

test('a backslash separates names on Windows, and is a part of a name elsewhere', () => {
  for (const [actual, windows, posix] of [
    [withSlashes('C:\\a/b'), 'C:/a/b', 'C:\\a/b'],
    [withoutSlash('a\\'), 'a', 'a\\'],
    [withoutSlash('C:/'), 'C:/', 'C:'],
    [folderOf('C:a'), 'C:', ''],
    [temporaryPath('a/b\\c'), 'a/b\\new.c', 'a/new.b\\c'],
  ]) {
    assert.equal(actual, IS_WINDOWS ? windows : posix);
  }
});
