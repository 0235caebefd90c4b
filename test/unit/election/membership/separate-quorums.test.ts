import assert from 'node:assert/strict';
import { test } from 'node:test';
import { canBeSeparate } from '../../../../election/membership/separate-quorums.ts';
import { ensemble } from '../vote/election-scenario.ts';

test('canBeSeparate finds two quorums without a common server', () => {
  const groups = ['group.1=1:2:3', 'group.2=4:5:6', 'group.3=7:8:9'];
  const nine = [1, 2, 3, 4, 5, 6, 7, 8, 9];
  const forty = Array.from({ length: 40 }, (_, i) => i + 1);
  const cases: readonly [
    a: readonly number[],
    b: readonly number[],
    more: readonly string[],
    expected: boolean,
  ][] = [
    [[1, 2, 3], [1, 2, 3], [], false],
    [[1, 2, 3], [1, 2, 3, 4], [], false],
    [[1, 2, 3, 4], [1, 2, 3, 4, 5], [], false],
    [[1, 2, 3], [1, 2, 3, 4, 5], [], true],
    [[1, 2, 3], [1, 2, 4], [], true],
    [[1, 2, 3], [1, 2], [], false],
    [[1, 2, 3], [4, 5, 6], [], true],
    [nine, nine, groups, true],
    [nine, nine.slice(0, 8), [], false],
    [forty, forty.slice(0, 39), [], false],
    [forty, forty.slice(0, 37), [], true],
  ];
  for (const [a, b, more, expected] of cases) {
    const [one, other] = [ensemble(a), ensemble(b, { more })];
    assert.equal(canBeSeparate(one.verifier, other.verifier), expected, `${a} and ${b}`);
    assert.equal(canBeSeparate(other.verifier, one.verifier), expected, `${b} and ${a}`);
  }
});
