import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { parseMemberReport } from '../../../health/member-report.ts';

const EARLIER = {
  id: 1,
  instance: 'a',
  mode: null,
  leaderId: null,
  epochIds: '',
  members: '',
  witnesses: [],
  addresses: [],
  learners: [],
  settings: null,
};

test('a report is accepted without repairs, with any text, and with unknown fields', () => {
  const problem = `\0\x1b\n\ud800${'x'.repeat(100_000)}`;
  const repairs = [{ atMs: 1, problem, later: true }];
  for (const report of [EARLIER, { ...EARLIER, waitsFor: problem, reason: 'later', repairs }]) {
    deepEqual(parseMemberReport(JSON.stringify(report)), report);
  }
  equal(parseMemberReport(JSON.stringify({ ...EARLIER, repairs: [{ atMs: 'now' }] })), null);
});
