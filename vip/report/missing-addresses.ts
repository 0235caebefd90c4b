import type { VipConfig } from '../config/model.ts';
import { leaseUnitsOf } from '../lease-unit.ts';
import type { MachineStatus, VipStatus } from './vip-status.ts';

/**
 * Compares the addresses of this machine with the reports of the other machines. Returns a warning
 * for each machine that could not take all of them over.
 *
 * @param self name of this machine
 */
export function missingAddresses(
  { config, self }: { readonly config: VipConfig; readonly self: string },
  status: readonly VipStatus[],
): readonly string[] {
  const byAddress = new Map<string, readonly MachineStatus[]>();
  for (const other of status.flatMap(({ machines }) => machines)) {
    if (other.machine === self || other.isSilent) continue;
    for (const it of other.addresses) byAddress.set(it, [...(byAddress.get(it) ?? []), other]);
  }
  return leaseUnitsOf(config).flatMap((unit) => {
    const own = unit.nodes;
    const others = [...new Set(own.flatMap((node) => byAddress.get(node) ?? []))];
    return others.flatMap(({ machine, addresses }) => {
      const here = addresses.filter((address) => !own.includes(address));
      const there = own.filter((address) => !addresses.includes(address));
      return [
        here.length > 0 && `this configuration lacks ${here.join(', ')}, which ${machine} has`,
        there.length > 0 && `the configuration of ${machine} lacks ${there.join(', ')}`,
      ].flatMap((text) => (text === false ? [] : `(${unit.name}) ${text}`));
    });
  });
}
