import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { FollowedFile } from '../../../../lib/io/followed-file.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

test('a file above the limit is reported once, and the previous content stays', async (t) => {
  const temp = await makeTempDir('followed-file');
  t.after(() => temp.remove());
  const path = `${temp.path}/file`;
  const problems: string[] = [];
  const file = new FollowedFile<string>({
    path,
    initial: '',
    maxBytes: 4,
    parse: String,
    onRead: () => {},
    onProblem: (message) => problems.push(message),
  });
  writeFileSync(path, 'four');
  assert.equal(file.current(), 'four');
  writeFileSync(path, 'longer');
  assert.deepEqual([file.current(), file.current()], ['four', 'four']);
  assert.deepEqual(problems, ['it is no regular file of at most 4 bytes']);
});
