import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import { type EphemeralRules, EphemeralType, ephemeralType } from '../txn/ephemeral-type.ts';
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

/**
 * Slots of the nodes that each session owns. Sessions are found by the two halves of their id,
 * without creating a key; ids of one server share the upper half for a long time.
 *
 * A session stays listed after its last node was deleted, until it is closed: `dump` shows it.
 */
class EphemeralIndex {
  readonly #store: ZnodeStore;
  readonly #sessions: Map<number, Map<number, OwnedList>> = new Map();
  #count = 0;

  constructor(store: ZnodeStore) {
    this.#store = store;
  }

  /** Number of nodes of all sessions. */
  get count(): number {
    return this.#count;
  }

  add(session: Int64, slot: number): void {
    let sessions = this.#sessions.get(session.hi);
    if (sessions === undefined) {
      sessions = new Map();
      this.#sessions.set(session.hi, sessions);
    }
    let owned = sessions.get(session.lo);
    if (owned === undefined) {
      owned = new OwnedList(this.#store);
      sessions.set(session.lo, owned);
    }
    owned.add(slot);
    this.#count++;
  }

  /** Removes a node that was added for that session. */
  delete(session: Int64, slot: number): void {
    const owned = this.owned(session);
    assert(owned !== undefined, 'the owner of an ephemeral must be listed');
    owned.delete(slot);
    this.#count--;
  }

  /** Returns the session's nodes, oldest first; undefined if it is not listed. */
  owned(session: Int64): OwnedList | undefined {
    return this.#sessions.get(session.hi)?.get(session.lo);
  }

  /** Removes a session without nodes from the list. */
  forget(session: Int64): void {
    const sessions = this.#sessions.get(session.hi);
    const owned = sessions?.get(session.lo);
    if (sessions === undefined || owned === undefined) return;
    assert(owned.count === 0, 'a session must own nothing to be forgotten');
    sessions.delete(session.lo);
    if (sessions.size === 0) this.#sessions.delete(session.hi);
  }

  /** Yields every listed session with its nodes. */
  *entries(): Generator<{ readonly session: Int64; readonly owned: OwnedList }> {
    for (const [hi, sessions] of this.#sessions) {
      for (const [lo, owned] of sessions) yield { session: { hi, lo }, owned };
    }
  }
}
