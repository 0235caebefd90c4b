import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Int64 } from 'jute-ts';
import { int64FromNumber } from '../../../../../../protocol/int64.ts';
import { OpCode } from '../../../../../../protocol/op-code.ts';
import { encodePath, pathText } from '../../../../../../protocol/path-bytes.ts';
import { Session } from '../../../../../../server/clients/request/request.ts';
import { PendingChanges } from '../../../../../../server/clients/request/write/pending-changes.ts';
import { DataTree } from '../../../../../../storage/tree/data-tree.ts';
import { TxnScanner } from '../../../../../../storage/txn/txn-scanner.ts';
import { bytesOfTxn } from '../../../../../support/encode-txn.ts';
import { Random } from '../../../../../support/random.ts';
import { seedCount } from '../../../../../support/seed-count.ts';
import { halvesOf } from '../../../../../support/stat-halves.ts';
import { usedHeapBytes } from '../../../../../support/used-heap.ts';
import { create, multi, type Operation, onPath } from '../../../../../support/vectors/requests.ts';
import { logged, newTree, create as txnCreate } from '../../../../storage/tree-txns.ts';
import { PATHS, randomWrite } from '../random-writes.ts';
import { type Asker, CLIENT, PrepareFixture } from './prepare-fixture.ts';

function zxid(n: number): Int64 {
  return int64FromNumber(n);
}

/** Returns the tree / with the node /a, and no pending changes. */
function pendingOnA(): { readonly tree: DataTree; readonly pending: PendingChanges } {
  const tree = newTree();
  tree.apply(logged(1, txnCreate('/a', { data: Buffer.from('12345') })));
  return { tree, pending: new PendingChanges(tree, true) };
}

/** Increments the version of a node, in the transaction `n`. */
function change(pending: PendingChanges, path: string, n: number): void {
  const node = pending.find(encodePath(path));
  assert(node !== undefined);
  pending.change(node, zxid(n));
  node.version += 1;
}

/** As `change`, in a transaction of its own. */
function changed(pending: PendingChanges, path: string, n: number): void {
  pending.begin();
  change(pending, path, n);
  pending.complete();
}

function remove(pending: PendingChanges, path: string, n: number): void {
  const node = pending.find(encodePath(path));
  assert(node !== undefined);
  pending.remove(node, zxid(n));
}

test('find returns the state of the tree when the node has no pending change', () => {
  const { tree, pending } = pendingOnA();
  const node = pending.find(encodePath('/a'));
  const slot = tree.find('/a');
  assert.deepEqual(
    { ...node },
    {
      isExcluded: false,
      exists: true,
      slot,
      nodeId: tree.nodeId(slot),
      zxidHi: -1,
      zxidLo: -1,
      ...halvesOf(tree.statPersisted(slot)),
      childCount: 0,
      childrenBytes: 4,
      acl: tree.acl(slot),
      dataBytes: 5,
      contentCrc: tree.contentCrc(slot),
      digest: tree.nodeDigest(slot) | 0,
    },
  );
  assert.equal(pending.find(encodePath('/b')), undefined);
  assert.deepEqual(pending.digest, tree.digest);
});

test('find returns the same node for both names of the root', () => {
  const { pending } = pendingOnA();
  changed(pending, '/', 2);
  assert.equal(pending.find(encodePath(''))?.version, 1);
  changed(pending, '', 3);
  assert.equal(pending.find(encodePath('/'))?.version, 2);
});

test('find returns the last pending change until it is applied', () => {
  const { pending } = pendingOnA();
  changed(pending, '/a', 2);
  changed(pending, '/a', 3);
  assert.equal(pending.find(encodePath('/a'))?.version, 2);
  pending.applied(zxid(2));
  assert.equal(pending.find(encodePath('/a'))?.version, 2);
  pending.begin();
  remove(pending, '/a', 4);
  pending.complete();
  assert.equal(pending.find(encodePath('/a')), undefined);
  pending.applied(zxid(3));
  assert.equal(pending.find(encodePath('/a')), undefined);
  pending.applied(zxid(4));
  assert.equal(pending.find(encodePath('/a')), undefined);
});

test('rollBack restores the state before the transaction', () => {
  const { pending } = pendingOnA();
  changed(pending, '/a', 2);
  const digest = pending.digest;
  for (const isComplete of [false, true]) {
    pending.begin();
    change(pending, '/a', 3);
    change(pending, '/a', 3);
    change(pending, '', 3);
    remove(pending, '/a', 3);
    if (isComplete) pending.complete();
    pending.rollBack();
    assert.equal(pending.find(encodePath('/a'))?.version, 1);
    assert.equal(pending.find(encodePath(''))?.version, 0);
    assert.deepEqual(pending.digest, digest);
  }
});

