import type { Int64 } from 'jute-ts';
import { type EphemeralRules, EphemeralType, ephemeralType } from '../txn/ephemeral-type.ts';
import { EphemeralIndex } from './ephemeral-index.ts';
import { OwnedList } from './memory/owned-list.ts';
import type { ZnodeStore } from './memory/znode-store.ts';

const NO_OWNER: Int64 = { hi: 0, lo: 0 };

/**
 * Indexes of the nodes that are removed automatically, by slot: ephemerals, containers, and nodes
 * with a time to live.
 */
export class NodeOwners {
  readonly ephemerals: EphemeralIndex;
  readonly containers: OwnedList;
  readonly ttls: OwnedList;
  /** How many nodes have ever entered and left `ttls`. */
  readonly ttlTotals: { added: number; deleted: number } = { added: 0, deleted: 0 };
  readonly #rules: EphemeralRules;

  constructor(store: ZnodeStore, rules: EphemeralRules) {
    this.ephemerals = new EphemeralIndex(store);
    this.containers = new OwnedList(store);
    this.ttls = new OwnedList(store);
    this.#rules = rules;
  }

  /** Returns the ephemeralOwner that clients see: a session, or 0. */
  shown(owner: Int64): Int64 {
    return this.#typeOf(owner) === EphemeralType.NORMAL ? owner : NO_OWNER;
  }

  /** Called after a node with this owner was created. */
  add(node: number, owner: Int64): void {
    switch (this.#typeOf(owner)) {
      case EphemeralType.NORMAL:
        this.ephemerals.add(owner, node);
        break;
      case EphemeralType.CONTAINER:
        this.containers.add(node);
        break;
      case EphemeralType.TTL:
        this.ttls.add(node);
        this.ttlTotals.added += 1;
        break;
      case EphemeralType.VOID:
        break;
    }
  }

  /** Called before a node with this owner is removed from the tree. */
  delete(node: number, owner: Int64): void {
    switch (this.#typeOf(owner)) {
      case EphemeralType.NORMAL:
        this.ephemerals.delete(owner, node);
        break;
      case EphemeralType.CONTAINER:
        this.containers.delete(node);
        break;
      case EphemeralType.TTL:
        this.ttls.delete(node);
        this.ttlTotals.deleted += 1;
        break;
      case EphemeralType.VOID:
        break;
    }
  }

  #typeOf(owner: Int64): EphemeralType {
    return ephemeralType(owner.hi, owner.lo, this.#rules);
  }
}
