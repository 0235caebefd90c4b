import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JuteWriter } from 'jute-ts';
import { finish } from '../../../../lib/steps.ts';
import { decodeNames } from '../../../../server/ops/backend/server-tree.ts';
import { foldCase, resortNames, sortNames } from '../../../../subtree/tree/sort-names.ts';
import { Random } from '../../../support/random.ts';

function encode(names: readonly string[]): Buffer {
  const writer = new JuteWriter().reset(Buffer.alloc(4 + 20 * names.length));
  writer.writeInt(names.length);
  for (const name of names) writer.writeBuffer(Buffer.from(name));
  return writer.buffer.subarray(0, writer.offset);
}

test('a list that changes is decoded and sorted as if from the start', () => {
  const random = new Random(1);
  const newName = (): string => random.pick(['', 'a', 'é', 'lock-']) + random.below(100_000);
  let earlier = { names: [] as string[], sorted: [] as string[], bytes: encode([]) };
  for (const added of [5000, 0, 1, 30, 3000, 2, 0, 40]) {
    const keptOf100 = random.pick([100, 99, 99, 40]);
    const kept = earlier.names.filter(() => random.below(100) < keptOf100);
    const names = [...new Set([...kept, ...Array.from({ length: added }, newName)])];
    // Apache ZooKeeper has no order, and a name can be created again.
    if (added === 2) names.reverse();
    if (added === 30) names.push(names.shift()!);
    const bytes = encode(names);
    assert.deepEqual(finish(decodeNames(bytes, earlier)), names);
    const sorted = finish(resortNames(earlier, names));
    assert.deepEqual(sorted, names.toSorted());
    earlier = { names, sorted, bytes };
  }
});

test('a long list is sorted in many steps', () => {
  const names = Array.from({ length: 10_000 }, (_, i) => String((i * 7919) % 10_007));
  assert.ok([...sortNames(names)].length >= 10);
});

test('folding the case keeps positions, and does not depend on the end of a word', () => {
  assert.equal(foldCase('İX'), 'ix');
  assert.ok(foldCase('ΟΔΟΣΑ').includes(foldCase('ΟΔΟΣ')));
});
