/** `okapi vip` on machines whose kernel refuses orders, or whose firewall is reloaded. */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { until } from '../../../support/until.ts';
import { AddressNetwork } from './address-network.ts';
import { Answers } from './answers.ts';
import { OKAPI, VIP, VIP6, VipPrograms } from './vip-programs.ts';

/** Resolves when an agent has logged `sign`, from now on. */
function logged({ stdout }: ChildProcess, sign: RegExp): Promise<void> {
  return new Promise((resolve) => {
    let text = '';
    const onData = (chunk: unknown): void => {
      text += chunk;
      if (!sign.test(text)) return;
      stdout?.off('data', onData);
      resolve();
    };
    stdout?.on('data', onData);
  });
}

/** Runs a program on a machine. Returns its output, its errors, and a last line `exit N`. */
function attempt(network: AddressNetwork, machine: string, ...command: readonly string[]): string {
  return network.run(machine, 'sh', '-c', '"$@" 2>&1; echo "exit $?"', 'sh', ...command);
}

test('a machine that cannot serve is in FAULT, and returns by itself', async (t) => {
  const network = AddressNetwork.make(t, ['a', 'b']);
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  // An nft that rejects the rules as long as a file exists.
  const [bin, spoil] = [programs.pathOf('bin'), programs.pathOf('spoil')];
  const nft = network.run('a', 'sh', '-c', 'command -v nft').trim();
  const filter = `[ -e ${spoil} ] && line=$(echo "$line" | sed 's/ fib / fob /'); echo "$line"`;
  const script = `#!/bin/sh\n[ "$1" = monitor ] && exec ${nft} "$@"
    while read -r line; do ${filter}; done | ${nft} "$@"`;
  mkdirSync(bin);
  writeFileSync(`${bin}/nft`, script, { mode: 0o755 });
  writeFileSync(spoil, '');
  const setIpv6 = (isOn: boolean): string =>
    network.run('a', 'sysctl', '-w', `net.ipv6.conf.lan0.disable_ipv6=${isOn ? 0 : 1}`);
  const vip = (...args: readonly string[]): string =>
    attempt(network, 'a', 'env', `PATH=${bin}:${process.env['PATH']}`, ...OKAPI, 'vip', ...args);
  const file = programs.pathOf('a.conf');

  await programs.startServer();
  await programs.startAgent('b', { priority: 100, sign: /Entering MASTER STATE/ });
  const a = await programs.startAgent('a', {
    priority: 150,
    prepare: `PATH=${bin}:$PATH`,
    settings: '@okapi metrics 9165',
    sign: /Entering FAULT STATE/,
  });
  const answers = new Answers(t, network, VIP);

  await t.test('lint, status and metrics name rules that nft refuses', async () => {
    assert.match(vip('lint', file), /nft refuses the rules.*nftables 0\.9\.8 or later.*exit 1/s);
    await until(() => /a +fault .*nft refuses the rules/s.test(vip('status', '-f', file)));
    const read = 'fetch("http://127.0.0.1:9165/metrics").then((r) => r.text()).then(console.log)';
    const metrics = network.run('a', process.execPath, '-e', read);
    assert.match(metrics, /^okapi_vip_kernel_fault\{name="VI_1",cause="fence"\} 1/m);
    await answers.stayWith('b', 10);
  });

  await t.test('it asks for nothing while IPv6 is off', async () => {
    setIpv6(false);
    const named = logged(a, /cannot add 2001:db8::100 to lan0: .*disable_ipv6/);
    rmSync(spoil);
    await named;
    await answers.stayWith('b', 50);
    assert.equal(readFileSync(programs.pathOf('holders'), 'utf8'), 'b 1\n');
  });

  await t.test('it takes the addresses when the causes are gone', async () => {
    setIpv6(true);
    await answers.untilFrom('a', 'b');
  });

  await t.test('a holder lets go when its address is refused', async () => {
    const fault = logged(a, /Entering FAULT STATE/);
    setIpv6(false);
    await Promise.all([fault, answers.untilFrom('b', 'a')]);
  });
});

