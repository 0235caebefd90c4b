import assert from 'node:assert/strict';
import { test } from 'node:test';
import { javaDateFormat } from '../../../../cli/data/shell/io/run-shell.ts';
import { parseTime, readMoment } from '../../../../lib/text/moment.ts';
import { Random } from '../../../support/random.ts';

const FORMAT = new Intl.DateTimeFormat('sv', {
  timeZone: 'Europe/Berlin',
  dateStyle: 'short',
  timeStyle: 'medium',
});
const BERLIN = { nowMs: Date.parse('2026-03-29T12:00Z'), formatLocal: FORMAT.format };

test('moments are read as logs, shells and people write them', () => {
  for (const [text, utc] of [
    ['05:33:39,123', '2026-03-29T03:33:39.123'],
    ['[2026-03-01 05:33:39,123]', '2026-03-01T04:33:39.123'],
    ['2026.03.01 05:33:39.123456', '2026-03-01T04:33:39.123'],
    ['2026/03/01 5:33 pm +0530', '2026-03-01T12:03'],
    ['Sun Mar  1 03:13:48 GMT-03:00 2026', '2026-03-01T06:13:48'],
    ['1772343219.5', '2026-03-01T05:33:39.500'],
    ['1h30m', '2026-03-29T10:30'],
    ['yesterday 23:00', '2026-03-28T22:00'],
    ['2026-10-25 02:30', '2026-10-25T00:30'],
    ['01:00 UTC', '2026-03-29T01:00'],
  ] as const) {
    assert.equal(parseTime(text, BERLIN), Date.parse(`${utc}Z`), text);
  }
});

test('what would be a guess is refused with a remedy', () => {
  for (const [text, context, says] of [
    ['Tue Dec 29 03:13:48 CST 2026', BERLIN, /CST is ambiguous.*offset.*omit it/],
    ['2026-03-01 05:33', {}, /no zone.*add Z/],
    ['4294967297', BERLIN, /expected a zxid/],
    ['2026-03-01 05', BERLIN, /expected a zxid/],
    ['Tue Foo 29 03:13:48 UTC 2026', BERLIN, /expected a zxid/],
  ] as const) {
    assert.match(JSON.stringify(readMoment(text, context)), says, text);
  }
});

test('each form of a time is read back, and a damaged one is read or refused', () => {
  const random = new Random(38);
  const shells = ['UTC', 'Europe/Berlin', 'America/New_York', 'Asia/Tokyo'].map(javaDateFormat);
  for (let i = 0; i < 200; i++) {
    const ms = 1000 * (1_600_000_000 + random.below(400_000_000));
    const local = FORMAT.format(ms);
    assert.equal(FORMAT.format(parseTime(local, BERLIN)!), local);
    for (const text of [`${ms}`, `${ms / 1000}`, new Date(ms).toJSON(), random.pick(shells)(ms)]) {
      assert.equal(parseTime(text), ms, text);
      const at = random.below(text.length);
      const damaged = text.slice(0, at) + random.pick([...'09 :-[', '']) + text.slice(at + 1);
      assert(Number.isSafeInteger(parseTime(damaged, BERLIN) ?? 0), damaged);
    }
  }
});
