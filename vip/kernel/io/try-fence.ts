import type { VipConfig } from '../../config/model.ts';
import { ownServices } from '../../config/own-services.ts';
import { leaseUnitsOf } from '../../lease-unit.ts';
import { runLine } from '../command-shell.ts';
import { type FenceRefusal, refusalIn } from '../fence-refusal.ts';
import { unitFence } from '../unit-fence.ts';
import { CommandChild, NFT_CHECK } from './command-child.ts';

/**
 * Lets `nft` and the kernel of this machine judge the rules of a configuration's fences, and
 * changes nothing. Resolves with the first refusal; with null if there is none, or if the
 * configuration needs no fence.
 */
export async function tryFence(config: VipConfig): Promise<FenceRefusal | null> {
  if (config.okapi.fence === 'none') return null;
  // As if this machine were every real server, so that no rule is left out.
  const realServers = config.virtualServers.flatMap((it) => it.realServers.map(({ ip }) => ip));
  const served = ownServices(config, realServers);
  const nft = new CommandChild(NFT_CHECK);
  try {
    for (const unit of leaseUnitsOf(config)) {
      const line = unitFence(unit, config, served).install();
      const refusal = refusalIn(await runLine(nft, line));
      if (refusal !== null) return refusal;
    }
    return null;
  } finally {
    nft.close();
  }
}
