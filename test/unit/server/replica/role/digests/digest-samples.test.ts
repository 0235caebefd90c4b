import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { toServerId } from '../../../../../../election/membership/server-id.ts';
import {
  agreementAgainst,
  areEqualSince,
  type DigestSamples,
  formatSamples,
  parseSamples,
} from '../../../../../../server/replica/role/digests/digest-comparison.ts';
import { Random } from '../../../../../support/random.ts';

/** Returns samples from digests by counter. */
function samplesOf(digests: Readonly<Record<number, number>>): DigestSamples {
  return Object.entries(digests).map(([lo, digest]) => ({
    zxid: { hi: 1, lo: Number(lo) },
    digest: { hi: 0, lo: digest },
  }));
}

/** Returns the samples of a member that has applied `count` txns. */
function samplesAfter(count: number): DigestSamples {
  const counters = Array.from({ length: count >> 7 }, (_, i) => 128 * (i + 1));
  return samplesOf(Object.fromEntries([...counters, count].map((lo) => [lo, -lo])));
}

type Digests = Parameters<typeof samplesOf>[0];

const CASES: readonly (readonly [string, own: Digests, others: Digests[], at: number | null])[] = [
  ['two others agree on another digest', { 5: 1 }, [{ 5: 2 }, { 5: 2 }], 5],
  [
    'they agree at an earlier zxid',
    { 5: 1, 7: 1 },
    [
      { 5: 2, 6: 2 },
      { 5: 2, 7: 2 },
    ],
    5,
  ],
  ['all agree', { 5: 1 }, [{ 5: 1 }, { 5: 1 }], null],
  [
    'all agree again later',
    { 5: 1, 6: 3 },
    [
      { 5: 2, 6: 3 },
      { 5: 2, 6: 3 },
    ],
    null,
  ],
  ['one other agrees with this server', { 5: 1 }, [{ 5: 1 }, { 5: 2 }], null],
  ['all three differ', { 5: 1 }, [{ 5: 2 }, { 5: 3 }], null],
  ['the others differ from it at two zxids', { 5: 1, 6: 1 }, [{ 5: 2 }, { 6: 2 }], null],
  ['one other has no digests', { 5: 1 }, [{ 5: 2 }, {}], null],
  ['this server lacks their zxid', { 4: 1 }, [{ 5: 2 }, { 5: 2 }], null],
];

for (const [what, own, digests, at] of CASES) {
  test(`a server is ${at === null ? 'not ' : ''}outvoted if ${what}`, () => {
    const others = digests.map((it, i) => ({ id: toServerId(i + 2), samples: samplesOf(it) }));
    const against = agreementAgainst(samplesOf(own), others, (ids) => ids.length >= 2);
    deepEqual(against, at === null ? null : { zxid: { hi: 1, lo: at }, voters: [2, 3] });
  });
}

test('areEqualSince needs equal digests at the last common zxid, from the given one on', () => {
  const own = samplesOf({ 4: 1, 5: 1, 6: 1 });
  const since = (other: Digests): boolean => areEqualSince(own, samplesOf(other), { hi: 1, lo: 5 });
  deepEqual([{ 5: 1 }, { 5: 2, 6: 1 }, { 5: 1, 6: 2 }, { 4: 1, 7: 1 }].map(since), [
    true,
    true,
    false,
    false,
  ]);
});

test('the samples of two members overlap if one lags by up to 24,000 txns', () => {
  const random = new Random(1);
  for (let count = 0; count < 100; count++) {
    const behind = 8192 + random.below(100_000);
    const [a, b] = [behind, behind + random.below(24_000)].map((it) =>
      parseSamples(`version=0${formatSamples(samplesAfter(it))}\n# static {}`),
    );
    deepEqual(a!.at(-1), samplesAfter(behind).at(-1));
    ok(areEqualSince(a!, b!, { hi: 1, lo: 0 }), `${behind}`);
  }
});

test('parseSamples returns none for a reply without samples, and never throws', () => {
  for (const text of ['', 'version=0', formatSamples([]), '\n# digests 1:2 x:3', '\n# digests 1']) {
    equal(parseSamples(text).length, 0, text);
  }
  const random = new Random(2);
  for (let count = 0; count < 1000; count++) {
    const characters = Array.from({ length: random.below(200) }, () =>
      random.pick([...'0fz: -\n']),
    );
    ok(parseSamples(`\n# digests ${characters.join('')}`).length <= 13);
  }
});
