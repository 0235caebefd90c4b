import type { Int64 } from 'jute-ts';
import type { TxnHeader } from '../../../protocol/generated/txn.ts';
import { compareInt64, equalInt64, int64ToNumber } from '../../../protocol/int64.ts';
import type { PathBytes } from '../../../protocol/path-bytes.ts';

/** The last write of a path. */
export type LastWrite = {
  /** OpCode of the operation; that of closeSession if the node was deleted with its session. */
  readonly type: number;
  readonly session: Int64;
  readonly zxid: Int64;
  /** ms since 1970. */
  readonly timeMs: number;
};

/** Places for a path, of which the oldest is used again. */
const WAYS = 4;
/** Fields of a place: two hashes of the path, session, zxid, type. */
const FIELDS = 7;

/** A node that exists. */
export type WrittenNode = { readonly nodeId: number; readonly mzxid: Int64 };

/** Takes the place of the second hash for a node that is known by its id. */
const BY_ID = 0x6e6f_6465;

/**
 * Remembers who has written the last 32,768 nodes or so, in 1.2 MB that are allocated once. A node
 * is known by its id, or by two hashes of its path of 32 bits, so a write allocates nothing.
 */
export class LastWriters {
  readonly #setMask: number;
  readonly #fields: Int32Array;
  readonly #timesMs: Float64Array;
  /** The two hashes of a path; see `#hash`. */
  #first = 0;
  #second = 0;

  /** @param setCount number of paths to remember, divided by 4; a power of two */
  constructor(setCount: number = 8192) {
    this.#setMask = setCount - 1;
    this.#fields = new Int32Array(setCount * WAYS * FIELDS);
    this.#timesMs = new Float64Array(setCount * WAYS);
  }

  /** Records a write of a path. */
  add(path: PathBytes, type: number, header: TxnHeader): void {
    this.#hash(path);
    this.#put(this.#first, this.#second, type, header);
  }

  /**
   * Records that a node was created or has new data. Takes half the time of `add`.
   *
   * @param nodeId as in DataTree
   */
  addNode(nodeId: number, type: number, header: TxnHeader): void {
    this.#put(nodeId | 0, BY_ID, type, header);
  }

  #put(first: number, second: number, type: number, { clientId, zxid, time }: TxnHeader): void {
    const place = this.#placeFor(first, second);
    const fields = this.#fields;
    const at = place * FIELDS;
    // The writes of a large multi are recorded later than those of the next transactions.
    if (fields[at] === first && fields[at + 1] === second && this.#isBefore(zxid, at)) return;
    fields[at] = first;
    fields[at + 1] = second;
    fields[at + 2] = clientId.hi;
    fields[at + 3] = clientId.lo;
    fields[at + 4] = zxid.hi;
    fields[at + 5] = zxid.lo;
    fields[at + 6] = type;
    this.#timesMs[place] = int64ToNumber(time);
  }

  /** Whether a transaction is older than the one in a place. */
  #isBefore({ hi, lo }: Int64, at: number): boolean {
    const knownHi = this.#fields[at + 4]!;
    return hi < knownHi || (hi === knownHi && lo >>> 0 < this.#fields[at + 5]! >>> 0);
  }

  /**
   * Returns the last write of a path; null if it was too long ago.
   *
   * @param node null if the path has none
   */
  find(path: PathBytes, node: WrittenNode | null): LastWrite | null {
    this.#hash(path);
    const ofPath = this.#read(this.#placeOf(this.#first, this.#second));
    if (node === null) return ofPath;
    // An earlier write of the path, such as a delete, is not the last one of this node.
    if (ofPath !== null && compareInt64(ofPath.zxid, node.mzxid) >= 0) return ofPath;
    const ofNode = this.#read(this.#placeOf(node.nodeId | 0, BY_ID));
    // In another database, for instance that of a leader, a node can have the id of an earlier one.
    return ofNode !== null && equalInt64(ofNode.zxid, node.mzxid) ? ofNode : null;
  }

  #read(place: number): LastWrite | null {
    if (place < 0) return null;
    const at = place * FIELDS;
    const [sessionHi, sessionLo, zxidHi, zxidLo, type] = this.#fields.subarray(at + 2, at + FIELDS);
    return {
      type: type!,
      session: { hi: sessionHi!, lo: sessionLo! },
      zxid: { hi: zxidHi!, lo: zxidLo! },
      timeMs: this.#timesMs[place]!,
    };
  }

  /** Computes `#first` and `#second`: FNV-1a with two seeds and factors, in one pass. */
  #hash({ bytes, pathAt, pathBytes }: PathBytes): void {
    let first = 0x811c_9dc5 | 0;
    let second = 0x9747_b28c | 0;
    for (let at = pathAt; at < pathAt + pathBytes; at += 1) {
      const byte = bytes[at]!;
      first = Math.imul(first ^ byte, 0x0100_0193);
      second = Math.imul(second ^ byte, 0x9e37_79b1);
    }
    this.#first = mixed(first);
    this.#second = mixed(second);
  }

  /** Returns the place of a path; −1 if it has none. */
  #placeOf(first: number, second: number): number {
    const start = (first & this.#setMask) * WAYS;
    for (let place = start; place < start + WAYS; place += 1) {
      const at = place * FIELDS;
      const isUsed = this.#timesMs[place] !== 0;
      if (isUsed && this.#fields[at] === first && this.#fields[at + 1] === second) return place;
    }
    return -1;
  }

  /** Returns the place of a path, or that of the oldest write in its set. */
  #placeFor(first: number, second: number): number {
    const known = this.#placeOf(first, second);
    if (known >= 0) return known;
    const start = (first & this.#setMask) * WAYS;
    let oldest = start;
    for (let place = start + 1; place < start + WAYS; place += 1) {
      if (this.#timesMs[place]! < this.#timesMs[oldest]!) oldest = place;
    }
    return oldest;
  }
}

/** Makes the low bits depend on every byte. */
function mixed(hash: number): number {
  let value = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  value = Math.imul(value ^ (value >>> 13), 0xc2b2_ae35);
  return value ^ (value >>> 16);
}
