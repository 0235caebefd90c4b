import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LeaseState } from '../../../../vip/lease/lease-events.ts';
import { leaseUnitsOf } from '../../../../vip/lease-unit.ts';
import { MailQueue } from '../../../../vip/notify/mail-queue.ts';
import { UnitNotices } from '../../../../vip/notify/unit-notices.ts';
import { SimClock } from '../../../sim/clock.ts';
import { loadText } from '../../../support/config-files.ts';
import { EventQueue } from '../../../support/event-queue.ts';
import { ScriptedPrograms } from '../../../support/scripted-programs.ts';

const CONFIG = `global_defs {
  notification_email {
    a@example.org
  }
  router_id r1
}
vrrp_instance VI_1 {
  interface eth0
  virtual_router_id 1
  notify_master "/master.sh"
  virtual_ipaddress {
    10.0.0.1
  }
}
vrrp_instance VI_2 {
  interface eth0
  virtual_router_id 2
  smtp_alert off
  priority 70
  notify_fault "/fault.sh"
  notify "/two.sh"
}
vrrp_sync_group G {
  group {
    VI_1
    VI_2
  }
  notify "/any.sh"
}`;

test('with retry, a change runs the scripts of the instances, then the group’s, and mails it', async () => {
  const { config } = await loadText(`@okapi notify retry\n${CONFIG}`);
  const [unit] = leaseUnitsOf(config);
  const clock = new SimClock();
  const programs = new ScriptedPrograms();
  const sent = new EventQueue<{ readonly subject: string; readonly lines: readonly string[] }>();
  const mails = new MailQueue(
    { clock, mailer: { send: async (mail) => sent.push(mail) } },
    () => {},
  );
  const ports = { clock, wallMs: () => clock.wallMs(), programs, mails, log: () => {} };
  const notices = new UnitNotices(ports, () => {});
  const tell = (state: LeaseState['state'], epoch: number, priority: number = 90): void => {
    const facts = {
      unit: unit!,
      config,
      fate: 'kept' as const,
      priorityOf: () => priority,
      diagnostics: ['keepalived.conf:3: a mistake'],
    };
    notices.tell({ state, epoch, previous: '', why: 'test' }, facts);
  };

  tell('master', 3);
  assert.deepEqual(programs.running, ['/master.sh']);
  programs.first.end(0);
  assert.deepEqual(programs.running, ['/two.sh INSTANCE VI_2 MASTER 90']);
  programs.first.end(0);
  assert.deepEqual(programs.running, ['/any.sh GROUP G MASTER 0']);
  programs.first.end(0);
  const [instance, group] = await sent.take(2);
  assert.equal(instance!.subject, '[r1] VRRP Instance VI_1 - Entering MASTER state');
  assert.equal(group!.subject, '[r1] VRRP Group G - Entering MASTER state');
  assert.equal(instance!.lines.at(-1), 'keepalived.conf:3: a mistake');

  tell('master', 3);
  assert.deepEqual(programs.running, [], 'a lease that continues after a reload is no news');
  tell('master', 4);
  assert.deepEqual(programs.running, ['/master.sh'], 'a new lease is');
  assert.equal((await sent.next()).lines.at(-1), 'Addresses: 10.0.0.1');
  for (let count = 0; count < 3; count++) programs.first.end(0);

  tell('fault', 4, 70);
  assert.deepEqual(programs.running, ['/fault.sh']);
  programs.first.end(0);
  assert.deepEqual(programs.running, ['/two.sh INSTANCE VI_2 FAULT 70']);
});

