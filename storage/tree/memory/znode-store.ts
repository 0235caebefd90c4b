import assert from 'node:assert';
import type { JuteWriter } from 'jute-ts';
import type { PathBytes } from '../../../protocol/path-bytes.ts';
import type { EncodedOp } from '../../txn/encoded-txn.ts';
import { ChildListCache } from '../child-list-cache.ts';
import { DEFAULT_MAX_REPLY_BYTES, LargeNodes } from '../large-nodes.ts';
import { PersistedOffset, type SnapshotNode } from '../node-record.ts';
import { Arena } from './arena.ts';
import { ChildLinks } from './child-links.ts';
import { Compaction } from './compaction.ts';
import { hashPath, hashPathIn } from './path-hash.ts';
import { PathIndex } from './path-index.ts';
import { StatOffset } from './stat-layout.ts';
import { MemoryKind, type MemoryPart, TreeMemory } from './tree-memory.ts';
import { type NewStat, ZnodeBlocks } from './znode-blocks.ts';
import { ZnodeField, ZnodeTable } from './znode-table.ts';

/** Slot of the root, which is the first node created. */
export const ROOT_SLOT = 0;
/** Memory for a path that is searched. */
const PATH: Buffer = Buffer.alloc(1024);

const LENGTH_BYTES = 4;
const SLASH = 0x2f;
/** More than a table has records. */
const MAX_STEPS = 0x3fff_ffff;

/** Memory of the tree by use, in bytes. */
export type ZnodeMemory = {
  /** Number of buffers of the arena, at most `MAX_SLABS`. */
  readonly arenaSlabCount: number;
  readonly arenaReservedBytes: number;
  readonly arenaUsedBytes: number;
  readonly arenaSpareBytes: number;
  readonly recordBytes: number;
  readonly indexBytes: number;
};

/**
 * Stores znodes without an object per node. Each has a record of int32s (ZnodeTable) and a block
 * (ZnodeBlocks). Nodes are identified by their slot. Views of data are valid until the next change
 * to the tree, or the next step of `compaction`.
 */
