import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unusedNeighbour } from '../../../../vip/kernel/announcer.ts';
import { advertisementTarget } from '../../../../vip/kernel/neighbour-advertisement.ts';

const ADDRESS = {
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
} as const;

test('unusedNeighbour stays on the network of the address, and avoids the address itself', () => {
  const neighbour = (random: number, address = {}, networks: readonly string[] = []) =>
    unusedNeighbour({ ...ADDRESS, ...address }, networks, () => random);
  assert.equal(neighbour(0), '192.0.2.1');
  assert.equal(neighbour(0.9999), '192.0.2.254');
  assert.equal(neighbour(99 / 254), '192.0.2.99');
  assert.equal(neighbour(0, { ip: '192.0.2.1' }), '192.0.2.2');
  const single = { prefixLength: 32 };
  assert.equal(neighbour(0, single, ['2001:db8::1/64', '198.51.100.7/24']), null);
  assert.equal(neighbour(0, single, ['198.51.100.7/24', '192.0.2.66/26']), '192.0.2.65');
});

test('advertisementTarget balances the checksum of what the packet filter changes', () => {
  const words = (ip: string): number[] => {
    const [head = '', tail = ''] = ip.split('::');
    return [...head.split(':'), ...tail.split(':')].map((word) => Number.parseInt(word || '0', 16));
  };
  const sum = (all: readonly number[]): number => all.reduce((total, word) => total + word, 0);
  for (const ip of ['2001:db8::100', 'fe80::1', 'fd00:ffff:ffff:ffff::ffff']) {
    for (const [role, flags] of [
      ['host', 0x2000],
      ['router', 0xa000],
    ] as const) {
      const solicitation = [0x8700, 0, 0x0101, ...words(advertisementTarget(ip, role))];
      const advertisement = [0x8800, flags, 0x0201, ...words(ip)];
      assert.equal(sum(solicitation) % 0xffff, sum(advertisement) % 0xffff, ip);
    }
  }
});
