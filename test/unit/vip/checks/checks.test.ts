import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CheckChange, Checks } from '../../../../vip/checks/checks.ts';
import { healthOf } from '../../../../vip/checks/health.ts';
import type { Observer } from '../../../../vip/checks/observer.ts';
import type { VipConfig } from '../../../../vip/config/model.ts';
import { leaseUnitsOf } from '../../../../vip/lease-unit.ts';
import { SimClock } from '../../../sim/clock.ts';
import { loadText } from '../../../support/config-files.ts';
import { EventQueue } from '../../../support/event-queue.ts';
import { ScriptedPrograms } from '../../../support/scripted-programs.ts';

async function load(checks: string, instance: string, more = ''): Promise<VipConfig> {
  const { config } = await loadText(`${checks}
    vrrp_instance VI_1 {
      interface eth0
      dont_track_primary
      virtual_router_id 1
      priority 100
      ${instance}
    }
    ${more}`);
  return config;
}

function start(config: VipConfig, facts: Partial<Observer> = {}) {
  const clock = new SimClock();
  const programs = new ScriptedPrograms();
  const changes = new EventQueue<CheckChange>();
  const observer: Observer = {
    isInterfaceUp: async () => true,
    processes: async () => [],
    readFile: async () => null,
    writeFile: async () => {},
    ...facts,
  };
  const checks = new Checks({ clock, programs, observer, log: () => {} }, changes.push);
  const interfaces = config.instances.flatMap(({ trackers }) =>
    trackers.filter(({ kind }) => kind === 'interface').map(({ name }) => name),
  );
  checks.replace(config.checks, interfaces);
  const [unit] = leaseUnitsOf(config);
  return {
    clock,
    programs,
    changes,
    checks,
    health: () => healthOf(unit!, (tracker) => checks.readingOf(tracker)),
    /** Advances the time, and fires the timers that are due. */
    pass: (ms: number) => {
      clock.pass(ms);
      clock.fireTimers();
    },
  };
}

const SCRIPT = (more: string): string => `vrrp_script chk {\n script "/chk"\n ${more}\n }`;
const TRACKED = 'track_script {\n chk\n }';

test('checks count failures and successes in a row', async () => {
  const config = await load(SCRIPT('fall 3\n rise 2\n interval 2'), TRACKED);
  const { programs, pass, health } = start(config);
  assert.equal(health(), null, 'nothing is known before the first result');
  const states = [0, 1, 1, 0, 1, 1, 1, 0, 1, 0, 0].map((status) => {
    programs.first.end(status);
    pass(2000);
    return health()?.isFaulty ? 'bad' : 'good';
  });
  assert.equal(
    states.join(' '),
    'good good good good good good bad bad bad bad good',
    'the third failure in a row counts, and the second success',
  );
});

test('checks take the first result at once, and with init_fail none before rise', async () => {
  const first = start(await load(SCRIPT('fall 3'), TRACKED));
  first.programs.first.end(1);
  assert.equal(first.health()?.isFaulty, true);

  const failed = start(await load(SCRIPT('rise 2\n init_fail'), TRACKED));
  assert.equal(failed.health()?.isFaulty, true);
  failed.programs.first.end(0);
  assert.equal(failed.health()?.isFaulty, true);
  failed.pass(1000);
  failed.programs.first.end(0);
  assert.equal(failed.health()?.isFaulty, false);
});

test('checks never run a script twice at once', async () => {
  const { programs, pass } = start(await load(SCRIPT('interval 1\n timeout 5'), TRACKED));
  assert.equal(programs.first.timeoutMs, 5000);
  pass(1000);
  pass(1500);
  assert.deepEqual(programs.running, ['/chk']);
  programs.first.end({ kind: 'timeout', timeoutMs: 5000 });
  assert.deepEqual(programs.running, [], 'the next run has its turn at 3 s');
  pass(499);
  assert.deepEqual(programs.running, []);
  pass(1);
  assert.deepEqual(programs.running, ['/chk']);
});

