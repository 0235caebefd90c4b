import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandError } from '../../../../../cli/command/exit.ts';
import { UNIT_MARK } from '../../../../../cli/run/service/systemd-unit.ts';
import {
  installVip,
  uninstallVip,
  type VipMachine,
  type VipPlan,
} from '../../../../../cli/run/service/vip-service.ts';
import { vipUnit } from '../../../../../cli/run/service/vip-unit.ts';
import type { StartReport } from '../../../../../vip/start-report.ts';

const UNIT = '/units/okapi-vip.service';
const DROP_IN = '/units/keepalived.service.d/zz-okapi-vip.conf';
const STARTED: StartReport = { outcome: 'started', lines: ['VI_1: MASTER'], neededMs: 9000 };

/** A scripted systemd. A unit runs the text that was loaded at its start. */
class ScriptedSystemd implements VipMachine {
  readonly hasSystemd = true;
  readonly isRoot = true;
  readonly files = new Map<string, string>();
  loaded = new Map<string, string>();
  /** Text of each running unit; '' for the real keepalived. */
  readonly running = new Map<string, string>();
  readonly enabled = new Set<string>();
  /** Whether an agent has left rules in the kernel. */
  hasFence = false;
  keepalived = { LoadState: 'loaded', ConflictedBy: 'shutdown.target' };
  pid = 100;
  readonly steps: string[] = [];
  /** Called before each step; true makes the step fail. */
  fails: (step: string, index: number) => boolean = () => false;
  reply: () => StartReport | null = () => STARTED;
  #nowMs = 0;

  /** All that a rollback must restore. */
  get state(): object {
    const { files, loaded, running, enabled, hasFence } = this;
    return structuredClone({ files, loaded, running, enabled, hasFence });
  }

  unitPath(name: string): string {
    return `/units/${name}.service`;
  }

  async read(path: string): Promise<string | null> {
    return this.files.get(path) ?? null;
  }

  async write(path: string, text: string): Promise<void> {
    if (this.#step(`write ${path}`)) throw new Error('the disk is full');
    this.files.set(path, text);
  }

  async remove(path: string): Promise<void> {
    this.files.delete(path);
  }

  async systemctl(verb = '', name = ''): Promise<number> {
    const isFailing = this.#step(`${verb} ${name}`.trim());
    // A command that fails has often done a part of its work.
    if (verb === 'daemon-reload') this.loaded = new Map(this.files);
    if (verb === 'enable') this.enabled.add(name);
    if (verb === 'disable') this.enabled.delete(name);
    if (verb === 'stop' || verb === 'restart') this.running.delete(name);
    if (isFailing) return 1;
    if (verb === 'start' || verb === 'restart') this.#start(name);
    return 0;
  }

  async show(unit: string): Promise<ReadonlyMap<string, string>> {
    if (this.#step(`show ${unit}`)) throw new CommandError('systemctl show failed');
    const isRunning = this.running.has(unit);
    return new Map([
      ['ActiveState', isRunning ? 'active' : 'inactive'],
      ['UnitFileState', this.enabled.has(unit) ? 'enabled' : 'disabled'],
      ['MainPID', String(isRunning ? this.pid : 0)],
      ...(unit === 'keepalived' ? Object.entries(this.keepalived) : []),
    ]);
  }

  async askAgent(name: string): Promise<StartReport | null> {
    return this.running.get(name)?.includes('START_SOCKET') === true ? this.reply() : null;
  }

  async cleanKernel(): Promise<void> {
    this.hasFence = this.running.has('okapi-vip');
  }

  nowMs(): number {
    return this.#nowMs;
  }

  async pause(ms: number): Promise<void> {
    this.#nowMs += ms;
  }

  #start(name: string): void {
    if (name === 'keepalived' && this.loaded.has(DROP_IN)) this.#start('okapi-vip');
    else {
      this.running.set(name, this.loaded.get(this.unitPath(name)) ?? '');
      this.hasFence ||= name !== 'keepalived';
      this.pid += 1;
    }
    assert.ok(!this.running.has('keepalived') || !this.running.has('okapi-vip'), 'two holders');
  }

  #step(step: string): boolean {
    return this.fails(step, this.steps.push(step) - 1);
  }
}

