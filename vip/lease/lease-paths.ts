/** Parent of all nodes of virtual addresses. */
export const VIP_ROOT = '/okapi-vip';

/**
 * Returns the parent of a site's nodes. @param site as in the configuration; '' if it names none
 */
export function sitePath(site: string): string {
  return `${VIP_ROOT}/${encodeURIComponent(site === '' ? 'default' : site)}`;
}

/**
 * Returns the node of a virtual address.
 *
 * @param site separates networks that use the same private addresses
 * @param address without its prefix length; for an instance without addresses, its name
 */
export function leasePath(site: string, address: string): string {
  return `${sitePath(site)}/${address}`;
}

/**
 * Returns the node of requests for a lease, see `MoveRequest`. It is not below the node of the
 * lease: parents are created for all machines, and a lease is not.
 */
export function requestPath(path: string): string {
  const slash = path.lastIndexOf('/');
  return `${path.slice(0, slash)}/requests${path.slice(slash)}`;
}

/** Returns the name or path of a lease without addresses for one router id, see `NamedLease`. */
export function routerNode(common: string, routerId: number): string {
  return `${common}@${routerId}`;
}

/** Returns the node with the `NameState` of a lease without addresses. */
export function nameStatePath(common: string): string {
  return `${requestPath(common)}@`;
}

/**
 * Returns the node of a `Heartbeat`. It is among the requests, which no release lists. The name
 * separates the groups that no ACL separates: those with other lease times, and those without a
 * password, whose nodes admit everybody.
 */
export function heartbeatPath(
  site: string,
  group: {
    readonly machine: string;
    readonly unit: string;
    readonly leaseMs: number;
    readonly isOpen: boolean;
  },
): string {
  const parts = [group.machine, group.unit, group.leaseMs, ...(group.isOpen ? ['open'] : [])];
  return `${sitePath(site)}/requests/@${parts.map(encodeURIComponent).join(':')}`;
}
