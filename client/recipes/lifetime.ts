import {
  type ACL,
  ErrorCode,
  isEphemeralNode,
  type NodeLifetime,
  type NodeStat,
  type OkapiClient,
} from '../index.ts';
import { childPath, nullIf } from './requests.ts';

/**
 * Resolves with what ends a znode besides a delete. A Stat shows only ephemeral znodes, so all
 * others are `unknown` with Apache ZooKeeper.
 */
export async function readLifetime(
  client: OkapiClient,
  path: string,
  stat: NodeStat,
): Promise<NodeLifetime['kind'] | 'unknown'> {
  if (isEphemeralNode(stat)) return 'ephemeral';
  if (!(await client.getFeatures()).hasLifetimes) return 'unknown';
  const lifetimes = await nullIf(ErrorCode.UNIMPLEMENTED, client.getLifetimes([path]));
  return lifetimes?.[0]?.kind ?? 'unknown';
}

/** Gives a container a child, so that it stays. Curator's locks sort these names last. */
export async function pinContainer(
  client: OkapiClient,
  path: string,
  { name, acl }: { readonly name: `keep-${string}`; readonly acl: readonly ACL[] },
): Promise<void> {
  await nullIf(ErrorCode.NODEEXISTS, client.create(childPath(path, name), '', { acl }));
}

/** Why a znode cannot hold lasting state, for the messages of errors. */
export const REMOVABLE: Readonly<Record<'ephemeral' | 'container' | 'ttl', string>> = {
  ephemeral: 'its znode is ephemeral, and ends with a session',
  container: 'its znode is a container, which the server deletes after its last child',
  ttl: 'its znode has a TTL, after which the server deletes it',
};

/** Returns how many children a znode has ever had, which is its next sequence number. */
export function createdChildCount({ cversion, numChildren }: NodeStat): number {
  return (cversion + numChildren) >>> 1;
}
