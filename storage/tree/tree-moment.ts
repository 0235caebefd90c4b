import { JuteWriter } from 'jute-ts';
import type { ACL } from '../../protocol/generated/data.ts';
import type { AclCache } from './acl.ts';
import { STAT_BYTES, StatOffset } from './memory/stat-layout.ts';
import type { ZnodeStore } from './memory/znode-store.ts';
import { ZnodeField } from './memory/znode-table.ts';

/** A node before its first change. */
type Before = {
  /** path:ustring data:buffer Stat */
  readonly bytes: Buffer;
  readonly pathBytes: number;
  readonly aclId: number;
  readonly acl: readonly ACL[];
  readonly firstChild: number;
};

/** What has changed since a moment, by slot. */
type Copies = {
  readonly nodes: Map<number, Before>;
  readonly nextSiblings: Map<number, number>;
  /** Slots of the removed nodes, by their paths in Latin-1. */
  readonly removed: Map<string, number>;
};

const LENGTH_BYTES = 4;
/** Memory of a kept node besides its bytes, roughly. */
const ENTRY_BYTES = 256;

/** Memory that all moments of a tree can use together. Beyond it, the oldest one is lost. */
export const MAX_MOMENT_BYTES: number = 128 << 20;

/** The moments that are kept while a tree changes. */
export class TreeMoments {
  readonly #store: ZnodeStore;
  readonly #acls: AclCache;
  /** The oldest first. */
  readonly #kept = new Set<TreeMoment>();
  #bytes = 0;

  constructor(store: ZnodeStore, acls: AclCache) {
    this.#store = store;
    this.#acls = acls;
  }

