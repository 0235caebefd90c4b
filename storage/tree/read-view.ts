import type { Int64, JuteWriter } from 'jute-ts';
import type { ACL } from '../../protocol/generated/data.ts';
import type { AclCache } from './acl.ts';
import { STAT_BYTES, StatOffset } from './memory/stat-layout.ts';
import type { ZnodeStore } from './memory/znode-store.ts';
import { ZnodeField } from './memory/znode-table.ts';
import type { NodeVersion, VersionStore } from './version-store.ts';

const LENGTH_BYTES = 4;
/** Number of a view that is not kept. No copy has it, or a later one. */
const PRESENT = Number.MAX_SAFE_INTEGER;

/**
 * The tree as it was at one moment, for a read that takes several turns. It reads the tree itself,
 * except for the nodes and links that have changed since. A node is identified by the slot that it
 * had; the methods are those of DataTree.
 */
export class ReadView {
  readonly #store: ZnodeStore;
  readonly #acls: AclCache;
  readonly #earlier: VersionStore;
  /** Nodes with larger ids were created later. */
  readonly #lastNodeId: number;
  #number = PRESENT;

  constructor(store: ZnodeStore, acls: AclCache, earlier: VersionStore) {
    this.#store = store;
    this.#acls = acls;
    this.#earlier = earlier;
    this.#lastNodeId = store.lastNodeId;
  }

  /** Keeps this view until `release`. The tree must not have changed since it was taken. */
  keep(): void {
    this.#number = this.#earlier.keep();
  }

  release(): void {
    this.#earlier.release(this.#number);
  }

  /** Whether it was kept, and can no longer be read: it was released, or needed too much memory. */
  get isOver(): boolean {
    return this.#number !== PRESENT && !this.#earlier.isKept(this.#number);
  }

  find(path: string): number {
    const bytes = Buffer.from(path);
    return this.findBytes(bytes, 0, bytes.length);
  }

  findBytes(bytes: Uint8Array, offset: number, length: number): number {
    const slot = this.#store.find(bytes, offset, length);
    if (slot >= 0 && this.#store.nodeId(slot) <= this.#lastNodeId) return slot;
    if (this.#number === PRESENT) return -1;
    const path = Buffer.from(bytes.buffer, bytes.byteOffset + offset, length).toString('latin1');
    const removed = this.#earlier.removed.at(path, this.#number);
    return removed !== undefined && removed.nodeId <= this.#lastNodeId ? removed.slot : -1;
  }

  firstChild(node: number): number {
    return this.#before(node)?.firstChild ?? this.#store.get(node, ZnodeField.FIRST_CHILD);
  }

  nextSibling(node: number): number {
    return (
      this.#earlier.nextSiblings.at(node, this.#number) ??
      this.#store.get(node, ZnodeField.NEXT_SIBLING)
    );
  }

  /** Returns the length of the path in bytes; 0 for the root. */
  pathLength(node: number): number {
    return this.#before(node)?.pathBytes ?? this.#store.get(node, ZnodeField.PATH_BYTES);
  }

  /** Returns the path of a node other than the root. */
  path(node: number): string {
    const before = this.#before(node);
    return before === undefined
      ? this.#store.blocks.path(node)
      : before.bytes.toString('utf8', LENGTH_BYTES, LENGTH_BYTES + before.pathBytes);
  }

  data(node: number): Buffer | null {
    const before = this.#before(node);
    if (before === undefined) return this.#store.blocks.data(node);
    const data = dataOf(before);
    return data.readInt32BE(0) < 0 ? null : data.subarray(LENGTH_BYTES);
  }

  ephemeralOwner(node: number): Int64 {
    return this.#before(node)?.owner ?? this.#store.blocks.owner(node);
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

  #before(node: number): NodeVersion | undefined {
    return this.#earlier.nodes.at(node, this.#number);
  }
}

/** Returns data:buffer. */
function dataOf({ bytes, pathBytes }: NodeVersion): Buffer {
  return bytes.subarray(LENGTH_BYTES + pathBytes, bytes.length - STAT_BYTES);
}

function statOf({ bytes }: NodeVersion): Buffer {
  return bytes.subarray(bytes.length - STAT_BYTES);
}
