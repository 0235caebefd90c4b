import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Diagnostics } from '../../../vip/config/diagnostics.ts';
import { checkAddresses } from '../../../vip/machine/check-machine.ts';
import { loadText } from '../../support/config-files.ts';

/** The virtual address, the addresses of the machine, the warning, and more of the instance. */
const CASES: readonly (readonly [string, string, string | null, string?])[] = [
  ['10.0.0.1', 'eth0=10.0.0.1 eth0=fe80::5', '10.0.0.1 is the only address of this machine'],
  ['fd00::1', 'eth0=fd00::1 eth0=fe80::5', 'fd00::1 is the only address of this machine'],
  ['10.0.0.1', 'eth0=10.0.0.1 docker0=172.17.0.1', '10.0.0.1 is the only address of eth0'],
  ['10.0.0.1', 'eth0=10.0.0.1 eth0=10.0.0.5', null],
  ['10.0.0.1', 'eth0=10.0.0.5', null],
  ['10.0.1.1 dev eth1', 'eth0=10.0.0.5 eth1=10.0.1.1', null],
  [
    '10.0.0.1',
    'eth0=10.0.0.5',
    'unicast_src_ip 10.0.0.1 is a virtual address',
    'unicast_src_ip 10.0.0.1',
  ],
];

test('lint warns of a virtual address that the machine needs for itself', async () => {
  for (const [line, machine, expected, more = ''] of CASES) {
    const { config } = await loadText(
      `vrrp_instance A {\ninterface eth0\n${more}\nvirtual_ipaddress {\n${line}\n}\n}`,
    );
    const present = machine.split(' ').map((text) => {
      const [device = '', ip = ''] = text.split('=');
      return { device, ip };
    });
    const diagnostics = new Diagnostics();
    checkAddresses(config, present, diagnostics);
    assert.deepEqual(
      diagnostics.sorted([]).map(({ what }) => what),
      expected === null ? [] : [expected],
    );
  }
});
