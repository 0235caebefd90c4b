import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RequestIds } from '../../../../../server/clients/request/request-ids.ts';

const WALL_MS = 1_700_000_000_000;

function take(ids: RequestIds, count: number): number[] {
  return Array.from({ length: count }, () => ids.next());
}

test('request ids are negative and differ between requests, servers and starts of one server', () => {
  const ids = [
    ...take(new RequestIds(1, WALL_MS), 50),
    ...take(new RequestIds(1, WALL_MS + 1000), 50),
    ...take(new RequestIds(2, WALL_MS), 50),
    ...take(new RequestIds(255, WALL_MS), 50),
  ];
  assert.equal(new Set(ids).size, 200);
  assert.ok(ids.every((id) => id < 0 && id === (id | 0)));
});

test('request ids wrap around within those of their server', () => {
  const msOfAll = 10 * 2 ** 23;
  const ids = new RequestIds(1, msOfAll - 10);
  const [last = 0, first = 0] = [new RequestIds(1, msOfAll - 20).next(), ids.next()];
  assert.equal(last - first, 2 ** 23 - 1);
});
