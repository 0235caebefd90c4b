import { ownServices, type VipConfig } from '../../config/model.ts';
import { leaseUnitsOf } from '../../lease-unit.ts';
import { runLine } from '../command-shell.ts';
import { FenceCommands, fenceKey, fenceTable, kindOf } from '../fence-commands.ts';
import { type FenceRefusal, refusalIn } from '../fence-refusal.ts';
import { fencedAddressesOf } from '../fenced-addresses.ts';
import { CommandChild, NFT_CHECK } from './command-child.ts';

/**
 * Lets `nft` and the kernel of this machine judge the rules of a configuration's fences, and
 * changes nothing. Resolves with the first refusal; with null if there is none, or if the
 * configuration needs no fence.
 */
export async function tryFence(
  config: VipConfig,
  rules: 'all' | 'without announcements' = 'all',
): Promise<FenceRefusal | null> {
  const units = leaseUnitsOf(config);
  if (config.okapi.fence === 'none' || units.length === 0) return null;
  // As if this machine were every real server, so that no rule is left out.
  const realServers = config.virtualServers.flatMap((it) => it.realServers.map(({ ip }) => ip));
  const served = ownServices(config, realServers);
  const addresses = units.flatMap((unit) => fencedAddressesOf(unit, config, served));
  const commands = new FenceCommands(fenceTable(units[0]!.instances[0]!.name), {
    addresses,
    kinds: [...new Set(addresses.map((it) => kindOf(fenceKey(it))))],
    gates: ['g1'],
    announces: { 4: false, 6: rules === 'all' },
  });
  const lines = commands
    .families(false)
    .map((it) => commands.install(it, { emptied: [], placed: [] }));
  const nft = new CommandChild(NFT_CHECK);
  try {
    return refusalIn(await runLine(nft, lines.join('; ')));
  } finally {
    nft.close();
  }
}
