import assert from 'node:assert/strict';
import { test } from 'node:test';
import { topLines } from '../../../../../cli/ensemble/activity/top-text.ts';
import type { TextStyle } from '../../../../../cli/output/output.ts';
import type { TopView } from '../../../../../health/activity/top-report.ts';

const RATES = {
  requestsPerSecond: 1,
  writesPerSecond: 0,
  bytesPerSecond: 1,
  requestsInLastMinute: 1,
};
const many = <T>(row: (at: number) => T) =>
  Array.from({ length: 30 }, (_, at) => ({ ...RATES, ...row(at) }));
const VIEW: TopView = {
  members: [{ ...RATES, server: 'zk1', id: 1, role: 'leader', clients: 1 }],
  absent: [],
  transactionsPerSecond: 0,
  paths: [],
  subtrees: many((at) => ({ path: `/${'table'.repeat(30)}/${at}`, share: 0 })),
  users: many((at) => ({ user: `sasl:\u001b${at}` })),
  addresses: many((at) => ({ address: `10.0.0.${at}` })),
  clients: many((at) => ({
    session: `0x${at}`,
    address: null,
    users: [],
    server: 'zk1',
    serverId: 1,
  })),
};

test('the rankings share a screen, and long paths keep their ends', () => {
  const style = { isTerminal: true, width: 80 } as TextStyle;
  const counts = (height: number): number[] => {
    const lines = topLines(VIEW, { style, time: '', limit: Infinity, height, missingLine: null });
    assert.equal(lines.length, height);
    const rows = [/ \/table.*….*table\/\d+$/, /sasl:\\u001b/, /10\.0\.0\./, / 0x/];
    return rows.map((row) => lines.filter((it) => row.test(it)).length);
  };
  assert.deepEqual(counts(11), [2, 0, 0, 1]);
  assert.deepEqual(counts(22), [4, 2, 2, 2]);
});
