import { deepEqual, equal, ok, throws } from 'node:assert/strict';
import { test } from 'node:test';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { decodeNotification, encodeNotification } from '../../../../protocol/notification.ts';
import { ElectionScenario, ensemble } from './election-scenario.ts';

const THREE = ensemble([1, 2, 3]);
const FIVE = ensemble([1, 2, 3, 4, 5]);

/** Checks the events since the last call. */
function happened(scenario: ElectionScenario, expected: string): void {
  const lines = expected
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
  deepEqual(scenario.narrative(), lines);
}

test('the server with the longest log leads, without a wait when all three have voted for it', () => {
  const s = new ElectionScenario(THREE);
  s.look(1, { zxid: '1.5' });
  s.look(2, { zxid: '1.7' });
  s.look(3, { zxid: '1.6' });
  s.deliver();
  happened(
    s,
    `
    1 > 2  LOOKING 1 epoch 1 zxid 1.5 round 1
    1 > 3  LOOKING 1 epoch 1 zxid 1.5 round 1
    2 > 1  LOOKING 2 epoch 1 zxid 1.7 round 1
    2 > 3  LOOKING 2 epoch 1 zxid 1.7 round 1
    3 > 1  LOOKING 3 epoch 1 zxid 1.6 round 1
    3 > 2  LOOKING 3 epoch 1 zxid 1.6 round 1
    1 > 2  LOOKING 2 epoch 1 zxid 1.7 round 1
    1 > 3  LOOKING 2 epoch 1 zxid 1.7 round 1
    3 > 1  LOOKING 2 epoch 1 zxid 1.7 round 1
    1 is FOLLOWING 2 (round 1; for it 1 2 3)
    3 > 2  LOOKING 2 epoch 1 zxid 1.7 round 1
    2 is LEADING (round 1; for it 1 2 3)
    3 is FOLLOWING 2 (round 1; for it 1 2 3)`,
  );
});

test('a quorum waits 200 ms for a better candidate; a later server follows the elected leader', () => {
  const s = new ElectionScenario(THREE);
  s.look(1, { zxid: '1.5' });
  s.look(2, { zxid: '1.5' });
  s.deliver();
  s.pass(199);
  happened(
    s,
    `
    1 > 2  LOOKING 1 epoch 1 zxid 1.5 round 1
    2 > 1  LOOKING 2 epoch 1 zxid 1.5 round 1
    1 > 2  LOOKING 2 epoch 1 zxid 1.5 round 1`,
  );
  s.pass(1);
  happened(
    s,
    `
    1 is FOLLOWING 2 (round 1; for it 1 2)
    2 is LEADING (round 1; for it 1 2)`,
  );
  s.look(3, { zxid: '1.6' });
  s.deliver();
  happened(
    s,
    `
    3 > 1  LOOKING 3 epoch 1 zxid 1.6 round 1
    3 > 2  LOOKING 3 epoch 1 zxid 1.6 round 1
    2 hears that 3 looks
    1 > 3  FOLLOWING 2 epoch 1 zxid 1.5 round 1
    2 > 3  LEADING 2 epoch 1 zxid 1.5 round 1
    3 is FOLLOWING 2 (round 1; for it 1 2)`,
  );
});

test('a quorum does not wait for an unreachable server', () => {
  const s = new ElectionScenario(THREE);
  s.look(1, { zxid: '1.5' });
  s.input(1, { kind: 'unreached', id: toServerId(3) });
  s.look(2, { zxid: '1.5' });
  s.deliver();
  happened(
    s,
    `
    1 > 2  LOOKING 1 epoch 1 zxid 1.5 round 1
    2 > 1  LOOKING 2 epoch 1 zxid 1.5 round 1
    1 is FOLLOWING 2 (round 1; for it 1 2)
    1 > 2  LOOKING 2 epoch 1 zxid 1.5 round 1`,
  );
  s.input(2, { kind: 'unreached', id: toServerId(3) });
  happened(s, '2 is LEADING (round 1; for it 1 2)');
});

