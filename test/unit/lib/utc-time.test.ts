import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compactUtcTime, isoUtcTime, parseCompactUtcTime } from '../../../lib/utc-time.ts';

test('compact times are written and read in all years of certificates', () => {
  for (const [compact, iso] of [
    ['00010101T000000Z', '0001-01-01T00:00:00Z'],
    ['19691231T235959Z', '1969-12-31T23:59:59Z'],
    ['20240229T041530Z', '2024-02-29T04:15:30Z'],
    ['99991231T235959Z', '9999-12-31T23:59:59Z'],
  ] as const) {
    assert.equal(parseCompactUtcTime(compact), Date.parse(iso));
    assert.equal(compactUtcTime(Date.parse(iso) + 999), compact);
  }
  for (const text of ['', '20241301T000000Z', '20240001T000000Z', '2024-01-01T00:00:00Z']) {
    assert.equal(parseCompactUtcTime(text), null);
  }
});

test('a time beyond the calendar, as in damaged data, remains a number', () => {
  assert.equal(isoUtcTime(9e15), '9000000000000000');
});
