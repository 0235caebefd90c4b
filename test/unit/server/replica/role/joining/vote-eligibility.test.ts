import { equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import { eligibilityOf } from '../../../../../../server/replica/role/joining/vote-eligibility.ts';
import { data, empty, looking, membersOf, probeRound, serving, upTo } from './reports.ts';

function decided(...call: Parameters<typeof probeRound>): string {
  const it = eligibilityOf(probeRound(...call));
  if (it.kind === 'wait') return `wait: ${it.reason.text}`;
  if (it.kind === 'vote') return `vote among ${[...it.latest.voters]}`;
  if (it.kind !== 'catch up') return `store ${[...it.members.voters]}`;
  const floor = it.floor === null ? 'no vote' : `vote from ${it.floor.zxid.lo}`;
  return `follow ${it.leaders}; ${floor}${it.isCandidate ? '; stand' : ''}`;
}

test('only the first server bootstraps, when all declared servers have replied', () => {
  equal(decided(1, empty(1)), 'store 1');
  equal(decided(3, empty(1), empty(2), empty(3)), 'store 1,2,3');
  match(decided(3, empty(1), empty(2)), /^wait: no reply from server 3,/);
  match(decided(3, empty(2), empty(1), empty(3)), /^wait: server 1 has yet to bootstrap/);
  match(decided(0, empty(1)), /^wait: .*needs its size/);
});

test('data of three static members does not found an ensemble of one', () => {
  const own = empty(1, { ...data(5), earlierVoters: upTo(3) });
  match(decided(1, own), /^wait: no reply from servers 2, 3.*raise the size to 3/);
  equal(decided(1, own, empty(2), empty(3)), 'store 1,2,3');
  equal(decided(1, empty(1), empty(2, data(5))), 'store 1,2');
});

test('an emptied voter follows a leader only if a quorum does without it', () => {
  equal(decided(3, empty(3), serving(1, 3), serving(2, 3)), 'follow 1; no vote');
  match(decided(3, empty(3), serving(1, 3)), /^wait: no reply from server 2,/);
});

test('an emptied voter hears all voters, and votes only for the longest history', () => {
  const [long, short] = [looking(1, 3, data(12)), looking(2, 3)];
  match(decided(3, empty(3), short), /^wait: no reply from server 1,/);
  equal(decided(3, empty(3), long, short), 'follow 1; vote from 12');
  equal(decided(3, empty(3, data(13)), long, short), 'follow 3; vote from 13; stand');
});

test('if a quorum is emptied, servers that may have joined must reply, too', () => {
  const left = [empty(2), looking(1, 3)];
  match(decided(4, empty(3), ...left), /^wait: no reply from server 4,/);
  const joined = looking(4, 4, { ...data(20), members: membersOf(4, '100000011') });
  equal(decided(4, empty(3), ...left, joined), 'follow 4; vote from 20');
});

test('the only voter does not begin empty beside a copy without a vote', () => {
  match(decided(2, empty(1), looking(2, 1)), /^wait: .*latest copy is on server 2/);
});

test('a member with data needs no reply, and takes the latest members', () => {
  equal(decided(0, looking(2, 3)), 'vote among 1,2,3');
  const later = looking(1, 1, { members: membersOf(1, '100000009') });
  equal(decided(3, looking(2, 3), later), 'vote among 1');
});

test('a server waits until the leader takes it for declared', () => {
  match(
    decided(2, empty(2), serving(1, 1)),
    /^wait: server 2 is outside the leader's declared size/,
  );
  equal(decided(0, empty(2), serving(1, 1, { wanted: upTo(2) })), 'follow 1; no vote');
});

test('a quorum of reused volumes stays out beside another ensemble, but not beside one stray', () => {
  const other = data(3, '0000000b');
  const reused = [looking(2, 3), looking(3, 3)] as const;
  match(decided(3, ...reused, serving(1, 1, other)), /^wait: .*another ensemble than server 1/);
  equal(decided(3, ...reused, looking(1, 3, other)), 'vote among 1,2,3');
  match(decided(2, empty(1, data(3)), empty(2, other)), /^wait: .*another ensemble/);
});

test('in a rolling upgrade, only a server with data takes the static members at once', () => {
  const old = serving(1, 3, { hasDeclaredSize: false, members: membersOf(3, '0'), position: null });
  equal(decided(5, empty(3, data(9)), old), 'store 1,2,3');
  match(decided(5, empty(3), old), /^wait: no reply/);
  equal(
    eligibilityOf({ ...probeRound(5, empty(3, data(9)), old), hasForgotten: true }).kind,
    'wait',
  );
});

test('servers that have held elections without data do not outrank a standalone server', () => {
  const alone = empty(1, {
    position: { peerEpoch: { hi: 0, lo: 0 }, zxid: { hi: 0, lo: 7 } },
    lineage: { hasZnodes: true, epochIds: new Map() },
  });
  const idle = { ...data(0), lineage: { ...data(0).lineage!, hasZnodes: false } };
  equal(decided(3, alone, empty(2), empty(3)), 'store 1,2,3');
  match(decided(3, alone, empty(2, idle), empty(3, idle)), /^wait: .*than servers 2, 3/);
});
