import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { OPEN_ACL_UNSAFE } from '../../../../protocol/permission.ts';
import { portWriter } from '../../../../znodes/undo/port-undo-tree.ts';
import { findForbidden } from '../../../../znodes/undo/send-undo.ts';
import type { UndoStep } from '../../../../znodes/undo/undo-steps.ts';
import { MemoryTree } from '../memory-tree.ts';

const SET_ACL = { kind: 'setACL', path: '/a', acl: [], version: 0 } as const;
const STEPS: readonly UndoStep[] = [
  { kind: 'multi', writes: ['/a/b', '/a/c'].map((path) => ({ kind: 'delete', path, version: 0 })) },
  { kind: 'acls', writes: [SET_ACL] },
];

/** Checks the steps for a user whose rights only the server knows. */
function forbiddenIn(tree: MemoryTree) {
  const present = new Map(
    tree.paths.map((it) => [it, { ...tree.nodes.get(it)!, stat: tree.statOf(it) }]),
  );
  const user = { isGranted: () => false, entry: OPEN_ACL_UNSAFE[0]! };
  return tree.write((session) =>
    findForbidden(portWriter(session), { steps: STEPS, present, user }),
  );
}

test('the server is asked once for each kind of write and ACL, and nothing changes', async () => {
  const tree = new MemoryTree('/a', '/a/b', '/a/c');
  const before = new Map(tree.nodes);
  assert.equal(await forbiddenIn(tree), null);
  assert.deepEqual([tree.writeCount, tree.nodes], [2, before]);
});

test('a setACL that the server forbids is found before the undo', async () => {
  const tree = new MemoryTree('/a', '/a/b', '/a/c');
  tree.beforeWrite = (count) => (count === 2 ? ErrorCode.NOAUTH : ErrorCode.OK);
  assert.deepEqual(await forbiddenIn(tree), SET_ACL);
});

test('an unexpected error of the check is not taken for a permission', async () => {
  const tree = new MemoryTree('/a', '/a/b', '/a/c');
  tree.beforeWrite = () => {
    throw new TypeError('unexpected');
  };
  await assert.rejects(forbiddenIn(tree), TypeError);
});
