import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JuteWriter } from 'jute-ts';
import type { DataTree } from '../../../../storage/tree/data-tree.ts';
import type { ReadView } from '../../../../storage/tree/read-view.ts';
import { MAX_READ_VIEW_BYTES } from '../../../../storage/tree/version-store.ts';
import { encoded } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { seedCount } from '../../../support/seed-count.ts';
import { randomTxn } from '../random-txns.ts';
import * as make from '../tree-txns.ts';

const SCRATCH = Buffer.alloc(2 << 20);

function pathsOf(tree: DataTree, top = '/'): string[] {
  const below = tree.children(tree.find(top));
  return [top, ...below.flatMap((name) => pathsOf(tree, `${top === '/' ? '' : top}/${name}`))];
}

function find(readView: ReadView, path: string): number {
  return readView.findBytes(Buffer.from(path), 0, Buffer.byteLength(path));
}

/** Returns everything that can be read of a node and its descendants. */
function contentOf(readView: ReadView, node = find(readView, '/')): unknown {
  const writer = new JuteWriter().reset(SCRATCH);
  readView.writePath(node, 0, writer);
  const path = writer.buffer.toString('utf8', 4, writer.offset);
  assert.equal(find(readView, path), node, path);
  readView.writeDataAndStat(node, writer);
  const children = [];
  for (let at = readView.firstChild(node); at >= 0; at = readView.nextSibling(at))
    children.push(contentOf(readView, at));
  const numbers = [
    readView.pathLength(node),
    readView.dataLength(node),
    readView.aclId(node),
    readView.isEphemeral(node),
    readView.ephemeralOwner(node),
    readView.data(node)?.toString('hex'),
    path === '' || readView.path(node) === path,
  ];
  return [
    writer.buffer.toString('latin1', 0, writer.offset),
    readView.acl(node),
    numbers,
    children,
  ];
}

test('views stay as they were, whatever transactions follow', () => {
  for (let seed = 1; seed <= seedCount(6, 30); seed++) {
    const random = new Random(seed);
    const tree = make.newTree();
    const kept = [];
    for (let zxid = 1; zxid <= 200; zxid++) {
      tree.apply(encoded(randomTxn(random, zxid, pathsOf(tree))));
      if (kept.length > 0 && random.chance(4))
        kept.splice(random.between(0, kept.length - 1), 1)[0]!.readView.release();
      if (!random.chance(7)) continue;
      const readView = tree.readView();
      readView.keep();
      kept.push({ readView, content: contentOf(readView), paths: pathsOf(tree) });
    }
    for (const { readView, content, paths } of kept) {
      assert.deepEqual(contentOf(readView), content, `seed ${seed}`);
      const later = pathsOf(tree).filter((path) => !paths.includes(path));
      assert.deepEqual(
        later.filter((path) => find(readView, path) >= 0),
        [],
        `seed ${seed}`,
      );
    }
  }
});

test('views share their copies; the oldest is lost when those need too much memory', () => {
  const tree = make.newTree();
  const data = Buffer.alloc(MAX_READ_VIEW_BYTES / 128);
  const readViews: ReadView[] = [];
  const keep = (): void => {
    readViews.push(tree.readView());
    readViews.at(-1)!.keep();
  };
  tree.apply(make.logged(1, make.create('/a', { data })));
  for (let i = 0; i < 1000; i++) keep();
  tree.apply(make.logged(2, make.setData('/a', data)));
  assert(readViews.every(({ isOver }) => !isOver));
  for (const readView of readViews.splice(0)) readView.release();

  for (let i = 0; i < 128; i++) {
    keep();
    tree.apply(make.logged(i + 3, make.setData('/a', data)));
  }
  assert.deepEqual(
    readViews.map(({ isOver }) => isOver),
    readViews.map((_, i) => i === 0),
  );
});