test('the digest is that of the tree when a multi has more nodes than one step completes', () => {
  const fixture = new PrepareFixture();
  const creates = Array.from({ length: 12_000 }, (_, i) => create(`/${i}`));
  fixture.prepare(multi(OpCode.multi, creates));
  const received = newTree();
  received.apply(new TxnScanner().scan(fixture.lastBytes));
  fixture.apply();
  assert.equal(received.childCount(received.find('/')), 12_001);
  assert.deepEqual(
    [fixture.pending.digest, fixture.tree.digest],
    [received.digest, received.digest],
  );
});

test('PendingChanges releases applied states when a node always has pending changes', () => {
  const { pending } = pendingOnA();
  const before = usedHeapBytes();
  for (let n = 2; n < 100_000; n += 1) {
    changed(pending, '/a', n);
    // Two changes are always pending.
    pending.applied(zxid(n - 2));
  }
  const grownBytes = usedHeapBytes() - before;
  // 100,000 states of about 300 bytes would take 30 MB.
  assert(grownBytes < 15e6, `${grownBytes} bytes`);
  assert.equal(pending.find(encodePath('/a'))?.version, 99_998);
});

test('PendingChanges tracks changes without a digest when digests are disabled', () => {
  const tree = new DataTree({
    digestEnabled: false,
    extendedTypesEnabled: false,
    emulate353TtlNodes: false,
  });
  const pending = new PendingChanges(tree, false);
  changed(pending, '/', 1);
  assert.equal(pending.digest, null);
  assert.equal(pending.find(encodePath('/'))?.digest, 0);
  assert.equal(pending.find(encodePath('/'))?.version, 1);
});

// -- against a model
// ----------------------------------------------------------------------------------

const ASKERS: readonly Asker[] = [CLIENT, { ...CLIENT, session: new Session({ hi: 1, lo: 9 }, 1) }];

function randomRequest(random: Random): Operation {
  const roll = random.below(100);
  if (roll < 5) return { op: OpCode.closeSession, write: () => {} };
  if (roll < 10) return onPath(OpCode.deleteContainer, random.pick(PATHS));
  return randomWrite(random);
}

/** Returns the state of a path in a tree, as far as NodeState has it. */
function inTree(tree: DataTree, path: string): object | undefined {
  const node = tree.find(path);
  if (node < 0) return undefined;
  return {
    ...halvesOf(tree.statPersisted(node)),
    childCount: tree.childCount(node),
    childrenBytes: tree.childrenBytes(node),
    acl: tree.acl(node),
    dataBytes: tree.dataLength(node),
  };
}

function underWay(pending: PendingChanges, path: string): object | undefined {
  const node = pending.find(encodePath(path));
  if (node === undefined) return undefined;
  const { zxidHi: _hi, zxidLo: _lo, contentCrc: _crc, ...known } = node;
  const { digest: _digest, ...rest } = known;
  const { slot: _slot, nodeId: _nodeId, exists: _exists, isExcluded: _isExcluded, ...state } = rest;
  return state;
}

test('PendingChanges equals a tree to which random writes are applied immediately, including the digest', () => {
  for (let seed = 0; seed < seedCount(12, 60); seed += 1) {
    const random = new Random(seed);
    const fixture = new PrepareFixture({ enforceQuota: false });
    const { pending, tree } = fixture;
    // The model: applies the same txns immediately, as another server reads them.
    const ahead = newTree();
    let childrenOfA: string[] = [];
    for (let step = 0; step < 120; step += 1) {
      const where = `seed ${seed} step ${step}`;
      const how = random.chance(10) ? 'prepareTooLong' : 'prepare';
      const prepared = fixture[how](randomRequest(random), random.pick(ASKERS));
      const received = new TxnScanner().scan(fixture.lastBytes);
      assert.deepEqual(fixture.lastBytes, bytesOfTxn(prepared, received.digest), where);
      ahead.apply(received);
      childrenOfA = ahead.find('/a') < 0 ? [] : ahead.children(ahead.find('/a'));
      const sequential = childrenOfA.map((name) => `/a/${name}`);
      for (const path of [...PATHS, '', '/zookeeper', ...sequential]) {
        assert.deepEqual(underWay(pending, path), inTree(ahead, path), `${where}: ${path}`);
      }
      for (const { session } of ASKERS) {
        assert.deepEqual(
          Array.from(pending.ephemerals(session!.id), pathText).sort(),
          ahead.ephemeralPaths(session!.id).sort(),
          where,
        );
      }
      assert.deepEqual(pending.digest, ahead.digest, where);
      if (received.digest !== null) assert.deepEqual(received.digest, ahead.digest, where);
      fixture.apply(random.below(fixture.waitingCount + 1));
    }
    fixture.apply();
    assert.deepEqual(tree.digest, ahead.digest, `seed ${seed}`);
    assert.deepEqual(pending.digest, tree.digest, `seed ${seed}`);
    for (const path of PATHS) assert.deepEqual(inTree(tree, path), inTree(ahead, path));
  }
});
