import type { Diagnostics } from '../diagnostics.ts';
import { withZone } from '../ip-address.ts';
import type { VirtualAddress, VrrpInstance } from '../model.ts';
import { locationText } from '../source-location.ts';

/** Leaves out instances whose name or address an earlier one has. */
export function withoutConflicts(
  instances: readonly VrrpInstance[],
  diagnostics: Diagnostics,
): readonly VrrpInstance[] {
  const byName = new Map<string, VrrpInstance>();
  const byIp = new Map<string, { readonly owner: string; readonly address: VirtualAddress }>();
  const byRouterId = new Map<string, VrrpInstance>();
  for (const instance of instances) {
    const { name, place, addresses, virtualRouterId } = instance;
    const twin = byName.get(name);
    if (twin !== undefined) {
      diagnostics.warn(place, {
        what: `the instance ${name} exists already, at ${locationText(twin.place)}`,
        instead: 'this one does not start',
        remedy: 'give it another name, or remove it',
      });
      continue;
    }
    const shared = addresses.map((it) => byIp.get(withZone(it))).find((it) => it !== undefined);
    if (shared !== undefined) {
      const { owner, address } = shared;
      diagnostics.warn(place, {
        what: `${address.ip} belongs to the instance ${owner}, too, at ${locationText(address.place)}`,
        instead: `${name} does not start`,
        keepalived: 'runs both, which take the address from each other',
        remedy: 'remove the address from one of them',
      });
      continue;
    }
    const id = `${instance.interface} ${addresses[0]?.family} ${virtualRouterId}`;
    const neighbour = byRouterId.get(id);
    if (neighbour !== undefined && virtualRouterId !== null) {
      diagnostics.warn(instance.places.get('virtual_router_id') ?? place, {
        what: `${neighbour.name} has virtual_router_id ${virtualRouterId}, too`,
        instead: 'both run; okapi vip does not need the number',
        keepalived: 'does not start',
        remedy: 'give each instance of an interface its own number',
      });
    }
    byName.set(name, instance);
    byRouterId.set(id, instance);
    for (const address of addresses) byIp.set(withZone(address), { owner: name, address });
  }
  return [...byName.values()];
}
