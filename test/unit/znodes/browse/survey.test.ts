import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiSizesLine } from '../../../../znodes/api/tree-types.ts';
import { sizes, WALK_LIMIT_MS } from '../../../../znodes/browse/survey.ts';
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
