import type { Int64 } from 'jute-ts';
import { int64ToNumber } from '../../../../protocol/int64.ts';
import {
  type EphemeralRules,
  EphemeralType,
  ephemeralType,
  ttlOfOwner,
} from '../../../../storage/txn/ephemeral-type.ts';

export type UnusedNodeRules = EphemeralRules & {
  /** Age in ms at which a container that never had a child is unused; null if it never is. */
  readonly maxNeverUsedMs: number | null;
};

export type UsedNode = {
  readonly ephemeralOwner: Int64;
  readonly childCount: number;
  readonly cversion: number;
  readonly mtime: Int64;
};

/**
 * Whether the server deletes a node at `wallMs`: a container that has lost its last child, or a TTL
 * node without children that was not changed during its time to live.
 */
export function isUnused(node: UsedNode, wallMs: number, rules: UnusedNodeRules): boolean {
  if (node.childCount > 0) return false;
  const { ephemeralOwner } = node;
  const unchangedMs = wallMs - int64ToNumber(node.mtime);
  switch (ephemeralType(ephemeralOwner.hi, ephemeralOwner.lo, rules)) {
    case EphemeralType.CONTAINER:
      // A container that never had a child may be about to get its first.
      if (node.cversion > 0) return true;
      return rules.maxNeverUsedMs !== null && unchangedMs > rules.maxNeverUsedMs;
    case EphemeralType.TTL:
      return unchangedMs > ttlOfOwner(ephemeralOwner);
    default:
      return false;
  }
}
