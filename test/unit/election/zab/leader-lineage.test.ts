import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import {
  type Lineage,
  NO_EPOCH_IDS,
  withEpochId,
} from '../../../../election/membership/lineage.ts';
import { LeaderLineage } from '../../../../election/zab/leader-lineage.ts';

const FIRST = withEpochId(NO_EPOCH_IDS, 1, '0000000a');
const OWN: Lineage = {
  hasZnodes: true,
  epochIds: FIRST,
  committed: { zxid: { hi: 1, lo: 5 }, byEpoch: 1 },
};

function leaderFrom(lo: number, earlier = FIRST): Lineage {
  return { hasZnodes: true, epochIds: withEpochId(earlier, 2, '0000000b', { hi: 1, lo }) };
}

const CASES: readonly (readonly [string, own: Lineage, leader: Lineage | null, boolean])[] = [
  ['continues the last committed write', OWN, leaderFrom(5), true],
  ['continues an earlier write', OWN, leaderFrom(4), false],
  ['does not know the epoch of the learner', OWN, leaderFrom(5, NO_EPOCH_IDS), false],
  ['is Apache ZooKeeper', OWN, null, false],
  ['has a learner without a commit record', { ...OWN, committed: undefined }, leaderFrom(5), false],
  ['continues all of a learner without one', { ...OWN, committed: undefined }, leaderFrom(7), true],
  ['has a learner without ids', { ...OWN, epochIds: NO_EPOCH_IDS }, leaderFrom(5), false],
  ['has a learner without znodes', { hasZnodes: false, epochIds: FIRST }, null, true],
];

for (const [what, lineage, leader, expected] of CASES) {
  test(`hasCommittedWrites is ${expected} for a leader that ${what}`, () => {
    const compared = new LeaderLineage({ lineage, currentEpoch: 1, lastZxid: { hi: 1, lo: 7 } });
    compared.compare(leader);
    equal(compared.hasCommittedWrites, expected);
  });
}
