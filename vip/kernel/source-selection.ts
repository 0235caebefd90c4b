import { isInNetwork } from '../config/ip-address.ts';
import type { VirtualAddress } from '../config/model.ts';

/**
 * Returns an address with the options that keep the kernel from choosing it as the source of new
 * connections, which would break when the address moves.
 *
 * deviates: keepalived does that only for IPv6 addresses of /128. A machine that loses its
 * connections to the ensemble also loses leases, so here it applies whenever the interface has an
 * address of its own for the whole network.
 *
 * @param own addresses of the interface that are not virtual, as in `10.0.0.5/24`
 */
export function avoidedAsSource(address: VirtualAddress, own: readonly string[]): VirtualAddress {
  const { ip, family, prefixLength, peer, flags, preferredLifetime } = address;
  const lengths = own.filter((it) => isInNetwork(ip, it)).map((it) => Number(it.split('/')[1]));
  if (family === 6) {
    const isNeeded = prefixLength < 128 && lengths.length === 0;
    return isNeeded || preferredLifetime !== null ? address : { ...address, preferredLifetime: 0 };
  }
  // The route of a longer prefix would win, and has the address as its source. With an equal
  // prefix, the address is secondary and has no route.
  const hasBetterRoute = prefixLength < 32 && lengths.some((length) => length < prefixLength);
  if (!hasBetterRoute || peer !== null || flags.includes('noprefixroute')) return address;
  return { ...address, flags: [...flags, 'noprefixroute'] };
}
