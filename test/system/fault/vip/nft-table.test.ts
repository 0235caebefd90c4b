/** The rules of nftables divide connections of each kind, without an agent. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { NftTable } from '../../../../vip/balancer/nft/nft-table.ts';
import type { Service } from '../../../../vip/balancer/service.ts';
import type { Tool } from '../../../../vip/kernel/command-shell.ts';
import { CommandChild, NFT_TERSE } from '../../../../vip/kernel/io/command-child.ts';
import { AddressNetwork } from './address-network.ts';
import { RealServers } from './real-servers.ts';
import { VIP, VIP6 } from './vip-programs.ts';

/** Port that a client always sends from. */
const CLIENT_PORT = 5353;

test('nftables divides connections of each kind', async (t) => {
  const network = AddressNetwork.make(t, ['a', 'one', 'two']);
  if (network === null) return;
  const servers = new RealServers(t, network);
  servers.prepareRouted(['one', 'two']);
  servers.prepareTranslated(['one', 'two'], 'a');
  network.run('a', 'ip', 'address', 'add', `${VIP}/24`, 'dev', 'lan0');
  network.run('a', 'ip', 'address', 'add', `${VIP6}/64`, 'dev', 'lan0', 'nodad');
  await Promise.all(['a', 'one', 'two'].map((it) => servers.start(it)));
  const marking = 'type filter hook prerouting priority mangle; th dport 80 meta mark set 7;';
  network.run('a', 'nft', `add table inet marks { chain marks { ${marking} }; }`);
  const command = network.commandOn('a', NFT_TERSE.command).join(' ');
  const nft = new CommandChild({ ...NFT_TERSE, command });
  t.after(() => nft.close());
  const own = [network.addressOf('a'), network.address6Of('a'), '127.0.0.1', '::1'];
  const hasConntrack = spawnSync('conntrack', ['--version']).error === undefined;
  if (!hasConntrack && process.env['CI'] === 'true') assert.fail('conntrack is not installed');
  const conntrack: Tool = async (args, input = '') => {
    const [program = '', ...rest] = network.commandOn('a', 'conntrack', ...args);
    const { status, stdout, stderr } = spawnSync(program, rest, { input, encoding: 'utf8' });
    return { status, output: stdout, error: stderr };
  };
  const ports = { nft, localAddresses: () => own, conntrack };
  const table = new NftTable(ports, { why: 'this is a test', hasConntrack });

  for (const protocol of ['TCP', 'UDP'] as const) {
    for (const ip of [VIP, VIP6]) {
      for (const forwarding of ['NAT', 'DR'] as const) {
        const addressOf = (machine: string): string =>
          ip === VIP ? network.addressOf(machine) : network.address6Of(machine);
        const service = (port: number, ...ips: readonly string[]): Service => ({
          ...{ ip, port, protocol, forwarding, scheduler: 'rr', persistenceSeconds: null },
          pool: ips.map((server) => ({ ip: server, port, weight: 1, forwarding })),
        });
        const size = protocol === 'TCP' ? '' : '3000 ';
        const expect = (count: number, ...names: readonly string[]): void => {
          const replies = names.map((name) => `${size}${name} ${addressOf('client')}`);
          assert.deepEqual(servers.ask(ip, 80, count, protocol), replies);
        };
        await t.test(`${protocol} ${ip} ${forwarding}`, async () => {
          const sync = async (...services: readonly Service[]): Promise<void> => {
            assert.equal((await table.sync(services)).problem, null);
          };
          await sync(service(80, addressOf('one'), addressOf('two')));
          expect(4, 'one', 'one', 'two', 'two');
          if (forwarding === 'DR') {
            const error = servers.provokeError('two', ip, addressOf('client'));
            assert.equal(error, 'ECONNREFUSED', 'servers learn of errors');
          }
          if (protocol === 'UDP' && (hasConntrack || forwarding === 'DR')) {
            const [first] = servers.ask(ip, 80, 1, protocol, CLIENT_PORT);
            const [left, other] = first?.includes('one') ? ['two', 'one'] : ['one', 'two'];
            await sync(service(80, addressOf(left)));
            const [next] = servers.ask(ip, 80, 1, protocol, CLIENT_PORT);
            assert.equal(
              next,
              first?.replace(other, left),
              'a client leaves a server that is gone',
            );
          }
          // A machine can be one of its own servers, also as sorry_server 127.0.0.1.
          await sync(service(80, addressOf('one'), addressOf('a')));
          expect(2, 'a', 'one');
          await sync(service(80, ip === VIP ? '127.0.0.1' : '::1'));
          expect(1, 'a');
          await sync({ ...service(0, addressOf('two')), persistenceSeconds: 50 });
          expect(2, 'two', 'two');

          const [one, two] = [addressOf('one'), addressOf('two')];
          const any = ip === VIP ? '0.0.0.0' : '::';
          const marked: Service = { ...service(0, one, two), ip: any, protocol: 'TCP', fwmark: 7 };
          await sync(marked);
          expect(4, 'one', 'one', 'two', 'two');
          const pool = marked.pool.map((it) => ({ ...it, weight: it.ip === one ? 2 : 1 }));
          await sync({ ...marked, scheduler: 'fo', pool });
          expect(2, 'one', 'one');
          await sync({ ...marked, scheduler: 'mh', schedulerFlags: ['flag-2'] });
          const loopback = service(forwarding === 'NAT' ? 80 : 0, ip === VIP ? '127.0.0.1' : '::1');
          await sync({ ...marked, pool: loopback.pool });
          // Packets with another mark reach this machine itself.
          await sync({ ...marked, fwmark: 8 });
          expect(1, 'a');
        });
      }
    }
  }
});

