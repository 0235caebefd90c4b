/** Addresses on bridges, VLANs and bonds, on two links, and beside the machine's own addresses. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { until } from '../../../support/until.ts';
import { AddressNetwork } from './address-network.ts';
import { Answers } from './answers.ts';
import { instanceText, LoggedProgram } from './logged-program.ts';
import { VIP, VIP6, VipPrograms } from './vip-programs.ts';

/** Commands of `ip` that make `lan0` on top of `port0`. */
const KINDS: Readonly<Record<string, readonly string[]>> = {
  bridge: ['link add lan0 type bridge', 'link set port0 master lan0'],
  VLAN: ['link add lan0 link port0 type vlan id 7'],
  bond: ['link add lan0 type bond mode active-backup miimon 100', 'link set port0 master lan0'],
};

/** Returns whether the kernel can make an interface, which is tried in a namespace of its own. */
function isSupported(command: string): boolean {
  const script = `ip link add port0 type veth peer name port1 && ip ${command}`;
  return spawnSync('unshare', ['--net', 'sh', '-c', script]).status === 0;
}

const CONNECT = `require('net').connect(9, process.argv[1]).setTimeout(1000)
  .on('error', ({ code }) => console.log(code))
  .on('timeout', () => process.exit())`;

/** Returns whether the kernel behind an address replies to the client: it refuses a connection. */
function isReached(network: AddressNetwork, ip: string): boolean {
  return network.run('client', process.execPath, '-e', CONNECT, ip).includes('ECONNREFUSED');
}

