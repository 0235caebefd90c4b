/** What is to happen to one znode. `NodeWriter` turns it into requests. */

import { CreateMode } from '../../protocol/create-mode.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import type { NodeLifetime } from '../../protocol/lifetimes.ts';
import type { PresentNode } from '../tree/present-nodes.ts';
import type { WriteOp } from '../tree/tree-port.ts';
import { opBytes } from './multis.ts';

export type NodeChange = NodeCreation | NodeUpdate | NodeDeletion;

export type NodeCreation = {
  readonly kind: 'create';
  readonly path: string;
  readonly data: Buffer | null;
  readonly acl: readonly ACL[];
  /** Default: persistent. */
  readonly lifetime?: NodeLifetime | undefined;
};

export type NodeUpdate = {
  readonly kind: 'change';
  readonly path: string;
  /** The writes fail unless the znode still has these versions. */
  readonly present: PresentNode;
  /** Absent if it stays. */
  readonly data?: Buffer | null;
  /** Absent if it stays. */
  readonly acl?: readonly ACL[];
};

/** A version of −1 matches every version. */
export type NodeDeletion = {
  readonly kind: 'delete';
  readonly path: string;
  readonly version: number;
};

/** Covers the Stat in the reply, which is longer than the headers in the request. */
const REPLY_BYTES = 32;

/** Returns the operations of a multi for a change. A created znode gets `acl` if that is given. */
export function opsOf(change: NodeChange, acl?: readonly ACL[]): WriteOp[] {
  const { kind, path } = change;
  if (kind === 'delete') return [{ kind, path, version: change.version }];
  const { data } = change;
  if (data === undefined) return [];
  if (kind === 'change')
    return [{ kind: 'setData', path, data, version: change.present.stat.version }];
  const { lifetime } = change;
  return [
    {
      kind,
      path,
      data,
      acl: acl ?? change.acl,
      mode: modeOf(lifetime),
      ttlMs: lifetime?.ttlMs ?? 0,
    },
  ];
}

/** Returns an upper limit of the bytes that a change adds to a multi, without a chroot. */
export function changeBytes(change: NodeChange): number {
  return opsOf(change).reduce((sum, op) => sum + opBytes(op), REPLY_BYTES);
}

function modeOf(lifetime: NodeLifetime | undefined): CreateMode {
  if (lifetime?.kind === 'ttl') return CreateMode.PERSISTENT_WITH_TTL;
  return lifetime?.kind === 'container' ? CreateMode.CONTAINER : CreateMode.PERSISTENT;
}