test('the fence survives the reloads of a firewall', async (t) => {
  const network = AddressNetwork.make(t, ['a', 'b'], 'reload');
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  const file = programs.pathOf('a.conf');
  const vip = (...args: readonly string[]): string =>
    attempt(network, 'a', ...OKAPI, 'vip', ...args);
  await programs.startServer();
  const a = await programs.startAgent('a', { priority: 150, sign: /Entering MASTER STATE/ });
  const b = await programs.startAgent('b', { priority: 100, sign: /Entering BACKUP STATE/ });
  const saved = programs.pathOf('saved.nft');
  writeFileSync(saved, `flush ruleset\n${network.run('a', 'nft', 'list', 'ruleset')}`);

  await t.test('a backup that has the address on lo is silent again after each', async (t) => {
    network.run('b', 'ip', 'address', 'add', `${VIP}/32`, 'dev', 'lo');
    t.after(() => network.run('b', 'ip', 'address', 'del', `${VIP}/32`, 'dev', 'lo'));
    // While the fence is open, the set `rivals` records the holder.
    const rules = (): readonly string[] =>
      network
        .run('b', 'nft', 'list', 'ruleset')
        .split('\n')
        .filter((it) => !it.includes('{ ') || it.includes(VIP))
        .sort();
    const intact = rules();
    assert.match(intact.join(), /drop/);
    for (const change of [
      ['flush ruleset'],
      ['delete table arp okapi-vip-.shared-VI_1'],
      ['flush table inet okapi-vip-.shared-VI_1'],
      ['flush chain arp okapi-vip-.shared-VI_1 outbound'],
      ['add table arp okapi-vip-.shared-VI_1 { flags dormant; }'],
      [`add element arp okapi-vip-.shared-VI_1 open4 { ${VIP} timeout 1h }`],
      ['-f', saved],
    ]) {
      const repaired = logged(b, /installed again/);
      network.run('b', 'nft', ...change);
      await repaired;
      // The table for packet sockets is repaired a moment later.
      await until(() => rules().join() === intact.join());
    }
    await new Answers(t, network, VIP).untilFrom('a', null);
  });

  await t.test('restored tables of an earlier instance do not silence the holder', async (t) => {
    const renamed = programs.pathOf('renamed.nft');
    writeFileSync(renamed, readFileSync(saved, 'utf8').replaceAll('VI_1', 'OLD'));
    const removed = logged(a, /removed the tables okapi-vip-.shared-OLD/);
    network.run('a', 'nft', '-f', renamed);
    await removed;
    assert.doesNotMatch(network.run('a', 'nft', 'list', 'tables'), /OLD/);
    await new Answers(t, network, VIP).untilFrom('a', null);
  });

  await t.test('an address moves while both firewalls are reloaded', async (t) => {
    const answers = new Answers(t, network, VIP);
    await answers.untilFrom('a', null);
    const loop = 'echo reloads; for i in $(seq 300); do nft flush ruleset; sleep 0.2; done';
    const reloads = await Promise.all(
      ['a', 'b'].map((machine) => programs.start(machine, /reloads/, ['sh', '-c', loop])),
    );
    for (const [from, to] of [
      ['a', 'b'],
      ['b', 'a'],
    ] as const) {
      assert.match(vip('move', 'VI_1', '--to', to, '-f', file), /exit 0/);
      await answers.untilFrom(to, from);
    }
    for (const reload of reloads) reload.kill();
  });

  await t.test(
    'okapi vip clean refuses while the agent runs, and then leaves nothing',
    async () => {
      assert.match(vip('clean'), new RegExp(`runs as process ${a.pid}.*exit 1`, 's'));
      await until(() => network.run('a', 'nft', 'list', 'tables').includes('arp'));
      a.kill('SIGKILL');
      await once(a, 'exit');
      // As after a long lease.
      const lifetime = ['dev', 'lan0', 'valid_lft', '600', 'preferred_lft', '600'];
      network.run('a', 'ip', 'address', 'replace', `${VIP}/24`, ...lifetime);
      network.run('a', 'ip', 'address', 'replace', `${VIP6}/64`, ...lifetime);
      network.run('a', 'nft', 'add table ip okapi-servers; add table inet firewall');
      assert.match(vip('clean'), /removed the address.*removed the tables.*exit 0/s);
      assert.equal(network.run('a', 'nft', 'list', 'tables'), 'table inet firewall\n');
      assert.doesNotMatch(network.run('a', 'ip', 'address'), /\.100\/|::100\//);
      assert.equal(vip('clean'), 'nothing was left\nexit 0\n');
    },
  );
});
