/** Machines that answer for an address without a lease: keepalived, and switches with proxy ARP. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { AddressNetwork } from './address-network.ts';
import { instanceText, LoggedProgram } from './logged-program.ts';
import { VIP, VIP6, VipPrograms } from './vip-programs.ts';

/** Lets the machine `switch` answer ARP and neighbour discovery for addresses that it lacks. */
function answerFor(network: AddressNetwork, ips: readonly string[]): void {
  const commands = [
    'sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv6.conf.lan0.proxy_ndp=1',
    'sysctl -qw net.ipv4.neigh.lan0.proxy_delay=0 net.ipv6.neigh.lan0.proxy_delay=0',
    'ip link add far type veth peer name away && ip link set far up && ip link set away up',
    ...ips.map((ip) => `ip route add ${ip} dev far && ip neighbour add proxy ${ip} dev lan0`),
  ];
  network.run('switch', 'sh', '-c', commands.join(' && '));
}

describe('behind a switch that answers for the addresses', { concurrency: true }, () => {
  test('the first holder waits for a limited time, and later holders do not wait', async (t) => {
    const network = AddressNetwork.make(t, ['a', 'b', 'switch'], 'proxy');
    if (network === null) return;
    answerFor(network, [VIP, VIP6]);
    const programs = new VipPrograms(t, network);
    await programs.startServer();
    const start = (machine: string, priority: number): LoggedProgram => {
      const command = programs.agentCommand(machine, { priority });
      return new LoggedProgram(t, network.commandOn(machine, ...command));
    };
    const a = start('a', 150);
    await a.until(new RegExp(`answers from ${network.hardwareAddressOf('switch')}.*waiting 4 s`));
    await a.until(/as with proxy ARP; ignoring it/);
    await a.until(/Entering MASTER/);
    const b = start('b', 100);
    await b.until(/Entering BACKUP/);
    // Both fail, so that the lease stays free and is probed.
    writeFileSync(programs.pathOf('b-fails'), '');
    await b.until(/Entering FAULT/);
    writeFileSync(programs.pathOf('a-fails'), '');
    await b.until(/ignoring it/);
    network.run('b', 'rm', programs.pathOf('b-fails'));
    await b.until(/Entering MASTER/);
    await Promise.all([a.stop(), b.stop()]);
    assert.deepEqual(
      b.lines.filter((line) => /waiting|claims/.test(line)),
      [],
    );
    assert.equal(a.lines.filter((line) => /waiting|claims/.test(line)).length, 1);
    assert.equal(network.run('a', 'nft', 'list', 'ruleset'), '');
  });

  test('a holder that recovers from a fault does not wait again', async (t) => {
    const network = AddressNetwork.make(t, ['a', 'switch'], 'again');
    if (network === null) return;
    answerFor(network, [VIP, VIP6]);
    const programs = new VipPrograms(t, network);
    await programs.startServer();
    // Routes are removed first, so the addresses are still there at the first probe.
    const lines = 'virtual_routes {\n198.51.100.0/24 dev lan0\n}';
    const command = programs.agentCommand('a', { priority: 150, lines });
    const a = new LoggedProgram(t, network.commandOn('a', ...command));
    await a.until(/Entering MASTER/);
    writeFileSync(programs.pathOf('a-fails'), '');
    await a.until(/Entering FAULT/);
    network.run('a', 'rm', programs.pathOf('a-fails'));
    await a.until(/Entering MASTER/);
    await a.stop();
    assert.equal(a.lines.filter((line) => /waiting/.test(line)).length, 1);
  });

  test('a running keepalived is waited for, however it advertises', async (t) => {
    if (spawnSync('keepalived', ['-v']).error !== undefined) {
      t.skip('keepalived is not installed');
      return;
    }
    const network = AddressNetwork.make(t, ['a', 'b', 'switch'], 'vrrp');
    if (network === null) return;
    const unicast = (self: string, peer: string): string =>
      `unicast_src_ip ${network.addressOf(self)}\nunicast_peer {\n${network.addressOf(peer)}\n}`;
    const kinds = (
      self: string,
      peer: string,
    ): Readonly<Record<string, readonly [string, string]>> => ({
      MULTICAST: ['192.0.2.101', ''],
      GROUP: ['192.0.2.102', 'mcast_dst_ip 224.0.0.81'],
      UNICAST: ['192.0.2.103', unicast(self, peer)],
      AH: ['192.0.2.104', 'authentication {\nauth_type AH\nauth_pass secret\n}'],
      IPV6: [VIP6, ''],
    });
    const names = Object.keys(kinds('a', 'b'));
    const textOf = (self: string, peer: string, more: string): string =>
      Object.entries(kinds(self, peer))
        .map(([name, [ip, lines]], index) => {
          const address = `${ip}/${ip === VIP6 ? 64 : 24}`;
          return instanceText(name, [address], `virtual_router_id ${index + 1}\n${lines}\n${more}`);
        })
        .join('');
    answerFor(network, [VIP, ...Object.values(kinds('a', 'b')).map(([ip]) => ip)]);
    // Like a network card, and unlike veth, macvlan filters the groups that nobody has joined.
    network.stack('b', 'link add lan0 link port0 type macvlan');
    const programs = new VipPrograms(t, network);
    // An unrelated group with the same router id must not keep OTHER from its address.
    const foreign = instanceText('FOREIGN', ['192.0.2.200/24'], 'state MASTER');
    writeFileSync(programs.pathOf('a.conf'), textOf('a', 'b', 'state MASTER') + foreign);
    const keepalived = new LoggedProgram(
      t,
      network.commandOn('a', ...programs.keepalivedCommand('a')),
    );
    await programs.startServer();
    for (const _ of [...names, 'FOREIGN']) await keepalived.until(/Entering MASTER/);

    const file = programs.pathOf('b.conf');
    const other = instanceText('OTHER', [`${VIP}/24`], 'advert_int 1.5');
    writeFileSync(file, `@okapi ensemble ${programs.server}\n${textOf('b', 'a', '')}${other}`);
    const agent = new LoggedProgram(t, network.commandOn('b', ...programs.vipCommand('b', file)));
    // OTHER waits longer than the other instances would without advertisements.
    assert.match(await agent.until(/Entering MASTER/), /OTHER/);
    for (const name of names) {
      const last = agent.lines.findLast(
        (line) => line.includes(`(${name}) `) && /lease;/.test(line),
      );
      assert.match(last ?? name, /sends VRRP advertisements: stop keepalived there/);
    }
    await keepalived.stop();
    for (const _ of names) await agent.until(/Entering MASTER/);
  });
});
