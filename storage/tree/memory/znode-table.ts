import assert from 'node:assert';
import {
  CHUNK_SHIFT,
  CHUNK_SLOTS,
  isPacked,
  newChunk,
  pack,
  packedBytes,
  RECORD_INTS,
  type RecordChunk,
  recordIn,
  unpack,
} from './record-chunk.ts';
import { MemoryKind, TreeMemory } from './tree-memory.ts';

/** Fields of a znode's record: int32 each, 64 bytes together. */
export const ZnodeField = {
  /** Address of its block in the arena. */
  ADDRESS: 0,
  /** Slot of the parent; −1 for the root. In a free slot: the next free one of its chunk, or −1. */
  PARENT: 1,
  /** Slot of the oldest child, −1 if there is none. */
  FIRST_CHILD: 2,
  /** Slot of the next younger child of the same parent; −1 for the youngest. */
  NEXT_SIBLING: 3,
  /** Slot of the next older child of the same parent; for the oldest child, of the youngest. */
  PREVIOUS_SIBLING: 4,
  CHILD_COUNT: 5,
  /** Size of the list of children on the wire: 4 + the sum of (4 + name bytes). */
  CHILDREN_BYTES: 6,
  ACL: 7,
  /** Persisted cversion: number of creates below the node. */
  CVERSION: 8,
  /** Bytes of the path; the root's is empty. */
  PATH_BYTES: 9,
  /** Hash of the path bytes. */
  HASH: 10,
  /** Slot of the next node in the same bucket of the path index; −1 for the last. */
  CHAIN: 11,
  /** CRC-32 of path and data. */
  CONTENT_CRC: 12,
  /** The node digest; 0 if the node does not count. */
  DIGEST: 13,
  /**
   * Node id, two halves: larger than that of every earlier node, and never reused. Zero in a free
   * slot. The upper byte of ID_HI is the form of the block.
   */
  ID_HI: 14,
  ID_LO: 15,
} as const;

/** Forms of a znode's block; see ZnodeBlocks. */
export const BlockForm = { FULL: 0, SHORT: 1, OWNED: 2 } as const;

/** Node ids are safe integers, so that their upper halves have at most 21 bits. */
const ID_HI_MASK = 0xff_ffff;
const FORM_SHIFT = 24;

/** A chunk is packed if that leaves at most this part of it. */
const PACKED_PART = 3 / 4;

/**
 * One fixed-size record for each znode, at a slot (0, 1, …) that is reused after `release`. A node
 * keeps its slot for life. A chunk with many free slots can be packed, until a new node needs one.
 */
export class ZnodeTable {
  readonly #memory: TreeMemory;
  readonly #chunks: RecordChunk[] = [];
  /** By chunk: the number of records in use, and the first released slot or −1. */
  readonly #counts: number[] = [];
  readonly #freeSlots: number[] = [];
  /** Chunks with free slots, the packed ones first. The last one gets the next node. */
  readonly #roomy: number[] = [];
  #reservedBytes = 0;
  /** Number of slots that were ever used. */
  #slots = 0;
  #count = 0;
  #lastIdHi = 0;
  #lastIdLo = 0;

  constructor(memory: TreeMemory = new TreeMemory()) {
    this.#memory = memory;
  }

  /** Number of records in use. */
  get count(): number {
    return this.#count;
  }

  /** Number of slots that were ever used: every node's slot is below it. */
  get slots(): number {
    return this.#slots;
  }

  /** Largest assigned node id; 0 before the first. */
  get lastNodeId(): number {
    return this.#lastIdHi * 0x1_0000_0000 + (this.#lastIdLo >>> 0);
  }

  /** Bytes of all chunks. */
  get reservedBytes(): number {
    return this.#reservedBytes;
  }

  get chunkCount(): number {
    return this.#chunks.length;
  }

