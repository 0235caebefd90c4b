/** The same files run the same notify scripts under keepalived and under `okapi vip`. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { AddressNetwork } from './address-network.ts';
import { instanceText, LoggedProgram } from './logged-program.ts';
import { VipPrograms } from './vip-programs.ts';

type Step = {
  /** Number of scripts that the step starts. */
  readonly count: number;
  /** The configuration for a start or a reload, from the notify lines of each name. */
  readonly config?: (notify: (name: string) => string) => string;
  /** Writes a number into a `track_file`. */
  readonly write?: readonly ['fault' | 'points', number];
};

const TRACK = 'track_file {\nfault weight 0\npoints weight -10\n}';
const first = (lines: string): string => instanceText('A', ['192.0.2.100'], `${TRACK}\n${lines}`);
const second = (lines: string): string =>
  instanceText('B', ['192.0.2.101'], `virtual_router_id 52\npriority 70\n${lines}`);

/** The last step of each scenario is the shutdown. */
const SCENARIOS: Readonly<Record<string, readonly Step[]>> = {
  'instances through a fault and reloads': [
    { count: 4, config: (notify) => first(notify('A')) },
    { count: 0, write: ['points', 2] },
    { count: 4, config: (notify) => first(notify('A')) + second(notify('B')) },
    { count: 1, config: (notify) => first(`${notify('A')}\npriority 120`) },
    { count: 2, write: ['fault', 1] },
    { count: 4, write: ['fault', 0] },
    { count: 2 },
  ],
  'a sync group': [
    {
      count: 12,
      config: (notify) =>
        `vrrp_sync_group G {\ngroup {\nA\nB\n}\n${notify('G')}\n}\n${first(notify('A'))}${second(notify('B'))}`,
    },
    { count: 6, write: ['fault', 1] },
    { count: 12, write: ['fault', 0] },
    { count: 6 },
  ],
};

for (const [name, steps] of Object.entries(SCENARIOS)) {
  test(`failing and slow scripts have keepalived's order, count and arguments: ${name}`, async (t) => {
    if (spawnSync('keepalived', ['-v']).error !== undefined) {
      t.skip('keepalived is not installed');
      return;
    }
    const [expected, actual] = await Promise.all([play(t, 'ka', steps), play(t, 'ok', steps)]);
    assert.deepEqual(actual, expected);
  });
}

/** Returns the arguments of all scripts, in the order of their starts. */
async function play(
  t: TestContext,
  daemon: 'ka' | 'ok',
  steps: readonly Step[],
): Promise<readonly string[] | null> {
  const network = AddressNetwork.make(t, ['a'], daemon);
  if (network === null) return null;
  const programs = new VipPrograms(t, network);
  const [runs, script, file] = [
    programs.pathOf('runs'),
    programs.pathOf('notify.sh'),
    programs.pathOf('a.conf'),
  ];
  writeFileSync(runs, '');
  const tail = new LoggedProgram(t, ['tail', '-n', '+1', '-f', runs]);
  // Every script fails. notify_master and notify_backup first run until the end of the test.
  const slow = `case $2 in master|backup) tail --pid=${tail.child.pid} -f /dev/null;; esac`;
  writeFileSync(
    script,
    `#!/bin/sh\necho "$$ $# $*" >> ${runs}\nexec >/dev/null 2>&1\n${slow}\nexit 1\n`,
    { mode: 0o755 },
  );
  const notify = (name: string): string =>
    ['master', 'backup', 'fault', 'stop']
      .map((state) => `notify_${state} "${script} ${name} ${state} 'two words'"\n`)
      .join('')
      .concat(`notify "${script} any"`);
  let head = `@okapi ensemble ${programs.server}\nglobal_defs {\nscript_user root\n}\n`;
  for (const name of ['fault', 'points']) {
    writeFileSync(programs.pathOf(name), '0\n');
    head += `track_file ${name} {\nfile ${programs.pathOf(name)}\n}\n`;
  }
  if (daemon === 'ok') await programs.startServer();
  const command =
    daemon === 'ok' ? programs.vipCommand('a', file) : programs.keepalivedCommand('a');
  let agent: LoggedProgram | undefined;
  for (const { count, config, write } of steps) {
    if (write !== undefined)
      writeFileSync(programs.pathOf(write[0]), `${write[1]}\n`, { flag: 'r+' });
    else if (config === undefined) {
      agent!.child.kill('SIGTERM');
      await once(agent!.child, 'exit');
    } else {
      writeFileSync(file, head + config(notify));
      agent?.child.kill('SIGHUP');
      agent ??= new LoggedProgram(t, network.commandOn('a', ...command));
    }
    for (let at = 0; at < count; at++) await tail.until(/./);
  }
  // Scripts that start together write in any order. Their process ids, which wrap, are in order.
  const limit = Number(readFileSync('/proc/sys/kernel/pid_max', 'utf8'));
  const rank = (line: string): number =>
    (Number.parseInt(line, 10) - tail.child.pid! + limit) % limit;
  const lines = readFileSync(runs, 'utf8').trim().split('\n');
  return lines.sort((a, b) => rank(a) - rank(b)).map((line) => line.replace(/^\d+ /, ''));
}
