/** The kernel silences addresses whose lease has ended, without help of the agent. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { addressCommands } from '../../../../vip/kernel/address-commands.ts';
import type { FencedAddress } from '../../../../vip/kernel/fence-commands.ts';
import { CommandChild, IP, NFT } from '../../../../vip/kernel/io/command-child.ts';
import { KernelFence } from '../../../../vip/kernel/kernel-fence.ts';
import type { FenceChange } from '../../../../vip/lease/ports.ts';
import { SimClock } from '../../../sim/clock.ts';
import { until } from '../../../support/until.ts';
import { AddressNetwork } from './address-network.ts';
import { virtualAddress } from './virtual-address.ts';

const VIP = '192.0.2.100';
const VIP6 = '2001:db8::100';
/** Another machine's hardware address. */
const OTHER = '02:00:00:00:00:09';
const TIMEOUT_MS = 2000;
/** A timeout that outlasts the test. */
const LONG_MS = 600_000;
const ADDRESSES = [VIP, VIP6].map(virtualAddress);

/** Puts the addresses on machine `a` for a long time: only the fence decides who answers. */
async function holdAddresses(
  t: TestContext,
  network: AddressNetwork,
  fenced: readonly FencedAddress[] = ADDRESSES,
) {
  const on = (options: typeof NFT): CommandChild => {
    const command = network.commandOn('a', options.command).join(' ');
    const child = new CommandChild({ ...options, command });
    t.after(() => child.close());
    return child;
  };
  const [nft, ip] = [on(NFT), on(IP)];
  // Its timers never fire, so that no inspection comes between the orders of a test.
  const ports = { clock: new SimClock(), nft, watchRules: () => () => {} };
  const fence = new KernelFence({ name: 'okapi-vip-VI.201', predecessors: [] }, ports, {
    onRepaired: () => {},
    onInherited: () => {},
    onRefused: () => assert.fail('nft refuses the rules'),
  });
  fence.configure(() => fenced);
  const gate = fence.addGate();
  await new Promise((resolve) => fence.takeOver(resolve));
  await new Promise<void>((resolve) => fence.install(resolve));
  assert.equal(fence.passes([VIP, VIP6]), false);
  for (const address of ADDRESSES) {
    const reply = new Promise((resolve) => ip.run(addressCommands(address).add(600), resolve));
    assert.equal(await reply, '');
  }
  const change = (parts: Partial<FenceChange>) =>
    new Promise<boolean>((resolve) =>
      fence.change(
        { permit: null, gates: [], close: [], open: new Map(), nextPermit: null, ...parts },
        resolve,
      ),
    );
  const close = [VIP, VIP6].map((address) => ({ address, gate }));
  const permit = (number: number) => change({ nextPermit: number });
  const refresh = (number: number, timeoutMs: number, by: 'own' | 'gate' = 'own') =>
    by === 'gate'
      ? change({ permit: number, gates: [{ gate, timeoutMs, join: [VIP, VIP6] }] })
      : change({
          permit: number,
          close,
          open: new Map(close.map((it) => [it.address, timeoutMs])),
        });
  let nextPermit = 100;
  return {
    fence,
    permit,
    refresh,
    /** Opens the fence. On a busy machine a permit can expire before its refresh. */
    open: async (timeoutMs: number, by: 'own' | 'gate' = 'own'): Promise<void> => {
      for (let attempt = 0; attempt < 20; attempt++) {
        const number = nextPermit++;
        assert.equal(await permit(number), true);
        if (await refresh(number, timeoutMs, by)) return;
      }
      assert.fail(`the fence does not open: ${fence.failure}`);
    },
    silence: () => change({ close }),
  };
}

/** After a stall, timers run before I/O: `setImmediate` lets a rejection that has arrived count. */
const CONNECT = `const [host, timeout, port] = process.argv.slice(1);
require('node:net')
  .connect({ host, port: Number(port), timeout: Number(timeout) })
  .on('timeout', () => setImmediate(() => process.exit(0)))
  .on('error', (error) => process.exit(error.code === 'ECONNREFUSED' ? 10 : 0));`;

/** Returns whether the client receives a packet from an address: the rejection of a connection. */
function isReached(network: AddressNetwork, ip: string, port = 9): boolean {
  const script = `"$@"; [ $? = 10 ] && echo yes || echo no`;
  const command = [process.execPath, '-e', CONNECT, ip, '300', String(port)];
  return network.run('client', 'sh', '-c', script, 'sh', ...command) === 'yes\n';
}

