import type { Int64 } from 'jute-ts';
import type { ACL } from '../../../../protocol/generated/data.ts';
import type { PathBytes } from '../../../../protocol/path-bytes.ts';
import { OPEN_ACL_UNSAFE } from '../../../../protocol/permission.ts';
import type { DataTree } from '../../../../storage/tree/data-tree.ts';
import { pathCrc, type StatHalves, withData } from '../../../../storage/tree/digest.ts';
import type { EncodedOp, KnownNode } from '../../../../storage/txn/encoded-txn.ts';

/** Content of an encoded list without children: its length. */
const EMPTY_LIST_BYTES = 4;

/**
 * State of a node after all transactions that were prepared so far. Transactions change it in
 * place; `PendingChanges.change` must be called before.
 *
 * A class with fields in a fixed order, because V8 copies and reads its instances several times
 * faster than objects that are spread. Longs are two int32s; see StatHalves.
 */
export class NodeState implements StatHalves, KnownNode {
  /**
   * Whether the digest of the tree does not cover the node. The server itself can change it, too.
   */
  readonly isExcluded: boolean;
  exists = false;
  slot = -1;
  nodeId = 0;
  /** zxid of the last change that was prepared; −1 if there is none. */
  zxidHi = -1;
  zxidLo = -1;
  czxidHi = 0;
  czxidLo = 0;
  mzxidHi = 0;
  mzxidLo = 0;
  ctimeHi = 0;
  ctimeLo = 0;
  mtimeHi = 0;
  mtimeLo = 0;
  version = 0;
  cversion = 0;
  aversion = 0;
  ephemeralOwnerHi = 0;
  ephemeralOwnerLo = 0;
  pzxidHi = 0;
  pzxidLo = 0;
  childCount = 0;
  /** Size of the encoded list of children, in bytes. */
  childrenBytes: number = EMPTY_LIST_BYTES;
  acl: readonly ACL[] = OPEN_ACL_UNSAFE;
  dataBytes = 0;
  /** CRC-32 of path and data. The digest of the node also covers its Stat. */
  contentCrc = 0;
  /** Contribution of the node to the tree's digest, after the last complete transaction. */
  digest = 0;
  /** CRC-32 of the path; null until it is needed. */
  #pathCrc: number | null = null;

  constructor(isExcluded: boolean) {
    this.isExcluded = isExcluded;
  }

  get zxid(): Int64 {
    return { hi: this.zxidHi, lo: this.zxidLo };
  }

  set zxid({ hi, lo }: Int64) {
    this.zxidHi = hi;
    this.zxidLo = lo;
  }

  get mzxid(): Int64 {
    return { hi: this.mzxidHi, lo: this.mzxidLo };
  }

  set mzxid({ hi, lo }: Int64) {
    this.mzxidHi = hi;
    this.mzxidLo = lo;
  }

  get mtime(): Int64 {
    return { hi: this.mtimeHi, lo: this.mtimeLo };
  }

  set mtime({ hi, lo }: Int64) {
    this.mtimeHi = hi;
    this.mtimeLo = lo;
  }

  get pzxid(): Int64 {
    return { hi: this.pzxidHi, lo: this.pzxidLo };
  }

  set pzxid({ hi, lo }: Int64) {
    this.pzxidHi = hi;
    this.pzxidLo = lo;
  }

  get ephemeralOwner(): Int64 {
    return { hi: this.ephemeralOwnerHi, lo: this.ephemeralOwnerLo };
  }

  /** Copies everything that transactions change. */
  copy(from: NodeState): void {
    this.exists = from.exists;
    this.zxidHi = from.zxidHi;
    this.zxidLo = from.zxidLo;
    this.czxidHi = from.czxidHi;
    this.czxidLo = from.czxidLo;
    this.mzxidHi = from.mzxidHi;
    this.mzxidLo = from.mzxidLo;
    this.ctimeHi = from.ctimeHi;
    this.ctimeLo = from.ctimeLo;
    this.mtimeHi = from.mtimeHi;
    this.mtimeLo = from.mtimeLo;
    this.version = from.version;
    this.cversion = from.cversion;
    this.aversion = from.aversion;
    this.ephemeralOwnerHi = from.ephemeralOwnerHi;
    this.ephemeralOwnerLo = from.ephemeralOwnerLo;
    this.pzxidHi = from.pzxidHi;
    this.pzxidLo = from.pzxidLo;
    this.childCount = from.childCount;
    this.childrenBytes = from.childrenBytes;
    this.acl = from.acl;
    this.dataBytes = from.dataBytes;
    this.contentCrc = from.contentCrc;
    this.digest = from.digest;
  }

  /** Sets the state of the node that `op` creates. The state must be new. */
  create(op: EncodedOp, { hi, lo }: Int64, time: Int64): void {
    const { owner } = op;
    this.exists = true;
    this.zxidHi = hi;
    this.zxidLo = lo;
    this.czxidHi = hi;
    this.czxidLo = lo;
    this.mzxidHi = hi;
    this.mzxidLo = lo;
    this.ctimeHi = time.hi;
    this.ctimeLo = time.lo;
    this.mtimeHi = time.hi;
    this.mtimeLo = time.lo;
    this.ephemeralOwnerHi = owner.hi;
    this.ephemeralOwnerLo = owner.lo;
    this.pzxidHi = hi;
    this.pzxidLo = lo;
    this.acl = op.acl ?? OPEN_ACL_UNSAFE;
    this.setData(op);
  }

  /** Records the data of an operation, and lets it know this node. The Stat is not changed. */
  setData(op: EncodedOp): void {
    this.#pathCrc ??= pathCrc(op);
    this.dataBytes = op.dataLength;
    this.contentCrc = withData(this.#pathCrc, op);
    op.contentCrc = this.contentCrc;
    op.known = this;
  }

  /** Reads the state of the node in a slot of the tree. */
  read(tree: DataTree, slot: number): void {
    const stat = tree.statPersisted(slot);
    this.exists = true;
    this.slot = slot;
    this.nodeId = tree.nodeId(slot);
    this.czxidHi = stat.czxid.hi;
    this.czxidLo = stat.czxid.lo;
    this.mzxid = stat.mzxid;
    this.ctimeHi = stat.ctime.hi;
    this.ctimeLo = stat.ctime.lo;
    this.mtime = stat.mtime;
    this.version = stat.version;
    this.cversion = stat.cversion;
    this.aversion = stat.aversion;
    this.ephemeralOwnerHi = stat.ephemeralOwner.hi;
    this.ephemeralOwnerLo = stat.ephemeralOwner.lo;
    this.pzxid = stat.pzxid;
    this.childCount = tree.childCount(slot);
    this.childrenBytes = tree.childrenBytes(slot);
    this.acl = tree.acl(slot);
    this.dataBytes = tree.dataLength(slot);
    this.contentCrc = tree.contentCrc(slot);
    this.digest = tree.nodeDigest(slot) | 0;
  }
}

/** Returns the bytes that a node takes in the list of its parent's children. */
export function listedBytes(node: PathBytes, parent: PathBytes): number {
  // A length of four bytes, and the name after the slash.
  return 4 + node.pathBytes - parent.pathBytes - 1;
}
