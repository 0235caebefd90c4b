/** `okapi vip` divides connections among real servers through nftables. */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { on, once } from 'node:events';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { until } from '../../../support/until.ts';
import { AddressNetwork } from './address-network.ts';
import { RealServers } from './real-servers.ts';
import { VIP, VipPrograms } from './vip-programs.ts';

/** These tests are about nftables, also on a machine with IPVS. */
const prepare = 'program=$(command -v ipvsadm) && mount --bind /dev/null $program || true';

/** Resolves when a program prints a line. */
async function untilLine(program: ChildProcess, sign: RegExp): Promise<void> {
  let text = '';
  for await (const [chunk] of on(program.stdout!, 'data')) {
    text += chunk;
    if (sign.test(text)) return;
  }
}

test('okapi vip divides the connections of virtual servers', async (t) => {
  const network = AddressNetwork.make(t, ['a', 'one', 'two', 'sorry']);
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  const servers = new RealServers(t, network);
  const client = network.addressOf('client');
  const [one, two, sorry] = ['one', 'two', 'sorry'].map((it) => network.addressOf(it));
  servers.prepareRouted(['one', 'two', 'sorry']);
  servers.prepareTranslated(['one', 'two'], 'a');
  await Promise.all(['one', 'two', 'sorry'].map((it) => servers.start(it)));
  await programs.startServer();
  const check = 'delay_loop 1\n retry 0\n protocol TCP';
  const real = (ip: string | undefined, more: string): string =>
    `real_server ${ip} 80 {\n ${more}\n HTTP_GET {\n url {\n path /\n }\n }\n }`;
  const settings = `virtual_server ${VIP} 80 {
    lb_kind DR
    lb_algo wrr
    ${check}
    sorry_server ${sorry} 80
    ${real(one, 'weight 2')}
    ${real(two, 'weight 1')}
  }
  virtual_server ${VIP} 81 {
    lb_kind NAT
    ${check}
    ${real(one, 'weight 3')}
    ${real(two, 'weight 1')}
  }
  virtual_server ${VIP} 82 {
    lb_kind NAT
    lb_algo rr
    persistence_timeout 50
    ${check}
    ${real(one, '')}
    ${real(two, '')}
  }`;
  const sign = /Entering MASTER STATE/;
  const agent = await programs.startAgent('a', { priority: 100, settings, prepare, sign });
  const replies = (...counts: readonly (readonly [string, number])[]): readonly string[] =>
    counts.flatMap(([name, count]) => Array<string>(count).fill(`${name} ${client}`));

  /** Waits for these replies, since the kernel follows the log, and checks one more round. */
  const untilReplies = async (port: number, expected: readonly string[]): Promise<void> => {
    let got: readonly string[] = [];
    const isExpected = (): boolean => {
      got = servers.ask(VIP, port, expected.length);
      return isDeepStrictEqual(got, expected);
    };
    await until(isExpected, () => `port ${port} replies ${got}, and not ${expected}`);
    assert.deepEqual(servers.ask(VIP, port, expected.length), expected);
  };

  await t.test('by weight, and the servers see the address of the client', async () => {
    await untilReplies(80, replies(['one', 4], ['two', 2]));
    assert.deepEqual(servers.ask(VIP, 81, 8), replies(['one', 6], ['two', 2]));
  });

  await t.test('a client stays on its server with persistence_timeout', () => {
    assert.equal(new Set(servers.ask(VIP, 82, 5)).size, 1);
  });

  /** Waits for a line of the agent that an action causes. */
  const causes = async (sign: RegExp, act: () => unknown): Promise<void> => {
    const line = untilLine(agent, sign);
    await act();
    await line;
  };
  /** Waits until the kernel has a rule. */
  const untilListed = (rule: string): Promise<void> =>
    until(() => network.run('a', 'nft', '-t', 'list', 'ruleset').includes(rule));
  const name = (ip: string | undefined): string => `\\[${ip}\\]:tcp:80`;

  await t.test('a server that is killed gets no connections until it is back', async () => {
    const inService80 = `VS ${name(VIP)}`;
    await causes(new RegExp(`Removing service ${name(two)} from ${inService80}`), () =>
      servers.stop('two'),
    );
    await untilReplies(80, replies(['one', 4]));
    await causes(new RegExp(`Adding service ${name(two)} to ${inService80}`), () =>
      servers.start('two'),
    );
    await untilReplies(80, replies(['one', 2], ['two', 1]));
  });

  await t.test('the sorry server serves while no other does', async () => {
    await causes(/Adding sorry server/, () =>
      Promise.all([servers.stop('one'), servers.stop('two')]),
    );
    await untilReplies(80, replies(['sorry', 2]));
    assert.deepEqual(servers.ask(VIP, 82, 1), ['ECONNREFUSED'], 'there is no sorry server');
    await causes(/Removing sorry server/, () => servers.start('one'));
    await untilReplies(80, replies(['one', 2]));
    await servers.start('two');
    // Each virtual server has checks of its own.
    await untilReplies(80, replies(['one', 2], ['two', 1]));
    await untilReplies(81, replies(['one', 3], ['two', 1]));
    await untilListed('inc mod 2');
  });

  await t.test('the table is repaired after another program has changed it', async () => {
    const remove = ['nft', 'delete', 'table', 'ip', 'okapi-servers'];
    await causes(/repaired what another program/, () => network.run('a', ...remove));
    assert.deepEqual(servers.ask(VIP, 80, 3), replies(['one', 2], ['two', 1]));
  });

  await t.test('a reload keeps clients on their servers', async () => {
    const [before] = servers.ask(VIP, 82, 1);
    programs.agentCommand('a', {
      priority: 100,
      settings: settings.replace('weight 2', 'weight 5'),
    });
    agent.kill('SIGHUP');
    await untilListed('inc mod 6');
    assert.deepEqual(servers.ask(VIP, 82, 3), Array(3).fill(before));
  });

  await t.test('a stop leaves nothing in the kernel', async () => {
    agent.kill('SIGTERM');
    if (agent.exitCode === null) await once(agent, 'exit');
    assert.equal(network.run('a', 'nft', 'list', 'ruleset'), '');
  });

  await t.test('what a killed agent leaves goes on, until no configuration has it', async () => {
    const killed = await programs.startAgent('a', {
      priority: 100,
      settings,
      prepare,
      sign: /MASTER STATE/,
    });
    await untilListed('okapi-servers');
    killed.kill('SIGKILL');
    await once(killed, 'exit');
    assert.match(network.run('a', 'nft', 'list', 'tables'), /okapi-servers/);
    const removed = /removed the tables ip okapi-servers/;
    await programs.startAgent('a', { priority: 100, sign: removed });
    assert.doesNotMatch(network.run('a', 'nft', 'list', 'tables'), /okapi-servers/);
  });
});

