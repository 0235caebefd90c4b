import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contendersOf, holdersOf } from '../../../../health/activity/read-owners.ts';

const named = (prefix: string, number: number): string => prefix + String(number).padStart(10, '0');

for (const [what, prefixes, holds] of [
  ['Curator’s mutex', ['_c_f-lock-', '_c_a-lock-'], [true, false]],
  ['Curator’s latch', ['_c_f-latch-', '_c_a-latch-'], [true, false]],
  ['Curator’s semaphore', ['_c_f-lease-', '_c_a-lease-'], [true, true]],
  [
    'Curator’s readers',
    ['f__READ__', 'e__READ__', 'd__WRIT__', 'a__READ__'],
    [true, true, false, false],
  ],
  ['kazoo’s writer', ['f__lock__', 'e__rlock__', 'a__lock__'], [true, false, false]],
  ['kazoo’s readers', ['f__rlock__', 'e__rlock__'], [true, true]],
  ['Solr’s election', ['72-b:8983_solr-n_', '71-a:8983_solr-n_'], [true, false]],
  ['Okapi’s lock', ['1f-9-lock-', '1a-2-lock-'], [true, false]],
  ['Okapi’s readers', ['1f-9-__READ__', '1e-2-__READ__', '1a-2-__WRIT__'], [true, true, false]],
] as const) {
  test(`the order and the holders of ${what} follow from the numbers`, () => {
    const names = prefixes.map((prefix, at) => named(prefix, at + 9));
    const queue = contendersOf([...names.toSorted(), 'config']);
    assert.deepEqual(
      queue.map(({ name }) => name),
      names,
    );
    assert.deepEqual(holdersOf(queue), holds);
  });
}

test('a writer of Curator’s holds the read lock that has its number', () => {
  const queue = contendersOf([named('a__READ__', 1), named('b__WRIT__', 1), named('c__READ__', 2)]);
  assert.deepEqual(holdersOf(queue), [true, true, false]);
});
