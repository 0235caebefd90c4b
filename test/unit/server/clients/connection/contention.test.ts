import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Contention } from '../../../../../server/clients/connection/contention.ts';

for (const intervalMs of [1, 30, 200, 1000, 5000]) {
  test(`a writer with intervals of ${intervalMs} ms is expected on all members`, () => {
    const [own, other] = [new Contention(), new Contention()];
    let [nowMs, announcedCount] = [0, 0];
    own.announce = (holdMs) => {
      announcedCount += 1;
      other.hold(holdMs, nowMs);
    };
    for (let i = 0; nowMs < 60_000; i++, nowMs += intervalMs) {
      if (i > 1) assert.deepEqual([own.lastsAt(nowMs), other.lastsAt(nowMs)], [true, true]);
      own.onWrite(nowMs);
    }
    assert.ok(announcedCount <= 60 * 16, `${announcedCount} announcements`);
    const endMs = nowMs + Math.min(10_000, Math.max(250, 8 * intervalMs));
    assert.deepEqual([own.lastsAt(endMs), other.lastsAt(endMs)], [false, false]);
  });
}

test('a rare write holds floods back only briefly, and an announcement for 10 s at most', () => {
  const contention = new Contention();
  for (const nowMs of [0, 6000]) {
    contention.onWrite(nowMs);
    assert.equal(contention.lastsAt(nowMs + 249), true);
    assert.equal(contention.lastsAt(nowMs + 250), false);
  }
  contention.hold(2 ** 31 - 1, 10_000);
  assert.deepEqual([contention.lastsAt(19_999), contention.lastsAt(20_000)], [true, false]);
});
