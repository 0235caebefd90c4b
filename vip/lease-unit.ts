import { isLinkLocal } from './config/ip-address.ts';
import {
  ipsOf,
  type SyncGroup,
  type Tracker,
  type VipConfig,
  type VrrpInstance,
} from './config/model.ts';

/** Instances that hold their addresses together, with one lease. */
export type LeaseUnit = {
  /** Name of the group, or of the instance. */
  readonly name: string;
  /** Null for an instance on its own. */
  readonly group: SyncGroup | null;
  /** At least one. */
  readonly instances: readonly VrrpInstance[];
  /**
   * Names of the nodes of its leases: its addresses, or its own name if it has none. A link-local
   * address has a suffix for its link, as in `fe80::1%2001:db8::1`.
   */
  readonly nodes: readonly string[];
};

/** Returns the sync groups, and the instances that are in none. */
export function leaseUnitsOf({ instances, syncGroups }: VipConfig): readonly LeaseUnit[] {
  const free = new Set(instances);
  const groups = syncGroups.map((group) => {
    // An instance that is in two groups belongs to the first one.
    const members = [...free].filter(({ name }) => group.members.includes(name));
    for (const member of members) free.delete(member);
    return { name: group.name, group, instances: members };
  });
  const alone = [...free].map((instance) => {
    return { name: instance.name, group: null, instances: [instance] };
  });
  const linkLocal = new Map<string, VrrpInstance[]>();
  for (const instance of instances) {
    for (const ip of new Set(ipsOf([instance]).filter(isLinkLocal))) {
      if (!linkLocal.get(ip)?.push(instance)) linkLocal.set(ip, [instance]);
    }
  }
  return [...groups.filter((unit) => unit.instances.length > 0), ...alone].map((unit) => {
    return { ...unit, nodes: nodesOf(unit, linkLocal) };
  });
}

export function leaseMsOf({ instances }: LeaseUnit): number {
  return Math.max(...instances.map(({ leaseMs }) => leaseMs));
}

/** Returns all trackers that decide about an instance of a unit. */
export function trackersIn({ group }: LeaseUnit, instance: VrrpInstance): readonly Tracker[] {
  return [...instance.trackers, ...(group?.trackers ?? [])];
}

/**
 * Returns what separates a unit without addresses from others of its name: its lowest
 * `virtual_router_id`. Null if it has addresses, or no id. keepalived also separates by the link
 * and the unicast peers, but the machines of one pair can name those differently.
 */
export function routerIdOf({ instances }: LeaseUnit): number | null {
  if (instances.some(({ addresses }) => addresses.length > 0)) return null;
  const ids = instances.flatMap(({ virtualRouterId }) => virtualRouterId ?? []);
  return ids.length === 0 ? null : Math.min(...ids);
}

/**
 * A link-local address is unique only on its link, and the name of the interface can differ between
 * machines. So the link is named by the lowest other address of the unit; without one, by the
 * router id; and if instances share that, too, by the name of the instance.
 *
 * Where there is no other address, the first instance also leases the bare one, as agents of 0.5.0
 * do: the agents of a pair must agree on their nodes during an upgrade.
 *
 * @param linkLocal the instances that have each link-local address
 */
function nodesOf(
  unit: Omit<LeaseUnit, 'nodes'>,
  linkLocal: ReadonlyMap<string, readonly VrrpInstance[]>,
): readonly string[] {
  const [lowest] = ipsOf(unit.instances)
    .filter((ip) => !isLinkLocal(ip))
    .sort();
  const nodes = unit.instances.flatMap((instance) =>
    ipsOf([instance]).flatMap((ip) => {
      if (!isLinkLocal(ip)) return [ip];
      if (lowest !== undefined) return [`${ip}%${lowest}`];
      const users = linkLocal.get(ip) ?? [];
      const { virtualRouterId: id, name } = instance;
      const isUnique = id !== null && users.filter((it) => it.virtualRouterId === id).length === 1;
      const node = `${ip}%${isUnique ? id : encodeURIComponent(name)}`;
      return users[0] === instance ? [ip, node] : [node];
    }),
  );
  return nodes.length > 0 ? [...new Set(nodes)] : [encodeURIComponent(unit.name)];
}
