import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SYSTEM_TIME } from '../../../../cli/output/io/system-time.ts';

test('SYSTEM_TIME.parse reads times and dates without a zone as local, and needs the date', () => {
  const time = SYSTEM_TIME;
  assert.equal(time.parse('2026-03-01T12:00:00Z'), Date.UTC(2026, 2, 1, 12));
  assert.equal(time.parse('2026-03-01T12:00:00+02:00'), Date.UTC(2026, 2, 1, 10));
  assert.equal(time.parse('2026-03-01T12:30'), new Date(2026, 2, 1, 12, 30).getTime());
  assert.equal(time.parse('2026-03-01'), new Date(2026, 2, 1).getTime());
  for (const text of ['yesterday', '12:00', '2026-13-01']) assert.equal(time.parse(text), null);
});
