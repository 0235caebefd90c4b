import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TextMap } from '../../../lib/text-map.ts';
import { Random } from '../../support/random.ts';

test('a TextMap behaves as a Map, with short and long keys', () => {
  const keys = [1, 16_382, 16_383].flatMap((it) => [...'abc'].map((end) => 'é'.repeat(it) + end));
  const [map, model, random] = [new TextMap<number>(), new Map<string, number>(), new Random(1)];
  for (let step = 0; step < 300; step++) {
    const key = random.pick(keys);
    assert.deepEqual([map.has(key), map.get(key)], [model.has(key), model.get(key)]);
    if (step === 200) for (const it of [map, model]) it.clear();
    if (step % 3 === 0) assert.equal(map.delete(key), model.delete(key));
    else for (const it of [map, model]) it.set(key, step);
    assert.deepEqual(
      [map.size, [...map], [...map.keys()]],
      [model.size, [...model], [...model.keys()]],
    );
  }
});