test('two machines divide connections between themselves', async (t) => {
  const network = AddressNetwork.make(t, ['a', 'b']);
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  const servers = new RealServers(t, network);
  servers.prepareRouted(['a', 'b']);
  await Promise.all(['a', 'b'].map((it) => servers.start(it)));
  await programs.startServer();
  const real = (machine: string): string =>
    `real_server ${network.addressOf(machine)} 80 {\n TCP_CHECK {\n }\n }`;
  const settings = `virtual_server ${VIP} 80 {
    lb_kind DR
    lb_algo rr
    protocol TCP
    delay_loop 1
    ${real('a')}
    ${real('b')}
  }`;
  const start = (machine: string, priority: number, sign: RegExp): Promise<ChildProcess> =>
    programs.startAgent(machine, { priority, settings, prepare, sign });
  const holder = await start('a', 150, /MASTER STATE/);
  const other = await start('b', 100, /BACKUP STATE/);
  const client = network.addressOf('client');
  const expected = ['a', 'a', 'b', 'b'].map((machine) => `${machine} ${client}`);
  const untilDivided = (machine: string): Promise<void> =>
    until(() => network.run(machine, 'nft', '-t', 'list', 'ruleset').includes('inc mod 2'));
  await untilDivided('a');
  assert.deepEqual(servers.ask(VIP, 80, 4), expected);
  const master = untilLine(other, /MASTER STATE/);
  holder.kill('SIGTERM');
  await master;
  await untilDivided('b');
  // Until the gratuitous ARP of the new holder arrives, the client sends to the previous one.
  const isAnnounced = (): boolean =>
    network.run('client', 'ip', 'neighbour', 'show', VIP).includes(network.hardwareAddressOf('b'));
  await until(isAnnounced);
  assert.deepEqual(servers.ask(VIP, 80, 4), expected);
});

test('okapi vip tells how to silence a real server that answers for the address', async (t) => {
  const network = AddressNetwork.make(t, ['a', 'one']);
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  await programs.startServer();
  network.run('one', 'ip', 'address', 'add', `${VIP}/32`, 'dev', 'lo');
  const settings = `virtual_server ${VIP} 80 {
    lb_kind DR
    protocol TCP
    real_server ${network.addressOf('one')} 80
  }`;
  const sign = new RegExp(`answers from ${network.hardwareAddressOf('one')}.*arp_ignore=1`);
  const agent = await programs.startAgent('a', { priority: 100, settings, prepare, sign });
  const master = untilLine(agent, /MASTER STATE/);
  new RealServers(t, network).prepareRouted(['one']);
  await master;
});
