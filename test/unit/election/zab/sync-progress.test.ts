import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SyncProgress } from '../../../../election/zab/sync-progress.ts';

test('a write that is repeated on a full disk is progress only where it gets further', () => {
  const progress = new SyncProgress();
  const attempt = (what: string, doneBytes: number): boolean => {
    progress.begin(what, 1000);
    progress.advance(doneBytes);
    progress.end();
    return progress.takeNews();
  };
  assert.deepEqual(
    [400, 300, 400, 500].map((doneBytes) => attempt('writing a', doneBytes)),
    [true, false, false, true],
  );
  assert.equal(progress.text, 'received 0 MB; writing a, 50 %');
  assert.equal(attempt('writing b', 100), true);
  assert.equal(attempt('writing a', 500), false);
});
