import assert from 'node:assert/strict';
import { test } from 'node:test';
import { effectivePriority, type Reading } from '../../../../vip/config/effective-priority.ts';
import type { Tracker } from '../../../../vip/config/model.ts';

function tracker(weight: number, isReversed = false): Tracker {
  const place = { file: 'keepalived.conf', line: 1 };
  return { kind: 'script', name: 'check', weight, isReversed, place };
}

const CASES: readonly (readonly [
  what: string,
  priority: number,
  tracker: Tracker,
  reading: Reading,
  result: number | null,
])[] = [
  ['a good check without weight changes nothing', 100, tracker(0), true, 100],
  ['a bad check without weight ends the service', 100, tracker(0), false, null],
  ['a reversed check without weight ends it if it is good', 100, tracker(0, true), true, null],
  ['a positive weight counts while the check is good', 100, tracker(2), true, 102],
  ['a positive weight does not count otherwise', 100, tracker(2), false, 100],
  ['a negative weight counts while the check is bad', 100, tracker(-30), false, 70],
  ['a negative weight does not count otherwise', 100, tracker(-30), true, 100],
  ['a reversed positive weight is subtracted', 100, tracker(20, true), true, 80],
  ['a reversed negative weight is added', 100, tracker(-20, true), false, 120],
  ['the priority stays at 1 or more', 20, tracker(-30), false, 1],
  ['the priority stays at 254 or less', 250, tracker(30), true, 254],
  ['an owner keeps its priority', 255, tracker(-30), false, 255],
  ['a number in a file is multiplied by the weight', 100, tracker(-5), 4, 80],
  ['a large negative result ends the service', 100, tracker(-1), 254, null],
  ['a number in a file without weight ends the service', 100, tracker(0), 1, null],
  ['a zero in a file without weight changes nothing', 100, tracker(0), 0, 100],
];

for (const [what, priority, tracked, reading, result] of CASES) {
  test(`effectivePriority: ${what}`, () => {
    assert.equal(
      effectivePriority({ priority, trackers: [tracked] }, () => reading),
      result,
    );
  });
}