/** Servers 1 and 2 vote for 2, and only 2 knows that 3 does not run. Then 3 starts. */
function lateCandidate(isTentative: boolean): ElectionScenario {
  const s = new ElectionScenario(THREE, { isTentative: () => isTentative });
  s.look(1, { zxid: '1.5' });
  s.look(2, { zxid: '1.5' });
  s.input(2, { kind: 'unreached', id: toServerId(3) });
  s.deliver();
  equal(s.machine(2).peerState, 'LEADING');
  equal(s.machine(1).peerState, 'LOOKING');
  s.look(3, { zxid: '1.5' });
  s.narrative();
  return s;
}

test('an election continues when a voter leaves the elected server for one that has just started', () => {
  const s = lateCandidate(true);
  s.deliver();
  equal(s.narrative().filter((line) => line === '2 looks again').length, 1);
  for (const id of [1, 2, 3]) equal(s.machine(id).vote?.leader, 3);
});

test('a leader whose epoch has begun keeps its role when a voter leaves it', () => {
  const s = lateCandidate(false);
  s.deliver();
  s.pass(1000);
  equal(s.machine(2).peerState, 'LEADING');
});

test('a follower continues the election when the elected server votes for another one', () => {
  const s = new ElectionScenario(THREE, { isTentative: () => true });
  s.look(1, { zxid: '1.5' });
  s.look(2, { zxid: '1.5' });
  s.input(1, { kind: 'unreached', id: toServerId(3) });
  s.deliver();
  equal(s.machine(1).vote?.leader, 2);
  equal(s.machine(2).peerState, 'LOOKING');
  s.look(3, { zxid: '1.5' });
  s.deliver();
  for (const id of [1, 2, 3]) equal(s.machine(id).vote?.leader, 3);
});

/** Server 5 leads. 1 to 3 have lost it in a short outage, and vote for 3; 4 still follows it. */
function afterOutage(): ElectionScenario {
  let isTentative = false;
  const s = new ElectionScenario(FIVE, { isTentative: () => isTentative });
  for (const id of [1, 2, 3, 4, 5]) s.look(id, { zxid: '1.5' });
  s.deliver();
  for (const id of [4, 5]) s.input(id, { kind: 'epochEstablished', epoch: { hi: 0, lo: 1 } });
  for (const id of [1, 2, 3]) s.look(id, { zxid: '1.5' });
  s.deliver((from, to) => from <= 3 && to <= 3);
  isTentative = true;
  return s;
}

/** Lets a server ask the two that have a leader. Server 3 receives nothing from those. */
function returnToLeader(s: ElectionScenario, id: number): void {
  for (const to of [4, 5]) s.input(id, { kind: 'lost', id: toServerId(to) });
  s.deliver((from, to) => to !== 3 || from <= 3);
  equal(s.machine(id).vote?.leader, 5);
}

test('a candidate is not elected by a voter that has returned to the established leader', () => {
  const s = afterOutage();
  returnToLeader(s, 1);
  s.pass(200);
  for (const id of [2, 3]) equal(s.machine(id).peerState, 'LOOKING');
  s.pass(200);
  s.deliver();
  for (const id of [2, 3]) equal(s.machine(id).vote?.leader, 5);
});