  /** Memory that `packIfSparse` would free, without the chunk that the next node needs. */
  get reclaimableBytes(): number {
    let bytes = 0;
    for (let at = 0; at < this.#roomy.length - 1; at++) bytes += this.#gainOf(this.#roomy[at]!);
    return bytes;
  }

  get(slot: number, field: number): number {
    const chunk = this.#chunks[slot >>> CHUNK_SHIFT]!;
    return chunk[recordIn(chunk, slot) | field]!;
  }

  set(slot: number, field: number, value: number): void {
    const chunk = this.#chunks[slot >>> CHUNK_SHIFT]!;
    chunk[recordIn(chunk, slot) | field] = value;
  }

  add(slot: number, field: number, difference: number): void {
    const chunk = this.#chunks[slot >>> CHUNK_SHIFT]!;
    chunk[recordIn(chunk, slot) | field]! += difference;
  }

  /**
   * Returns the chunk that contains the slot's record, from `recordAt` on: for setting many fields
   * at once.
   */
  chunk(slot: number): RecordChunk {
    return this.#chunks[slot >>> CHUNK_SHIFT]!;
  }

  /** Returns the offset of the slot's record in `chunk`. */
  recordAt(slot: number): number {
    return recordIn(this.chunk(slot), slot);
  }

  /** Sets the memory of a chunk. Readers of another thread's table call it. */
  show(chunk: number, memory: SharedArrayBuffer): void {
    this.#chunks[chunk] = new Int32Array(memory);
  }

  /** Returns a slot with a new record: no links, all numbers 0, with an id. */
  allocate(): number {
    const roomy = this.#roomy;
    if (roomy.length === 0) this.#addChunk();
    const index = roomy[roomy.length - 1]!;
    if (isPacked(this.#chunks[index]!)) this.#unpack(index);
    let slot = this.#freeSlots[index]!;
    const isReused = slot >= 0;
    // Only the last chunk can have room without a released slot.
    if (isReused) this.#freeSlots[index] = this.get(slot, ZnodeField.PARENT);
    else slot = this.#slots++;
    if (++this.#counts[index]! === CHUNK_SLOTS) roomy.pop();
    this.#count++;
    const chunk = this.#chunks[index]!;
    const record = recordIn(chunk, slot);
    if (isReused) chunk.fill(0, record, record + RECORD_INTS);
    chunk[record + ZnodeField.PARENT] = -1;
    chunk[record + ZnodeField.FIRST_CHILD] = -1;
    chunk[record + ZnodeField.NEXT_SIBLING] = -1;
    chunk[record + ZnodeField.PREVIOUS_SIBLING] = -1;
    chunk[record + ZnodeField.CHAIN] = -1;
    this.#lastIdLo = (this.#lastIdLo + 1) | 0;
    if (this.#lastIdLo === 0) this.#lastIdHi++;
    chunk[record + ZnodeField.ID_HI] = this.#lastIdHi;
    chunk[record + ZnodeField.ID_LO] = this.#lastIdLo;
    return slot;
  }

  /** Returns the id of the node in the slot; 0 if the slot is free. */
  nodeId(slot: number): number {
    const chunk = this.#chunks[slot >>> CHUNK_SHIFT]!;
    const record = recordIn(chunk, slot);
    const idHi = chunk[record + ZnodeField.ID_HI]! & ID_HI_MASK;
    const idLo = chunk[record + ZnodeField.ID_LO]!;
    // V8 keeps the sum as a double, which needs an allocation in each object that stores it.
    return idHi === 0 && idLo >= 0 ? idLo : idHi * 0x1_0000_0000 + (idLo >>> 0);
  }

  /** Returns the form of the node's block. */
  form(slot: number): number {
    return this.get(slot, ZnodeField.ID_HI) >>> FORM_SHIFT;
  }

  setForm(slot: number, form: number): void {
    const idHi = this.get(slot, ZnodeField.ID_HI) & ID_HI_MASK;
    this.set(slot, ZnodeField.ID_HI, (form << FORM_SHIFT) | idHi);
  }

  /** Sets the id that the next node gets; it must be larger than the last one. */
  skipTo(nodeId: number): void {
    assert(nodeId > this.lastNodeId, 'node ids must ascend');
    this.#lastIdHi = Math.floor((nodeId - 1) / 0x1_0000_0000);
    this.#lastIdLo = (nodeId - 1) | 0;
  }

  /** Resets slots and ids when no record is in use. */
  clear(): void {
    assert(this.#count === 0, 'a table must be empty to be reset');
    assert(this.#chunks.length <= 1, 'only a small table may be reset');
    for (let slot = 0; slot < this.#slots; slot++) {
      const record = this.recordAt(slot);
      this.chunk(slot).fill(0, record, record + RECORD_INTS);
    }
    this.#slots = 0;
    this.#freeSlots.fill(-1);
    this.#lastIdHi = 0;
    this.#lastIdLo = 0;
  }

  /** Frees the slot for another node. */
  release(slot: number): void {
    const index = slot >>> CHUNK_SHIFT;
    this.set(slot, ZnodeField.ID_HI, 0);
    this.set(slot, ZnodeField.ID_LO, 0);
    this.#listAsFree(slot);
    if (this.#counts[index]!-- === CHUNK_SLOTS) this.#roomy.push(index);
    this.#count--;
  }

  /** Replaces a sparse chunk by a packed one. Returns whether it did. */
  packIfSparse(index: number): boolean {
    if (this.#gainOf(index) === 0) return false;
    this.#replace(index, pack(this.#chunks[index]!, this.#usedSlots(index)));
    this.#roomy.splice(this.#roomy.indexOf(index), 1);
    this.#roomy.unshift(index);
    return true;
  }

  #gainOf(index: number): number {
    const { byteLength } = this.#chunks[index]!;
    const bytes = packedBytes(this.#counts[index]!);
    return bytes <= byteLength * PACKED_PART ? byteLength - bytes : 0;
  }

  #unpack(index: number): void {
    this.#replace(index, unpack(this.#chunks[index]!, this.#usedSlots(index)));
    this.#freeSlots[index] = -1;
    for (let slot = this.#endOf(index) - 1; slot >= index * CHUNK_SLOTS; slot--) {
      if (this.nodeId(slot) === 0) this.#listAsFree(slot);
    }
  }

  #listAsFree(slot: number): void {
    this.set(slot, ZnodeField.PARENT, this.#freeSlots[slot >>> CHUNK_SHIFT]!);
    this.#freeSlots[slot >>> CHUNK_SHIFT] = slot;
  }

  #usedSlots(index: number): number[] {
    const slots: number[] = [];
    for (let slot = index * CHUNK_SLOTS, end = this.#endOf(index); slot < end; slot++) {
      if (this.nodeId(slot) !== 0) slots.push(slot);
    }
    assert(slots.length === this.#counts[index], 'each record in use must have an id');
    return slots;
  }

  #endOf(index: number): number {
    return Math.min((index + 1) * CHUNK_SLOTS, this.#slots);
  }

  #addChunk(): void {
    const index = this.#chunks.length;
    this.#replace(index, newChunk());
    this.#counts.push(0);
    this.#freeSlots.push(-1);
    this.#roomy.push(index);
  }

  #replace(index: number, chunk: RecordChunk): void {
    this.#reservedBytes += chunk.byteLength - (this.#chunks[index]?.byteLength ?? 0);
    this.#chunks[index] = chunk;
    this.#memory.add(MemoryKind.RECORDS, index, chunk.buffer);
  }
}
