import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LearnerHandler } from '../../../../../election/zab/learner-handler.ts';
import { ForwardedRequests } from '../../../../../server/replica/role/leader/forwarded-requests.ts';

const MIB = 1 << 20;

function start() {
  const jobs: (() => void)[] = [];
  const done: string[] = [];
  const requests = new ForwardedRequests({
    limitBytes: 16 * MIB,
    whenIdle: (run) => jobs.push(run),
    throttle: (learner, isThrottled) => Object.assign(learner, { isThrottled }),
    leader: { outstandingCount: 1 },
  });
  const send = (learner: LearnerHandler, count: number) => {
    for (let i = 0; i < count; i++) requests.add(learner, MIB, () => done.push(learner.name + i));
    return learner;
  };
  const run = (count: number) => {
    for (let i = 0; i < count; i++) jobs.shift()?.();
  };
  return { requests, send, run, done };
}

const learner = (name: string, hasAcknowledgedAll = false) =>
  ({ name, state: 'active', isThrottled: false, hasAcknowledgedAll }) as LearnerHandler;

test('learners take turns, and each keeps its order', () => {
  const { send, run, done } = start();
  send(learner('a'), 4);
  send(learner('b'), 2);
  run(10);
  assert.equal(done.join(), 'a0,b0,a1,b1,a2,a3');
});

test('above the limit, only a learner with more than a window is throttled', () => {
  const { send, run } = start();
  const [heavy, light] = [send(learner('a'), 20), send(learner('b'), 8)];
  assert.deepEqual([heavy.isThrottled, light.isThrottled], [true, false]);
  run(14);
  assert.equal(heavy.isThrottled, false);
});

test('without commits, a learner that owes an ACK is read until the next one', () => {
  const { requests, send } = start();
  const [follower, observer] = [send(learner('a'), 20), send(learner('b', true), 20)];
  requests.onStep(0);
  requests.onStep(999);
  assert.equal(follower.isThrottled, true);
  requests.onStep(1000);
  assert.deepEqual([send(follower, 1).isThrottled, observer.isThrottled], [false, true]);
  requests.onCommitted();
  assert.equal(send(follower, 1).isThrottled, true);
});

test('a disconnected learner loses the end of its requests, and frees their bytes', () => {
  const { requests, send, run, done } = start();
  Object.assign(send(learner('a'), 20), { state: 'closed' });
  requests.onStep(0);
  run(20);
  assert.deepEqual(done, ['a0']);
  assert.equal(send(learner('b'), 15).isThrottled, false);
});
