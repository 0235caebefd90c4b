import { removeLeftServers } from '../balancer/nft/nft-table.ts';
import { CommandChild, IP, NFT_PATIENT } from '../kernel/io/command-child.ts';
import { removeLeftFences } from '../kernel/left-fences.ts';
import { InstanceLocks } from './instance-locks.ts';

/** Removes the addresses and nftables tables of killed agents. Those of running agents stay. */
export async function removeLeftRules(): Promise<void> {
  const ports = {
    nft: new CommandChild(NFT_PATIENT),
    ip: new CommandChild(IP),
    locks: new InstanceLocks(),
  };
  try {
    await removeLeftFences(() => ({ table: null, units: [] }), 'at the start', ports);
    await removeLeftServers(ports);
  } finally {
    ports.nft.close();
    ports.ip.close();
  }
}