test('a late candidate does not lead with voters that have joined the leader of its round', () => {
  for (const isElected of [false, true]) {
    const s = new ElectionScenario(FIVE, { isTentative: () => true });
    for (const id of [1, 2, 3, 4]) s.look(id, { zxid: '1.5' });
    s.deliver();
    for (const id of [3, 4]) {
      s.expire(id, 200);
      s.input(id, { kind: 'epochEstablished', epoch: { hi: 0, lo: 2 } });
    }
    s.look(5, { zxid: '1.6' });
    // 1 and 2 vote for 5, and the replies of 3 and 4 to them are lost.
    s.deliver((from, to) => from !== 3 && from !== 4 && (from !== 5 || to <= 2));
    for (const id of [1, 2]) {
      for (const to of [3, 4]) s.input(id, { kind: 'lost', id: toServerId(to) });
    }
    if (isElected) s.expire(5, 200);
    s.deliver((from, to) => to !== 5 || from <= 2);
    for (const id of [1, 2]) equal(s.machine(id).vote?.leader, 4);
    s.pass(200);
    equal(s.machine(5).peerState, 'LOOKING');
  }
});

test('a server that continues its election does not join a leader that has since voted for it', () => {
  const s = new ElectionScenario(THREE, { isTentative: () => true });
  const receives = (from: number, state: 'LOOKING' | 'FOLLOWING' | 'LEADING', leader: number) => {
    const notification = decodeNotification(
      encodeNotification({
        state,
        leader: { hi: 0, lo: leader },
        zxid: { hi: 1, lo: leader === 3 ? 6 : 5 },
        electionEpoch: { hi: 0, lo: 1 },
        peerEpoch: { hi: 0, lo: 1 },
        config: THREE.text,
        lineage: null,
      }),
    )!;
    s.input(3, { kind: 'notification', from: toServerId(from), notification });
  };
  s.look(3, { zxid: '1.6' });
  s.deliver();
  receives(2, 'LEADING', 2);
  receives(1, 'LOOKING', 3);
  s.pass(200);
  equal(s.machine(3).peerState, 'LEADING');
  receives(2, 'LOOKING', 3);
  // 1 has joined 2 on a late notification.
  receives(1, 'FOLLOWING', 2);
  equal(s.machine(3).peerState, 'LOOKING');
  receives(2, 'FOLLOWING', 3);
  s.pass(200);
  equal(s.machine(3).peerState, 'LEADING');
});

test('a withdrawn vote does not postpone a decision that has a quorum without it', () => {
  const s = new ElectionScenario(FIVE);
  for (const id of [1, 2, 3, 5]) s.look(id, { zxid: '1.5' });
  s.deliver();
  s.pass(50);
  const joined = { leader: { hi: 0, lo: 4 }, electionEpoch: { hi: 0, lo: 7 } };
  s.expire(1, 200);
  const notification = decodeNotification(
    encodeNotification({ ...s.machine(1).reply!, ...joined }),
  )!;
  s.input(5, { kind: 'notification', from: toServerId(1), notification });
  s.pass(150);
  equal(s.machine(5).peerState, 'LEADING');
});

test('an elected server and its follower join the established leader to which a voter has returned', () => {
  const s = afterOutage();
  for (const to of [4, 5]) s.input(1, { kind: 'lost', id: toServerId(to) });
  for (const id of [2, 3]) s.expire(id, 200);
  equal(s.machine(3).peerState, 'LEADING');
  equal(s.machine(2).vote?.leader, 3);
  s.deliver();
  for (const id of [1, 2, 3]) equal(s.machine(id).vote?.leader, 5);
});

test('a leader continues the election when its only voter has restarted', () => {
  const s = new ElectionScenario(THREE, { isTentative: () => true });
  for (const id of [1, 2]) s.look(id, { zxid: '1.5' });
  s.deliver();
  s.pass(200);
  s.crash(1);
  s.look(1, { zxid: '1.5' });
  s.deliver();
  s.pass(200);
  equal(s.machine(1).vote?.leader, 2);
  equal(s.machine(2).peerState, 'LEADING');
});

