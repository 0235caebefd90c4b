import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JuteReader, JuteWriter } from 'jute-ts';
import { create, logged, newTree, remove } from '../tree-txns.ts';

/** Enough for a list that is kept. */
const CHILDREN = 2000;

test('a long list of children is complete when it is read again after each kind of change', () => {
  const tree = newTree();
  let zxid = 0;
  const apply = (op: ReturnType<typeof create> | ReturnType<typeof remove>): void => {
    assert.equal(tree.apply(logged(++zxid, op)).err, 0);
  };
  const name = (index: number): string => `child-${String(index).padStart(8, '0')}`;
  const writer = new JuteWriter().reset(Buffer.alloc(1 << 20));
  const read = (parent: string): (string | null)[] => {
    writer.reset(writer.buffer);
    tree.writeChildren(tree.find(parent), writer);
    const reader = new JuteReader().reset(writer.buffer, 0, writer.offset);
    return Array.from({ length: reader.readCount(4) }, () => reader.readString());
  };
  const expected: Record<string, string[]> = { '/a': [], '/b': [] };
  const check = (): void => {
    for (const parent of ['/a', '/a', '/a', '/b', '/b', '/b', '/a']) {
      assert.deepEqual(read(parent), expected[parent]);
    }
  };
  for (const parent of ['/a', '/b']) {
    apply(create(parent));
    for (let index = 0; index < CHILDREN; index += 1) {
      apply(create(`${parent}/${name(index)}`));
      expected[parent]?.push(name(index));
    }
  }
  check();
  apply(create('/a/new'));
  expected['/a']?.push('new');
  check();
  apply(remove(`/b/${name(0)}`));
  expected['/b']?.shift();
  check();
  apply(remove('/a/new'));
  apply(create('/a/other'));
  expected['/a']?.splice(-1, 1, 'other');
  check();
});
