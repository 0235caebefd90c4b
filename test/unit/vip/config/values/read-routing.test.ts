import assert from 'node:assert/strict';
import { test } from 'node:test';
import { routingCommand, routingText } from '../../../../../vip/routing/kernel-routing.ts';
import { loadText } from '../../../../support/config-files.ts';
import { Random } from '../../../../support/random.ts';

async function load(lines: string, address = '10.0.0.1') {
  const { config, diagnostics } = await loadText(`vrrp_instance A {
    interface eth0
    virtual_router_id 51
    virtual_ipaddress {
      ${address}
    }
    ${lines}
  }`);
  const warnings = diagnostics
    .filter(({ severity }) => severity === 'warning')
    .map(({ what }) => what);
  return { instance: config.instances[0], warnings };
}

const block = (word: string, line: string): string => `virtual_${word} {\n${line}\n}`;

for (const [word, line, expected] of [
  [
    'routes',
    '10.1.0.0/24 via 10.0.0.8 or 10.0.0.9 dev eth1',
    'IPv4 route 10.1.0.0/24 scope global nexthop dev eth1 via 10.0.0.8 nexthop dev eth1 via 10.0.0.9',
  ],
  ['routes', 'inet6 default dev eth1', 'IPv6 route default dev eth1'],
  ['routes', 'to blackhole 10.1.0.0/255.255.0.0', 'IPv4 route blackhole 10.1.0.0/16'],
  ['routes', '2001:db8::5/64 via fe80::1 dev a', 'IPv6 route 2001:db8::5/64 dev a via fe80::1'],
  ['rules', 'from all dev eth1 lookup isp', 'IPv4 rule iif eth1 priority 16384 table isp'],
] as const) {
  test(`virtual_${word} has ${line}`, async () => {
    const { instance, warnings } = await load(block(word, line));
    assert.deepEqual(warnings, []);
    assert.deepEqual(instance!.routing.map(routingText), [expected]);
  });
}

for (const [word, line, why] of [
  ['routes', 'via 10.0.0.9', 'it has no destination'],
  ['routes', '10.1.0.0/24 via fe80::1', 'it mixes IPv4 and IPv6'],
  ['routes', '10.1.0.0/33', '10.1.0.0/33 is no valid network here'],
  ['routes', '10.1.0.0/24 tabel 1', 'tabel is no network and no option'],
  ['routes', 'ip route add 10.1.0.0/24 dev eth0', 'ip belongs to a command'],
  ['routes', '10.1.0.0 netmask 255.255.0.0 dev eth0', 'netmask is no option'],
  ['routes', '10.1.0.5/24 dev eth0', '10.1.0.5/24 has host bits'],
  ['routes', '10.1.0.0/24 table 1', 'it has no gateway and no interface'],
  ['routes', '::/0 via fe80::1', 'the gateway fe80::1 is link-local'],
  ['routes', '10.1.0.0/24 metric', 'metric has no value'],
  ['routes', '10.1.0.0/24 dev "eth0 table 1"', 'eth0 table 1 is no value for dev'],
  ['routes', '10.1.0.0/24 table 1\\', '1\\ is no value for table'],
  ['routes', '10.1.0.0/24 encap mpls 100', 'okapi vip does not support encap'],
  ['rules', 'from 10.1.0.0/24', 'it needs exactly one action'],
] as const) {
  test(`virtual_${word} skips ${line}, with a warning`, async () => {
    const { instance, warnings } = await load(block(word, line));
    assert.deepEqual(warnings, [`${line} cannot be set: ${why}`]);
    assert.deepEqual(instance!.routing, []);
  });
}

test('the remedy for host bits names the network', async () => {
  const { diagnostics } = await loadText('static_routes {\n192.168.201.5/22 dev eth0\n}');
  const remedy = 'write 192.168.200.0/22 for the network, or 192.168.201.5 for the host';
  assert.ok(diagnostics.some((it) => it.remedy === remedy));
});

test('of two routes in a line the last counts, with a warning', async () => {
  const { instance, warnings } = await load(block('routes', '10.1.0.0/24 dev a 10.2.0.0/24 dev b'));
  assert.deepEqual(warnings, ['a route has two destinations, 10.1.0.0/24 and 10.2.0.0/24']);
  assert.deepEqual(instance!.routing.map(routingText), [
    'IPv4 route 10.2.0.0/24 dev b scope global',
  ]);
});

test('the interface of a route is tracked, except with no_track', async () => {
  const { instance } = await load(block('routes', '10.1.0.0 dev a\n10.2.0.0 dev b no_track'));
  assert.deepEqual(instance!.trackers.map(({ name }) => name).sort(), ['a', 'eth0']);
});

test('the interface of use_vmac is replaced by the interface of the instance', async () => {
  const lines = `use_vmac\ntrack_interface {\nvrrp.51\n}\n${block('routes', 'default dev vrrp.51')}`;
  const { instance, warnings } = await load(lines, '10.0.0.1 dev vrrp.51');
  const { addresses, trackers, routing } = instance!;
  const devices = [addresses[0]!.device, routing[0]!.trackedDevice];
  assert.deepEqual([...devices, ...trackers.map(({ name }) => name)], ['eth0', 'eth0', 'eth0']);
  assert.equal(warnings.filter((it) => it.endsWith('create the interface vrrp.51')).length, 3);
});

test('an address whose option would be several words for ip or nft is skipped', async () => {
  for (const option of ['dev "eth0 up"', 'dev a;b', 'label eth0\\', 'scope "link dev lo"']) {
    const { instance, warnings } = await load('', `10.0.0.1 ${option}`);
    assert.equal(instance, undefined, option);
    assert.match(warnings.join('\n'), /is no value for an address/);
  }
});

test('any line becomes one command of ip, or a warning', async () => {
  const pieces = [
    ...['10.1.0.0/24', 'default', 'via 10.0.0.9', 'or', 'nexthop', 'dev', 'table', 'from', 'to'],
    ...[
      'table 1',
      'mtu',
      'lock',
      '5',
      'eth0',
      'inet6',
      '::1',
      '"a b"',
      "'",
      '\\',
      ';',
      '"#"',
      '""',
    ],
  ];
  let count = 0;
  for (let seed = 1; seed <= 300; seed++) {
    const random = new Random(seed);
    const [word, start] = random.pick([
      ['routes', 'default dev eth0'],
      ['rules', 'table 1'],
    ] as const);
    const rest = Array.from({ length: random.between(1, 4) }, () => random.pick(pieces));
    const { instance, warnings } = await load(block(word, [start, ...rest].join(' ')));
    const [entry] = instance!.routing;
    if (entry === undefined) assert.notDeepEqual(warnings, [], `seed ${seed}`);
    else assert.doesNotMatch(routingCommand(entry, 'add'), /[\n"'#;\\]/, `seed ${seed}`);
    count += instance!.routing.length;
  }
  assert.ok(count > 20);
});
