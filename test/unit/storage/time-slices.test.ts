import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { TimeSlices } from '../../../storage/time-slices.ts';
import { ManualClock } from './txn-log-fixtures.ts';

/**
 * Runs slices of work that takes `msPerNode`, until `total` nodes are done. Returns the number of
 * nodes of each slice.
 */
function slicesOf(work: {
  readonly total: number;
  readonly msPerNode: number;
  readonly sliceNodes?: number;
}): { readonly nodes: number[]; readonly maxMs: number } {
  const clock = new ManualClock();
  const slices = new TimeSlices(clock, work.sliceNodes);
  const nodes: number[] = [];
  let done = 0;
  for (let isDone = false; !isDone;) {
    const before = done;
    isDone = slices.run((count) => {
      done += Math.min(count, work.total - done);
      clock.advance(count * work.msPerNode);
      return done === work.total;
    });
    nodes.push(done - before);
  }
  return { nodes, maxMs: slices.maxMs };
}

test('a slice ends after half a millisecond or after its number of nodes', () => {
  for (const [work, nodes] of [
    [{ total: 5000, msPerNode: 0 }, [2048, 2048, 904]],
    [{ total: 5, msPerNode: 0, sliceNodes: 2 }, [2, 2, 1]],
    [{ total: 200, msPerNode: 1 / 128 }, [64, 64, 64, 8]],
    [{ total: 70, msPerNode: 10 }, [32, 32, 6]],
  ] as const) {
    deepEqual(slicesOf(work).nodes, nodes);
  }
});

test('maxMs is the duration of the longest slice, including work that is counted separately', () => {
  equal(slicesOf({ total: 70, msPerNode: 10 }).maxMs, 320);
  const slices = new TimeSlices(new ManualClock());
  slices.count(3);
  slices.count(2);
  equal(slices.maxMs, 3);
});