  /** Returns the present moment. It costs nothing unless it is kept. */
  now(): TreeMoment {
    return new TreeMoment(this.#store, this.#acls, this);
  }

  keep(moment: TreeMoment): void {
    this.#kept.add(moment);
  }

  release(moment: TreeMoment): void {
    if (this.#kept.delete(moment)) this.#bytes -= moment.bytes;
  }

  beforeChange(slot: number): void {
    if (this.#kept.size > 0) this.#tell((moment) => moment.saveNode(slot));
  }

  /** Called before a node gets a child, which follows its youngest one. */
  beforeInsert(parent: number): void {
    if (this.#kept.size === 0) return;
    const first = this.#store.get(parent, ZnodeField.FIRST_CHILD);
    this.#tell((moment) => {
      moment.saveNode(parent);
      if (first >= 0) moment.saveLink(this.#store.get(first, ZnodeField.PREVIOUS_SIBLING));
    });
  }

  beforeRemove(slot: number): void {
    if (this.#kept.size > 0) this.#tell((moment) => moment.saveRemoved(slot));
  }

  #tell(save: (moment: TreeMoment) => void): void {
    for (const moment of this.#kept) {
      const { bytes } = moment;
      save(moment);
      this.#bytes += moment.bytes - bytes;
    }
    for (const oldest of this.#kept) {
      if (this.#bytes <= MAX_MOMENT_BYTES) return;
      oldest.release();
    }
  }
}

/**
 * The tree as it was at one moment, for a read that takes several turns. It reads the tree itself,
 * except for the nodes and links that have changed since: those are copied before their first
 * change. A node is identified by the slot that it had; the methods are those of DataTree.
 */
export class TreeMoment {
  readonly #store: ZnodeStore;
  readonly #acls: AclCache;
  readonly #moments: TreeMoments;
  /** Nodes with larger ids were created later. */
  readonly #lastNodeId: number;
  /** Null until a node has changed. */
  #saved: Copies | null = null;
  /** Memory of the copies. */
  bytes = 0;
  /** Whether it can no longer be read: it was released, or needed too much memory. */
  isOver = false;

  constructor(store: ZnodeStore, acls: AclCache, moments: TreeMoments) {
    this.#store = store;
    this.#acls = acls;
    this.#moments = moments;
    this.#lastNodeId = store.lastNodeId;
  }

  /** Keeps this moment until `release`. The tree must not have changed since it was taken. */
  keep(): void {
    this.#moments.keep(this);
  }

  release(): void {
    this.#moments.release(this);
    this.#saved = null;
    this.isOver = true;
  }

  // --- reads ---

  findBytes(bytes: Uint8Array, offset: number, length: number): number {
    const slot = this.#store.find(bytes, offset, length);
    if (slot >= 0 && !this.#isLater(slot)) return slot;
    return this.#saved?.removed.get(keyOf(bytes, offset, length)) ?? -1;
  }

  firstChild(node: number): number {
    return this.#before(node)?.firstChild ?? this.#store.get(node, ZnodeField.FIRST_CHILD);
  }

  nextSibling(node: number): number {
    return this.#saved?.nextSiblings.get(node) ?? this.#store.get(node, ZnodeField.NEXT_SIBLING);
  }

  /** Returns the length of the path in bytes; 0 for the root. */
  pathLength(node: number): number {
    return this.#before(node)?.pathBytes ?? this.#store.get(node, ZnodeField.PATH_BYTES);
  }

  dataLength(node: number): number {
    const before = this.#before(node);
    return before === undefined
      ? this.#store.blocks.dataLength(node)
      : dataOf(before).length - LENGTH_BYTES;
  }

  /** Returns whether a session owns the node, as its Stat shows. */
  isEphemeral(node: number): boolean {
    const before = this.#before(node);
    if (before !== undefined)
      return statOf(before).readBigInt64BE(StatOffset.EPHEMERAL_OWNER) !== 0n;
    const { hi, lo } = this.#store.blocks.statLong(node, StatOffset.EPHEMERAL_OWNER);
    return hi !== 0 || lo !== 0;
  }

  aclId(node: number): number {
    return this.#before(node)?.aclId ?? this.#store.get(node, ZnodeField.ACL);
  }

  acl(node: number): readonly ACL[] {
    return this.#before(node)?.acl ?? this.#acls.list(this.aclId(node));
  }

  /** Writes the path without its first bytes, as a ustring. */
  writePath(node: number, skippedBytes: number, writer: JuteWriter): void {
    const before = this.#before(node);
    if (before === undefined) this.#store.blocks.writePath(node, skippedBytes, writer);
    else
      writer.writeBuffer(
        before.bytes.subarray(LENGTH_BYTES + skippedBytes, LENGTH_BYTES + before.pathBytes),
      );
  }

  /** Writes the data as a buffer. */
  writeData(node: number, writer: JuteWriter): void {
    const before = this.#before(node);
    if (before === undefined) this.#store.blocks.writeData(node, writer);
    else writer.writeBytes(dataOf(before));
  }

  writeStat(node: number, writer: JuteWriter): void {
    const before = this.#before(node);
    if (before === undefined) this.#store.blocks.writeStat(node, writer);
    else writer.writeBytes(statOf(before));
  }

  writeDataAndStat(node: number, writer: JuteWriter): void {
    this.writeData(node, writer);
    this.writeStat(node, writer);
  }

  #before(node: number): Before | undefined {
    return this.#saved?.nodes.get(node);
  }

  #isLater(slot: number): boolean {
    return this.#store.nodeId(slot) > this.#lastNodeId;
  }

  // --- for TreeMoments, before a change ---

  saveNode(slot: number): void {
    if (this.#isLater(slot) || this.#before(slot) !== undefined) return;
    const pathBytes = this.pathLength(slot);
    const bytes = Buffer.allocUnsafe(
      2 * LENGTH_BYTES + pathBytes + this.dataLength(slot) + STAT_BYTES,
    );
    const writer = new JuteWriter().reset(bytes);
    this.writePath(slot, 0, writer);
    this.writeDataAndStat(slot, writer);
    const before = {
      bytes,
      pathBytes,
      aclId: this.aclId(slot),
      acl: this.acl(slot),
      firstChild: this.firstChild(slot),
    };
    this.#copies().nodes.set(slot, before);
    this.bytes += ENTRY_BYTES + bytes.length;
  }

  saveLink(slot: number): void {
    if (this.#isLater(slot) || this.#saved?.nextSiblings.has(slot) === true) return;
    this.#copies().nextSiblings.set(slot, this.#store.get(slot, ZnodeField.NEXT_SIBLING));
    this.bytes += ENTRY_BYTES;
  }

  saveRemoved(slot: number): void {
    // Its parent and its older sibling were saved when a later node was added.
    if (this.#isLater(slot)) return;
    this.saveNode(this.#store.get(slot, ZnodeField.PARENT));
    this.saveLink(this.#store.get(slot, ZnodeField.PREVIOUS_SIBLING));
    this.saveNode(slot);
    this.saveLink(slot);
    const { bytes, pathBytes } = this.#before(slot)!;
    this.#copies().removed.set(keyOf(bytes, LENGTH_BYTES, pathBytes), slot);
  }

  #copies(): Copies {
    this.#saved ??= { nodes: new Map(), nextSiblings: new Map(), removed: new Map() };
    return this.#saved;
  }
}

function keyOf(bytes: Uint8Array, offset: number, length: number): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset + offset, length).toString('latin1');
}

/** Returns data:buffer. */
function dataOf({ bytes, pathBytes }: Before): Buffer {
  return bytes.subarray(LENGTH_BYTES + pathBytes, bytes.length - STAT_BYTES);
}

function statOf({ bytes }: Before): Buffer {
  return bytes.subarray(bytes.length - STAT_BYTES);
}
