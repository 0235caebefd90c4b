import assert, { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import {
  HierarchicalVerifier,
  JointVerifier,
  MajorityVerifier,
} from '../../../../election/membership/quorum-verifier.ts';
import { type ServerId, toServerId } from '../../../../election/membership/server-id.ts';

function ids(...numbers: number[]): Set<ServerId> {
  return new Set(numbers.map(toServerId));
}

const CASES: readonly {
  readonly voters: readonly number[];
  readonly acks: readonly number[];
  readonly quorum: boolean;
}[] = [
  { voters: [1], acks: [], quorum: false },
  { voters: [1], acks: [1], quorum: true },
  { voters: [1, 2], acks: [1], quorum: false },
  { voters: [1, 2], acks: [1, 2], quorum: true },
  { voters: [1, 2, 3], acks: [2], quorum: false },
  { voters: [1, 2, 3], acks: [2, 3], quorum: true },
  { voters: [1, 2, 3, 4], acks: [1, 2], quorum: false },
  { voters: [1, 2, 3, 4], acks: [1, 2, 4], quorum: true },
  { voters: [1, 2, 3, 4, 5], acks: [1, 5], quorum: false },
  { voters: [1, 2, 3, 4, 5], acks: [1, 3, 5], quorum: true },
  { voters: [1, 2, 3], acks: [4, 5, 6], quorum: false },
  { voters: [1, 2, 3], acks: [1, 4, 5], quorum: false },
  { voters: [1, 2, 3], acks: [1, 2, 4], quorum: true },
  { voters: [], acks: [1], quorum: false },
];

for (const { voters, acks, quorum } of CASES) {
  test(`[${acks}] of [${voters}] is ${quorum ? 'a' : 'no'} quorum`, () => {
    const verifier = new MajorityVerifier(ids(...voters));
    assert.equal(verifier.containsQuorum(ids(...acks)), quorum);
  });
}

test('a voter is counted once when it is listed twice', () => {
  const verifier = new MajorityVerifier([1, 1, 2].map(toServerId));
  assert.deepEqual(verifier.voters, ids(1, 2));
  assert.equal(verifier.containsQuorum(ids(1)), false);
});

/** Groups as `sid*weight`, acknowledgements, and whether they are a quorum. */
const HIERARCHICAL: readonly (readonly [
  groups: readonly string[],
  acks: readonly number[],
  quorum: boolean,
])[] = [
  [['1 2 3', '4 5 6', '7 8 9'], [1, 2, 4, 5], true],
  [['1 2 3', '4 5 6', '7 8 9'], [1, 2, 4, 7], false],
  [['1 2 3', '4 5 6', '7 8 9'], [1, 2, 3], false],
  [['1 2 3', '4 5 6', '7 8 9'], [], false],
  // Half of a group or half of the groups is not enough.
  [['1 2', '3 4', '5 6'], [1, 3], false],
  [['1 2', '3 4'], [1, 2], false],
  [['1 2', '3 4'], [1, 2, 3, 4], true],
  // The weights count, not the number of servers.
  [['1*3 2 3'], [1], true],
  [['1*3 2 3'], [2, 3], false],
  [['1*2 2 3'], [1], false],
  [['1*2 2 3'], [1, 3], true],
  // A group with weight 0 does not count as a group.
  [['1 2 3', '4*0 5*0'], [1, 2], true],
  [['1 2 3', '4*0 5*0'], [4, 5, 1], false],
  [['1*0'], [1], false],
  // Servers outside the groups do not count.
  [['1 2 3'], [1, 8, 9], false],
];

function hierarchical(groups: readonly string[]): HierarchicalVerifier {
  const weights = groups.map(
    (group) =>
      new Map(
        group.split(' ').map((member) => {
          const [id, weight = '1'] = member.split('*');
          return [toServerId(Number(id)), Number(weight)];
        }),
      ),
  );
  return new HierarchicalVerifier(
    weights,
    weights.flatMap((group) => [...group.keys()]),
  );
}

for (const [groups, acks, quorum] of HIERARCHICAL) {
  test(`[${acks}] of the groups (${groups.join('), (')}) is ${quorum ? 'a' : 'no'} quorum`, () => {
    equal(hierarchical(groups).containsQuorum(ids(...acks)), quorum);
  });
}

test('any two hierarchical quorums have a common server', () => {
  const verifier = hierarchical(['1*2 2 3', '4 5', '6*3 7 8*0']);
  const quorums: number[] = [];
  for (let set = 0; set < 1 << 8; set++) {
    const acks = [1, 2, 3, 4, 5, 6, 7, 8].filter((id) => (set & (1 << (id - 1))) !== 0);
    if (verifier.containsQuorum(ids(...acks))) quorums.push(set);
  }
  ok(quorums.length > 10);
  for (const a of quorums) for (const b of quorums) ok((a & b) !== 0, `${a} and ${b}`);
});

test('an observer in a group adds to the weight of the group and cannot vote', () => {
  const group = new Map([1, 2, 3].map((id) => [toServerId(id), 1]));
  const verifier = new HierarchicalVerifier([group], ids(1, 2));
  equal(verifier.containsQuorum(ids(1, 3)), false);
  equal(verifier.containsQuorum(ids(1, 2)), true);
  equal(verifier.weightOf(toServerId(3)), 0);
});

test('weightOf returns 1 by default, and 0 for servers that do not vote', () => {
  const verifier = hierarchical(['1*0 2', '3*5']);
  deepEqual(
    [1, 2, 3, 4].map((id) => verifier.weightOf(toServerId(id))),
    [0, 1, 5, 0],
  );
  const majority = new MajorityVerifier(ids(1, 2));
  deepEqual(
    [1, 2, 3].map((id) => majority.weightOf(toServerId(id))),
    [1, 1, 0],
  );
});

test('containsLeader needs a voter with a weight, in each of the rules during a change', () => {
  const before = hierarchical(['1*0 2 3']);
  const joint = new JointVerifier([before, new MajorityVerifier(ids(1, 2))]);
  const leads = (...sids: number[]): boolean[] =>
    [before, joint].map((verifier) => verifier.containsLeader(ids(...sids)));
  deepEqual(leads(1), [false, false]);
  deepEqual(leads(3), [true, false]);
  deepEqual(leads(1, 3), [true, true]);
  deepEqual(leads(2), [true, true]);
  deepEqual(leads(), [false, false]);
});

test('toleratedFailureCount agrees with trying out every set of failures', () => {
  const verifiers = [
    ...[1, 2, 3, 4, 5].map(
      (count) => new MajorityVerifier(ids(...[1, 2, 3, 4, 5].slice(0, count))),
    ),
    ...[['1 2 3', '4 5'], ['1*2 2 3', '4 5', '6*3 7*0'], ['1*0'], ['1 2', '3 4', '5 6 7']].map(
      hierarchical,
    ),
  ];
  const all = [1, 2, 3, 4, 5, 6, 7];
  for (const [at, verifier] of verifiers.entries()) {
    for (let set = 0; set < 1 << all.length; set++) {
      const serving = all.filter((id) => (set & (1 << (id - 1))) !== 0);
      let expected = serving.length;
      for (let lost = 0; lost < 1 << all.length; lost++) {
        if ((lost & set) !== lost) continue;
        const left = serving.filter((id) => (lost & (1 << (id - 1))) === 0);
        if (verifier.containsQuorum(ids(...left))) continue;
        expected = Math.min(expected, serving.length - left.length - 1);
      }
      equal(verifier.toleratedFailureCount(ids(...serving)), expected, `${at}: ${serving}`);
    }
  }
});

test('during a change, as many servers can fail as under the stricter rule', () => {
  const joint = new JointVerifier([ids(1, 2, 3), ids(1, 2, 3, 4, 5)].map(majorityOf));
  equal(joint.toleratedFailureCount(ids(1, 2, 3, 4, 5)), 1);
  equal(joint.toleratedFailureCount(ids(1, 2, 3)), 0);
  equal(joint.toleratedFailureCount(ids(1, 4, 5)), -1);
});

test('during a change, only voters with the same part in both rules are interchangeable', () => {
  const joint = new JointVerifier([hierarchical(['1 2 3*2 4']), majorityOf(ids(1, 2, 3, 5))]);
  const classes = [...ids(1, 2, 3, 4, 5)].map((id) => joint.classOf(id));
  deepEqual(
    classes.map((name) => classes.indexOf(name)),
    [0, 0, 2, 3, 4],
  );
});

function majorityOf(voters: Set<ServerId>): MajorityVerifier {
  return new MajorityVerifier(voters);
}