test('a quorum waits for an unreachable server when it sends a notification', () => {
  const s = new ElectionScenario(FIVE);
  s.look(1, { zxid: '1.5' });
  s.look(3, { zxid: '1.5' });
  for (const id of [4, 5]) s.input(1, { kind: 'unreached', id: toServerId(id) });
  s.look(4, { zxid: '1.4' });
  s.look(2, { zxid: '1.5' });
  s.deliver((_from, to) => to === 1);
  // Server 4 is known to vote for itself. It may still send a vote that counts.
  equal(s.machine(1).peerState, 'LOOKING');
  s.pass(200);
  equal(s.machine(1).peerState, 'LOOKING');
});

test('a server sends its vote again when a connection was lost during the election', () => {
  const s = new ElectionScenario(THREE);
  s.look(1, { zxid: '1.5' });
  s.deliver(() => false);
  s.narrative();
  s.input(1, { kind: 'lost', id: toServerId(3) });
  s.look(3, { zxid: '1.5' });
  s.deliver((from) => from === 1);
  happened(s, '1 > 3  LOOKING 1 epoch 1 zxid 1.5 round 1');
});

test('votes that a resting server received count in its next election', () => {
  const s = new ElectionScenario(THREE);
  s.input(1, { kind: 'pause' });
  s.look(2, { zxid: '1.7' });
  // Server 2 repeats its vote at growing intervals.
  for (let i = 0; i < 1000; i++) {
    s.deliver();
    s.pass(100);
  }
  s.narrative();
  s.look(1, { zxid: '1.5' });
  s.deliver();
  s.pass(200);
  s.deliver();
  equal(s.machine(1).peerState, 'FOLLOWING');
  equal(s.machine(2).peerState, 'LEADING');
});

test('a resting server reports that its vote is needed when the others are no quorum without it', () => {
  const s = new ElectionScenario(FIVE);
  for (const id of [1, 5]) s.input(id, { kind: 'pause' });
  // Also by the first one: if all rest, it would find nobody.
  for (const looking of [2, 3]) {
    s.look(looking, { zxid: '1.5' });
    s.deliver();
    const needed = s.narrative().filter((line) => line.includes('needed'));
    deepEqual([...new Set(needed)].sort(), ['the vote of 1 is needed', 'the vote of 5 is needed']);
  }
  s.look(4, { zxid: '1.5' });
  s.deliver();
  equal(s.narrative().filter((line) => line.includes('needed')).length, 0);
});

test('a server that is no candidate votes for the best other one, in its round', () => {
  const s = new ElectionScenario(THREE);
  for (let round = 0; round < 5; round++) s.input(3, { kind: 'pause' });
  s.look(2, { zxid: '1.5' });
  s.deliver();
  s.look(3, { zxid: '1.7' }, false);
  s.deliver();
  s.pass(200);
  s.deliver();
  equal(s.machine(2).peerState, 'LEADING');
  equal(s.machine(3).peerState, 'FOLLOWING');
});

test('a better candidate is elected when it starts within these 200 ms', () => {
  const s = new ElectionScenario(THREE);
  s.look(1, { zxid: '1.5' });
  s.look(2, { zxid: '1.5' });
  s.deliver();
  s.pass(199);
  s.look(3, { zxid: '1.6' });
  s.narrative();
  s.deliver();
  happened(
    s,
    `
    3 > 1  LOOKING 3 epoch 1 zxid 1.6 round 1
    3 > 2  LOOKING 3 epoch 1 zxid 1.6 round 1
    1 > 2  LOOKING 3 epoch 1 zxid 1.6 round 1
    1 > 3  LOOKING 3 epoch 1 zxid 1.6 round 1
    2 > 1  LOOKING 3 epoch 1 zxid 1.6 round 1
    1 is FOLLOWING 3 (round 1; for it 1 2 3)
    2 is FOLLOWING 3 (round 1; for it 1 2 3)
    2 > 3  LOOKING 3 epoch 1 zxid 1.6 round 1
    3 is LEADING (round 1; for it 1 2 3)`,
  );
});

