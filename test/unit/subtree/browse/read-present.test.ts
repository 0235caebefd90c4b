import assert from 'node:assert/strict';
import { test } from 'node:test';
import { presentChildren } from '../../../../subtree/browse/read-present.ts';
import { SortedChildren } from '../../../../subtree/browse/sorted-children.ts';
import { MemoryTree } from '../memory-tree.ts';

const list = ({ request }: MemoryTree) =>
  presentChildren(request, new SortedChildren(request.clock), { path: '/a' });

test('a child that is deleted during a listing is marked as gone', async () => {
  const tree = new MemoryTree('/a');
  tree.children = async (path) => ({ names: ['b'], stat: tree.statOf(path) });
  assert.deepEqual((await list(tree)).children, [{ name: 'b', stat: null, isGone: true }]);
});

test('a parent that is deleted or closed during a listing has no list', async () => {
  const tree = new MemoryTree('/a');
  tree.children = async () => 'missing';
  await assert.rejects(list(tree), /cannot read \/a: the znode does not exist/);
  tree.children = async () => 'denied';
  await assert.rejects(list(tree), /cannot read \/a: its ACL denies READ/);
});
