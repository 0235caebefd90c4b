import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InvocationError } from '../../../../cli/command/exit.ts';
import { parseMoment } from '../../../../cli/command/moment.ts';
import { resolveAddress } from '../../../../cli/command/znode-path.ts';
import { SYSTEM_TIME } from '../../../../cli/output/io/system-time.ts';
import { Random } from '../../../support/random.ts';

const local = (text: string): number => new Date(text).getTime();
const NOW = local('2026-03-01T15:00');
const TIME = { ...SYSTEM_TIME, nowMs: () => NOW };

test('parseMoment reads ages, local times, ISO 8601 and zxids', () => {
  const cases: readonly [text: string, ms: number][] = [
    ['now', NOW],
    ['90s', NOW - 90_000],
    ['1h30m', NOW - 5_400_000],
    ['2d ago', NOW - 172_800_000],
    ['2 hours', NOW - 7_200_000],
    ['1 day 5 minutes ago', NOW - 86_700_000],
    ['5min500ms', NOW - 300_500],
    ['14:05', local('2026-03-01T14:05')],
    ['9:05:30', local('2026-03-01T09:05:30')],
    ['yesterday 23:00', local('2026-02-28T23:00')],
    ['2026-02-01 10:00:00', local('2026-02-01T10:00')],
    ['2026-02-01T12:00:00Z', Date.UTC(2026, 1, 1, 12)],
    ['1700000000000', 1_700_000_000_000],
  ];
  for (const [text, ms] of cases) {
    assert.deepEqual(parseMoment(text, '--at', TIME), { kind: 'time', ms }, text);
  }
  assert.deepEqual(parseMoment('0x10000000a', '--at', TIME), {
    kind: 'zxid',
    zxid: { hi: 1, lo: 10 },
  });
});

test('parseMoment refuses what it would have to guess', () => {
  for (const text of [
    '',
    '14',
    '170000000',
    '25:00',
    '2026-02-30',
    '1x',
    '1 month',
    'ago',
    '0xg',
  ]) {
    assert.throws(() => parseMoment(text, '--at', TIME), /expected a zxid/, text);
  }
  assert.throws(() => parseMoment('15:01', '--at', TIME), /in the future.*"yesterday 15:01"/);
});

test('parseMoment returns a time that is not in the future, or an InvocationError', () => {
  const random = new Random(1);
  const parts = [
    '1',
    '09',
    '59',
    '9'.repeat(14),
    ':',
    '-',
    '.',
    ' ',
    'h',
    'ms',
    'T',
    'ago',
    'today',
    '2026-01-31',
  ];
  for (let i = 0; i < 1000; i++) {
    const text = Array.from({ length: 1 + (i % 4) }, () => random.pick(parts)).join('');
    try {
      const moment = parseMoment(text, '--at', TIME);
      assert.ok(moment.kind === 'time' && Number.isInteger(moment.ms) && moment.ms <= NOW, text);
    } catch (error) {
      if (!(error instanceof InvocationError)) throw error;
    }
  }
});

test('resolveAddress reads servers, and relative paths only with a working directory', () => {
  const cases: readonly [word: string, servers: string | null, path: string][] = [
    ['/a/b//', null, '/a/b'],
    ['../c/.', null, '/app/c'],
    ['./db:80/x', null, '/app/cwd/db:80/x'],
    ['zk1:2181,[::1]:2181/a/', 'zk1:2181,[::1]:2181', '/a'],
    ['zk1:2181:/', 'zk1:2181', '/'],
    ['zk://zk1/a', 'zk1', '/a'],
  ];
  for (const [word, servers, path] of cases) {
    assert.deepEqual(resolveAddress(word, { workingDirectory: '/app/cwd' }), { servers, path });
  }
  assert.throws(() => resolveAddress('app', {}), /begins with a slash/);
  assert.throws(() => resolveAddress('', { workingDirectory: '/' }), /is empty/);
});
