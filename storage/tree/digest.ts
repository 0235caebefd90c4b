import type { Int64 } from 'jute-ts';
import { encodePath, type PathBytes, startsWith } from '../../protocol/path-bytes.ts';
import type { EncodedOp } from '../txn/encoded-txn.ts';
import { crc32At, crc32Int, crc32Long, crc32View } from './crc32.ts';
import { StatOffset } from './memory/stat-layout.ts';
import { PersistedOffset, type SnapshotNode } from './node-record.ts';

/**
 * The tree digest that ZooKeeper's servers compare (DigestCalculator, AdHash): the sum, modulo
 * 2^64, of the node digests.
 *
 *   node digest = CRC-32 of path (UTF-8, the root's is empty), data (nothing if null), and 60 bytes:
 *     czxid:long mzxid:long pzxid:long ctime:long mtime:long
 *     version:int cversion:int (the persisted one) aversion:int ephemeralOwner:long (the raw one)
 *
 * Nodes below /zookeeper (not that node itself) count 0: quota usage there is no replicated state.
 * Its version is DIGEST_VERSION of txn-codec.ts.
 */
const EXCLUDED_PREFIX: PathBytes = encodePath('/zookeeper/');

/**
 * A StatPersisted with two int32s for each long. V8 stores these in place; an Int64 would be an
 * object of its own, with a write barrier for each reference to it.
 */
export type StatHalves = {
  readonly czxidHi: number;
  readonly czxidLo: number;
  readonly mzxidHi: number;
  readonly mzxidLo: number;
  readonly ctimeHi: number;
  readonly ctimeLo: number;
  readonly mtimeHi: number;
  readonly mtimeLo: number;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  readonly ephemeralOwnerHi: number;
  readonly ephemeralOwnerLo: number;
  readonly pzxidHi: number;
  readonly pzxidLo: number;
};

/** Returns whether the node at `path` is excluded from the tree digest. */
export function isExcluded(path: PathBytes): boolean {
  return startsWith(path, EXCLUDED_PREFIX);
}

/** Returns the CRC-32 state after the path of an operation. */
export function pathCrc({ view, pathAt, pathBytes }: EncodedOp): number {
  // Only the root's path is so short.
  return pathBytes <= 1 ? 0 : crc32View(0, view, pathAt, pathAt + pathBytes);
}

/**
 * Continues `pathCrc` with the data of an operation. A change of the Stat alone does not affect the
 * result.
 */
export function withData(crc: number, { view, dataAt, dataLength }: EncodedOp): number {
  return crc32View(crc, view, dataAt, dataAt + dataLength);
}

/** Returns the digest of a node with this content and Stat, as an int32. Not for excluded paths. */
export function nodeDigestOf(crc: number, stat: StatHalves): number {
  let state = crc32Long(crc, stat.czxidHi, stat.czxidLo);
  state = crc32Long(state, stat.mzxidHi, stat.mzxidLo);
  state = crc32Long(state, stat.pzxidHi, stat.pzxidLo);
  state = crc32Long(state, stat.ctimeHi, stat.ctimeLo);
  state = crc32Long(state, stat.mtimeHi, stat.mtimeLo);
  state = crc32Long(state, stat.version, stat.cversion);
  state = crc32Int(state, stat.aversion);
  return crc32Long(state, stat.ephemeralOwnerHi, stat.ephemeralOwnerLo);
}

/** Returns the CRC-32 state after the path and the data of a persisted node. */
export function contentCrcOf({ view, pathAt, pathBytes, dataAt, dataBytes }: SnapshotNode): number {
  const crc = crc32View(0, view, pathAt, pathAt + pathBytes);
  return crc32View(crc, view, dataAt, dataAt + Math.max(dataBytes, 0));
}

/** Like `nodeDigestOf`, for a persisted node. */
export function persistedDigestOf(crc: number, { stat, statAt }: SnapshotNode): number {
  let state = crc32At(crc, stat, statAt + StatOffset.CZXID);
  state = crc32At(state, stat, statAt + PersistedOffset.MZXID);
  state = crc32At(state, stat, statAt + PersistedOffset.PZXID);
  state = crc32At(state, stat, statAt + StatOffset.CTIME);
  state = crc32At(state, stat, statAt + PersistedOffset.MTIME);
  // version and cversion
  state = crc32At(state, stat, statAt + StatOffset.VERSION);
  state = crc32Int(state, stat.getInt32(statAt + PersistedOffset.AVERSION));
  return crc32At(state, stat, statAt + PersistedOffset.EPHEMERAL_OWNER);
}

/** A sum of node digests modulo 2^64. */
export class DigestSum {
  #hi: number;
  #lo: number;

  constructor(start: Int64 = { hi: 0, lo: 0 }) {
    this.#hi = start.hi;
    this.#lo = start.lo;
  }

  /** Adds the digest of a node, a signed or unsigned 32-bit number. */
  add(digest: number): void {
    const lo = (this.#lo + digest) | 0;
    if (lo >>> 0 < digest >>> 0) this.#hi = (this.#hi + 1) | 0;
    this.#lo = lo;
  }

  /** Adds the digest of a persisted node, unless that is excluded. */
  addPersisted(node: SnapshotNode): void {
    if (!isExcluded(node)) this.add(persistedDigestOf(contentCrcOf(node), node));
  }

  /** Subtracts the digest of a node, a signed or unsigned 32-bit number. */
  subtract(digest: number): void {
    if (this.#lo >>> 0 < digest >>> 0) this.#hi = (this.#hi - 1) | 0;
    this.#lo = (this.#lo - digest) | 0;
  }

  set(other: DigestSum): void {
    this.#hi = other.#hi;
    this.#lo = other.#lo;
  }

  get value(): Int64 {
    return { hi: this.#hi, lo: this.#lo };
  }

  /** Returns whether the sum is `value`. Creates no object. */
  equals({ hi, lo }: Int64): boolean {
    return this.#hi === hi && this.#lo === lo;
  }
}
