/** Routes and rules of `okapi vip` in a real kernel, compared with those of keepalived. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { until } from '../../../support/until.ts';
import { AddressNetwork } from './address-network.ts';
import { VIP, VipPrograms } from './vip-programs.ts';

const LINES = `virtual_routes {
  src ${VIP} to 10.1.0.0/24 via 192.0.2.254 dev lan0
  10.2.0.0/24 gw 192.0.2.254 metric 5 no_track
  10.3.0.0/24 dev lan0
  10.4.0.0/24 via 192.0.2.254 or 192.0.2.253
  blackhole 10.5.0.0/24
  default via 192.0.2.254 table 100
  10.6.0.0/24 table 6909 nexthop via 192.0.2.254 dev lan0 weight 2 nexthop via 192.0.2.253 dev lan0
  10.7.0.7 dev lan0 scope link src ${VIP} mtu lock 1400 advmss 1300
  10.8.0.0/24 via 10.99.0.1 dev lan0 onlink
  10.9.0.0/24 via 192.0.2.254
  2001:db8:1::/64 via 2001:db8::fe dev lan0
  ::/0 via fe80::1 dev lan0 table 100 metric 7
  unreachable 2001:db8:2::/64
}
virtual_rules {
  from 10.1.0.0/24 table 100
  to 10.2.0.0/24 lookup 100 priority 50
  not fwmark 0x10/0xff iif lan0 table 6909
  from 10.3.0.0/24 prohibit
  from 2001:db8:1::/64 table 100
  fwmark 2 table 100 inet6
}`;
const STATIC = `static_ipaddress {
  198.51.100.1/24 dev lan0
}
static_routes {
  10.20.0.0/24 via 198.51.100.254
}
static_rules {
  from 198.51.100.1 table 100 priority 60
}`;
/** The number of lines that `ip` lists for `LINES` and `STATIC`. */
const ENTRY_COUNT = 21;
/** Entries of the administrator that equal one of `LINES` each. */
const FOREIGN = [
  'route add 10.9.0.0/24 via 192.0.2.254',
  'rule add to 10.2.0.0/24 lookup 100 priority 50',
];

test('the routes and rules of okapi vip follow its lease', async (t) => {
  const network = AddressNetwork.make(t, ['a']);
  if (network === null) return;
  const ip = (line: string): string => network.run('a', 'ip', '-o', ...line.split(' '));
  const listed = (): readonly string[] =>
    ['-4 route show table all', '-6 route show table all', '-4 rule', '-6 rule']
      .flatMap((line) => ip(line).split('\n'))
      .filter((line) => line !== '' && !line.includes('proto kernel'));
  const mark = / proto (?:181|18|keepalived)\b/;
  const own = (): readonly string[] =>
    listed().flatMap((line) => (mark.test(line) ? line.replace(mark, '') : []));
  for (const line of FOREIGN) ip(line);
  const before = listed();
  const programs = new VipPrograms(t, network);
  await programs.startServer();
  const facts = { priority: 100, lines: LINES, settings: STATIC };
  const sign = /Entering MASTER STATE/;
  const start = async (): Promise<ChildProcess> => {
    const started = await programs.startAgent('a', { ...facts, sign });
    // The lease does not wait for the static entries, of which the rule is the last.
    await until(() => own().some((line) => line.includes('from 198.51.100.1 ')));
    return started;
  };
  let agent = await start();
  const all = own();
  assert.equal(all.length, ENTRY_COUNT, all.join('\n'));

  await t.test('entries that vanish are set again', async () => {
    ip('route del 10.1.0.0/24');
    ip('-6 rule del fwmark 2');
    ip('address del 198.51.100.1/24 dev lan0');
    await until(() => own().length === all.length);
    assert.deepEqual(own(), all);
  });

  await t.test('a reload replaces them, and a refused route leaves the others', async () => {
    const routes = ['10.30.0.0/24 via 203.0.113.1', '10.31.0.0/24 dev lan0 table nowhere'];
    const lines = `virtual_routes {\n${routes.join('\n')}\n10.32.0.0/24 dev lan0\n}`;
    programs.agentCommand('a', { priority: 100, lines });
    agent.kill('SIGHUP');
    await until(() => own().length === 1 && own()[0]!.startsWith('10.32.0.0/24'));
    assert.ok(ip('address').includes(VIP));
    assert.ok(!ip('address').includes('198.51.100.1'));
  });

  await t.test('the start after a crash removes what the file no longer has', async () => {
    agent.kill('SIGKILL');
    await once(agent, 'exit');
    assert.equal(own().length, 1);
    agent = await start();
    assert.deepEqual(own(), all);
  });

  await t.test('a stop removes them, and leaves the equal ones of the administrator', async () => {
    agent.kill('SIGTERM');
    await once(agent, 'exit');
    assert.deepEqual(listed(), before);
  });

  const skip = spawnSync('keepalived', ['-v']).error !== undefined && 'keepalived is not installed';
  await t.test('keepalived sets the same', { skip }, async (t) => {
    // It takes an equal rule of the administrator for its own.
    ip('rule del priority 50');
    const keepalived = await programs.start('a', sign, programs.keepalivedCommand('a'));
    t.after(async () => {
      keepalived.kill('SIGTERM');
      await once(keepalived, 'exit');
    });
    await until(() => own().some((line) => line.includes('fwmark 0x2')));
    assert.deepEqual(own(), all);
  });
});
