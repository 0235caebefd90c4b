import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { VirtualAddress } from '../../../../vip/config/model.ts';
import { addressCommands } from '../../../../vip/kernel/address-commands.ts';
import { AddressList } from '../../../../vip/kernel/address-list.ts';
import type { CommandShell } from '../../../../vip/kernel/command-shell.ts';
import { KernelAddresses } from '../../../../vip/kernel/kernel-addresses.ts';

const ADDRESS: VirtualAddress = {
  ip: '192.0.2.100',
  family: 4,
  prefixLength: 24,
  device: 'eth0',
  label: null,
  scope: null,
  broadcast: null,
  peer: null,
  flags: [],
  preferredLifetime: null,
  place: { file: 'keepalived.conf', line: 1 },
};

const portsOf = (ip: CommandShell) => ({ ip, list: new AddressList(ip) });

/** Executes `ip` for one interface that has `assigned`. */
function fakeIp(assigned: Set<string>, lines: string[]): CommandShell {
  return {
    run(line, onReply) {
      lines.push(line);
      const [, verb = '', ip = ''] = line.split(' ');
      let reply = '';
      if (verb === 'add' && assigned.has(ip)) {
        reply = 'Error: ipv4: Address already assigned.\nCommand failed -:1\n';
      } else if (verb === 'add' || verb === 'change') assigned.add(ip);
      else if (verb === 'del') assigned.delete(ip);
      queueMicrotask(() => onReply(reply));
    },
  };
}

test('addressCommands passes the options of an address on', () => {
  const commands = addressCommands({
    ...ADDRESS,
    label: 'eth0:1',
    scope: 'link',
    broadcast: '+',
    flags: ['home', 'noprefixroute'],
    preferredLifetime: 0,
  });
  assert.equal(
    commands.add(3),
    'address add 192.0.2.100/24 dev eth0 label eth0:1 scope link brd + noprefixroute valid_lft 3 preferred_lft 0',
  );
  const peer = addressCommands({ ...ADDRESS, peer: '192.0.2.1', prefixLength: 32 });
  assert.equal(peer.remove, 'address del 192.0.2.100 peer 192.0.2.1/32 dev eth0');
  const v6 = addressCommands({ ...ADDRESS, ip: '2001:db8::1', family: 6, prefixLength: 64 });
  assert.equal(
    v6.change(2),
    'address change 2001:db8::1/64 dev eth0 nodad valid_lft 2 preferred_lft 2',
  );
});

test('KernelAddresses reports additions, and extends what is there', async () => {
  const assigned = new Set<string>();
  const lines: string[] = [];
  let added = 0;
  const listener = { onAdded: () => added++ };
  const addresses = new KernelAddresses([ADDRESS], portsOf(fakeIp(assigned, lines)), listener);
  const keep = (): Promise<unknown> => new Promise((resolve) => addresses.keep(1200, resolve));
  await keep();
  await keep();
  assert.equal(added, 1);
  assert.match(lines.at(-1)!, /^address change .* valid_lft 2 /);
  assigned.clear();
  await keep();
  assert.equal(added, 2);
});

test('KernelAddresses does not extend an address that is being removed', async () => {
  const assigned = new Set(['192.0.2.100/24']);
  const listener = { onAdded: () => {} };
  const addresses = new KernelAddresses([ADDRESS], portsOf(fakeIp(assigned, [])), listener);
  const isKept = new Promise((resolve) => addresses.keep(1200, resolve));
  addresses.remove();
  await isKept;
  assert.deepEqual([...assigned], []);
});

function keeper(address: VirtualAddress, ip: CommandShell): () => Promise<string | null> {
  const addresses = new KernelAddresses([address], portsOf(ip), { onAdded: () => {} });
  return () => new Promise((resolve) => addresses.keep(1000, resolve));
}

test('KernelAddresses names why an address is not served, and a remedy', async () => {
  const v6: VirtualAddress = { ...ADDRESS, ip: '2001:db8::1', family: 6 };
  const failed = (text: string): string => `${text}\nCommand failed -:1\n`;
  const exists = failed('RTNETLINK answers: File exists');
  const cases: readonly (readonly [VirtualAddress, Record<string, string | null>, RegExp])[] = [
    [ADDRESS, { add: failed('Cannot find device "eth0"') }, /find device "eth0"; create/],
    [ADDRESS, { add: null }, /does not reply; install iproute2/],
    [ADDRESS, { add: exists, change: failed('Error: No buffer space.') }, /No buffer space; try/],
    [v6, { add: failed('RTNETLINK answers: Permission denied') }, /eth0.disable_ipv6 must be 0/],
    [
      v6,
      { add: exists, show: '2: eth0 inet6 2001:db8::1/64 dadfailed tentative' },
      /duplicate address/,
    ],
  ];
  for (const [address, replies, problem] of cases) {
    const keep = keeper(address, {
      run: (line, onReply) => {
        const reply = replies[line.split(' ')[1]!];
        queueMicrotask(() => onReply(reply === undefined ? '' : reply));
      },
    });
    assert.match((await keep()) ?? '', problem);
  }
});

test('KernelAddresses repairs rare losses of an address, and reports frequent ones', async () => {
  const assigned = new Set<string>();
  const keep = keeper(ADDRESS, fakeIp(assigned, []));
  for (let renewal = 0; renewal < 100; renewal++) {
    if (renewal % 15 === 0) assigned.clear();
    assert.equal(await keep(), null);
  }
  assigned.clear();
  assert.equal(await keep(), null);
  assigned.clear();
  assert.match((await keep()) ?? '', /removes it again and again/);
});
