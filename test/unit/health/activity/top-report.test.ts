import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Reading, type Sample, topView } from '../../../../health/activity/top-report.ts';
import { NO_FACTS } from '../../../../protocol/word-replies.ts';

/** @param slices the reads of /a, by the start of the slice */
function reading(id: number, nowMs: number, slices: Record<number, number>): Reading {
  const counted = Object.entries(slices).map(([startMs, reads]) => {
    const traffic = { reads, writes: 0, bytes: reads * 10 };
    return {
      startMs: Number(startMs),
      ...traffic,
      clients: [],
      paths: [{ path: '/a', ...traffic }],
    };
  });
  return {
    member: { name: `zk${id}`, id, address: { host: `zk${id}`, port: 2181 }, isOkapi: true },
    atMs: nowMs,
    facts: NO_FACTS,
    wordCount: 0,
    counters: { nowMs, sessionCount: 0, slices: counted, clients: [] },
    connections: null,
  };
}

const sample = (...readings: Reading[]): Sample => ({ readings, absent: [] });

test('the rate of a path is its growth on all members, while slices come and go', () => {
  const { paths } = topView(
    sample(reading(1, 59_000, { 0: 500, 50000: 100 }), reading(2, 1000, {})),
    sample(reading(1, 61_000, { 50000: 110, 60000: 10 }), reading(2, 5000, { 2000: 4 })),
  );
  const rates = { requestsPerSecond: 11, writesPerSecond: 0, bytesPerSecond: 110 };
  assert.deepEqual(paths, [{ path: '/a', ...rates, requestsInLastMinute: 124 }]);
});

test('a member that is new or has restarted has no rate yet', () => {
  const after = sample(reading(1, 100, { 0: 5 }), reading(2, 100, { 0: 5 }));
  const { members } = topView(sample(reading(1, 9000, { 0: 50 })), after);
  assert.deepEqual(
    members.map((it) => it.requestsPerSecond),
    [null, null],
  );
});

test('without counters, the rate is that of received packets, less the own words', () => {
  const of = (atMs: number, receivedCount: number, wordCount: number): Sample =>
    sample({
      ...reading(1, atMs, {}),
      counters: null,
      facts: { ...NO_FACTS, receivedCount },
      wordCount,
    });
  const { members, paths } = topView(of(0, 10, 1), of(2000, 32, 3));
  assert.deepEqual([members[0]?.requestsPerSecond, paths], [10, null]);
});
