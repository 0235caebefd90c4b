import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PacketType } from '../../../../protocol/packet-type.ts';
import { LeaderScript } from './leader-script.ts';
import { zxid } from './packet-text.ts';

/** A leader with the followers 2 and 3, and 40 proposals on its own disk. */
function busyLeader(learnerQueueLimitBytes = 1 << 20) {
  const script = new LeaderScript({ history: '1:1', voters: 3, learnerQueueLimitBytes });
  script.establish('1:1');
  script.joins(3, '1:1');
  for (let i = 1; i <= 40; i++) script.proposes(`2:${i}`);
  script.leader.onDurable(zxid('2:40'));
  return script;
}

const ends = (script: LeaderScript) => script.take().filter((line) => /^(close|ended)/.test(line));
const answers = (script: LeaderScript, sid: number) =>
  script.says(sid, PacketType.PING, '2:0', Buffer.alloc(0));

test('a long queue ends a connection only when the quorum commits without it', () => {
  const script = busyLeader(100);
  script.halfTicks(2);
  assert.equal(script.leader.learners.size, 2);
  script.acks(2, '2:1');
  script.acks(2, '2:2');
  assert.deepEqual(ends(script), ['close 3: it reads too slowly: more than 100 bytes are queued']);
});

test('one packet of any length is no backlog', () => {
  const script = busyLeader();
  script.learner(3).queue.push(Buffer.alloc(2 << 20));
  script.acks(2, '2:1');
  assert.equal(script.learner(3).state, 'active');
});

test('a follower whose ACKs are late stays while the quorum needs it', () => {
  const script = busyLeader();
  script.leader.disconnected(script.learner(3));
  for (let i = 1; i <= 40; i++) {
    script.halfTicks(1);
    script.acks(2, `2:${i}`);
  }
  assert.deepEqual(ends(script), []);
  assert.equal(script.leader.outstandingCount, 0);
});

test('a follower whose ACKs are late is disconnected by a commit without it', () => {
  const script = busyLeader();
  script.acks(2, '2:40');
  for (let i = 1; i <= 30; i++) {
    script.halfTicks(1);
    answers(script, 2);
    script.acks(3, `2:${i}`);
  }
  assert.deepEqual(ends(script), []);
  script.proposes('2:41');
  script.leader.onDurable(zxid('2:41'));
  script.acks(2, '2:41');
  assert.deepEqual(ends(script), ['close 3: its acknowledgements are more than syncLimit behind']);
});

for (const [what, act, isProgress] of [
  ['receives a long proposal', (it) => it.says(3, PacketType.PROGRESS, '0:0'), true],
  ['sends a long request', (it) => it.learner(3).onBytes(), true],
  ['is throttled', (it) => Object.assign(it.learner(3), { isThrottled: true }), true],
  ['only answers PINGs', (it) => answers(it, 3), false],
  ['is silent', () => {}, false],
] as [string, (script: LeaderScript) => void, boolean][]) {
  test(`a follower that ${what} ${isProgress ? 'keeps' : 'loses'} its connection`, () => {
    const script = busyLeader();
    script.acks(2, '2:40');
    let wereDelayed = false;
    for (let i = 0; i < 30; i++) {
      act(script);
      answers(script, 2);
      script.halfTicks(1);
      wereDelayed ||= script.learner(3).areReportsDelayed;
    }
    assert.equal(script.learner(3).state, isProgress ? 'active' : 'closed');
    assert.equal(wereDelayed, isProgress, 'only then do its sessions get more time');
  });
}
