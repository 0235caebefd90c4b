import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { ApiSizesLine } from '../../../../subtree/api/tree-types.ts';
import {
  MAX_SEARCHED_BYTES,
  search,
  sizes,
  WALK_LIMIT_MS,
} from '../../../../subtree/browse/search.ts';
import { MemoryTree } from '../memory-tree.ts';

/** Returns the kind, the counts and the end of each line, if listing /a takes this time. */
async function sizesOf(listMs: number, answer?: 'denied'): Promise<string[]> {
  const tree = new MemoryTree('/a', '/a/b');
  let nowMs = 0;
  tree.children = async (path) => {
    nowMs += listMs;
    return answer ?? { names: ['b'], stat: tree.statOf(path) };
  };
  const clock = { ...tree.request.clock, monotonicMs: () => nowMs };
  const lines: ApiSizesLine[] = [];
  for await (const line of sizes({ ...tree.request, clock }, { path: '/a' })) lines.push(line);
  return lines.map(
    (it) => `${it.visited} ${it.denied} ${it.kind === 'sizes' ? it.endedBy : it.kind}`,
  );
}

test('a slow walk reports its progress, and one that is too slow says so', async () => {
  assert.deepEqual(await sizesOf(1000), ['2 0 progress', '2 0 end']);
  assert.deepEqual(await sizesOf(WALK_LIMIT_MS + 1), ['0 0 time']);
});

test('a znode that is closed during a walk counts as denied', async () => {
  assert.deepEqual(await sizesOf(0, 'denied'), ['1 1 end']);
});

test('a search decodes names, opens gzip, and counts what it cannot open', async () => {
  const tree = new MemoryTree('/zk%3A21');
  tree.put('/packed', { data: gzipSync('at zk:21') });
  tree.put('/cut', { data: gzipSync('at zk:21').subarray(0, -4) });
  tree.put('/large', { data: gzipSync(Buffer.alloc(MAX_SEARCHED_BYTES + 1, 'zk:21')) });
  const found: unknown[] = [];
  for await (const it of search(tree.request, { path: '/', any: 'zk:21' })) {
    if (it.kind !== 'progress') found.push(it.kind === 'match' ? it.path : it.unopened);
  }
  assert.deepEqual(found, ['/packed', '/zk%3A21', 2]);
});
