import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findServices } from '../../../vip/forecast/candidates.ts';
import { leaseUnitsOf } from '../../../vip/lease-unit.ts';
import { loadText } from '../../support/config-files.ts';

/** Instances as `interface router-id address...`, and the nodes of each one that runs. */
const CASES: readonly (readonly [readonly string[], readonly string[]])[] = [
  [['eth0 1 fe80::1'], ['fe80::1 fe80::1%1']],
  [
    ['eth0 1 fe80::1', 'eth1 2 fe80::1'],
    ['fe80::1 fe80::1%1', 'fe80::1%2'],
  ],
  [
    ['eth0 1 fe80::1', 'eth1 1 fe80::1'],
    ['fe80::1 fe80::1%VI_0', 'fe80::1%VI_1'],
  ],
  [['eth0 1 fe80::1', 'eth0 2 fe80::1'], ['fe80::1 fe80::1%1']],
  [
    ['eth0 1 fe80::1 fd00::2 fd00::1', 'eth1 1 fe80::1 fd01::1'],
    ['fe80::1%fd00::1 fd00::2 fd00::1', 'fe80::1%fd01::1 fd01::1'],
  ],
  [['eth0 1 fd00::1', 'eth1 2 fd00::1'], ['fd00::1']],
];

test('a link-local address has a lease for each link', async () => {
  for (const [instances, expected] of CASES) {
    const blocks = instances.map((text, index) => {
      const [device, id, ...ips] = text.split(' ');
      const lines = [
        `interface ${device}`,
        `virtual_router_id ${id}`,
        'virtual_ipaddress {',
        ...ips,
      ];
      return `vrrp_instance VI_${index} {\n${lines.join('\n')}\n}\n}\n`;
    });
    const { config } = await loadText(blocks.join(''));
    assert.deepEqual(
      leaseUnitsOf(config).map((unit) => unit.nodes.join(' ')),
      expected,
    );
    assert.equal(findServices([{ name: 'a', config }]).length, expected.length);
  }
});
