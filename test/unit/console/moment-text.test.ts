import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toMoment, toTyped } from '../../../console/history/moment-text.ts';
import { Random } from '../../support/random.ts';

const NOW_MS = new Date(2026, 0, 15, 12, 30).getTime();

test('typed moments are local, and a time of day is never in the future', () => {
  for (const [text, date] of [
    [' 90 min ', new Date(2026, 0, 15, 11)],
    ['1h30m', new Date(2026, 0, 15, 11)],
    ['[14:05:07,123]', new Date(2026, 0, 14, 14, 5, 7, 123)],
    ['1d', new Date(2026, 0, 14, 12, 30)],
    ['9:05', new Date(2026, 0, 15, 9, 5)],
    ['14:05:07', new Date(2026, 0, 14, 14, 5, 7)],
    ['2026-01-02', new Date(2026, 0, 2)],
    ['2026-01-02T03:04+01:00', new Date(Date.UTC(2026, 0, 2, 2, 4))],
  ] as const) {
    assert.equal(Date.parse(toMoment(text, NOW_MS)!), date.getTime(), text);
  }
  assert.equal(toMoment('0x1F', NOW_MS), '0x1f');
  for (const text of ['', 'soon', '24:01', '2026-02-30', '0x', '1']) {
    assert.equal(toMoment(text, NOW_MS), null, text);
  }
});

test('a moment that is shown in a field is read back as the same', () => {
  const random = new Random(30);
  for (let i = 0; i < 200; i++) {
    const ms = NOW_MS + 1000 * (random.below(400_000) - 200_000);
    const typed = toTyped(new Date(ms).toISOString(), NOW_MS);
    assert.equal(Date.parse(toMoment(typed, NOW_MS)!), ms, typed);
  }
});
