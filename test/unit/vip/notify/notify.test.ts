import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LeaseState } from '../../../../vip/lease/lease-events.ts';
import { type Notification, notificationOf } from '../../../../vip/notify/notification.ts';
import { NotifyQueue } from '../../../../vip/notify/notify-queue.ts';
import { SimClock } from '../../../sim/clock.ts';
import { loadText } from '../../../support/config-files.ts';
import { ScriptedPrograms } from '../../../support/scripted-programs.ts';

const { config } = await loadText(`vrrp_instance VI_1 {
  interface eth0
  virtual_router_id 1
  notify_master "/master.sh one 'two words'"
  notify_backup "/backup.sh"
  notify "/any.sh"
}
vrrp_instance VI_2 {
  interface eth0
  virtual_router_id 2
  notify "/any.sh x > /tmp/x 2>&1"
}`);

function notify(state: LeaseState['state'], at = 0): Notification {
  const { name, notify: commands } = config.instances[at]!;
  const subject = { kind: 'INSTANCE', name, notify: commands, priority: 100 } as const;
  return notificationOf({ state, epoch: 7, previous: 'ka2', why: '' }, [subject]);
}

function start() {
  const clock = new SimClock();
  const programs = new ScriptedPrograms();
  const failures: string[] = [];
  const queue = new NotifyQueue({ clock, programs }, ({ text }, reason) =>
    failures.push(`${text}: ${reason}`),
  );
  return { clock, programs, queue, failures };
}

test('notify programs run one after the other, with the arguments of keepalived', () => {
  const { programs, queue } = start();
  queue.push(notify('master'));
  assert.deepEqual(programs.running, ['/master.sh one two words']);
  assert.deepEqual(programs.first.environment, { OKAPI_EPOCH: '7', OKAPI_PREVIOUS: 'ka2' });
  programs.first.end(0);
  assert.deepEqual(programs.running, ['/any.sh INSTANCE VI_1 MASTER 100']);
  programs.first.end(0);
  assert.deepEqual(programs.running, []);
});

test('a notify program with signs of a shell gets its arguments, too', () => {
  const { programs, queue } = start();
  queue.push(notify('stopped', 1));
  assert.deepEqual(programs.running, [
    '/bin/sh -c /any.sh x > /tmp/x 2>&1 "$@" notify INSTANCE VI_2 STOP 100',
  ]);
});

test('only the newest of several states that wait is notified', () => {
  const { programs, queue } = start();
  queue.push(notify('fault'));
  queue.push(notify('master'));
  queue.push(notify('backup'));
  assert.deepEqual(programs.running, ['/any.sh INSTANCE VI_1 FAULT 100']);
  programs.first.end(0);
  assert.deepEqual(programs.running, ['/backup.sh']);
});

test('a notify program that fails runs again until it succeeds', () => {
  const { clock, programs, queue, failures } = start();
  queue.push(notify('master'));
  programs.first.end(1);
  programs.first.end(0);
  for (const delayMs of [1000, 2000]) {
    clock.pass(delayMs - 1);
    clock.fireTimers();
    assert.deepEqual(programs.running, []);
    clock.pass(1);
    clock.fireTimers();
    assert.deepEqual(programs.running, ['/master.sh one two words']);
    programs.first.end({ kind: 'timeout', timeoutMs: 120_000 });
  }
  assert.equal(failures.length, 3);
  assert.match(failures[2]!, /master\.sh.*: killed after 120 s/);
  clock.pass(4000);
  clock.fireTimers();
  programs.first.end(0);
  assert.equal(clock.timerCount, 0);
});

test('a newer state replaces a program that would run again', () => {
  const { clock, programs, queue } = start();
  queue.push(notify('master'));
  programs.first.end(1);
  programs.first.end(0);
  queue.push(notify('backup'));
  assert.deepEqual(programs.running, ['/backup.sh']);
  assert.equal(clock.timerCount, 0);
});

test('a queue is idle when its last program has succeeded', () => {
  const { clock, programs, queue } = start();
  let idleCount = 0;
  queue.push(notify('backup'));
  queue.whenIdle(() => idleCount++);
  programs.first.end(1);
  programs.first.end(0);
  assert.equal(idleCount, 0, 'one of them runs again');
  clock.pass(1000);
  clock.fireTimers();
  programs.first.end(0);
  assert.equal(idleCount, 1);
  queue.whenIdle(() => idleCount++);
  assert.equal(idleCount, 2);
});

test('a closed queue ends after its last programs, whether they succeed or not', () => {
  const { clock, programs, queue } = start();
  queue.push(notify('master'));
  queue.push(notify('stopped'));
  let isClosed = false;
  queue.close(() => {
    isClosed = true;
  });
  programs.first.end(0);
  programs.first.end(1);
  assert.deepEqual(programs.running, ['/any.sh INSTANCE VI_1 STOP 100']);
  assert.equal(isClosed, false);
  programs.first.end(1);
  assert.equal(isClosed, true);
  assert.equal(clock.timerCount, 0);
});
