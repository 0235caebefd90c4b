import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../../../protocol/permission.ts';
import { ApiError } from '../../../../subtree/api/api-error.ts';
import { importFile } from '../../../../subtree/transfer/copy-requests.ts';
import { ExportWriter } from '../../../../subtree/transfer/export-writer.ts';
import { MemoryTree } from '../memory-tree.ts';

const READ_ONLY = [{ perms: Permission.READ, id: { scheme: 'world', id: 'anyone' } }];

/** Imports /a, which permits only reading, and its children /a/b and /a/c. */
function importInto(tree: MemoryTree, options: object = {}) {
  const writer = new ExportWriter();
  const data = Buffer.alloc(100, 'x');
  const lines = [
    writer.header('/a'),
    writer.node({ path: '/a', data, acl: READ_ONLY, isEphemeral: false }),
    ...['/a/b', '/a/c'].map((path) =>
      writer.node({ path, data, acl: OPEN_ACL_UNSAFE, isEphemeral: false }),
    ),
    writer.end(0),
  ];
  return importFile(tree.request, { file: { text: lines.join('\n') }, ...options });
}

/** Returns a tree on which the import is three creates, and then a setACL. */
function treeOfParts(beforeWrite: MemoryTree['beforeWrite']): MemoryTree {
  return Object.assign(new MemoryTree(), { maxRequestBytes: 250, beforeWrite });
}

test('an import that cannot be complete is refused before it writes', async () => {
  const tree = new MemoryTree();
  await assert.rejects(importInto(tree, { path: '/zookeeper/a' }), /belongs to the server/);
  tree.maxRequestBytes = 99;
  await assert.rejects(importInto(tree), /cannot write \/a: its data exceeds jute.maxbuffer/);
  tree.put('/a');
  tree.denied.add('/a');
  const existing = 'overwrite';
  await assert.rejects(importInto(tree, { existing }), /ACL of \/a: you may not read that ACL/);
  const acl = [{ scheme: 'world', id: 'anyone', perms: Permission.ALL }];
  await assert.rejects(importInto(tree, { existing, acl }), /cannot read \/a: its ACL/);
  assert.equal(tree.writeCount, 0);
});

test('an import in one multi that is refused is not tried in parts', async () => {
  const tree = new MemoryTree();
  tree.beforeWrite = () => ErrorCode.NOAUTH;
  await assert.rejects(importInto(tree), /cannot create \/a: the ACL of \/ denies CREATE;/);
  assert.equal(tree.writeCount, 1);
});

test('an import that fails halfway leaves no interim ACL, and counts what it wrote', async () => {
  const tree = treeOfParts((count) => (count === 3 ? ErrorCode.QUOTAEXCEEDED : ErrorCode.OK));
  await assert.rejects(importInto(tree), /create \/a\/c: a quota .* changed before: 2\)/);
  assert.deepEqual([tree.paths, tree.nodes.get('/a')!.acl], [['/a', '/a/b'], READ_ONLY]);
});

test('an import fails if its final ACL is refused, or if that reply is lost', async () => {
  const refusing = treeOfParts((count) => (count === 4 ? ErrorCode.BADVERSION : ErrorCode.OK));
  await assert.rejects(importInto(refusing), /cannot set the ACL of \/a: .* changed before: 3\)/);
  const losing = treeOfParts((count) => {
    if (count === 4) throw new ApiError('OUTCOME_UNKNOWN', 'the reply is lost');
    return ErrorCode.OK;
  });
  await assert.rejects(importInto(losing), /the reply is lost .* changed before: 3\)/);
});

test('a dry run warns of several transactions, and of fencing tokens', async () => {
  const tree = treeOfParts(() => ErrorCode.OK);
  const { warnings } = await importInto(tree, { dryRun: true });
  assert.match(warnings!.join('\n'), /Stop the application first.*\n.*fencing tokens can fall/);
  assert.equal(tree.writeCount, 0);
});
