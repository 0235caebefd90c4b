import type { Int64 } from 'jute-ts';
import { int64Key } from '../../../../protocol/int64.ts';
import type { EncodedOp } from '../../../../storage/txn/encoded-txn.ts';

/**
 * The pending creates of nodes with an owner, by owner. When many sessions expire together, this
 * index avoids a search through the creates of all others for each of them.
 */
export class PendingOwners {
  readonly #byOwner = new Map<string, Set<EncodedOp>>();

  /** Returns the creates of an owner, the oldest first. */
  createsOf(owner: Int64): Iterable<EncodedOp> {
    return this.#byOwner.get(int64Key(owner)) ?? [];
  }

  /** Adds a create, if its node has an owner. */
  add(create: EncodedOp): void {
    if (!hasOwner(create)) return;
    const key = int64Key(create.owner);
    this.#byOwner.set(key, (this.#byOwner.get(key) ?? new Set<EncodedOp>()).add(create));
  }

  remove(create: EncodedOp): void {
    if (!hasOwner(create)) return;
    const key = int64Key(create.owner);
    const creates = this.#byOwner.get(key);
    creates?.delete(create);
    if (creates?.size === 0) this.#byOwner.delete(key);
  }
}

function hasOwner({ owner }: EncodedOp): boolean {
  return owner.hi !== 0 || owner.lo !== 0;
}