test('the others elect a leader in the next round when the leader crashes, and it follows after a restart', () => {
  const s = new ElectionScenario(THREE);
  for (const id of [1, 2, 3]) s.look(id, { zxid: id === 2 ? '1.7' : '1.6' });
  s.deliver();
  s.narrative();
  s.crash(2);
  s.look(1, { zxid: '1.6' });
  s.deliver();
  // Server 3 has not noticed the crash yet. It names 2, which does not report that it leads.
  happened(
    s,
    `
    2 crashes
    1 > 3  LOOKING 1 epoch 1 zxid 1.6 round 2
    3 > 1  FOLLOWING 2 epoch 1 zxid 1.7 round 1`,
  );
  s.look(3, { zxid: '1.6' });
  s.deliver();
  s.pass(200);
  happened(
    s,
    `
    3 > 1  LOOKING 3 epoch 1 zxid 1.6 round 2
    1 > 3  LOOKING 3 epoch 1 zxid 1.6 round 2
    1 is FOLLOWING 3 (round 2; for it 1 3)
    3 is LEADING (round 2; for it 1 3)`,
  );
  s.look(2, { zxid: '1.7' });
  s.deliver();
  happened(
    s,
    `
    2 > 1  LOOKING 2 epoch 1 zxid 1.7 round 1
    2 > 3  LOOKING 2 epoch 1 zxid 1.7 round 1
    3 hears that 2 looks
    1 > 2  FOLLOWING 3 epoch 1 zxid 1.6 round 2
    3 > 2  LEADING 3 epoch 1 zxid 1.6 round 2
    2 is FOLLOWING 3 (round 2; for it 1 3)`,
  );
  equal(s.machine(2).vote?.electionEpoch.lo, 2, 'it has taken over the round of the others');
});

test('a crashed leader is not elected by its former followers, even if they are a quorum', () => {
  const s = new ElectionScenario(FIVE);
  for (const id of [1, 2, 3, 4, 5]) s.look(id, { zxid: '1.6' });
  s.deliver();
  s.narrative();
  s.crash(5);
  s.look(1, { zxid: '1.6' });
  s.deliver();
  s.pass(150);
  happened(
    s,
    `
    5 crashes
    1 > 2  LOOKING 1 epoch 1 zxid 1.6 round 2
    1 > 3  LOOKING 1 epoch 1 zxid 1.6 round 2
    1 > 4  LOOKING 1 epoch 1 zxid 1.6 round 2
    2 > 1  FOLLOWING 5 epoch 1 zxid 1.6 round 1
    3 > 1  FOLLOWING 5 epoch 1 zxid 1.6 round 1
    4 > 1  FOLLOWING 5 epoch 1 zxid 1.6 round 1`,
  );
});

test('a restarted leader does not lead because its former followers in the same round name it', () => {
  const s = new ElectionScenario(FIVE);
  for (const id of [1, 2, 3, 4, 5]) s.look(id, { zxid: '1.6' });
  s.deliver();
  s.narrative();
  s.crash(5);
  // The server has lost the end of its log. The simulation found this case (restarts, seed 79).
  s.look(5, { zxid: '1.5' });
  s.deliver();
  happened(
    s,
    `
    5 crashes
    5 > 1  LOOKING 5 epoch 1 zxid 1.5 round 1
    5 > 2  LOOKING 5 epoch 1 zxid 1.5 round 1
    5 > 3  LOOKING 5 epoch 1 zxid 1.5 round 1
    5 > 4  LOOKING 5 epoch 1 zxid 1.5 round 1
    1 > 5  FOLLOWING 5 epoch 1 zxid 1.6 round 1
    2 > 5  FOLLOWING 5 epoch 1 zxid 1.6 round 1
    3 > 5  FOLLOWING 5 epoch 1 zxid 1.6 round 1
    4 > 5  FOLLOWING 5 epoch 1 zxid 1.6 round 1`,
  );
  s.pass(1000);
  equal(s.machine(5).peerState, 'LOOKING');
});

