/** What is to happen to one znode. `NodeWriter` turns it into requests. */

import { CreateMode } from '../../protocol/create-mode.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import type { NodeLifetime } from '../../protocol/lifetimes.ts';
import { type Counters, countersOf, highestCounters, NO_COUNTERS } from '../tree/counters.ts';
import type { PresentNode } from '../tree/present-nodes.ts';
import type { WriteOp } from '../tree/tree-port.ts';

export type NodeChange = NodeCreation | NodeUpdate | NodeDeletion;

export type NodeCreation = {
  readonly kind: 'create';
  readonly path: string;
  readonly data: Buffer | null;
  readonly acl: readonly ACL[];
  /** Default: persistent. */
  readonly lifetime?: NodeLifetime | undefined;
  /** The least that the znode gets. */
  readonly counters?: Counters | undefined;
  /** Version of a znode of another kind and without children, which the same multi deletes. */
  readonly replacedVersion?: number;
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
  /** The least that the znode gets. */
  readonly counters?: Counters | undefined;
  /** Whether `data` replaces whatever the znode has by then. */
  readonly isAnyVersion?: boolean;
};

/** A version of −1 matches every version. */
export type NodeDeletion = {
  readonly kind: 'delete';
  readonly path: string;
  readonly version: number;
};

/** Returns the operations of a multi for a change. A created znode gets `acl` if that is given. */
export function opsOf(change: NodeChange, acl?: readonly ACL[]): WriteOp[] {
  const { kind, path } = change;
  if (kind === 'delete') return [{ kind, path, version: change.version }];
  const { data } = change;
  if (data === undefined) return [];
  if (kind === 'change')
    return [
      {
        kind: 'setData',
        path,
        data,
        version: change.isAnyVersion === true ? -1 : change.present.stat.version,
      },
    ];
  const { lifetime, replacedVersion: version } = change;
  const create = {
    kind,
    path,
    data,
    acl: acl ?? change.acl,
    mode: modeOf(lifetime),
    ttlMs: lifetime?.ttlMs ?? 0,
  };
  return version === undefined ? [create] : [{ kind: 'delete', path, version }, create];
}

/** Returns a change that deletes a znode and creates it with another kind. */
export function replacing({ stat }: PresentNode, creation: NodeCreation): NodeCreation {
  const own = { ...countersOf(stat), version: (stat.version + 1) | 0 };
  const counters = highestCounters(own, creation.counters ?? NO_COUNTERS);
  return { ...creation, counters, replacedVersion: stat.version };
}

function modeOf(lifetime: NodeLifetime | undefined): CreateMode {
  if (lifetime?.kind === 'ttl') return CreateMode.PERSISTENT_WITH_TTL;
  return lifetime?.kind === 'container' ? CreateMode.CONTAINER : CreateMode.PERSISTENT;
}
