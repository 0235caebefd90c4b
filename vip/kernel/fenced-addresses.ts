import type { VipConfig, VirtualServer } from '../config/model.ts';
import type { LeaseUnit } from '../lease-unit.ts';
import type { FencedAddress } from './fence-commands.ts';

/**
 * Returns the addresses of a unit as the fence needs them.
 *
 * @param served virtual servers of which this machine is a real server, see `ownServices`
 */
export function fencedAddressesOf(
  unit: LeaseUnit,
  { virtualServers }: Pick<VipConfig, 'virtualServers'>,
  served: readonly VirtualServer[],
): readonly FencedAddress[] {
  return unit.instances.flatMap(({ addresses, noAccept, interface: link }) =>
    addresses.map((address) => {
      const isHere = ({ ip }: VirtualServer): boolean => ip === address.ip;
      const balanced = virtualServers.filter((it) => isHere(it) || it.fwmark !== undefined);
      const accepted = noAccept ? { accepted: balanced } : {};
      return { ...address, link, served: served.filter(isHere), ...accepted };
    }),
  );
}
