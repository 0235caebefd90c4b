/** A restore changes all znodes at once, and must not need their memory twice. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SEQUENCE_MARGIN, skipSequences } from '../../../../backup/restore/new-history.ts';
import * as make from '../../storage/tree-txns.ts';

const NOTHING = { known: new Map(), lostHistoryCount: 0, replaced: null };

test('a large znode stays in its memory', () => {
  const tree = make.newTree();
  const data = Buffer.alloc(200_000, 'x');
  tree.apply(make.logged(1, make.create('/large', { data })));
  const node = tree.find('/large');
  const memory = tree.data(node)!.buffer;
  skipSequences(tree, NOTHING);
  assert.equal(tree.cversion(node), 2 * SEQUENCE_MARGIN);
  assert.ok(tree.data(node)!.buffer === memory);
  assert.ok(data.equals(tree.data(node)!));
});

test('small znodes reuse the memory of those that have moved', () => {
  const tree = make.newTree();
  const data = Buffer.alloc(200);
  const parents = Array.from({ length: 100 }, (_, i) => `/${i}`);
  for (const parent of parents) tree.apply(make.logged(1, make.create(parent)));
  for (let i = 0; i < 600; i++) {
    for (const parent of parents)
      tree.apply(make.logged(1, make.create(`${parent}/${i}`, { data })));
  }
  skipSequences(tree, NOTHING);
  const { arenaReservedBytes: reserved, arenaUsedBytes: used } = tree.memory;
  assert.ok(reserved < 1.25 * used, `${reserved} bytes for ${used}`);
});