test('checks keep their results when a reload does not change them', async () => {
  const other = '\n vrrp_script new {\n script "/new"\n }';
  const run = start(await load(SCRIPT('fall 2'), TRACKED));
  run.programs.first.end(0);
  const tracked = 'track_script {\n chk\n new\n }';
  const reloaded = await load(`# a comment\n${SCRIPT('fall 2')}${other}`, tracked);
  run.checks.replace(reloaded.checks, []);
  assert.deepEqual(run.programs.running, ['/new']);
  assert.equal(run.checks.readingOf({ kind: 'script', name: 'chk' }), true);
  run.checks.replace([], []);
  assert.equal(run.checks.readingOf({ kind: 'script', name: 'chk' }), undefined);
  run.pass(1000);
  assert.deepEqual(run.programs.running, ['/new'], 'a removed check does not start again');
});

test('health has the points of scripts, and tells when a failure has cost some', async () => {
  for (const [weight, priority, lost] of [
    ['30', 100, true],
    ['-30', 70, true],
    ['-30 reverse', 130, false],
    ['30 reverse', 100, false],
  ] as const) {
    const { programs, health } = start(await load(SCRIPT(`weight ${weight}`), TRACKED));
    programs.first.end(1);
    assert.deepEqual(health(), { priority, hasLostPoints: lost, isFaulty: false }, weight);
  }
});

test('health follows interfaces, files and processes', async () => {
  const config = await load(
    `track_file load {\n file /load\n weight -2\n }
     vrrp_track_process proxy {\n process /usr/sbin/haproxy\n weight 10\n delay 5\n }`,
    `track_interface {\n eth1 weight -20\n }
     track_file {\n load\n }
     track_process {\n proxy\n }`,
  );
  const haproxy = { name: 'haproxy', commandLine: ['/usr/sbin/haproxy', '-Ws'] };
  let processes = [haproxy];
  const { changes, health, pass } = start(config, {
    isInterfaceUp: async () => false,
    readFile: async () => '7\n',
    processes: async () => processes,
  });
  await changes.take(3);
  assert.deepEqual(health(), {
    priority: 100 - 20 - 14 + 10,
    hasLostPoints: true,
    isFaulty: false,
  });
  processes = [];
  for (let seconds = 0; seconds < 6; seconds++) {
    assert.equal(health()?.priority, 76, `a process may be away for 5 s, not ${seconds}`);
    pass(1000);
    await new Promise(setImmediate);
  }
  assert.equal(health()?.priority, 66);
});

test('an interface that several instances track is looked at once', async () => {
  let lookCount = 0;
  const isInterfaceUp = async (): Promise<boolean> => {
    lookCount += 1;
    return true;
  };
  const { checks, changes } = start(await load('', ''), { isInterfaceUp });
  checks.replace([], ['eth0', 'eth0']);
  await changes.next();
  assert.equal(lookCount, 1);
});

test('a sync group has the lowest priority of its members, and fails as a whole', async () => {
  const second = `vrrp_instance VI_2 {
      interface eth0\n dont_track_primary\n virtual_router_id 2\n priority 90\n ${TRACKED}\n }
    vrrp_sync_group G {\n group {\n VI_1\n VI_2\n }\n }`;
  const { programs, health, pass } = start(await load(SCRIPT(''), '', second));
  programs.first.end(0);
  assert.deepEqual(health(), { priority: 90, hasLostPoints: false, isFaulty: false });
  pass(1000);
  programs.first.end(1);
  assert.equal(health()?.isFaulty, true);
});

test('many interfaces are polled no more often than a few, and a change shows at once', async () => {
  const names = Array.from({ length: 100 }, (_, number) => `vlan${number}`);
  const config = await load('', `track_interface {\n${names.join('\n')}\n}`);
  const facts = { down: '', lookCount: 0, report: (_names: readonly string[]): void => {} };
  const { changes, pass, checks } = start(config, {
    isInterfaceUp: async (name) => ++facts.lookCount > 0 && name !== facts.down,
    watchInterfaces: (onChange) => {
      facts.report = onChange;
      return () => {};
    },
  });
  for (let ms = 0; ms < 4000; ms += 200) {
    await new Promise(setImmediate);
    pass(200);
  }
  assert.equal(facts.lookCount, names.length);
  for (const _ of names) await changes.next();
  facts.down = 'vlan7';
  facts.report(['vlan7']);
  assert.deepEqual(await changes.next(), {
    kind: 'interface',
    name: 'vlan7',
    reading: false,
    detail: 'down',
  });
  checks.stop();
});
