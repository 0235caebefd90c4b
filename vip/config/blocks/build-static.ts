import type { StaticSettings, VrrpInstance } from '../model.ts';
import type { Section } from '../section.ts';
import type { RoutingReader } from '../values/read-routing.ts';
import { isAddress, readVirtualAddress } from '../values/read-virtual-address.ts';

/** Returns the addresses, routes and rules of the top level, which need no lease. */
export function buildStatic(
  top: Section,
  options: {
    /** The value of `default_interface`; null if there is none. */
    readonly device: string | null;
    readonly instances: readonly VrrpInstance[];
    readonly routing: RoutingReader;
  },
): StaticSettings {
  const { diagnostics } = top;
  const leased = options.instances.flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
  const addresses = top.items('static_ipaddress', isAddress).flatMap((line) => {
    // The block `track_group` has a warning of its own.
    const values = line.values.filter((it, at, all) => ![it, all[at - 1]].includes('track_group'));
    // keepalived's default.
    const address = readVirtualAddress({ ...line, values }, options.device ?? 'eth0', diagnostics);
    if (address === null || !leased.includes(address.ip)) return address ?? [];
    diagnostics.warn(line.place, {
      what: `${address.ip} is both static and virtual`,
      instead: 'only the holder of the lease has it',
      remedy: 'remove this line',
    });
    return [];
  });
  return { addresses, routing: options.routing.read(top, 'static') };
}