for (const forwarding of ['NAT', 'DR'] as const) {
  test(`in a large table with ${forwarding}, a client stays on its server`, async (t) => {
    const network = AddressNetwork.make(t, ['a', 'one', 'two'], forwarding);
    if (network === null) return;
    const servers = new RealServers(t, network);
    if (forwarding === 'DR') servers.prepareRouted(['one', 'two']);
    else servers.prepareTranslated(['one', 'two'], 'a');
    network.run('a', 'ip', 'address', 'add', `${VIP}/24`, 'dev', 'lan0');
    await Promise.all(['one', 'two'].map((it) => servers.start(it)));
    const command = network.commandOn('a', NFT_TERSE.command).join(' ');
    const nft = new CommandChild({ ...NFT_TERSE, command });
    t.after(() => nft.close());
    const ports = { nft, localAddresses: () => [], conntrack: async () => null };
    const open = () => new NftTable(ports, { why: 'this is a test', hasConntrack: false });
    const service = (port: number, ...machines: readonly string[]): Service => ({
      ...{ ip: VIP, port, protocol: 'TCP', forwarding, scheduler: 'rr', persistenceSeconds: 600 },
      pool: machines.map((it) => ({ ip: network.addressOf(it), port, weight: 1, forwarding })),
    });
    const others = Array.from({ length: 100 }, (_, at) => service(1000 + at, 'one', 'two'));
    const expect = (name: string, why: string): void => {
      const reply = `${name} ${network.addressOf('client')}`;
      assert.deepEqual(servers.ask(VIP, 80, 2, 'TCP'), [reply, reply], why);
    };
    const both = [service(80, 'one', 'two'), ...others];
    let table = open();
    await table.sync(both);
    expect('one', 'the first server is chosen');
    await table.sync([service(80, 'two'), ...others]);
    expect('two', 'its server has failed');
    await table.sync(both);
    expect('two', 'its former server has returned');
    await table.sync(both.slice(0, -1));
    expect('two', 'another virtual server was removed');
    table = open();
    assert.deepEqual(await table.sync(both), { problem: null, isRepaired: false });
    expect('two', 'the agent was killed');
    assert.deepEqual(await table.sync(both), { problem: null, isRepaired: false });
    for (const verb of ['flush', 'delete']) {
      network.run('a', 'nft', `${verb} table ip okapi-servers`);
      assert.deepEqual(await table.sync(both), { problem: null, isRepaired: true });
      expect(verb === 'flush' ? 'two' : 'one', `after ${verb}`);
    }
    // A killed agent of 0.5.0 leaves a set for each server.
    await table.clear();
    const old = 'set old-clients { type ipv4_addr; }; chain refuse { ip saddr @old-clients; };';
    network.run('a', 'nft', `table ip okapi-servers { ${old} }`);
    assert.equal((await open().sync(both)).problem, null);
    assert.doesNotMatch(network.run('a', 'nft', 'list sets'), /old-clients/);
    expect('one', 'the table is that of this release');
  });
}
