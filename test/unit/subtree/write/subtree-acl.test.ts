import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { setSubtreeAcl } from '../../../../subtree/write/subtree-acl.ts';
import { MemoryTree } from '../memory-tree.ts';

const acl = [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }];
const newTree = () => new MemoryTree('/a', '/a/b', '/a/b/c', '/a/d', '/zookeeper');
const changed = (tree: MemoryTree) => tree.paths.filter((it) => tree.nodes.get(it)!.acl === acl);

test('a subtree gets the ACL, but for deleted znodes and those of the server', async () => {
  const tree = newTree();
  tree.beforeWrite = () => {
    tree.nodes.delete('/a/b/c');
    return ErrorCode.OK;
  };
  const { results } = await setSubtreeAcl(tree.request, { path: '/', acl });
  assert.deepEqual([results[0]!.count, changed(tree)], [4, ['/a', '/a/b', '/a/d']]);
  await setSubtreeAcl(tree.request, { path: '/', acl, hasChroot: true });
  assert.deepEqual(changed(tree), tree.paths);
});

test('a conflict, a limit and an unreadable descendant change nothing', async () => {
  const tree = newTree();
  const set = (more = {}) => setSubtreeAcl(tree.request, { path: '/a', acl, ...more });
  await assert.rejects(set({ version: 1 }), /has changed/);
  await assert.rejects(set({ czxid: { hi: 0, lo: 7 } }), /has changed/);
  await assert.rejects(set({ limits: { count: 2, characters: 100 } }), /too large/);
  tree.denied.add('/a/d');
  await assert.rejects(set(), /d may not be read/);
  assert.deepEqual(changed(tree), []);
});

test('a refusal counts all znodes that were changed', async () => {
  const tree = newTree();
  tree.beforeWrite = (count) => (count === 2 ? ErrorCode.NOAUTH : ErrorCode.OK);
  await assert.rejects(setSubtreeAcl(tree.request, { path: '/a', acl }), /c denies ADMIN.*: 2\)/);
  assert.equal(changed(tree).length, 2);
});
