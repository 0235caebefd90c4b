/**
 * The two layouts of a chunk of a ZnodeTable, which differ in length:
 *
 *   whole  = a record for each slot
 *   packed = for each 32 slots: a bit for each one with a record, and the number of earlier records;
 *            a record of zeros, which all other slots share; the records
 */

const RECORD_SHIFT = 4;
export const RECORD_INTS: number = 1 << RECORD_SHIFT;
const RECORD_BYTES = 4 * RECORD_INTS;
export const CHUNK_SHIFT = 14;
/** Slots in a chunk (1 MiB): growth allocates a chunk and copies nothing. */
export const CHUNK_SLOTS: number = 1 << CHUNK_SHIFT;
const CHUNK_MASK = CHUNK_SLOTS - 1;
const WHOLE_INTS = CHUNK_SLOTS * RECORD_INTS;

const ZERO_RECORD_AT = 2 * (CHUNK_SLOTS >>> 5);
const RECORDS_AT = ZERO_RECORD_AT + RECORD_INTS;

export type RecordChunk = Int32Array<SharedArrayBuffer>;

export function newChunk(): RecordChunk {
  return new Int32Array(new SharedArrayBuffer(4 * WHOLE_INTS));
}

export function isPacked(chunk: RecordChunk): boolean {
  return chunk.length !== WHOLE_INTS;
}

/** Returns the size of a packed chunk with `count` records. */
export function packedBytes(count: number): number {
  return 4 * RECORDS_AT + count * RECORD_BYTES;
}

/** Returns the offset of the record of a slot in its chunk. */
export function recordIn(chunk: RecordChunk, slot: number): number {
  return chunk.length === WHOLE_INTS ? (slot & CHUNK_MASK) << RECORD_SHIFT : packedAt(chunk, slot);
}

/** Returns a packed copy with the records of `slots`, which ascend. */
export function pack(chunk: RecordChunk, slots: readonly number[]): RecordChunk {
  const packed = new Int32Array(new SharedArrayBuffer(packedBytes(slots.length)));
  for (let count = 0; count < slots.length; count++) {
    const slot = slots[count]!;
    const group = groupAt(slot);
    if (packed[group] === 0) packed[group + 1] = count;
    packed[group]! |= 1 << (slot & 31);
    copyRecord(chunk, packed, slot);
  }
  return packed;
}

/** Returns a whole copy with the records of `slots`. */
export function unpack(chunk: RecordChunk, slots: readonly number[]): RecordChunk {
  const whole = newChunk();
  for (const slot of slots) copyRecord(chunk, whole, slot);
  return whole;
}

function copyRecord(from: RecordChunk, to: RecordChunk, slot: number): void {
  const fromAt = recordIn(from, slot);
  const toAt = recordIn(to, slot);
  for (let field = 0; field < RECORD_INTS; field++) to[toAt + field] = from[fromAt + field]!;
}

function groupAt(slot: number): number {
  return 2 * ((slot & CHUNK_MASK) >>> 5);
}

function packedAt(chunk: RecordChunk, slot: number): number {
  const group = groupAt(slot);
  // The bit of the slot becomes the sign, and those of later slots are dropped.
  const bits = chunk[group]! << (31 - (slot & 31));
  if (bits >= 0) return ZERO_RECORD_AT;
  return ZERO_RECORD_AT + ((chunk[group + 1]! + bitCount(bits)) << RECORD_SHIFT);
}

function bitCount(bits: number): number {
  const pairs = (bits - ((bits >>> 1) & 0x5555_5555)) | 0;
  const nibbles = (pairs & 0x3333_3333) + ((pairs >>> 2) & 0x3333_3333);
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f_0f0f, 0x0101_0101) >>> 24;
}
