import { ErrorCode, isZkError, type OkapiClient } from '../client/index.ts';
import { leasePath, nameStatePath, routerNode } from './lease/lease-paths.ts';
import { decodeRecord, isRetired } from './lease/lease-record.ts';
import { decodeNameState } from './lease/name-state.ts';
import { type LeaseUnit, routerIdOf } from './lease-unit.ts';

/** Returns the paths of the leases that belong to the password of a unit, see `NamedLease`. */
export async function ownedLeases(
  client: Pick<OkapiClient, 'getData'>,
  unit: LeaseUnit,
  { site, chroot = '' }: { readonly site: string; readonly chroot?: string },
): Promise<readonly string[]> {
  const paths = unit.nodes.map((node) => chroot + leasePath(site, node));
  const routerId = routerIdOf(unit);
  if (routerId === null) return paths;
  const common = paths[0]!;
  const own = routerNode(common, routerId);
  const read = async (path: string): Promise<Uint8Array | 'missing' | 'refused'> => {
    try {
      return (await client.getData(path)).data ?? new Uint8Array();
    } catch (error) {
      if (isZkError(error, ErrorCode.NONODE)) return 'missing';
      if (isZkError(error, ErrorCode.NOAUTH)) return 'refused';
      throw error;
    }
  };
  const record = await read(common);
  if (record === 'refused') {
    const data = await read(nameStatePath(common));
    const state = typeof data === 'string' ? null : decodeNameState(data);
    const isSeparate = state !== null && (state.phase === 'retired' || state.routerId !== routerId);
    return [isSeparate ? own : common];
  }
  if (record !== 'missing' && isRetired(decodeRecord(record, 0))) return [own];
  return typeof (await read(own)) === 'string' ? [common] : [common, own];
}
