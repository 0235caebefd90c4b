import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JuteWriter } from 'jute-ts';
import { RELEASED_BYTE } from '../../../../../lib/reused-buffers.ts';
import type { DataTree } from '../../../../../storage/tree/data-tree.ts';
import type { CompactionScope } from '../../../../../storage/tree/memory/compaction.ts';
import { TreeView } from '../../../../../storage/tree/tree-view.ts';
import type { TxnOp } from '../../../../../storage/txn/txn-codec.ts';
import { Random } from '../../../../support/random.ts';
import { seedCount } from '../../../../support/seed-count.ts';
import * as make from '../../tree-txns.ts';

const MIB = 1 << 20;
const TEXT = new Random(1).bytes(400_000);
const WRITER = new JuteWriter().reset(Buffer.alloc(4 * MIB));

function compact(tree: DataTree, scope: CompactionScope = 'gaps'): number {
  let steps = 1;
  while (!tree.compact(scope)) steps++;
  return steps;
}

function treeOf(values: Iterable<readonly [string, Buffer]>): DataTree {
  const tree = make.newTree();
  for (const [path, data] of values) tree.apply(make.logged(1, make.create(path, { data })));
  return tree;
}

/** Returns the replies to getData and getChildren. */
function repliesOf(tree: DataTree | TreeView, path: string): string {
  const node = tree.findBytes(Buffer.from(path), 0, path.length);
  WRITER.offset = 0;
  tree.writeDataAndStat(node, WRITER);
  if (path !== '/') tree.writeChildren(node, WRITER);
  return WRITER.buffer.toString('latin1', 0, WRITER.offset);
}

const HISTORIES = {
  'growing jobs': Array.from({ length: 10 }, (_, i) => [4e6, Math.round(1500 * 1.15 ** i)]),
  'each size class': Array.from({ length: 70 }, (_, i) => [2.2e6, Math.round(300 * 1.09 ** i)]),
  'many small znodes': [[3e6, 10]],
};

for (const [name, batches] of Object.entries(HISTORIES)) {
  test(`after ${name} of which few stay, a tree has the memory of a new one`, () => {
    const tree = make.newTree();
    const kept = new Map<string, Buffer>();
    for (const [batch, [totalBytes, bytes]] of batches.entries()) {
      const paths = Array.from({ length: totalBytes! / bytes! }, (_, i) => `/${batch}-${i}`);
      for (const [i, path] of paths.entries()) {
        const data = TEXT.subarray(i, i + bytes!);
        tree.apply(make.logged(1, make.create(path, { data })));
        if (i % 100 === 16) kept.set(path, data);
      }
      for (const path of paths) if (!kept.has(path)) tree.apply(make.logged(2, make.remove(path)));
    }
    const { reservedBytes, reclaimableBytes } = tree;
    const newBytes = treeOf(kept).reservedBytes;
    assert.ok(reservedBytes > newBytes + 20 * MIB);
    assert.ok(compact(tree) > 3);
    assert.ok(tree.reservedBytes <= newBytes + 3 * MIB, `${tree.reservedBytes}, ${newBytes}`);
    assert.ok(reservedBytes - tree.reservedBytes + tree.memory.arenaSpareBytes >= reclaimableBytes);
    assert.equal(tree.reclaimableBytes, 0);
    for (const [path, data] of kept) assert.deepEqual(tree.data(tree.find(path)), data, path);
  });
}

test('a view that is kept across a compaction shows no data', () => {
  const tree = treeOf([['/a', Buffer.from('abc')]]);
  const stale = tree.data(tree.find('/a'))!;
  compact(tree, 'everything');
  assert.deepEqual([...stale], [RELEASED_BYTE, RELEASED_BYTE, RELEASED_BYTE]);
  assert.equal(String(tree.data(tree.find('/a'))), 'abc');
});

test('a tree that grows and shrinks during compaction equals one without, also for cuts and threads', () => {
  for (let seed = 1; seed <= seedCount(1, 10); seed++) {
    const random = new Random(seed);
    const [tree, plain] = [make.newTree(), make.newTree()];
    const sharing = tree.share({ onMemory: (part) => view.show(part), onChange: () => {} });
    const view: TreeView = new TreeView(sharing.shared);
    const paths: string[] = [];
    let zxid = 0;
    const apply = (op: TxnOp): void => {
      const txn = make.logged(++zxid, op);
      for (const each of [tree, plain]) assert.equal(each.apply(txn).err, 0);
      if (random.below(200) === 0) tree.compact(random.pick(['gaps', 'everything'] as const));
    };
    const draw = (): Buffer =>
      TEXT.subarray(random.below(1000)).subarray(0, random.below(random.below(999) ? 200 : 2e5));
    for (const count of [70_000, 300, 40_000, 9000]) {
      const emitted = [new Map(), new Map()];
      const cuts = [tree, plain].map((each, i) =>
        each.beginCut('changed', {
          node: ({ nodeId, bytes, pathAt, pathBytes, dataBytes }) =>
            emitted[i]!.set(
              nodeId,
              bytes.toString('hex', pathAt, pathAt + pathBytes + 4 + dataBytes),
            ),
          removed: (nodeId) => emitted[i]!.set(nodeId, null),
        }),
      );
      while (paths.length !== count) {
        if (paths.length === 0 || random.chance(paths.length < count ? 90 : 10)) {
          paths.push(`/${zxid}`);
          apply(make.create(paths.at(-1)!, { data: draw(), ephemeral: random.chance(10) }));
        } else {
          const at = random.below(paths.length);
          apply(make.remove(paths[at]!));
          paths[at] = paths.at(-1)!;
          paths.pop();
        }
        if (paths.length > 0 && random.chance(10)) apply(make.setData(random.pick(paths), draw()));
      }
      for (const cut of cuts) {
        while (!cut.step(1000)) tree.compact('gaps');
        cut.keep();
      }
      const where = `seed ${seed}, ${count} znodes`;
      assert.deepEqual(emitted[0], emitted[1], where);
      sharing.open({ hi: 0, lo: zxid });
      assert.ok(view.begin(), where);
      for (const path of ['/', ...paths]) {
        const expected = repliesOf(plain, path);
        assert.ok(repliesOf(tree, path) === expected && repliesOf(view, path) === expected, where);
      }
      assert.deepEqual(tree.children(0), plain.children(0), where);
      assert.deepEqual([...tree.ephemeralOwners()], [...plain.ephemeralOwners()], where);
      assert.deepEqual(tree.digest, plain.digest, where);
      tree.compact('gaps');
      assert.equal(view.isValid, false, where);
    }
    assert.ok(tree.memory.recordBytes < plain.memory.recordBytes);
    assert.ok(tree.memory.indexBytes < plain.memory.indexBytes);
  }
});