function plan({ name = 'okapi-vip', digest = 'new', ...rest } = {}): VipPlan {
  return {
    name,
    unit: ({ isLinked }) => vipUnit(['/okapi', 'vip'], null, { name, isLinked, digest }),
    examine: async () => {},
    signal: new AbortController().signal,
    ...rest,
  };
}

async function withKeepalived(): Promise<ScriptedSystemd> {
  const machine = new ScriptedSystemd();
  await machine.systemctl('enable', 'keepalived');
  await machine.systemctl('start', 'keepalived');
  return machine;
}

/** Machines as an installation finds them. */
const MACHINES: Readonly<Record<string, () => Promise<ScriptedSystemd>>> = {
  'nothing runs': async () => new ScriptedSystemd(),
  'keepalived runs': withKeepalived,
  'a unit of an earlier release runs': async () => {
    const machine = new ScriptedSystemd();
    machine.files.set(UNIT, `${UNIT_MARK}\nConflicts=keepalived.service\n`);
    machine.keepalived.ConflictedBy = 'okapi-vip.service';
    for (const verb of ['daemon-reload', 'enable', 'start']) {
      await machine.systemctl(verb, 'okapi-vip');
    }
    return machine;
  },
  'the service runs with other options': async () => {
    const machine = await withKeepalived();
    await installVip(plan({ digest: 'old' }), machine);
    return machine;
  },
};

for (const [situation, make] of Object.entries(MACHINES)) {
  /** Returns the steps of an installation that succeeds. */
  const allSteps = async (): Promise<readonly string[]> => {
    const machine = await make();
    machine.steps.length = 0;
    await installVip(plan(), machine);
    return machine.steps;
  };

  test(`installVip starts the agent in the place of keepalived if ${situation}`, async () => {
    const machine = await make();
    assert.equal((await installVip(plan(), machine))[0], 'VI_1: MASTER');
    assert.deepEqual([...machine.running], [['okapi-vip', plan().unit({ isLinked: true })]]);
    assert.ok(machine.enabled.has('okapi-vip'));
    assert.match(machine.loaded.get(DROP_IN)!, /^Requires=okapi-vip.service$/m);
  });

  test(`installVip restores all after the failure of any step if ${situation}`, async () => {
    for (const [failing, step] of (await allSteps()).entries()) {
      const machine = await make();
      const before = machine.state;
      machine.steps.length = 0;
      machine.fails = (_, index) => index === failing;
      await assert.rejects(installVip(plan(), machine), CommandError, step);
      assert.deepEqual(machine.state, before, step);
    }
  });

  test(`installVip leaves units that can boot at any step if ${situation}`, async () => {
    const machine = await make();
    machine.fails = (step) => {
      const unit = machine.files.get(UNIT);
      const wantsKeepalived = machine.enabled.has('okapi-vip') && /^Wants=keep/m.test(unit ?? '');
      if (machine.files.has(DROP_IN)) assert.ok(unit !== undefined, `no holder before ${step}`);
      else assert.ok(!wantsKeepalived, `two holders before ${step}`);
      return false;
    };
    await installVip(plan(), machine);
  });

  test(`installVip restores all after Ctrl-C at any step if ${situation}`, async () => {
    // The last two steps follow the agent's last report, and complete the installation.
    for (const [at, step] of (await allSteps()).slice(0, -2).entries()) {
      const machine = await make();
      const before = machine.state;
      const controller = new AbortController();
      machine.steps.length = 0;
      machine.fails = (_, index) => {
        if (index === at) controller.abort('SIGINT');
        return false;
      };
      const interrupted = { ...plan(), signal: controller.signal };
      await assert.rejects(installVip(interrupted, machine), /interrupted by SIGINT/, step);
      assert.deepEqual(machine.state, before, step);
    }
  });

  test(`installVip restores all if the agent gets no state and ${situation}`, async () => {
    const pending: StartReport = { ...STARTED, outcome: 'pending', lines: ['VI_1: BACKUP'] };
    const failed: StartReport = { ...STARTED, outcome: 'failed', lines: ['VI_1: FAULT'] };
    const cases: readonly [(machine: ScriptedSystemd) => ScriptedSystemd['reply'], RegExp][] = [
      [() => () => null, /no state after 60 s: it does not reply/],
      [() => () => pending, /no state after 69 s: VI_1: BACKUP/],
      [() => () => failed, /has not started: VI_1: FAULT; read its log/],
      [
        () => {
          const replies = [STARTED];
          return () => replies.shift() ?? failed;
        },
        /VI_1: FAULT/,
      ],
      [(machine) => () => (machine.pid++ > 0 ? STARTED : null), /its process has ended/],
    ];
    for (const [replyOf, message] of cases) {
      const machine = await make();
      const before = machine.state;
      machine.reply = replyOf(machine);
      await assert.rejects(installVip(plan(), machine), message);
      assert.deepEqual(machine.state, before);
    }
  });
}

