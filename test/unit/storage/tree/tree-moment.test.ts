import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JuteWriter } from 'jute-ts';
import type { DataTree } from '../../../../storage/tree/data-tree.ts';
import { MAX_MOMENT_BYTES } from '../../../../storage/tree/earlier-nodes.ts';
import type { TreeMoment } from '../../../../storage/tree/tree-moment.ts';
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

function find(moment: TreeMoment, path: string): number {
  return moment.findBytes(Buffer.from(path), 0, Buffer.byteLength(path));
}

/** Returns everything that can be read of a node and its descendants. */
function contentOf(moment: TreeMoment, node = find(moment, '/')): unknown {
  const writer = new JuteWriter().reset(SCRATCH);
  moment.writePath(node, 0, writer);
  const path = writer.buffer.toString('utf8', 4, writer.offset);
  assert.equal(find(moment, path), node, path);
  moment.writeDataAndStat(node, writer);
  const children = [];
  for (let at = moment.firstChild(node); at >= 0; at = moment.nextSibling(at))
    children.push(contentOf(moment, at));
  const numbers = [
    moment.pathLength(node),
    moment.dataLength(node),
    moment.aclId(node),
    moment.isEphemeral(node),
  ];
  return [writer.buffer.toString('latin1', 0, writer.offset), moment.acl(node), numbers, children];
}

test('moments stay as they were, whatever transactions follow', () => {
  for (let seed = 1; seed <= seedCount(6, 30); seed++) {
    const random = new Random(seed);
    const tree = make.newTree();
    const kept = [];
    for (let zxid = 1; zxid <= 200; zxid++) {
      tree.apply(encoded(randomTxn(random, zxid, pathsOf(tree))));
      if (kept.length > 0 && random.chance(4))
        kept.splice(random.between(0, kept.length - 1), 1)[0]!.moment.release();
      if (!random.chance(7)) continue;
      const moment = tree.moment();
      moment.keep();
      kept.push({ moment, content: contentOf(moment), paths: pathsOf(tree) });
    }
    for (const { moment, content, paths } of kept) {
      assert.deepEqual(contentOf(moment), content, `seed ${seed}`);
      const later = pathsOf(tree).filter((path) => !paths.includes(path));
      assert.deepEqual(
        later.filter((path) => find(moment, path) >= 0),
        [],
        `seed ${seed}`,
      );
    }
  }
});

test('moments share their copies; the oldest is lost when those need too much memory', () => {
  const tree = make.newTree();
  const data = Buffer.alloc(MAX_MOMENT_BYTES / 128);
  const moments: TreeMoment[] = [];
  const keep = (): void => {
    moments.push(tree.moment());
    moments.at(-1)!.keep();
  };
  tree.apply(make.logged(1, make.create('/a', { data })));
  for (let i = 0; i < 1000; i++) keep();
  tree.apply(make.logged(2, make.setData('/a', data)));
  assert(moments.every(({ isOver }) => !isOver));
  for (const moment of moments.splice(0)) moment.release();

  for (let i = 0; i < 128; i++) {
    keep();
    tree.apply(make.logged(i + 3, make.setData('/a', data)));
  }
  assert.deepEqual(
    moments.map(({ isOver }) => isOver),
    moments.map((_, i) => i === 0),
  );
});
