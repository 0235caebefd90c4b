import { nftDifferences } from '../balancer/nft/nft-differences.ts';
import { serverName } from '../balancer/service.ts';
import type { Diagnostics } from '../config/diagnostics.ts';
import type { VipConfig } from '../config/model.ts';
import type { MachineFacts } from './machine-facts.ts';

/** Reports what the virtual servers lose if this machine has to run them with nftables. */
export async function checkBalancer(
  { virtualServers }: VipConfig,
  { facts, searchPath }: { readonly facts: MachineFacts; readonly searchPath: string },
  diagnostics: Diagnostics,
): Promise<void> {
  if (virtualServers.length === 0) return;
  const folders = [...searchPath.split(':'), '/usr/sbin', '/sbin'];
  const programs = await Promise.all(folders.map((it) => facts.realPath(`${it}/ipvsadm`)));
  const hasProgram = programs.some((it) => it !== null);
  if (hasProgram && (await facts.sysctl('net.ipv4.vs.am_droprate')) !== null) return;
  // `ipvsadm` loads the module if the kernel has it, which cannot be known without loading it.
  const why = hasProgram ? 'if modprobe ip_vs fails' : 'because ipvsadm is not installed';
  for (const server of virtualServers) {
    for (const { text, isLoss } of nftDifferences(server)) {
      diagnostics[isLoss && !hasProgram ? 'warn' : 'note'](server.place, {
        what: `${serverName(server, server)}: ${text}`,
        instead: `nftables divides the connections, ${why}`,
        keepalived: 'uses IPVS',
        remedy: hasProgram ? null : 'install ipvsadm',
      });
    }
  }
}
