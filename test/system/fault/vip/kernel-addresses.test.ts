/** The addresses of a machine, through a program `ip` that reads one command after the other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodePorts } from '../../../../client/io/node-ports.ts';
import { AddressList } from '../../../../vip/kernel/address-list.ts';
import { CommandChild, IP } from '../../../../vip/kernel/io/command-child.ts';
import { KernelAddresses } from '../../../../vip/kernel/kernel-addresses.ts';
import { NeighbourTable } from '../../../../vip/kernel/neighbour-table.ts';
import { AddressNetwork } from './address-network.ts';
import { VIP, VIP6 } from './vip-programs.ts';
import { virtualAddress } from './virtual-address.ts';

test('KernelAddresses sees what the interfaces have, and removes it', async (t) => {
  const network = AddressNetwork.make(t, ['a']);
  if (network === null) return;
  const ip = new CommandChild({
    ...IP,
    command: network.commandOn('a', IP.command).join(' '),
  });
  t.after(() => ip.close());
  const addresses = [VIP, VIP6].map(virtualAddress);
  const listener = { onAdded: () => {} };
  const kernel = new KernelAddresses(addresses, { ip, list: new AddressList(ip) }, listener);
  const look = (): Promise<boolean> => new Promise((resolve) => kernel.look(resolve));
  assert.equal(await look(), false);
  const before = network.run('a', 'ip', '-brief', 'address');
  assert.equal(await new Promise((resolve) => kernel.probe(resolve)), null);
  assert.equal(network.run('a', 'ip', '-brief', 'address'), before, 'a probe leaves no address');
  // With a limited lifetime, they would vanish by themselves.
  assert.equal(await new Promise((resolve) => kernel.keep(600_000, resolve)), null);
  assert.equal(await look(), true);
  assert.equal(await new Promise((resolve) => kernel.keep(600_000, resolve)), null);
  assert.equal(await look(), true);

  // `ip` must go on after a question for neighbours that it does not know.
  const ports = {
    clock: nodePorts().clock,
    neighbours: ip,
    network: { sendDatagram: async () => null },
  };
  const asked = addresses.map((address) => new NeighbourTable(ports).find(address));
  const isDone = await new Promise<boolean>((resolve) => kernel.remove(resolve));
  assert.equal(isDone, true);
  assert.equal(await look(), false);
  assert.doesNotMatch(network.run('a', 'ip', 'address'), /192\.0\.2\.100|2001:db8::100/);
  assert.deepEqual(await Promise.all(asked), [null, null]);
});
