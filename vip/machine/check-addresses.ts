import type { Diagnostics } from '../config/diagnostics.ts';
import { isLinkLocal } from '../config/ip-address.ts';
import type { VipConfig } from '../config/model.ts';
import type { InterfaceAddress } from './machine-facts.ts';

/** Warns of virtual addresses that the machine needs for itself. */
export function checkAddresses(
  { instances }: VipConfig,
  present: readonly InterfaceAddress[],
  diagnostics: Diagnostics,
): void {
  const virtual = instances.flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
  const own = present.filter(({ ip }) => !virtual.includes(ip) && !isLinkLocal(ip));
  for (const instance of instances) {
    for (const { ip, family, device, place } of instance.addresses) {
      if (!present.some((it) => it.ip === ip) || isLinkLocal(ip)) continue;
      // VRRP for IPv4 needs a source on its interface. Other interfaces may well have no address.
      const needsSource =
        family === 4 && device === instance.interface && instance.unicastSourceIp === null;
      const hasSource = own.some((it) => it.device === device && !it.ip.includes(':'));
      if (own.length > 0 && (hasSource || !needsSource)) continue;
      diagnostics.warn(place, {
        what: `${ip} is the only address of ${own.length === 0 ? 'this machine' : device}`,
        instead:
          'it is silenced at the start, and connections that need it fail, also to the ensemble',
        keepalived: 'removes it at the start, and is in FAULT',
        remedy: `give ${device} an address of its own, or choose another virtual address`,
      });
    }
    const { unicastSourceIp, places, place } = instance;
    if (unicastSourceIp === null || !virtual.includes(unicastSourceIp)) continue;
    diagnostics.warn(places.get('unicast_src_ip') ?? place, {
      what: `unicast_src_ip ${unicastSourceIp} is a virtual address`,
      instead: 'with ask_peers, the machines cannot ask each other',
      remedy: 'write an address that only this machine has',
    });
  }
}
