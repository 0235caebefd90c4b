import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { agree, type Candidate, type CastVote, outranks } from '../../../../election/vote/vote.ts';
import { int64FromHex } from '../../../../protocol/int64.ts';
import type { PeerState } from '../../../../protocol/notification.ts';

function candidate(peerEpoch: string, zxid: string, leader: number): Candidate {
  return {
    leader: toServerId(leader),
    zxid: int64FromHex(zxid)!,
    peerEpoch: int64FromHex(peerEpoch)!,
  };
}

/** The first candidate of each line is preferred. */
const RANKS: readonly (readonly [string, Candidate, Candidate])[] = [
  [
    'a later epoch, with a shorter log',
    candidate('2', '100000001', 1),
    candidate('1', '1000000ff', 9),
  ],
  [
    'a longer log in the same epoch',
    candidate('1', '100000002', 1),
    candidate('1', '100000001', 9),
  ],
  ['a zxid above 2^31', candidate('1', '1ffffffff', 1), candidate('1', '100000001', 9)],
  [
    'a larger sid, if all else is equal',
    candidate('1', '100000001', 3),
    candidate('1', '100000001', 2),
  ],
  ['0, which is more than -1', candidate('0', '0', 1), candidate('0', 'ffffffffffffffff', 9)],
];

for (const [what, better, worse] of RANKS) {
  test(`first comes ${what}`, () => {
    equal(outranks(better, worse), true);
    equal(outranks(worse, better), false);
    equal(outranks(better, { ...better }), false);
  });
}

type Facts = {
  readonly state?: PeerState;
  readonly leader?: number;
  readonly zxid?: string;
  readonly round?: string;
  readonly epoch?: string;
  readonly version?: number;
};

function cast({
  state = 'LOOKING',
  leader = 1,
  zxid = '5',
  round = '7',
  epoch = '1',
  version = 2,
}: Facts): CastVote {
  return { ...candidate(epoch, zxid, leader), electionEpoch: int64FromHex(round)!, state, version };
}

const AGREEMENT: readonly (readonly [what: string, a: Facts, b: Facts, agree: boolean])[] = [
  ['the same, both looking', {}, {}, true],
  ['other leaders', {}, { leader: 2 }, false],
  ['other zxids, looking', {}, { zxid: '6' }, false],
  ['other rounds, looking', {}, { round: '8' }, false],
  ['other epochs, looking', {}, { epoch: '2' }, false],
  ['other versions, looking', {}, { version: 0 }, true],
  ['other rounds, one of them looking', { state: 'FOLLOWING' }, { round: '8' }, false],
  ['the same, one of them looking', { state: 'LEADING' }, {}, true],
  [
    'other rounds and zxids, both with a leader',
    { state: 'FOLLOWING' },
    { state: 'LEADING', round: '8', zxid: '6' },
    true,
  ],
  [
    'other epochs, both with a leader',
    { state: 'FOLLOWING' },
    { state: 'LEADING', epoch: '2' },
    false,
  ],
  [
    'other leaders, both with a leader',
    { state: 'FOLLOWING' },
    { state: 'LEADING', leader: 2 },
    false,
  ],
  [
    'other epochs, one of them old',
    { state: 'FOLLOWING', version: 0 },
    { state: 'LEADING', epoch: '2' },
    true,
  ],
  [
    'other epochs, both old',
    { state: 'FOLLOWING', version: 0 },
    { state: 'LEADING', epoch: '2', version: 0 },
    false,
  ],
  [
    'other leaders, one of them old',
    { state: 'FOLLOWING', version: 0 },
    { state: 'LEADING', leader: 2 },
    false,
  ],
];

for (const [what, a, b, expected] of AGREEMENT) {
  test(`${what}: ${expected ? 'they agree' : 'they do not'}`, () => {
    equal(agree(cast(a), cast(b)), expected);
    equal(agree(cast(b), cast(a)), expected);
  });
}