test('an observer proposes no leader, follows the elected one, and is not counted', () => {
  const s = new ElectionScenario(ensemble([1, 2, 3], { observers: [4] }));
  for (const id of [1, 2, 3]) s.look(id, { zxid: '1.5' });
  s.deliver();
  s.narrative();
  s.look(4, { zxid: '1.9' });
  s.deliver();
  happened(
    s,
    `
    4 > 1  LOOKING nobody round 0
    4 > 2  LOOKING nobody round 0
    4 > 3  LOOKING nobody round 0
    1 > 4  FOLLOWING 3 epoch 1 zxid 1.5 round 1
    2 > 4  FOLLOWING 3 epoch 1 zxid 1.5 round 1
    3 > 4  LEADING 3 epoch 1 zxid 1.5 round 1
    4 is OBSERVING 3 (round 1; for it 1 2 3)`,
  );
});

test('two voters of four and an observer elect no leader', () => {
  const s = new ElectionScenario(ensemble([1, 2, 3, 4], { observers: [5] }));
  for (const id of [1, 2, 5]) s.look(id, { zxid: '1.5' });
  s.deliver();
  s.pass(10_000);
  for (const id of [1, 2, 5]) equal(s.machine(id).peerState, 'LOOKING');
});

test('a server of weight 0 is not elected, and its vote is not counted', () => {
  const more = ['group.1=1:2:3', 'weight.1=1', 'weight.2=1', 'weight.3=0'];
  const s = new ElectionScenario(ensemble([1, 2, 3], { more }));
  s.look(3, { zxid: '1.9' });
  s.look(1, { zxid: '1.5' });
  s.deliver();
  s.pass(200);
  equal(s.machine(1).peerState, 'LOOKING', 'of the weight of 2 there is 1');
  s.look(2, { zxid: '1.6' });
  s.deliver();
  // Server 3 keeps its vote for itself, as in Apache ZooKeeper, and sends it again.
  s.pass(200);
  s.deliver();
  deepEqual(
    [1, 2, 3].map((id) => `${s.machine(id).peerState} ${s.machine(id).vote?.leader}`),
    ['FOLLOWING 2', 'LEADING 2', 'LOOKING undefined'],
  );
  s.pass(60_000);
  s.deliver();
  equal(s.machine(3).vote?.leader, 2);
});

test('the only server of an ensemble elects itself', () => {
  const s = new ElectionScenario(ensemble([7]));
  s.look(7, { zxid: '0.0' });
  s.deliver();
  happened(s, '7 is LEADING (round 1; for it 7)');
});

test('servers that may have lost their data elect no leader, and follow an existing one', () => {
  const s = new ElectionScenario(THREE);
  s.look(1, { zxid: '-1', epoch: 0 });
  s.look(2, { zxid: '-1', epoch: 0 });
  s.deliver();
  s.pass(5000);
  for (const id of [1, 2]) equal(s.machine(id).peerState, 'LOOKING');

  const t = new ElectionScenario(THREE);
  for (const id of [2, 3]) t.look(id, { zxid: '1.5' });
  t.look(1, { zxid: '-1', epoch: 0 });
  t.deliver();
  t.pass(200);
  // Its vote is not counted, and it counts none. It sends a notification again and accepts the
  // result.
  t.deliver();
  deepEqual(
    [1, 2, 3].map((id) => t.machine(id).peerState),
    ['FOLLOWING', 'FOLLOWING', 'LEADING'],
  );
});

test('an election succeeds when messages are lost, because votes are repeated after 200, 400, 800 ms', () => {
  const s = new ElectionScenario(THREE);
  s.look(1, { zxid: '1.5' });
  s.look(2, { zxid: '1.5' });
  s.deliver(() => false);
  s.narrative();
  s.pass(200);
  s.deliver(() => false);
  s.pass(399);
  s.deliver();
  happened(s, '');
  s.pass(1);
  s.deliver();
  s.pass(200);
  happened(
    s,
    `
    1 > 2  LOOKING 1 epoch 1 zxid 1.5 round 1
    2 > 1  LOOKING 2 epoch 1 zxid 1.5 round 1
    1 > 2  LOOKING 2 epoch 1 zxid 1.5 round 1
    1 is FOLLOWING 2 (round 1; for it 1 2)
    2 is LEADING (round 1; for it 1 2)`,
  );
});