test('the kernel silences an address when its timeout ends', async (t) => {
  const network = AddressNetwork.make(t, ['a']);
  if (network === null) return;
  const { fence, permit, refresh, open, silence } = await holdAddresses(t, network);
  const owner = network.hardwareAddressOf('a');

  await t.test('nobody answers before the first lease', async () => {
    assert.equal(isReached(network, VIP), false);
    assert.equal(isReached(network, VIP6), false);
    // Otherwise the client asks only once a second.
    for (const ip of [VIP, VIP6]) network.run('client', 'ip', 'neigh', 'del', ip, 'dev', 'lan0');
  });

  await t.test('it answers as long as the timeout lasts', async (t) => {
    await open(LONG_MS);
    // From now on the client knows the hardware addresses, and sends without asking.
    assert.equal(isReached(network, VIP), true);
    assert.equal(isReached(network, VIP6), true);
    let refreshedMs: number | null = null;
    let lastMs = 0;
    for await (const answer of network.ask(t, VIP)) {
      if (answer !== null) {
        assert.equal(answer, owner);
        lastMs = performance.now();
        // The timeout begins when arping runs, however long its start has taken.
        if (refreshedMs === null)
          refreshedMs = await open(TIMEOUT_MS).then(() => performance.now());
      } else if (refreshedMs !== null && performance.now() > refreshedMs + TIMEOUT_MS) {
        // Before that, a missing answer is one that arping has read too late.
        break;
      }
    }
    assert.ok(refreshedMs !== null);
    t.diagnostic(`answered for ${(lastMs - refreshedMs).toFixed()} of ${TIMEOUT_MS} ms`);
    assert.equal(isReached(network, VIP), false);
    assert.equal(isReached(network, VIP6), false);
  });

  await t.test('an agent that was stopped after the permit cannot open it', async () => {
    assert.equal(await permit(2), true);
    await until(() => !network.run('a', 'nft', 'list', 'ruleset').includes('0x00000002'));
    assert.equal(await refresh(2, TIMEOUT_MS), false);
    assert.equal(isReached(network, VIP), false);
  });

  await t.test('it tells who else claims an address', async () => {
    const rivals = async () => (await fence.findRivals()).get(VIP) ?? [];
    fence.setPlaced([VIP], 'removed');
    await silence();
    const claim = ['arping', '-U', '-c', '1', '-w', '0.01', '-S', VIP, '-i', 'lan0', VIP];
    const claimIt = (): string => network.run('client', 'sh', '-c', '"$@" || true', 'sh', ...claim);
    claimIt();
    assert.deepEqual(await rivals(), [], 'this machine does not hold the address');
    await open(LONG_MS);
    claimIt();
    assert.deepEqual(await rivals(), [network.hardwareAddressOf('client')]);
  });

  await t.test('behind a gate, it answers until the gate times out, or until silence', async () => {
    const reached = (): readonly boolean[] => [VIP, VIP6].map((ip) => isReached(network, ip));
    await silence();
    await open(LONG_MS, 'gate');
    network.run('client', 'ip', 'neigh', 'flush', 'dev', 'lan0');
    assert.deepEqual(reached(), [true, true]);
    await open(100, 'gate');
    await until(
      () => !network.run('a', 'nft', 'list set inet okapi-vip-VI.201 g1').includes('elements'),
    );
    assert.deepEqual(reached(), [false, false]);
    assert.equal(network.whoHas(VIP), null);
    await open(LONG_MS, 'gate');
    await silence();
    assert.deepEqual(reached(), [false, false]);
  });

  await t.test('no permit survives silence', async () => {
    await open(LONG_MS);
    assert.equal(await permit(4), true);
    assert.equal(await silence(), true);
    assert.equal(isReached(network, VIP), false);
    assert.equal(await refresh(4, TIMEOUT_MS), false);
    assert.equal(isReached(network, VIP), false);
  });

  await t.test('it is installed again after another program has deleted all rules', async () => {
    network.run('a', 'nft', 'flush', 'ruleset');
    assert.equal(isReached(network, VIP), true);
    assert.equal(await permit(5), false);
    await until(() => permit(6));
    assert.equal(isReached(network, VIP), false);
  });

  await t.test('an announcement that arping sends too late is dropped', async () => {
    network.run('client', 'ip', 'neigh', 'replace', VIP, 'lladdr', OTHER, 'dev', 'lan0');
    const announce = ['arping', '-U', '-c', '1', '-w', '0.01', '-S', VIP, '-i', 'lan0', VIP];
    network.run('a', 'sh', '-c', '"$@" || true', 'sh', ...announce);
    assert.match(network.run('client', 'ip', 'neigh', 'show', VIP), new RegExp(OTHER));
  });
});

test('rules in another chain are replaced, and an open address stays open', async (t) => {
  const network = AddressNetwork.make(t, ['a'], 'upgrade');
  if (network === null) return;
  const table = 'inet okapi-vip-VI.201';
  // nftables 0.9.8 rejects the chain.
  if (network.run('a', 'nft', '--version').includes('v0.9')) return t.skip('needs nftables 1.0');
  network.run(
    'a',
    'nft',
    `add table ${table}; add set ${table} open4 { type ipv4_addr; flags timeout; }; ` +
      `add element ${table} open4 { ${VIP} timeout 1h }; ` +
      `add chain ${table} in { type filter hook prerouting priority -500; }; ` +
      `add rule ${table} in ip daddr 192.0.2.77 drop`,
  );
  await holdAddresses(t, network);
  const listed = network.run('a', 'nft', `list table ${table}`);
  assert.doesNotMatch(listed, /192\.0\.2\.77/);
  assert.match(listed, /192\.0\.2\.100 timeout 1h/);
});

test('with no_accept, only neighbour discovery and virtual servers reach an address', async (t) => {
  const network = AddressNetwork.make(t, ['a'], 'accept');
  if (network === null) return;
  const accepted = [{ protocol: 'TCP', port: 80 }] as const;
  const fenced = ADDRESSES.map((address) => ({ ...address, accepted }));
  const { open } = await holdAddresses(t, network, fenced);
  await open(LONG_MS);
  for (const ip of [VIP, VIP6]) {
    assert.equal(isReached(network, ip, 80), true);
    assert.equal(isReached(network, ip, 22), false);
  }
  // As a gateway, the address leads to others.
  network.run('a', 'ip', 'address', 'add', '198.51.100.1/32', 'dev', 'lo');
  network.run('client', 'ip', 'route', 'add', '198.51.100.1', 'via', VIP);
  assert.equal(isReached(network, '198.51.100.1'), true);
});
