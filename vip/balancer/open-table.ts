import type { Tool } from '../kernel/command-shell.ts';
import { IpvsTable } from './ipvs/ipvs-table.ts';
import type { KernelTable } from './kernel-table.ts';
import { type NftPorts, NftTable } from './nft/nft-table.ts';

/** Returns IPVS if this machine has it, otherwise nftables. */
export async function openTable(
  ports: NftPorts & { readonly ipvsadm: Tool },
): Promise<KernelTable> {
  const result = await ports.ipvsadm(['-Sn']);
  if (result?.status === 0) return new IpvsTable(ports.ipvsadm);
  const why = result === null ? 'ipvsadm is not installed' : 'the kernel has no IPVS';
  const hasConntrack = (await ports.conntrack(['--version'])) !== null;
  return new NftTable(ports, { why, hasConntrack });
}
