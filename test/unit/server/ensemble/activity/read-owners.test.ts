import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readOwners } from '../../../../../server/ensemble/activity/read-owners.ts';
import { MemoryTree } from '../../../znodes/memory-tree.ts';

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
