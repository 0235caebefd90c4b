import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Worker } from 'node:worker_threads';
import { JuteWriter } from 'jute-ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import type { DataTree } from '../../../../storage/tree/data-tree.ts';
import type { MemoryPart } from '../../../../storage/tree/memory/tree-memory.ts';
import { TreeView } from '../../../../storage/tree/tree-view.ts';
import { encoded } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { moduleUrl } from '../../../support/repository.ts';
import { seedCount } from '../../../support/seed-count.ts';
import { drawMaxValueBytes } from '../../../support/shapes.ts';
import { randomTxn, SESSIONS } from '../random-txns.ts';
import * as make from '../tree-txns.ts';
import { PAIR_COUNT, pairData, pairPath, type ReaderData } from './tree-view-reader.ts';

const TXN_COUNT = 300;
/** Time for which the threads compete at least, in ms. */
const RACE_MS = 1000;
/** Time after which the test fails, in ms. On a busy machine, they may rarely run together. */
const RACE_LIMIT_MS = 60_000;

describe('TreeView', () => {
  it('returns the nodes of the tree whenever it can be read, and knows when it cannot', () => {
    for (let seed = 1; seed <= seedCount(20, 1000); seed++) {
      const random = Random.withState(seed);
      const tree = make.newTree();
      const parts: MemoryPart[] = [];
      let isChanged = false;
      const sharing = tree.share({
        onMemory: (part) => parts.push(part),
        onChange: () => {
          isChanged = true;
        },
      });
      const view = new TreeView(sharing.shared);
      const paths = new Set(['/']);
      const maxValueBytes = drawMaxValueBytes(random);
      assert.equal(view.begin(), false);
      for (let zxid = 1; zxid <= TXN_COUNT; zxid++) {
        const where = `seed ${seed}, zxid ${zxid}`;
        const isOpen = random.chance(30);
        if (isOpen) {
          sharing.open({ hi: 0, lo: zxid - 1 });
          // The memory becomes known later than the changes.
          if (parts.length > 0) assert.equal(view.begin(), false, where);
          for (const part of parts.splice(0)) view.show(part);
          assert.ok(view.begin(), where);
          assert.equal(view.zxidLo, zxid - 1, where);
          for (const path of paths) assertSame(view, tree, path, where);
          assert.ok(view.isValid, where);
        }
        isChanged = false;
        const txn = randomTxn(
          random,
          zxid,
          [...paths].filter((path) => tree.find(path) >= 0),
          SESSIONS,
          maxValueBytes,
        );
        if ('path' in (txn.body ?? {})) paths.add((txn.body as { path: string }).path);
        tree.apply(encoded(txn));
        assert.equal(isChanged, isOpen, `${where}: one notice for each time`);
        if (isOpen) assert.ok(!view.isValid, where);
        assert.equal(view.begin(), false, where);
      }
    }
  });

  it('returns the current children after it has read a long list twice', () => {
    const tree = make.newTree();
    const sharing = tree.share({ onMemory: (part) => view.show(part), onChange: () => {} });
    const view: TreeView = new TreeView(sharing.shared);
    const paths = Array.from({ length: 200 }, (_, i) => `/${'n'.repeat(100)}${i}`);
    for (const [i, change] of [make.create, make.remove].entries()) {
      tree.apply(make.logged(i + 1, make.multi(...paths.map((path) => change(path)))));
      sharing.open({ hi: 0, lo: i + 1 });
      assert.ok(view.begin());
      for (const where of ['first read', 'second read']) assertSame(view, tree, '/', where);
    }
  });

  it('never returns parts of a transaction on another thread', async () => {
    const tree = make.newTree();
    let zxid = 0;
    const counts = new Int32Array(new SharedArrayBuffer(8));
    const hasCompeted = (): boolean =>
      Atomics.load(counts, 0) > 1000 && Atomics.load(counts, 1) > 0;
    const sharing = tree.share({
      onMemory: (part) => reader.postMessage(part),
      onChange: () => {},
    });
    const reader = new Worker(moduleUrl('test/unit/storage/tree/tree-view-reader'), {
      workerData: { tree: sharing.shared, counts } satisfies ReaderData,
    });
    const reported = new Promise<string | null>((resolve, reject) => {
      reader.on('message', resolve).on('error', reject);
    });
    const random = new Random(1);
    const startMs = performance.now();
    const runMs = (): number => performance.now() - startMs;
    while (runMs() < RACE_MS || (!hasCompeted() && runMs() < RACE_LIMIT_MS)) {
      for (let i = random.below(20); i >= 0; i--) {
        zxid += 1;
        const pair = random.below(PAIR_COUNT);
        const exists = tree.find(pairPath(pair, 0)) >= 0;
        const isChanged = exists && random.chance(70);
        const data = pairData(random.below(2000), zxid);
        const ops = [0, 1].map((member) => {
          const path = pairPath(pair, member);
          if (isChanged) return make.setData(path, data, zxid);
          return exists ? make.remove(path) : make.create(path, { data });
        });
        tree.apply(encoded(make.txn(zxid, { type: OpCode.multi, body: { ops } })));
      }
      sharing.open({ hi: 0, lo: zxid });
      // Lets the messages about new memory leave.
      await new Promise(setImmediate);
    }
    reader.postMessage(null);
    assert.equal(await reported, null);
    await reader.terminate();
    assert.ok(hasCompeted(), `${counts[0]} valid, ${counts[1]} not`);
  });
});

/** The replies of the view and of the tree. */
const [FOUND, EXPECTED] = [0, 1].map(() => new JuteWriter().reset(Buffer.alloc(1 << 20))) as [
  JuteWriter,
  JuteWriter,
];

function assertSame(view: TreeView, tree: DataTree, path: string, where: string): void {
  const bytes = Buffer.from(path);
  const node = view.findBytes(bytes, 0, bytes.length);
  assert.equal(node, tree.find(path), `${where}: ${path}`);
  if (node < 0) return;
  FOUND.offset = 0;
  EXPECTED.offset = 0;
  view.writeDataAndStat(node, FOUND);
  view.writeChildren(node, FOUND);
  tree.writeDataAndStat(node, EXPECTED);
  tree.writeChildren(node, EXPECTED);
  const [found, expected] = [FOUND, EXPECTED].map(({ buffer, offset }) =>
    buffer.subarray(0, offset),
  );
  assert.ok(found!.equals(expected!), `${where}: ${path}`);
}
