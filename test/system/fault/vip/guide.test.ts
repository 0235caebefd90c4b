/** Configurations as guides to keepalived have them, on two machines, without a change. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { until } from '../../../support/until.ts';
import { AddressNetwork } from './address-network.ts';
import { VipPrograms } from './vip-programs.ts';

/** Last numbers of the addresses. */
const ADDRESSES = { master: 101, other: 102, stays: 103, later: 104, checked: 105 } as const;
type Name = keyof typeof ADDRESSES;
const ipOf = (name: Name): string => `192.0.2.${ADDRESSES[name]}`;

/**
 * The habits of guides: comments behind values, tabs, zeros, a unit, a check that nobody defines.
 */
function guide(machine: string, folder: string): string {
  const isFirst = machine === 'a';
  const instance = (name: Name, isMaster: boolean, ...more: string[]): string => `
vrrp_instance ${name} {
    state ${more.some((it) => it.includes('preempt')) || !isMaster ? 'BACKUP' : 'MASTER'}
    interface lan0\t #physical interface
    virtual_router_id ${ADDRESSES[name]}\t#the same on both
    priority ${isMaster ? 100 : 80}\t #1 to 254
    advert_int 2
    authentication {
        auth_type PASS
        auth_pass 1111
    }
    virtual_ipaddress {
    ${ipOf(name)}/24 dev lan0 label lan0:${ADDRESSES[name]}
   }
${more.join('\n')}
}`;
  return `global_defs {
   router_id first\t #copied from the other machine
   vrrp_skip_check_adv_addr\t
   vrrp_strict
   vrrp_garp_interval 0\t#no delay
   vrrp_gna_interval 0\t#no delay
   vrrp_mcast_group4 224.0.0.18
}

vrrp_script check_file {
    script "${folder}/check.sh"

    interval 1

    weight -30

    fall 2

    rise 2

    timeout 2

}
include conf.d/*.conf
${instance('other', !isFirst, '    track_script {\n        nowhere\n    }')}
${instance('stays', isFirst, '    nopreempt\t#no preemption')}
${instance('later', isFirst, '    preempt_delay 5s\t#delay')}
${instance('checked', isFirst, '    track_script {\n check_file\n }')}
#include
${instance(
  'master',
  isFirst,
  `    notify_master "${folder}/told.sh master"
    notify_backup "${folder}/told.sh backup"
    notify_fault "${folder}/told.sh fault"`,
)}`;
}

test('okapi vip runs what guides to keepalived show', async (t) => {
  const network = AddressNetwork.make(t, ['a', 'b']);
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  await programs.startServer();
  const start = (machine: string, sign: RegExp) => {
    const folder = programs.pathOf(machine);
    mkdirSync(`${folder}/conf.d`, { recursive: true });
    const [main = '', included = ''] = guide(machine, folder).split('#include\n');
    writeFileSync(`${folder}/keepalived.conf`, main);
    writeFileSync(`${folder}/conf.d/first.conf`, included);
    const scripts = { check: `[ ! -f "${folder}/bad" ]`, told: `echo $1 >> ${folder}/told` };
    for (const [name, text] of Object.entries(scripts)) {
      writeFileSync(`${folder}/${name}.sh`, `#!/bin/bash\n${text}\n`, { mode: 0o755 });
    }
    const agent = programs.vipCommand(machine, `${folder}/keepalived.conf`);
    return programs.start(machine, sign, [...agent, '--ensemble', programs.server]);
  };
  /** Asks until a machine answers. On a busy machine, arping can read an answer too late. */
  const holderOf = async (name: Name): Promise<string | null> => {
    let holder: string | null = null;
    const isAnswered = (): boolean => {
      holder = network.whoHas(ipOf(name));
      return holder !== null;
    };
    await until(isAnswered, () => `nobody has the address '${name}'`);
    return holder;
  };
  const untilHeld = async (holders: Partial<Record<Name, string>>): Promise<void> => {
    for (const [name, machine] of Object.entries(holders)) {
      await until(
        () => network.whoHas(ipOf(name as Name)) === machine,
        () => `${machine} has not got the address '${name}'`,
      );
    }
  };

  const a = await start('a', /\(master\) Entering MASTER/);
  // With `nopreempt` the first holder stays, so b must not compete for that.
  await untilHeld({ stays: 'a' });
  await start('b', /\(other\) Entering MASTER/);
  await untilHeld({ master: 'a', other: 'b', stays: 'a', later: 'a', checked: 'a' });

  writeFileSync(programs.pathOf('a/bad'), '');
  await untilHeld({ checked: 'b' });
  rmSync(programs.pathOf('a/bad'));
  await untilHeld({ checked: 'a' });

  a.kill('SIGTERM');
  await once(a, 'exit');
  await untilHeld({ master: 'b', other: 'b', stays: 'b', later: 'b', checked: 'b' });

  // A busy machine can only lengthen this time. Without the delay, it is about 1.5 s.
  const restartMs = performance.now();
  await start('a', /\(later\) Entering MASTER/);
  assert(performance.now() - restartMs >= 5000, 'a has not waited for preempt_delay');
  await untilHeld({ master: 'a', other: 'b', later: 'a', checked: 'a' });
  assert.equal(await holderOf('stays'), 'b');
  const told = (machine: string): string =>
    readFileSync(programs.pathOf(`${machine}/told`), 'utf8');
  // The scripts run after the change.
  await until(
    () => /master\n.*master\n/s.test(told('a')) && /master\n.+\n/.test(told('b')),
    () => `a was told ${told('a')}, and b ${told('b')}`,
  );
  // A machine that gets the address before it has silenced it at the start was never a backup.
  // On a busy machine, the orders to five fences can be late at each start: a fault that passes.
  assert.match(told('a'), /^(?:(?:backup\n|fault\n)*master\n){2}$/);
  assert.match(told('b'), /^(?:(?:backup\n)?fault\n)*backup\nmaster\nbackup\n$/);
});
