import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IpvsTable } from '../../../../vip/balancer/ipvs/ipvs-table.ts';
import { openTable } from '../../../../vip/balancer/open-table.ts';
import type { Tool } from '../../../../vip/kernel/command-shell.ts';
import { loadText } from '../../../support/config-files.ts';

const MISSING: Tool = async () => null;
const FAILING: Tool = async () => ({ status: 2, output: '', error: "Can't initialize ipvs" });
const WORKING: Tool = async () => ({ status: 0, output: '', error: '' });

const CONFIG = `virtual_server 10.0.0.1 53 {
  protocol UDP
  real_server 10.0.0.2 53 {\n lvs_method TUN\n }
  real_server 10.0.0.3 53 {\n lvs_method DR\n }
  real_server 10.0.0.4 53
}`;

test('IPVS divides the connections where there is one, and otherwise it is said what differs', async () => {
  const { virtualServers } = (await loadText(CONFIG)).config;
  const open = (ipvsadm: Tool, conntrack: Tool) =>
    openTable({ ipvsadm, conntrack, nft: undefined as never, localAddresses: () => [] });
  const ipvs = await open(WORKING, MISSING);
  assert.ok(ipvs instanceof IpvsTable);
  assert.deepEqual(ipvs.differences(), []);
  const name = '[10.0.0.1]:udp:53';
  const common = [
    `${name}: lb_algo wlc works as wrr`,
    `${name}: [10.0.0.2]:udp:53 is not used: lb_kind TUN needs IPVS`,
    `${name}: [10.0.0.3]:udp:53 is not used: its lvs_method DR differs from that of the virtual server, which needs IPVS`,
  ];
  const nft = await open(FAILING, WORKING);
  assert.deepEqual(nft.differences(virtualServers), [
    'virtual servers: nftables divides the connections, because the kernel has no IPVS',
    ...common,
  ]);
  const poor = (await open(MISSING, MISSING)).differences(virtualServers);
  assert.match(poor[0]!, /because ipvsadm is not installed$/);
  assert.match(poor.at(-1)!, /stays on a server that has failed; apt install conntrack$/);
  assert.deepEqual(nft.differences([]), []);
});
