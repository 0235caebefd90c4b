import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import {
  epochIdsUpTo,
  formatEpochIds,
  formatLineage,
  lineageConflict,
  newEpochId,
  parseEpochIds,
  parseLineage,
  withEpochId,
} from '../../../../election/membership/lineage.ts';
import { Random } from '../../../support/random.ts';

const CASES: readonly {
  readonly what: string;
  readonly own: string;
  readonly leader: string;
  readonly conflict: string | null;
}[] = [
  { what: 'the same epochs', own: 'data 1:a 2:b', leader: 'data 1:a 2:b 3:c', conflict: null },
  { what: 'no common epoch', own: 'data 5:a', leader: 'data 7:b', conflict: null },
  { what: 'nothing known', own: 'data ', leader: 'data 1:a', conflict: null },
  {
    what: 'another leader in the same epoch',
    own: 'data 1:a 2:b',
    leader: 'data 1:a 2:c',
    conflict: 'another ensemble',
  },
  { what: 'nothing to lose', own: 'empty 1:a', leader: 'data 1:b', conflict: null },
  { what: 'nothing on either side', own: 'empty 1:a', leader: 'empty 1:b', conflict: null },
  {
    what: 'a leader without data, of another ensemble',
    own: 'data 1:a',
    leader: 'empty 1:b',
    conflict: 'no data',
  },
  {
    what: 'a leader without data, of which nothing is known',
    own: 'data ',
    leader: 'empty 1:b',
    conflict: 'no data',
  },
  {
    what: 'a leader that did not commit the first znode',
    own: 'data 1:a',
    leader: 'empty 1:a 2:b',
    conflict: null,
  },
];

/** Parses an origin with epoch ids of one letter, for short tests. */
function lineage(text: string): NonNullable<ReturnType<typeof parseLineage>> {
  const parsed = parseLineage(text.replace(/:(\w)/g, (_, letter) => `:${letter.repeat(8)}`));
  if (parsed === null) throw new Error(text);
  return parsed;
}

for (const { what, own, leader, conflict } of CASES) {
  test(`a member ${conflict === null ? 'may follow' : 'does not follow'}: ${what}`, () => {
    equal(lineageConflict(lineage(own), lineage(leader)), conflict);
  });
}

test('withEpochId keeps the oldest and the newest epoch ids', () => {
  let ids = withEpochId(new Map(), 1, newEpochId(0));
  for (let epoch = 2; epoch <= 1000; epoch++) ids = withEpochId(ids, epoch, newEpochId(0.5));
  const epochs = [...ids.keys()];
  equal(epochs.length, 64);
  deepEqual(epochs.slice(0, 9), [1, 2, 3, 4, 5, 6, 7, 8, 945]);
  equal(epochs.at(-1), 1000);
  equal(ids.get(1), '00000000');
  equal(ids.get(1000), '80000000');
});

test('the epoch ids of a history end with its current epoch, whose id must exist', () => {
  const ids = parseEpochIds('1:aaaaaaaa 2:bbbbbbbb 4:cccccccc') ?? new Map();
  equal(formatEpochIds(epochIdsUpTo(ids, 2)), '1:aaaaaaaa 2:bbbbbbbb');
  equal(epochIdsUpTo(ids, 3).size, 0);
});

test('parseLineage returns the origin that formatLineage wrote, and null for other text', () => {
  for (const text of ['data 1:aaaaaaaa 2:bbbbbbbb', 'empty ']) {
    const parsed = parseLineage(text);
    equal(parsed === null ? null : formatLineage(parsed), text);
  }
  for (const text of ['', 'data', 'full 1:aaaaaaaa', 'data 1:aaa', 'data 1=aaaaaaaa', 'data x']) {
    equal(parseLineage(text), null, text);
  }
});

test('a history conflicts if it has begun an epoch without a committed write', () => {
  const common = withEpochId(new Map(), 1, '0000000a');
  for (const [what, byEpoch, epoch, baseCounter, conflict] of [
    ['it ends before the write', 1, 2, 4, 'lost writes'],
    ['it ends with the write', 1, 2, 5, null],
    ['a later leader has committed the write', 3, 2, 4, null],
    ['it has begun after that leader', 3, 4, 4, 'lost writes'],
  ] as const) {
    const own = {
      hasZnodes: true,
      epochIds: common,
      committed: { zxid: { hi: 1, lo: 5 }, byEpoch },
    };
    const epochIds = withEpochId(common, epoch, '0000000b', { hi: 1, lo: baseCounter });
    equal(lineageConflict(own, { hasZnodes: true, epochIds }), conflict, what);
  }
});

test('bases are read back, and a release that keeps the last word of an epoch reads its id', () => {
  const stored = parseEpochIds('1:0000000a 2:00000001 2:00000005 2:0000000b');
  deepEqual([stored?.get(2), stored?.bases?.get(2)], ['0000000b', { hi: 1, lo: 5 }]);
  const random = new Random(1);
  let ids = withEpochId(new Map(), 0, '0000000a');
  for (let epoch = 1; epoch < 300; epoch += random.between(1, 3)) {
    const base = random.chance(50) ? undefined : { hi: epoch - 1, lo: random.next() | 0 };
    ids = withEpochId(ids, epoch, newEpochId(random.fraction()), base);
    const text = formatEpochIds(ids);
    deepEqual(parseEpochIds(text), ids);
    deepEqual(parseEpochIds(text)?.bases?.get(epoch), base);
    const words = text.split(' ').map((it) => /^(\d{1,10}):([0-9a-f]{8})$/.exec(it)!);
    deepEqual([...new Map(words.map(([, key, word]) => [Number(key), word]))], [...ids]);
  }
});
