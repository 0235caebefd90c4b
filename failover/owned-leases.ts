import { ErrorCode, isZkError, type OkapiClient } from '../client/index.ts';
import { leasePath, markerPath, routerNode } from './lease/lease-paths.ts';
import { type LeaseUnit, leaseNodesOf, routerIdOf } from './lease-unit.ts';

/** Returns the paths of the leases that belong to the password of a unit, see `NamedLease`. */
export async function ownedLeases(
  client: Pick<OkapiClient, 'exists'>,
  unit: LeaseUnit,
  { site, chroot = '' }: { readonly site: string; readonly chroot?: string },
): Promise<readonly string[]> {
  const paths = leaseNodesOf(unit).map((node) => chroot + leasePath(site, node));
  const routerId = routerIdOf(unit);
  if (routerId === null) return paths;
  const common = paths[0]!;
  const own = routerNode(common, routerId);
  const stateOf = (path: string): Promise<'missing' | 'empty' | 'used'> =>
    client.exists(path).then(
      (stat) => (stat === null ? 'missing' : stat.dataLength === 0 ? 'empty' : 'used'),
      (error) => (isZkError(error, ErrorCode.NOAUTH) ? 'used' : Promise.reject(error)),
    );
  const state = await stateOf(own);
  if (state !== 'missing') return state === 'empty' ? [common, own] : [own];
  return (await stateOf(markerPath(common))) === 'missing' ? [common] : [own];
}
