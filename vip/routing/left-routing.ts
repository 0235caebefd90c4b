import type { VipConfig } from '../config/model.ts';
import { AddressList } from '../kernel/address-list.ts';
import type { CommandShell } from '../kernel/command-shell.ts';
import type { KernelRouting } from './kernel-routing.ts';
import { STATIC_OWNER } from './static-network.ts';

/**
 * Removes the routes and rules that a killed agent has left, and resolves with their number. No
 * other agent may run on this machine. Static entries, and those of an instance whose addresses are
 * still there because its lease may continue, are set again at once.
 */
export async function removeLeftRouting(
  config: Pick<VipConfig, 'instances' | 'static'>,
  { routing, ip }: { readonly routing: KernelRouting; readonly ip: CommandShell },
): Promise<number> {
  const listing = await new AddressList(ip).read();
  const kept = [...config.static.routing];
  for (const { addresses, routing: entries } of config.instances) {
    const [first] = addresses;
    if (first !== undefined && listing?.find(first)) kept.push(...entries);
  }
  const count = await routing.flush();
  if (count > 0) await routing.keep(STATIC_OWNER, kept);
  return count;
}
