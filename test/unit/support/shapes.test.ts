import assert from 'node:assert/strict';
import { test } from 'node:test';
import { validatePath } from '../../../protocol/path.ts';
import { Random } from '../../support/random.ts';
import {
  drawChildCount,
  drawDepth,
  drawName,
  drawNames,
  drawPath,
  drawValueBytes,
  pathsDownTo,
  rareShapesOf,
} from '../../support/shapes.ts';

function draws<T>(draw: (random: Random) => T, count: number = 10_000): T[] {
  const random = new Random(1);
  return Array.from({ length: count }, () => draw(random));
}

const drawNameBytes = (random: Random, max?: number) => Buffer.byteLength(drawName(random, max));

for (const [what, draw, min, max, maxMean] of [
  ['names', drawNameBytes, 1, 500, 70],
  ['depths', drawDepth, 1, 20, 5],
  ['values', drawValueBytes, 0, 1_000_000, 8000],
  ['numbers of children', drawChildCount, 0, 50_000, 500],
] as const) {
  test(`${what} reach from ${min} to ${max}, and are small on average`, () => {
    const numbers = draws(draw);
    assert.deepEqual([Math.min(...numbers), Math.max(...numbers)], [min, max]);
    const mean = numbers.reduce((sum, number) => sum + number) / numbers.length;
    assert.ok(mean < maxMean, `the mean is ${mean}`);
  });

  test(`${what} reach a lower maximum, and do not exceed it`, () => {
    for (const limit of [min, 2, 9, 17]) {
      const numbers = draws((random) => draw(random, limit), 1000);
      assert.deepEqual([Math.min(...numbers), Math.max(...numbers)], [min, limit]);
    }
    assert.throws(() => draw(new Random(1), min - 1), RangeError);
  });
}

test('names are valid, and some are URL-encoded or not ASCII', () => {
  const names = draws(drawName, 3000);
  for (const name of names) {
    assert.equal(validatePath(`/${name}`), null, name);
    assert.doesNotMatch(name, /\//);
  }
  for (const kind of [/^[a-z]+$/, /^dubbo%3A%2F%2F.*%26/, /[\u00a0-\u07ff]/, /[\u0800-\uffef]/])
    assert.ok(
      names.some((name) => kind.test(name)),
      `no name matches ${kind}`,
    );
  assert.deepEqual(draws(drawName, 3000), names);
});

test('paths are valid, have each rare shape, and are created from the top', () => {
  const paths = draws(drawPath, 500);
  for (const path of paths) assert.equal(validatePath(path), null, path);
  const shapes = new Set(paths.flatMap((path) => rareShapesOf(path, 0)));
  assert.deepEqual([...shapes].sort(), ['deep path', 'long name', 'name beyond ASCII']);
  assert.deepEqual(rareShapesOf('/a/b', 100_000), ['large value']);
  assert.deepEqual(pathsDownTo('/a/b/c'), ['/a', '/a/b', '/a/b/c']);
  assert.equal(new Set(drawNames(new Random(1), 1000)).size, 1000);
});
