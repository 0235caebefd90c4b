import type { VipConfig, VirtualAddress } from '../config/model.ts';
import { addressCommands, hasAddress } from '../kernel/address-commands.ts';
import { type CommandShell, runLine } from '../kernel/command-shell.ts';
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
  const isPresent = async (address: VirtualAddress): Promise<boolean> =>
    hasAddress((await runLine(ip, addressCommands(address).list)) ?? '');
  const kept = [...config.static.routing];
  for (const { addresses, routing: entries } of config.instances) {
    const [first] = addresses;
    if (entries.length > 0 && first !== undefined && (await isPresent(first)))
      kept.push(...entries);
  }
  const count = await routing.flush();
  if (count > 0) await routing.keep(STATIC_OWNER, kept);
  return count;
}