describe('interfaces', { concurrency: 3 }, () => {
  for (const [kind, commands] of Object.entries(KINDS)) {
    test(`on a ${kind}, addresses move, are announced and fenced, and follow the link`, async (t) => {
      const network = AddressNetwork.make(t, ['a', 'b'], kind);
      if (network === null) return;
      if (!isSupported(commands[0]!)) {
        t.skip(`this kernel has no ${kind}`);
        return;
      }
      for (const machine of ['client', 'a', 'b']) network.stack(machine, ...commands);
      const programs = new VipPrograms(t, network);
      await programs.startServer();
      const start = (machine: string, priority: number): LoggedProgram => {
        const command = programs.agentCommand(machine, { priority });
        return new LoggedProgram(t, network.commandOn(machine, ...command));
      };
      const a = start('a', 150);
      await a.until(/Entering MASTER/);
      await start('b', 100).until(/Entering BACKUP/);
      const answers = new Answers(t, network, VIP);
      await answers.untilFrom('a', null);

      // The client sends no packets to these entries, so only announcements change them.
      const entry = ['lladdr', network.hardwareAddressOf('a'), 'dev', 'lan0', 'nud', 'stale'];
      for (const ip of [VIP, VIP6]) network.run('client', 'ip', 'neigh', 'replace', ip, ...entry);
      a.child.kill('SIGSTOP');
      // Without a lifetime, only the fence keeps the address from answering beside b.
      network.run('a', 'ip', 'address', 'replace', `${VIP}/24`, 'dev', 'lan0', 'label', 'lan0:1');
      await answers.untilFrom('b', 'a');
      const b = network.hardwareAddressOf('b');
      for (const ip of [VIP, VIP6]) {
        await until(() => network.run('client', 'ip', 'neigh', 'show', ip).includes(b));
      }
      a.child.kill('SIGCONT');
      await answers.untilFrom('a', 'b');

      network.setCable('a', 'down');
      await a.until(/Entering FAULT/);
      await answers.untilFrom('b', 'a');
      network.setCable('a', 'up');
      await answers.untilFrom('a', 'b');
    });
  }

  test('fe80::1 on two links is two addresses, which different machines can hold', async (t) => {
    const network = AddressNetwork.make(t, ['a', 'b'], 'links');
    if (network === null) return;
    const ip = (machine: string, line: string): string =>
      network.run(machine, 'ip', ...line.split(' '));
    ip('hub', 'link add second up type bridge');
    for (const machine of ['client', 'a', 'b']) {
      ip(
        machine,
        `link add lan1 up type veth peer name port-${machine} netns ${network.namespaceOf('hub')}`,
      );
      ip('hub', `link set port-${machine} master second up`);
    }
    const programs = new VipPrograms(t, network);
    await programs.startServer();
    const start = (machine: string, priorities: readonly number[]): LoggedProgram => {
      const instances = priorities.map((priority, link) =>
        instanceText(`VI_${link}`, ['fe80::1/64'], `interface lan${link}\npriority ${priority}`),
      );
      const file = programs.pathOf(`${machine}.conf`);
      writeFileSync(file, `@okapi ensemble ${programs.server}\n${instances.join('')}`);
      return new LoggedProgram(
        t,
        network.commandOn(machine, ...programs.vipCommand(machine, file)),
      );
    };
    const [a, b] = [start('a', [150, 100]), start('b', [100, 150])];
    await Promise.all([a.until(/VI_0\) Entering MASTER/), b.until(/VI_1\) Entering MASTER/)]);
    const isWith = (machine: string, device: string): boolean => {
      const [, own] = /ether (\S+)/.exec(ip(machine, `link show ${device}`))!;
      return ip('client', `neigh show fe80::1 dev ${device}`).includes(own!);
    };
    await until(() => isReached(network, 'fe80::1%lan0') && isWith('a', 'lan0'));
    await until(() => isReached(network, 'fe80::1%lan1') && isWith('b', 'lan1'));

    await b.stop();
    await until(() => isWith('a', 'lan1'));
    // The fence closes for a link-local address, too, also if that stays on the interface.
    a.child.kill('SIGSTOP');
    ip('a', 'address replace fe80::1/64 dev lan0 nodad');
    await until(() => !isReached(network, 'fe80::1%lan0'));
  });

  test('addresses are no source of connections, and do not vanish with one another', async (t) => {
    const network = AddressNetwork.make(t, ['a'], 'sources');
    if (network === null) return;
    const programs = new VipPrograms(t, network);
    await programs.startServer();
    const ip = (line: string): string => network.run('a', 'ip', ...line.split(' '));
    network.run(
      'a',
      'sysctl',
      '-qw',
      ...['all', 'lan0'].map((it) => `net.ipv4.conf.${it}.promote_secondaries=0`),
    );
    const file = programs.pathOf('a.conf');
    const fails = (host: number): string => programs.pathOf(`fails${host}`);
    const checks = [1, 2].map(
      (it) => `vrrp_script chk${it} {\nscript "test ! -e ${fails(it)}"\n}\n`,
    );
    writeFileSync(
      file,
      `@okapi ensemble [${network.address6Of('client')}]:2181\n` +
        checks.join('') +
        instanceText('FIRST', ['198.51.100.1/24'], 'track_script {\nchk1\n}') +
        instanceText(
          'SECOND',
          ['198.51.100.2/24', `${VIP}/25`, `${VIP6}/120`],
          'virtual_router_id 52\npriority 1\ntrack_script {\nchk2\n}',
        ) +
        instanceText('PREFERRED', ['2001:db8::3/64 preferred_lft forever'], 'virtual_router_id 53'),
    );
    const agent = new LoggedProgram(t, network.commandOn('a', ...programs.vipCommand('a', file)));
    await until(() => ip('address').match(/198\.51\.100\.|::100|::3\/|\.100\/25/g)?.length === 5);
    assert.match(ip(`route get ${network.addressOf('client')}`), / src 192\.0\.2\.2 /);
    assert.doesNotMatch(ip('route get 2001:db8::101'), / src 2001:db8::100 /);

    const monitor = new LoggedProgram(
      t,
      network.commandOn('a', 'ip', '-4', '-o', 'monitor', 'address'),
    );
    await monitor.until(/198\.51\.100\.2/);
    // The instance that got its lease first has the primary address.
    const [primary, secondary] = /secondary/.test(ip('address show to 198.51.100.2'))
      ? [1, 2]
      : [2, 1];
    assert.match(ip(`address show to 198.51.100.${secondary}`), /secondary/);
    const deleted = (host: number): RegExp => new RegExp(`^Deleted .*198\\.51\\.100\\.${host}`);
    writeFileSync(fails(primary), '');
    await monitor.until(deleted(primary));
    assert.deepEqual(
      monitor.lines.filter((line) => deleted(secondary).test(line)),
      [],
    );

    // A new connection, for which the kernel chooses a virtual address.
    ip(`route add ${network.address6Of('client')} dev lan0 src 2001:db8::3`);
    const ownConnections = (): readonly string[] =>
      network.run('a', 'ss', '-Htn', 'state', 'established').match(/\[2001:db8::2\]:\d+/g) ?? [];
    const before = ownConnections();
    // Another spelling of the server opens new sessions.
    writeFileSync(file, readFileSync(file, 'utf8').replace('[2001:db8::', '[2001:db8:0::'));
    agent.child.kill('SIGHUP');
    await until(() => ownConnections().some((it) => !before.includes(it)));
    await agent.stop();
  });
});
