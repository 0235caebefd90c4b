import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lossOf } from '../../../../../cli/ensemble/recover/loss.ts';
import type { Survivor, SurvivorProbe } from '../../../../../cli/ensemble/recover/survivors.ts';
import type { DataSource } from '../../../../../cli/files/data-source.ts';
import { QuorumConfig } from '../../../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../../../election/membership/server-id.ts';

const NEWEST = { epoch: 3, zxid: { hi: 3, lo: 10 } };
const LATER = { epoch: 3, zxid: { hi: 3, lo: 11 } };

function members(voters: readonly number[], rest = 'version=100000000'): QuorumConfig {
  return QuorumConfig.parse(`${voters.map((id) => `server.${id}=zk${id}:1:2\n`).join('')}${rest}`);
}

function survivor(id: number, isComplete = true): Survivor {
  const unknown = { ms: null, source: {} as DataSource, lineage: null };
  return { ...NEWEST, ...unknown, id: toServerId(id), place: `zk${id}`, isComplete };
}

/** Returns the verdict for server 1 as the only survivor, unless `facts` has others. */
function verdict(facts: Partial<SurvivorProbe> & { readonly hasOracle?: boolean }): string {
  const none = { missing: [], witnesses: [], untold: [], proposed: [], votes: [], committed: [] };
  const found = { ...none, survivors: [survivor(1)], highestEpoch: 3, ...facts };
  try {
    const { isPossible, lost } = lossOf(found, { hasOracle: facts.hasOracle === true });
    return `${isPossible ? 'may lose' : 'safe'} without ${lost}`;
  } catch (error) {
    return (error as Error).message;
  }
}

const TWO = [members([1, 2])];
const THREE = [members([1, 2, 3])];
const THIRD = toServerId(3);

for (const [title, facts, expected] of [
  ['one of two has all writes', { committed: TWO }, /^safe without 2$/],
  ['one of three may lack writes', { committed: THREE }, /^may lose without 2,3$/],
  ['an oracle can have let the other one write', { committed: TWO, hasOracle: true }, /^may lose/],
  [
    'a heavier server can have written alone',
    { committed: [members([1, 2], 'group.1=1:2\nweight.2=2')] },
    /^may lose/,
  ],
  [
    'a pending change can have made the other one a quorum',
    { committed: TWO, proposed: [members([2], 'version=30000000a')] },
    /^may lose/,
  ],
  [
    'a change that was replaced does not count',
    { committed: [members([1, 2], 'version=200000005')], proposed: [members([2])] },
    /^safe/,
  ],
  [
    'members that are later than the data show a later history',
    { committed: [...TWO, members([1, 4], 'version=30000000b')] },
    /^may lose without 4$/,
  ],
  ['so does a vote for a later candidate', { committed: TWO, votes: [LATER] }, /^may lose/],
  [
    'other static lines of a server count',
    { committed: [members([1, 2], ''), members([1, 2, 3], '')] },
    /^may lose/,
  ],
  [
    'data without logs proves nothing',
    { committed: TWO, survivors: [survivor(1, false)] },
    /^may lose without 1,2$/,
  ],
  [
    'a damaged survivor completes no quorum',
    { committed: THREE, survivors: [survivor(1), { ...survivor(2, false), isDamaged: true }] },
    /^may lose without 2,3$/,
  ],
  [
    'an observer proves nothing',
    { committed: [members([2, 3], 'server.1=zk1:1:2:observer')] },
    /^may lose/,
  ],
  [
    'a witness that has acknowledged more does not complete a quorum',
    { committed: THREE, witnesses: [{ ...LATER, id: THIRD }] },
    /^may lose/,
  ],
  [
    'a witness that has not does',
    { committed: THREE, witnesses: [{ ...NEWEST, id: THIRD }] },
    /needs no recovery: .* start server 1$/,
  ],
  [
    'a survivor that runs need not be started',
    { committed: THREE, survivors: [survivor(1), { ...survivor(3), source: null }] },
    /needs no recovery: .* start server 1$/,
  ],
  [
    'a running server with unknown data may complete a quorum',
    { committed: THREE, untold: [THIRD] },
    /may need no recovery: .* running server 3; start server 1;/,
  ],
  [
    'survivors that are no quorum of a pending change can be recovered',
    {
      committed: THREE,
      proposed: [members([1, 4, 5], 'version=30000000a')],
      survivors: [survivor(1), survivor(2)],
    },
    /^may lose without 3,4,5$/,
  ],
  ['without a survivor, a backup is needed', { committed: TWO, survivors: [] }, /okapi restore/],
] as const) {
  test(title, () => assert.match(verdict(facts), expected));
}