/** An instance with the default mode, whose scripts run until the test ends them. */
async function startInstance(text: string = 'vrrp_instance VI_1 {\n notify "/any.sh"\n }') {
  const { config } = await loadText(text);
  const clock = new SimClock();
  const programs = new ScriptedPrograms();
  const states: string[] = [];
  programs.onStart = ({ args }) => states.push(args![2]!);
  const ports = { clock, wallMs: () => 0, programs, mails: undefined as never, log: () => {} };
  const notices = new UnitNotices(ports, () => {});
  const facts = { unit: leaseUnitsOf(config)[0]!, config, priorityOf: () => 100, diagnostics: [] };
  let epoch = 0;
  const tell = (state: LeaseState['state'], fate: 'kept' | 'restarted' = 'kept'): void =>
    notices.tell({ state, epoch: epoch++, previous: 'ka2', why: '' }, { ...facts, fate });
  const pass = (ms: number): void => {
    clock.pass(ms);
    clock.fireTimers();
  };
  const reload = async (next: string): Promise<void> => {
    facts.config = (await loadText(next)).config;
    facts.unit = leaseUnitsOf(facts.config)[0]!;
  };
  return { clock, programs, states, notices, tell, pass, reload };
}

test('a failed script is a problem until the next change, and does not run again', async () => {
  const { clock, programs, notices, tell } = await startInstance();
  tell('backup');
  assert.equal(programs.first.timeoutMs, Number.POSITIVE_INFINITY);
  programs.first.end(3);
  assert.deepEqual(notices.scripts.problems, ['/any.sh has failed: exited with status 3']);
  assert.equal(clock.timerCount, 0);
  tell('master');
  assert.deepEqual(notices.scripts.problems, []);
});

test('running scripts delay only MASTER, and only for keepalived’s time in BACKUP', async () => {
  const { states, tell, pass } = await startInstance();
  tell('master');
  pass(2999);
  assert.deepEqual(states, ['BACKUP']);
  pass(1);
  tell('fault');
  tell('backup');
  pass(3000);
  tell('master');
  tell('stopped');
  assert.deepEqual(states, ['BACKUP', 'MASTER', 'FAULT', 'BACKUP', 'MASTER', 'STOP']);
});

test('MASTER follows when the BACKUP script ends, unless the lease is lost by then', async () => {
  const { programs, states, tell, pass } = await startInstance();
  tell('master');
  programs.first.end(0);
  assert.deepEqual(states.splice(0), ['BACKUP', 'MASTER']);
  tell('backup');
  tell('master');
  tell('fault');
  pass(3000);
  assert.deepEqual(states, ['BACKUP', 'FAULT']);
});

test('a reload with other addresses runs scripts only if the lease is given up', async () => {
  const { states, tell, pass } = await startInstance();
  tell('backup');
  tell('stopped', 'restarted');
  tell('backup');
  pass(3000);
  tell('master');
  tell('master');
  tell('stopped', 'restarted');
  assert.deepEqual(states, ['BACKUP', 'MASTER', 'BACKUP']);
});

for (const isEnding of [true, false]) {
  test(`MASTER waits for a notify_fault that ${isEnding ? 'ends' : 'hangs'}`, async () => {
    const { programs, tell, pass } = await startInstance(
      'vrrp_instance VI_1 {\n notify_fault /stop\n notify_master /start\n }',
    );
    tell('fault');
    pass(5000);
    tell('backup');
    tell('master');
    pass(2999);
    assert.deepEqual(programs.running, ['/stop']);
    if (isEnding) programs.first.end(0);
    else pass(1);
    assert.deepEqual(programs.running, isEnding ? ['/start'] : ['/stop', '/start']);
  });
}

test('after a reload, a waiting MASTER runs once for the present members of the group', async () => {
  const group = (...names: readonly string[]): string =>
    `${names.map((it) => `vrrp_instance ${it} {\n notify_master /${it}\n }\n`).join('')}
    vrrp_sync_group G {\n group {\n ${names.join('\n')}\n }\n notify_backup /stop\n }`;
  const { programs, tell, pass, reload } = await startInstance(group('kept', 'removed'));
  tell('master');
  await reload(group('kept', 'added'));
  tell('master');
  assert.deepEqual(programs.running, ['/stop']);
  programs.first.end(0);
  pass(3000);
  assert.deepEqual([...programs.running].sort(), ['/added', '/kept']);
});
