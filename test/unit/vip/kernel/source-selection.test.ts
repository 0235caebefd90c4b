import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addressCommands } from '../../../../vip/kernel/address-commands.ts';
import { avoidedAsSource } from '../../../../vip/kernel/source-selection.ts';
import { loadText } from '../../../support/config-files.ts';

const OWN = ['10.0.0.5/24', 'fd00::5/64', 'fe80::5/64'];

test('an address is no source of connections where the machine has its own', async () => {
  for (const [line, options] of Object.entries({
    'fd00::1': 'nodad valid_lft 3 preferred_lft 0',
    'fd01::1': 'nodad valid_lft 3 preferred_lft 0',
    'fd00::1/64': 'nodad valid_lft 3 preferred_lft 0',
    'fe80::1/64': 'nodad valid_lft 3 preferred_lft 0',
    'fd01::1/64': 'nodad valid_lft 3 preferred_lft 3',
    'fd00::1 preferred_lft forever': 'nodad valid_lft 3 preferred_lft 3',
    '10.0.0.1': 'valid_lft 3 preferred_lft 3',
    '10.0.0.1/24': 'valid_lft 3 preferred_lft 3',
    '10.0.0.1/25': 'noprefixroute valid_lft 3 preferred_lft 3',
    '10.0.1.1/25': 'valid_lft 3 preferred_lft 3',
  })) {
    const { config } = await loadText(
      `vrrp_instance A {\ninterface eth0\nvirtual_ipaddress {\n${line}\n}\n}`,
    );
    const address = avoidedAsSource(config.instances[0]!.addresses[0]!, OWN);
    assert.equal(addressCommands(address).add(3).split(' dev eth0 ')[1], options, line);
  }
});