test('installVip changes nothing before its examination has passed', async () => {
  const machine = await withKeepalived();
  machine.steps.length = 0;
  const examine = (pid: string | null): Promise<void> => Promise.reject(new CommandError(`${pid}`));
  await assert.rejects(installVip({ ...plan(), examine }, machine), { message: '101' });
  await assert.rejects(installVip(plan({ name: 'keepalived' }), machine), /choose another name/);
  assert.deepEqual(machine.steps, ['show okapi-vip', 'show keepalived']);
});

test('installVip continues a rollback after a failure, and names it', async () => {
  const machine = await withKeepalived();
  machine.fails = (step) => step === 'restart okapi-vip' || step === 'stop okapi-vip';
  await assert.rejects(installVip(plan(), machine), /incomplete: systemctl stop okapi-vip failed/);
  assert.deepEqual([...machine.running.keys()], ['keepalived']);
});

test('a second installVip reloads the agent, and does not restart it', async () => {
  const machine = await withKeepalived();
  await installVip(plan(), machine);
  const before = [machine.state, machine.pid];
  await installVip(plan(), machine);
  assert.deepEqual([machine.state, machine.pid], before);
  assert.ok(machine.steps.includes('reload okapi-vip'));
});

test('installVip does not link a second agent to keepalived.service', async () => {
  for (const situation of ['a unit of an earlier release runs', 'keepalived runs']) {
    const machine = await MACHINES[situation]!();
    if (machine.running.has('keepalived')) await installVip(plan(), machine);
    const dropIn = machine.files.get(DROP_IN);
    await installVip(plan({ name: 'second' }), machine);
    assert.equal(machine.files.get(DROP_IN), dropIn);
    assert.doesNotMatch(machine.running.get('second')!, /keepalived\.service/);
  }
});

test('uninstallVip gives keepalived back, also if it was disabled meanwhile', async () => {
  const machine = await withKeepalived();
  const before = machine.state;
  await installVip(plan(), machine);
  machine.enabled.delete('keepalived');
  assert.match((await uninstallVip('okapi-vip', machine)).join(), /keepalived runs again/);
  assert.deepEqual(machine.state, before);
});

test('uninstallVip starts no keepalived that is masked, or in the place of a stopped agent', async () => {
  for (const isMasked of [true, false]) {
    const machine = await withKeepalived();
    await installVip(plan(), machine);
    if (isMasked) machine.keepalived.LoadState = 'masked';
    else await machine.systemctl('stop', 'okapi-vip');
    assert.deepEqual(await uninstallVip('okapi-vip', machine), ['keepalived does not run.']);
    assert.equal(machine.files.size + machine.running.size, 0);
  }
});

test('the unit of okapi vip asks for no real time', () => {
  assert.doesNotMatch(vipUnit(['/okapi'], null), /^CPUSchedulingPolicy=(rr|fifo)|^LimitRTTIME/m);
});
