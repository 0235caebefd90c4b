import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ACL_REMEDY } from '../../../../lib/text/acl-remedy.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { applyEdits } from '../../../../subtree/write/apply-edits.ts';
import { parseEdits } from '../../../../subtree/write/edits.ts';
import { MemoryTree } from '../memory-tree.ts';
import { modelRequest } from '../model-tree.ts';

const DELETE = { op: 'delete', path: '/a', version: 0, recursive: true };

const apply = (tree: MemoryTree, change: object) =>
  applyEdits(tree.request, parseEdits({ changes: [change] }));

/** Lets another client act before the first write. */
function meanwhile(tree: MemoryTree, act: () => unknown): void {
  tree.beforeWrite = (count) => {
    if (count === 1) act();
    return ErrorCode.OK;
  };
}

test('a recursive delete includes a child that another client has created meanwhile', async () => {
  const tree = new MemoryTree('/a', '/a/b', '/other');
  meanwhile(tree, () => tree.put('/a/b/new'));
  const { results, transactions } = await apply(tree, DELETE);
  assert.deepEqual([tree.paths, results[0]!.count, transactions], [['/other'], 3, 1]);
});

test('a child that is created meanwhile is not deleted beyond the confirmed count', async () => {
  const tree = new MemoryTree('/a', '/a/b');
  meanwhile(tree, () => tree.put('/a/new'));
  await assert.rejects(apply(tree, { ...DELETE, count: 2 }), /than the 2 that were confirmed/);
  assert.deepEqual(tree.paths, ['/a', '/a/b', '/a/new']);
});

test('a recursive delete succeeds if another client has deleted a child meanwhile', async () => {
  const tree = new MemoryTree('/a', '/a/b', '/a/c');
  meanwhile(tree, () => tree.nodes.delete('/a/b'));
  assert.equal((await apply(tree, DELETE)).results[0]!.count, 2);
  assert.deepEqual(tree.paths, []);
});

test('a recursive delete gives up after five plans if the subtree keeps growing', async () => {
  const tree = new MemoryTree('/a');
  tree.beforeWrite = (count) => {
    tree.put(`/a/${count}`);
    return ErrorCode.OK;
  };
  await assert.rejects(apply(tree, DELETE), /cannot delete \/a: the znode has children/);
  assert.deepEqual([tree.writeCount, tree.paths.length], [5, 6]);
});

test('a recursive delete of a missing znode is a conflict', async () => {
  await assert.rejects(apply(new MemoryTree(), DELETE), /\/a: the znode no longer exists/);
});

test('a create succeeds if another client has created a parent meanwhile', async () => {
  const tree = new MemoryTree();
  meanwhile(tree, () => tree.put('/a'));
  const { results } = await apply(tree, { op: 'create', path: '/a/b/c', parents: true });
  assert.deepEqual([tree.paths, results[0]!.count], [['/a', '/a/b', '/a/b/c'], 2]);
});

test('missing parents that exceed a request are not created', async () => {
  const tree = new MemoryTree();
  tree.maxRequestBytes = 100;
  const create = { op: 'create', path: '/a'.repeat(20), parents: true };
  await assert.rejects(apply(tree, create), /the missing parents exceed jute.maxbuffer/);
  assert.equal(tree.writeCount, 0);
});

test('a delete in parts that fails says how many znodes it has deleted', async () => {
  const tree = new MemoryTree('/a', '/a/b', '/a/c', '/a/d');
  tree.maxRequestBytes = 110;
  tree.beforeWrite = (count) => (count === 2 ? ErrorCode.NOAUTH : ErrorCode.OK);
  await assert.rejects(apply(tree, DELETE), {
    problem: {
      code: 'NO_AUTH',
      message:
        'cannot delete /a/b: the ACL of /a denies DELETE (znodes that were changed before: 2)',
      remedy: ACL_REMEDY,
      details: { index: 0, path: '/a/b', error: 'NOAUTH', applied: 2 },
    },
  });
  assert.deepEqual(tree.paths, ['/a', '/a/b']);
});

test('a czxid that cannot be compared prevents the change', async () => {
  const tree = new MemoryTree('/a');
  tree.denied.add('/a');
  const set = { op: 'set', path: '/a', version: 0, czxid: '0x1', data: { text: 'x' } };
  await assert.rejects(apply(tree, set), /cannot read \/a: its ACL denies READ/);
  assert.equal(tree.writeCount, 0);
});

test('a subtree whose paths would fill the memory is not deleted', async () => {
  const path = `/${'a'.repeat(1 << 20)}`;
  const names = Array.from({ length: 32 }, (_, at) => String(at));
  const request = modelRequest((it) => (it.length === path.length ? names : []));
  const edits = parseEdits({ changes: [DELETE] }).map((edit) => ({ ...edit, path }));
  await assert.rejects(applyEdits(request, edits), /changes too many znodes.*use okapi rm -r/);
});
