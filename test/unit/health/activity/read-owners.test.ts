import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isHolderUnknown, readOwners } from '../../../../health/activity/read-owners.ts';
import { MemoryTree } from '../../subtree/memory-tree.ts';

/** Returns a tree with /lock, whose children have these sessions; 0 is none. */
function treeOf(children: Readonly<Record<string, number>>): MemoryTree {
  const tree = new MemoryTree('/lock', ...Object.keys(children).map((it) => `/lock/${it}`));
  const statOf = tree.statOf.bind(tree);
  tree.statOf = (path) => ({
    ...statOf(path),
    cversion: 10,
    ephemeralOwner: { hi: 0, lo: children[path.slice('/lock/'.length)] ?? 0 },
  });
  return tree;
}

async function ownersOf(tree: MemoryTree, path: string): Promise<string[]> {
  const { owners } = (await readOwners(tree, path))!;
  return owners.map((it) => `${it.session} ${it.state} ${it.path}`);
}

test('the znode of a contender is shown in its queue, and other ephemerals after it', async () => {
  const tree = treeOf({ worker: 3, note: 0, 'lock-0000000002': 2, 'lock-0000000001': 1 });
  assert.deepEqual(await ownersOf(tree, '/lock/lock-0000000002'), [
    '0x1 holds /lock/lock-0000000001',
    '0x2 waits /lock/lock-0000000002',
    '0x3 owns /lock/worker',
  ]);
});

test('an unreadable contender keeps its place', async () => {
  const tree = treeOf({ 'lock-0000000001': 1, 'lock-0000000002': 2 });
  tree.denied.add('/lock/lock-0000000001');
  assert.deepEqual(await ownersOf(tree, '/lock'), [
    'null holds /lock/lock-0000000001',
    '0x2 waits /lock/lock-0000000002',
  ]);
  assert.equal(await readOwners(tree, '/lock/lock-0000000001'), null);
});

test('only the znodes of a known recipe are a lock', async () => {
  for (const stem of [
    'rs.example.org,16020,179834880141',
    'dubbo%3A%2F%2Fa%3Ftimestamp%3D179834880141',
    'member_000000000',
    'block-000000000',
    'write-179834880',
  ]) {
    const tree = treeOf({ [`${stem}1`]: 1, [`${stem}2`]: 2 });
    assert.deepEqual(await ownersOf(tree, '/lock'), [
      `0x1 owns /lock/${stem}1`,
      `0x2 owns /lock/${stem}2`,
    ]);
    const one = (await readOwners(tree, `/lock/${stem}2`))!;
    assert.deepEqual([one.isLock, one.owners.length], [false, 1]);
  }
  assert.deepEqual(await ownersOf(treeOf({ n_0000000001: 0, n_0000000002: 0 }), '/lock'), []);
});

test('a lock-delay keeps only those from the lock that observe it', async () => {
  const [gone, next, reader] = ['a-1', 'b-2-lock-0000000002', 'b-2-__READ__0000000002'];
  for (const [delay, contender, state] of [
    [`exclusive-${gone}`, next, 'waits'],
    [`shared-${gone}`, next, 'waits'],
    [`exclusive-${gone}`, reader, 'waits'],
    [`exclusive-${gone}`, 'b-2__lock__0000000002', 'waits'],
    [`shared-${gone}`, reader, 'holds'],
    ['exclusive-b-2', next, 'holds'],
    [`exclusive-${gone}`, '_c_0f-1e-lock-0000000002', 'holds'],
    [`exclusive-${gone}`, `${'f'.repeat(32)}__lock__0000000002`, 'holds'],
  ] as const) {
    const tree = treeOf({ [`delay-${delay}-20000ms`]: 0, [contender]: 2 });
    assert.deepEqual(await ownersOf(tree, '/lock'), [`0x2 ${state} /lock/${contender}`], delay);
  }
});

test('locks below a path are found within a limit, or the holder is unknown', async () => {
  const tree = treeOf({ a: 0, 'a/b': 0, 'a/b/lock-0000000001': 1, c: 0, 'c/worker': 2 });
  const read = async (maxBelow: number): Promise<unknown[]> => {
    const found = (await readOwners(tree, '/lock', { maxBelow }))!;
    return [found.owners.map(({ lock }) => lock), isHolderUnknown('/lock', found)];
  };
  assert.deepEqual(await read(3), [['/lock/a/b'], false]);
  assert.deepEqual(await read(2), [[], true]);
  tree.denied.add('/lock/c');
  assert.deepEqual(await read(3), [['/lock/a/b'], true]);
});

test('data is cut between characters, and that of the holder is read first', async () => {
  const tree = treeOf({ 'lock-0000000001': 1, 'lock-0000000002': 2, 'lock-0000000003': 3 });
  for (const at of [1, 2, 3])
    tree.put(`/lock/lock-000000000${at}`, { data: Buffer.from('€'.repeat(300_000)) });
  const { owners } = (await readOwners(tree, '/lock'))!;
  const start = { text: '€'.repeat(341) };
  assert.deepEqual(
    owners.map(({ data }) => data),
    [start, start, null],
  );
});
