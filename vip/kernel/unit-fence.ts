import type { VipConfig, VirtualServer } from '../config/model.ts';
import type { LeaseUnit } from '../lease-unit.ts';
import { FenceCommands } from './fence-commands.ts';

/**
 * Returns the commands that fence the addresses of a unit.
 *
 * @param served virtual servers of which this machine is a real server, see `ownServices`
 */
export function unitFence(
  unit: LeaseUnit,
  { virtualServers }: Pick<VipConfig, 'virtualServers'>,
  served: readonly VirtualServer[],
): FenceCommands {
  const fenced = unit.instances.flatMap(({ addresses, noAccept }) =>
    addresses.map((address) => {
      const isHere = ({ ip }: VirtualServer): boolean => ip === address.ip;
      const balanced = virtualServers.filter((it) => isHere(it) || it.fwmark !== undefined);
      const accepted = noAccept ? { accepted: balanced } : {};
      return { ...address, served: served.filter(isHere), ...accepted };
    }),
  );
  return new FenceCommands(unit.instances[0]!.name, fenced);
}