test('look throws when an election is running', () => {
  const s = new ElectionScenario(THREE);
  s.look(1, { zxid: '1.5' });
  throws(() => s.look(1, { zxid: '1.5' }), /only one election may run/);
});

test('an observer that does not know the leader as a voter keeps backing off', () => {
  const scenario = new ElectionScenario(ensemble([1, 2, 5], { observers: [4] }));
  scenario.restart(4, ensemble([1, 2, 3], { observers: [4] }));
  for (const id of [1, 2, 5]) scenario.look(id, { zxid: '1.5' });
  scenario.deliver();
  scenario.look(4, { zxid: '1.5' });
  for (let ms = 0; ms < 60_000; ms += 100) {
    scenario.deliver();
    scenario.pass(100);
  }
  // Two voters answer each question, and each answer is a warning. Without a backoff there are 600.
  const count = scenario.narrative().filter((line) => /> 4 +FOLLOWING 5/.test(line)).length;
  ok(count > 0 && count <= 30, `${count} answers`);
});

test('after an outage, a voter that hears of a leader soon asks again, but only once', () => {
  const s = new ElectionScenario(THREE);
  for (const id of [1, 2, 3]) s.look(id, { zxid: '1.5' });
  s.pass(1400);
  s.deliver((from, to) => from !== 1 && to !== 1);
  s.expire(2, 200);
  s.input(1, { kind: 'lost', id: toServerId(2) });
  s.deliver();
  equal(s.machine(1).deadline, 1600);
  s.pass(200);
  s.deliver((from) => from !== 3);
  equal(s.machine(1).deadline, 2000);
  s.pass(400);
  s.deliver();
  equal(s.machine(1).vote?.leader, 3);
});

test('after an outage, an observer that a voter has answered soon asks for the result', () => {
  const scenario = new ElectionScenario(ensemble([1, 2, 3], { observers: [4] }));
  for (const id of [1, 2, 3, 4]) scenario.look(id, { zxid: '1.5' });
  scenario.pass(1400);
  // The observer hears only of votes that are no quorum, and then the voters decide.
  scenario.deliver((from, to) => from === 4 || to === 4);
  scenario.input(3, { kind: 'lost', id: toServerId(1) });
  scenario.input(3, { kind: 'lost', id: toServerId(2) });
  scenario.deliver();
  scenario.pass(200);
  scenario.deliver();
  equal(scenario.machine(3).peerState, 'LEADING');
  equal(scenario.machine(4).peerState, 'OBSERVING');
});

test('a candidate enters the later round of a voter that proposes nobody', () => {
  const scenario = new ElectionScenario(ensemble([2, 3]));
  // Server 2 has missed the change that gives it a vote, and so takes no vote of an earlier round.
  scenario.restart(2, ensemble([3], { observers: [2] }));
  for (let round = 1; round <= 5; round++) {
    scenario.input(3, { kind: 'pause' });
    scenario.look(3, { zxid: '1.5' });
  }
  scenario.look(2, { zxid: '1.4' });
  scenario.deliver((from) => from === 3);
  scenario.restart(3, ensemble([2, 3]));
  scenario.look(3, { zxid: '1.5' });
  scenario.narrative();
  scenario.pass(400);
  scenario.deliver();
  const ofCandidate = scenario.narrative().filter((line) => line.startsWith('3 > 2'));
  equal(ofCandidate.at(-1), '3 > 2  LOOKING 3 epoch 1 zxid 1.5 round 5');
});
