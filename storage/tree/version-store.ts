import { type Int64, JuteWriter } from 'jute-ts';
import { Fifo } from '../../lib/fifo.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import type { AclCache } from './acl.ts';
import { STAT_BYTES } from './memory/stat-layout.ts';
import type { ZnodeStore } from './memory/znode-store.ts';
import { ZnodeField } from './memory/znode-table.ts';

/** A node before a change. */
export type NodeVersion = {
  /** path:ustring data:buffer Stat */
  readonly bytes: Buffer;
  readonly pathBytes: number;
  readonly aclId: number;
  readonly acl: readonly ACL[];
  readonly firstChild: number;
  /** The raw owner, which also marks containers and TTLs. */
  readonly owner: Int64;
};

/** A node that was removed. */
export type RemovedNode = { readonly slot: number; readonly nodeId: number };

/** Memory that the copies of a tree can use. Beyond it, the oldest view is lost. */
export const MAX_READ_VIEW_BYTES: number = 128 << 20;

const LENGTH_BYTES = 4;
/** Memory of a copy besides its bytes, roughly. */
const ENTRY_BYTES = 256;

/**
 * Copies of what has changed in a tree while views of it are kept; see ReadView.
 *
 * The views are numbered. A node is copied before its first change after the newest view, under
 * that number, so a change costs the same however many views there are. What a view has seen is
 * the first copy with its number or a later one; without such a copy, the node is unchanged.
 */
export class VersionStore {
  readonly nodes: Copies<number, NodeVersion> = new Copies();
  readonly nextSiblings: Copies<number, number> = new Copies();
  /** By their paths in Latin-1. */
  readonly removed: Copies<string, RemovedNode> = new Copies();
  readonly #store: ZnodeStore;
  readonly #acls: AclCache;
  /** Numbers of the views that are kept, the oldest first. */
  readonly #kept = new Set<number>();
  #newest = 0;
  /** Nodes with larger ids are in no view. */
  #lastNodeId = 0;

  constructor(store: ZnodeStore, acls: AclCache) {
    this.#store = store;
    this.#acls = acls;
  }

  /** Keeps the present view, and returns its number. */
  keep(): number {
    this.#lastNodeId = this.#store.lastNodeId;
    this.#kept.add(++this.#newest);
    return this.#newest;
  }

  isKept(readView: number): boolean {
    return this.#kept.has(readView);
  }

  release(readView: number): void {
    this.#kept.delete(readView);
    const [oldest = Infinity] = this.#kept;
    for (const copies of [this.nodes, this.nextSiblings, this.removed]) copies.dropBefore(oldest);
  }

  beforeChange(slot: number): void {
    if (this.#kept.size === 0) return;
    this.#copyNode(slot);
    this.#limit();
  }

  /** Called before a node gets a child, which follows its youngest one. */
  beforeInsert(parent: number): void {
    if (this.#kept.size === 0) return;
    const first = this.#store.get(parent, ZnodeField.FIRST_CHILD);
    this.#copyNode(parent);
    if (first >= 0) this.#copyLink(this.#store.get(first, ZnodeField.PREVIOUS_SIBLING));
    this.#limit();
  }

  beforeRemove(slot: number): void {
    // The parent and the older sibling of a later node were copied when that was added.
    if (this.#kept.size === 0 || this.#isLater(slot)) return;
    const store = this.#store;
    this.#copyNode(store.get(slot, ZnodeField.PARENT));
    this.#copyLink(store.get(slot, ZnodeField.PREVIOUS_SIBLING));
    this.#copyNode(slot);
    this.#copyLink(slot);
    const { bytes, pathAt, pathBytes } = store.blocks.pathBytes(slot);
    const path = bytes.toString('latin1', pathAt, pathAt + pathBytes);
    this.removed.add(path, this.#newest, { slot, nodeId: store.nodeId(slot) }, pathBytes);
    this.#limit();
  }

  #isLater(slot: number): boolean {
    return this.#store.nodeId(slot) > this.#lastNodeId;
  }

  #copyNode(slot: number): void {
    if (this.#isLater(slot) || this.nodes.at(slot, this.#newest) !== undefined) return;
    const store = this.#store;
    const pathBytes = store.get(slot, ZnodeField.PATH_BYTES);
    const bytes = Buffer.allocUnsafe(
      2 * LENGTH_BYTES + pathBytes + store.blocks.dataLength(slot) + STAT_BYTES,
    );
    const writer = new JuteWriter().reset(bytes);
    store.blocks.writePath(slot, 0, writer);
    store.blocks.writeDataAndStat(slot, writer);
    const aclId = store.get(slot, ZnodeField.ACL);
    const firstChild = store.get(slot, ZnodeField.FIRST_CHILD);
    const owner = store.blocks.owner(slot);
    const node = { bytes, pathBytes, aclId, acl: this.#acls.list(aclId), firstChild, owner };
    this.nodes.add(slot, this.#newest, node, bytes.length);
  }

  #copyLink(slot: number): void {
    if (this.#isLater(slot) || this.nextSiblings.at(slot, this.#newest) !== undefined) return;
    this.nextSiblings.add(slot, this.#newest, this.#store.get(slot, ZnodeField.NEXT_SIBLING), 0);
  }

  #limit(): void {
    while (this.nodes.bytes + this.nextSiblings.bytes + this.removed.bytes > MAX_READ_VIEW_BYTES) {
      const [oldest] = this.#kept;
      this.release(oldest!);
    }
  }
}

type Copy<Key, Value> = {
  readonly key: Key;
  readonly readView: number;
  readonly value: Value;
  readonly bytes: number;
};

/** Earlier values, each with the number of the last view that has seen it. */
class Copies<Key, Value> {
  /** The oldest first, in each list and in the queue. */
  readonly #byKey = new Map<Key, Copy<Key, Value>[]>();
  readonly #all = new Fifo<Copy<Key, Value>>();
  bytes = 0;

  /** Returns the value at a view; undefined if it has not changed since. */
  at(key: Key, readView: number): Value | undefined {
    const copies = this.bytes === 0 ? undefined : this.#byKey.get(key);
    if (copies === undefined) return undefined;
    let at = copies.length;
    while (at > 0 && copies[at - 1]!.readView >= readView) at--;
    return copies[at]?.value;
  }

  add(key: Key, readView: number, value: Value, valueBytes: number): void {
    const copy = { key, readView, value, bytes: ENTRY_BYTES + valueBytes };
    const copies = this.#byKey.get(key);
    if (copies === undefined) this.#byKey.set(key, [copy]);
    else copies.push(copy);
    this.#all.push(copy);
    this.bytes += copy.bytes;
  }

  dropBefore(readView: number): void {
    if ((this.#all.last?.readView ?? readView) < readView) {
      this.#all.clear();
      this.#byKey.clear();
      this.bytes = 0;
    }
    while ((this.#all.first?.readView ?? readView) < readView) {
      const { key, bytes } = this.#all.shift()!;
      const copies = this.#byKey.get(key)!;
      copies.shift();
      if (copies.length === 0) this.#byKey.delete(key);
      this.bytes -= bytes;
    }
  }
}
