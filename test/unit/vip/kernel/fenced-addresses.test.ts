import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FenceCommands } from '../../../../vip/kernel/fence-commands.ts';
import { fencedAddressesOf } from '../../../../vip/kernel/fenced-addresses.ts';
import { leaseUnitsOf } from '../../../../vip/lease-unit.ts';
import { loadText } from '../../../support/config-files.ts';

const SERVER = 'lb_kind NAT\n protocol TCP\n real_server 10.0.1.2 80 {\n }';
const DROP = 'drop';

test('no_accept drops all but virtual servers, where keepalived applies it', async () => {
  const cases: readonly (readonly [string, string, readonly string[]])[] = [
    ['', '', []],
    ['no_accept', '', [DROP]],
    ['no_accept\n accept', '', []],
    ['accept\n no_accept', '', [DROP]],
    ['no_accept\n priority 255', '', []],
    ['no_accept', `virtual_server 10.0.0.2 80 {\n ${SERVER}\n }`, [DROP]],
    ['no_accept', `virtual_server 10.0.0.1 80 {\n ${SERVER}\n }`, ['tcp dport 80 accept', DROP]],
    ['no_accept', `virtual_server fwmark 7 {\n ${SERVER}\n }`, ['meta mark 7 accept', DROP]],
  ];
  for (const [lines, more, expected] of cases) {
    const instance = `interface eth0\n virtual_ipaddress {\n 10.0.0.1\n }\n ${lines}`;
    const { config } = await loadText(`vrrp_instance VI_1 {\n ${instance}\n }\n${more}`);
    const addresses = fencedAddressesOf(leaseUnitsOf(config)[0]!, config, []);
    const layout = {
      addresses,
      kinds: ['4'],
      gates: [],
      announces: { 4: false, 6: false },
    } as const;
    const line = new FenceCommands('A', layout).install('inet', { emptied: [], placed: [] });
    const rules = line.matchAll(/no-accept ip daddr \{ 10\.0\.0\.1 \} (?!icmp|ct)(.*?) comment/g);
    const found = [...rules].map(([, rule]) => rule);
    assert.deepEqual(found, expected, `${lines} ${more}`);
  }
});
