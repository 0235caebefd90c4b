import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mergeSeries, WINDOW_MS } from '../../../console/ensemble/series.ts';
import type { ApiSeries } from '../../../server/ops/http/api/ensemble-types.ts';

/** Returns a reply of one member whose samples begin at `second`. */
function reply(second: number, values: readonly (number | null)[], id = 1): ApiSeries {
  const columns = { requestsPerSecond: values, latencyMs: values, connections: values };
  return {
    wallMs: values.map((_, index) => 1000 * (second + index)),
    members: [{ name: `zk${id}`, id, ...columns }],
  };
}

test('seconds without a reply are gaps, and a late sample fills its gap', () => {
  const first = mergeSeries(undefined, reply(1000, [1, 2, null]));
  const merged = mergeSeries(mergeSeries(first, reply(1001, [null, 3])), reply(1005, [6]));
  assert.deepEqual(merged.members[0]!.connections.slice(-7), [null, 1, 2, 3, null, null, 6]);
  assert.equal(merged.wallMs.at(-1), 1_005_000);
});

test('samples leave after 15 minutes, and so does a member that was removed', () => {
  let merged = mergeSeries(mergeSeries(undefined, reply(1000, [1], 1)), reply(1001, [2], 2));
  assert.equal(merged.members.length, 2);
  for (const second of [1901, 1902]) merged = mergeSeries(merged, reply(second, [3], 2));
  assert.deepEqual(
    merged.members.map((it) => it.id),
    [2],
  );
  assert.equal(merged.wallMs.at(-1)! - merged.wallMs[0]!, WINDOW_MS);
});