export class ZnodeStore {
  /** The memory of the nodes and their index. */
  readonly sharedMemory: TreeMemory = new TreeMemory();
  readonly #arena: Arena = new Arena(this.sharedMemory);
  readonly #table: ZnodeTable = new ZnodeTable(this.sharedMemory);
  /** Path, data and Stat of each node. */
  readonly blocks: ZnodeBlocks = new ZnodeBlocks(this.#arena, this.#table);
  readonly #index: PathIndex = new PathIndex(this.#table, this.sharedMemory);
  readonly #links: ChildLinks = new ChildLinks(this.#table);
  readonly #childListCache: ChildListCache = new ChildListCache();
  readonly compaction: Compaction = new Compaction(this.#arena, this.#table, this.#index);
  readonly hashSeed: number;

  /** Nodes that Java clients cannot read. */
  readonly largeNodes: LargeNodes;

  constructor(hashSeed: number, maxReplyBytes: number = DEFAULT_MAX_REPLY_BYTES) {
    this.hashSeed = hashSeed;
    this.largeNodes = new LargeNodes(maxReplyBytes);
  }

  /** Number of nodes, including the root. */
  get count(): number {
    return this.#table.count;
  }

  /** Memory allocated from the system, in bytes. */
  get reservedBytes(): number {
    return this.#arena.reservedBytes + this.#table.reservedBytes + this.#index.reservedBytes;
  }

  /** Uses memory from elsewhere for the next nodes. Returns whether it is suitable and needed. */
  keepMemory(memory: ArrayBufferLike): boolean {
    return this.#arena.addSlab(memory);
  }

  get memory(): ZnodeMemory {
    const { slabs, reservedBytes, usedBytes, spareBytes } = this.#arena.stats;
    return {
      arenaSlabCount: slabs,
      arenaReservedBytes: reservedBytes,
      arenaUsedBytes: usedBytes,
      arenaSpareBytes: spareBytes,
      recordBytes: this.#table.reservedBytes,
      indexBytes: this.#index.reservedBytes,
    };
  }

  // --- another thread's store, for TreeView ---

  /** Number of buckets of the path index. */
  get buckets(): number {
    return this.#index.buckets;
  }

  set buckets(buckets: number) {
    this.#index.buckets = buckets;
  }

  /** Sets a part of the memory. */
  show({ kind, index, memory }: MemoryPart): void {
    if (kind === MemoryKind.BLOCKS) this.#arena.show(index, memory);
    else if (kind === MemoryKind.BUCKETS) this.#index.show(index, memory);
    else this.#table.show(index, memory ?? assert.fail('a chunk of records is only replaced'));
  }

  // --- finding nodes ---

  /**
   * Returns the slot of the node whose path is in bytes [offset, offset + length); −1 if there is
   * none.
   *
   * @param maxSteps nodes after which it throws, for a reader that may see a circle
   */
  find(bytes: Uint8Array, offset: number, length: number, maxSteps: number = MAX_STEPS): number {
    if (length <= 1 && (length === 0 || bytes[offset] === SLASH)) return ROOT_SLOT;
    const table = this.#table;
    const hash = hashPath(bytes, offset, offset + length, this.hashSeed);
    let slot = this.#index.first(hash);
    for (let steps = 0; slot >= 0; steps++) {
      if (steps === maxSteps) throw new RangeError('a chain of the path index is too long');
      if (
        table.get(slot, ZnodeField.HASH) === hash &&
        this.blocks.isPath(slot, bytes, offset, length)
      ) {
        return slot;
      }
      slot = table.get(slot, ZnodeField.CHAIN);
    }
    return -1;
  }

  /** Like `find`, for a string. */
  findPath(path: string): number {
    // A character has at most three bytes. Writing them is faster than a new buffer.
    if (3 * path.length <= PATH.length) return this.find(PATH, 0, PATH.write(path));
    const bytes = Buffer.from(path);
    return this.find(bytes, 0, bytes.length);
  }

  /** Like `find`, and faster. A read has no view, because creating one would take longer. */
  findAt(path: PathBytes, hash: number = this.hash(path)): number {
    if (path.pathBytes <= 1) return this.find(path.bytes, path.pathAt, path.pathBytes);
    const table = this.#table;
    let slot = this.#index.first(hash);
    for (; slot >= 0; slot = table.get(slot, ZnodeField.CHAIN)) {
      if (table.get(slot, ZnodeField.HASH) === hash && this.blocks.hasPath(slot, path)) break;
    }
    return slot;
  }

  /** Returns the hash of a path in the index. */
  hash({ view, pathAt, pathBytes }: PathBytes): number {
    return hashPathIn(view, pathAt, pathAt + pathBytes, this.hashSeed);
  }

  /**
   * Returns the node after `node` in the subtree of `top`, parents first; −1 after the last one.
   */
  nextInSubtree(node: number, top: number): number {
    return this.#links.nextInSubtree(node, top);
  }

  // --- records ---

  /** Returns the id of the node in a slot; 0 if the slot is free. */
  nodeId(slot: number): number {
    return this.#table.nodeId(slot);
  }

  /** Sets the id of the next node to be created. It must be larger than all earlier ones. */
  skipTo(nodeId: number): void {
    this.#table.skipTo(nodeId);
  }

  /** The largest node id assigned so far. */
  get lastNodeId(): number {
    return this.#table.lastNodeId;
  }

  /** A number above every slot in use. */
  get slots(): number {
    return this.#table.slots;
  }

  get(slot: number, field: number): number {
    return this.#table.get(slot, field);
  }

  set(slot: number, field: number, value: number): void {
    this.#table.set(slot, field, value);
  }

  // --- children ---

  /** Writes the names of the children as vector<ustring>, the oldest first. */
  writeChildren(slot: number, writer: JuteWriter): void {
    if (this.#childListCache.write(slot, writer)) return;
    writer.reserve(this.#table.get(slot, ZnodeField.CHILDREN_BYTES));
    const start = writer.offset;
    this.writeUncachedChildren(slot, writer);
    this.#childListCache.onWritten(slot, writer, start);
  }

  /**
   * Like `writeChildren`, for another thread: no change of the tree would clear its cache.
   *
   * @param maxSteps as in `find`
   */
  writeUncachedChildren(slot: number, writer: JuteWriter, maxSteps: number = MAX_STEPS): void {
    const table = this.#table;
    writer.writeInt(table.get(slot, ZnodeField.CHILD_COUNT));
    const skipped = table.get(slot, ZnodeField.PATH_BYTES) + 1;
    let child = table.get(slot, ZnodeField.FIRST_CHILD);
    for (let steps = 0; child >= 0; steps++) {
      if (steps === maxSteps) throw new RangeError('a list of children is too long');
      this.blocks.writePath(child, skipped, writer);
      child = table.get(child, ZnodeField.NEXT_SIBLING);
    }
  }

  /** Returns the names of the children, the oldest first. */
  childNames(slot: number): string[] {
    const table = this.#table;
    const names: string[] = [];
    const skipped = table.get(slot, ZnodeField.PATH_BYTES) + 1;
    let child = table.get(slot, ZnodeField.FIRST_CHILD);
    while (child >= 0) {
      const at = this.blocks.pathAt(child);
      const end = at + table.get(child, ZnodeField.PATH_BYTES);
      names.push(this.blocks.buffer(child).toString('utf8', at + skipped, end));
      child = table.get(child, ZnodeField.NEXT_SIBLING);
    }
    return names;
  }

  // --- changes ---

  /** Creates the node of an operation, and appends it to its parent's children. */
  insert(parent: number, op: EncodedOp, stat: NewStat): number {
    const table = this.#table;
    const slot = table.allocate();
    this.blocks.create(slot, op, stat);
    table.set(slot, ZnodeField.PARENT, parent);
    table.set(slot, ZnodeField.CHILDREN_BYTES, LENGTH_BYTES);
    table.set(slot, ZnodeField.HASH, op.known === null ? this.hash(op) : op.hash);
    this.largeNodes.onData(slot, op.dataLength);
    if (parent >= 0) {
      this.#links.append(parent, slot);
      this.showChildren(parent);
    }
    this.#index.insert(slot);
    return slot;
  }

  /**
   * Like `insert`, for a persisted node. Used only while a new store is filled, beginning with the
   * root (with parent −1). Sets the Stat except for the owner that clients see and the fields that
   * depend on the children. `showChildren` sets the latter, and must be called once for each node
   * with children, after the last one. The node cannot be found until `indexInserted` is called.
   */
  insertPersisted(parent: number, node: SnapshotNode): number {
    const table = this.#table;
    const slot = table.allocate();
    assert(slot === table.count - 1, 'slots must be assigned in order');
    this.blocks.createPersisted(slot, node);
    const { stat, statAt } = node;
    const chunk = table.chunk(slot);
    const record = table.recordAt(slot);
    chunk[record + ZnodeField.PARENT] = parent;
    chunk[record + ZnodeField.CHILDREN_BYTES] = LENGTH_BYTES;
    chunk[record + ZnodeField.CVERSION] = stat.getInt32(statAt + PersistedOffset.CVERSION);
    chunk[record + ZnodeField.HASH] = this.hash(node);
    this.largeNodes.onData(slot, Math.max(node.dataBytes, 0));
    if (parent >= 0) this.#links.append(parent, slot);
    return slot;
  }

  /**
   * Adds the nodes of `insertPersisted` to the index. Doing this in one pass over their records is
   * faster than node by node, where each step would miss the processor's caches. Returns a slot
   * whose path another node has too; −1 if there is none.
   */
  indexInserted(): number {
    const table = this.#table;
    return this.#index.insertAll(this.#index.count, table.count, (slot, other) => {
      const pathBytes = table.get(other, ZnodeField.PATH_BYTES);
      const { blocks } = this;
      return blocks.isPath(slot, blocks.buffer(other), blocks.pathAt(other), pathBytes);
    });
  }

  /** Removes a node without children from the tree and frees its memory. */
  remove(slot: number): void {
    const parent = this.#table.get(slot, ZnodeField.PARENT);
    if (parent >= 0) {
      this.#links.unlink(parent, slot);
      this.showChildren(parent);
    }
    this.largeNodes.onRemoved(slot);
    this.#index.remove(slot);
    this.blocks.free(slot);
    this.#table.release(slot);
  }

  /** Resets the store after all nodes were removed, so that the next node is the root again. */
  clear(): void {
    this.#table.clear();
  }

  /** As in ZnodeBlocks. */
  setData(slot: number, op: EncodedOp): number {
    this.largeNodes.onData(slot, op.dataLength);
    return this.blocks.setData(slot, op);
  }

  /** Sets the persisted cversion, and updates the one that clients see. */
  setCversion(slot: number, cversion: number): void {
    this.#table.set(slot, ZnodeField.CVERSION, cversion);
    this.showChildren(slot);
  }

  /**
   * Updates the fields of the Stat that depend on the children. The cversion that clients see
   * counts creates and deletes: twice the number of creates, minus the existing children.
   */
  showChildren(slot: number): void {
    this.#childListCache.onChanged(slot);
    const children = this.#table.get(slot, ZnodeField.CHILD_COUNT);
    const cversion = this.#table.get(slot, ZnodeField.CVERSION);
    const at = this.blocks.statToChange(slot);
    const view = this.blocks.view(slot);
    view.setInt32(at + StatOffset.NUM_CHILDREN, children);
    view.setInt32(at + StatOffset.CVERSION, 2 * cversion - children);
    this.largeNodes.onChildren(slot, this.#table.get(slot, ZnodeField.CHILDREN_BYTES));
  }
}
