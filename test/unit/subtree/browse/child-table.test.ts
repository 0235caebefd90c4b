import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { TableQuery } from '../../../../subtree/api/tree-types.ts';
import { presentTable, TABLE_LIMIT_MS } from '../../../../subtree/browse/child-table.ts';
import { SortedChildren } from '../../../../subtree/browse/sorted-children.ts';
import { Random } from '../../../support/random.ts';
import { MemoryTree } from '../memory-tree.ts';

function tableOf({ request }: Pick<MemoryTree, 'request'>, query: Partial<TableQuery> = {}) {
  return presentTable(request, new SortedChildren(request.clock), { path: '/', ...query });
}

async function namesOf(tree: MemoryTree, query?: Partial<TableQuery>): Promise<string[]> {
  return (await tableOf(tree, query)).rows.map(({ name }) => name);
}

test('the rows are the first of all children, with numbers in their order', async () => {
  const random = new Random(1);
  const part = () => random.pick([...'ab01239']);
  const names = [
    ...new Set(
      Array.from({ length: 400 }, (_, at) => Array.from({ length: 1 + (at % 30) }, part).join('')),
    ),
  ];
  const tree = new MemoryTree(...names.map((it) => `/${it}`));
  const expected = names.sort().sort(new Intl.Collator('en', { numeric: true }).compare);
  assert.deepEqual(await namesOf(tree, { limit: 300 }), expected.slice(0, 300));
  assert.deepEqual(await namesOf(tree, { descending: true }), expected.toReversed().slice(0, 50));
  tree.put(`/${expected[200]}`, { data: Buffer.from('x') });
  assert.deepEqual(await namesOf(tree, { sort: 'size', descending: true, limit: 1 }), [
    expected[200],
  ]);
});

test('neither its row nor its place tells the size of an unreadable child', async () => {
  const tree = new MemoryTree('/a', '/c');
  tree.put('/b', { data: Buffer.from('hush') });
  tree.denied.add('/b');
  for (const descending of [false, true]) {
    const { rows } = await tableOf(tree, { sort: 'size', descending });
    assert.deepEqual(rows[2], { name: 'b', stat: null, preview: null });
  }
});

test('a filter matches a name as stored and decoded', async () => {
  const tree = new MemoryTree('/a%3A%2F%2Fb', '/100%', '/%ff');
  for (const filter of ['A://', '%3a'])
    assert.deepEqual(await namesOf(tree, { filter }), ['a%3A%2F%2Fb']);
});

test('a preview is one short line, also of gzip', async () => {
  const tree = new MemoryTree();
  const values = ['a\n  b\n', gzipSync('€'.repeat(1e6)), '\0\0\0a', '', 'x'.repeat(70_000)];
  for (const [at, value] of values.entries()) tree.put(`/${at}`, { data: Buffer.from(value) });
  const texts = (await tableOf(tree)).rows.map(({ preview }) => preview?.text);
  assert.deepEqual(texts, ['a b', `${'€'.repeat(133)}…`, null, undefined, undefined]);
});

test('a table that runs out of time says so', async () => {
  const { request } = new MemoryTree('/a');
  let nowMs = 0;
  const clock = { ...request.clock, monotonicMs: () => (nowMs += TABLE_LIMIT_MS + 1) };
  assert.equal((await tableOf({ request: { ...request, clock } })).endedBy, 'time');
});
