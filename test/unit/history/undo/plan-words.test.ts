import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_PAUSE_MS } from '../../../../history/files/rows.ts';
import { mayBeCut } from '../../../../history/undo/plan-words.ts';

test('a run of deletes may be cut if it directly follows a gap, or begins purged logs', () => {
  const point = { zxid: '0x5', wallMs: 0 };
  const whole = { from: { zxid: '0x0', wallMs: 0 }, changesFrom: point, gaps: [] };
  const isCut = (reach: object, firstWallMs: number, set = 0): boolean => {
    const planned = { row: { firstWallMs, counts: { set, acl: 0 } }, reach };
    return mayBeCut(planned as Parameters<typeof mayBeCut>[0]);
  };
  assert.equal(isCut(whole, 0), false);
  for (const reach of [
    { ...whole, from: point },
    { ...whole, gaps: [{ before: point }] },
  ]) {
    assert.deepEqual(
      [isCut(reach, MAX_PAUSE_MS), isCut(reach, MAX_PAUSE_MS + 1), isCut(reach, 0, 1)],
      [true, false, false],
    );
  }
});
