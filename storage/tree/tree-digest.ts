import type { Int64 } from 'jute-ts';
import type { EncodedOp } from '../txn/encoded-txn.ts';
import { crc32At, crc32Int, crc32Long, crc32View } from './crc32.ts';
import { contentCrcOf, DigestSum, isExcluded, persistedDigestOf } from './digest.ts';
import { STAT_BYTES, StatOffset } from './memory/stat-layout.ts';
import type { ZnodeStore } from './memory/znode-store.ts';
import { ZnodeField } from './memory/znode-table.ts';
import type { SnapshotNode } from './node-record.ts';

/**
 * Maintains every node's digest and their sum as the tree changes; costs nothing when it is
 * disabled.
 */
export class TreeDigest {
  readonly #store: ZnodeStore;
  /** Copy of a node's Stat. */
  readonly #stat: DataView = new DataView(new ArrayBuffer(STAT_BYTES));
  readonly isEnabled: boolean;
  readonly #sum: DigestSum = new DigestSum();

  constructor(store: ZnodeStore, enabled: boolean) {
    this.#store = store;
    this.isEnabled = enabled;
  }

  /** Digest of the tree. */
  get value(): Int64 {
    return this.#sum.value;
  }

  equals(value: Int64): boolean {
    return this.#sum.equals(value);
  }

  /** Updates the digest of a node that `op` has created or given new data. */
  onContentChanged(slot: number, op: EncodedOp): void {
    if (op.known === null) {
      this.compute(slot);
    } else if (this.isEnabled && !isExcluded(op)) {
      this.#store.set(slot, ZnodeField.CONTENT_CRC, op.contentCrc);
      this.#replace(slot, op.digest);
    }
  }

  /** Computes the digest of a node that is new or has new data. */
  compute(slot: number): void {
    if (!this.#counts(slot)) return;
    const store = this.#store;
    const { blocks } = store;
    const view = blocks.view(slot);
    const pathAt = blocks.pathAt(slot);
    const pathEnd = pathAt + store.get(slot, ZnodeField.PATH_BYTES);
    const dataAt = pathEnd + 4;
    const path = crc32View(0, view, pathAt, pathEnd);
    const crc = crc32View(path, view, dataAt, dataAt + blocks.dataLength(slot));
    store.set(slot, ZnodeField.CONTENT_CRC, crc);
    this.#refresh(slot);
  }

  /** Like `compute`, and faster, for a node that was just loaded from these bytes. */
  computeLoaded(slot: number, node: SnapshotNode): void {
    if (!this.isEnabled || isExcluded(node)) return;
    const crc = contentCrcOf(node);
    this.onLoaded(slot, crc, persistedDigestOf(crc, node));
  }

  /** Counts a loaded node whose content CRC and digest are known. */
  onLoaded(slot: number, contentCrc: number, digest: number): void {
    if (!this.isEnabled) return;
    this.#store.set(slot, ZnodeField.CONTENT_CRC, contentCrc);
    this.#store.set(slot, ZnodeField.DIGEST, digest);
    this.#sum.add(digest >>> 0);
  }

  /** Updates the digest after a change of the Stat; undefined to compute it. */
  onStatChanged(slot: number, digest?: number): void {
    if (!this.#counts(slot)) return;
    if (digest === undefined) this.#refresh(slot);
    else this.#replace(slot, digest);
  }

  /** Subtracts a node before it is removed. */
  onRemove(slot: number): void {
    this.#sum.subtract(this.#store.get(slot, ZnodeField.DIGEST) >>> 0);
  }

  #refresh(slot: number): void {
    this.#replace(slot, this.#nodeDigest(slot));
  }

  #replace(slot: number, digest: number): void {
    const store = this.#store;
    this.#sum.subtract(store.get(slot, ZnodeField.DIGEST));
    this.#sum.add(digest);
    store.set(slot, ZnodeField.DIGEST, digest);
  }

  /** Like `nodeDigestOf`, from the bytes of the Stat. */
  #nodeDigest(slot: number): number {
    const store = this.#store;
    const stat = this.#stat;
    store.blocks.copyStat(slot, stat);
    let crc = store.get(slot, ZnodeField.CONTENT_CRC);
    crc = crc32At(crc, stat, StatOffset.CZXID);
    crc = crc32At(crc, stat, StatOffset.MZXID);
    crc = crc32At(crc, stat, StatOffset.PZXID);
    crc = crc32At(crc, stat, StatOffset.CTIME);
    crc = crc32At(crc, stat, StatOffset.MTIME);
    const version = stat.getInt32(StatOffset.VERSION);
    crc = crc32Long(crc, version, store.get(slot, ZnodeField.CVERSION));
    crc = crc32Int(crc, stat.getInt32(StatOffset.AVERSION));
    const owner = store.blocks.owner(slot);
    return crc32Long(crc, owner.hi, owner.lo);
  }

  #counts(slot: number): boolean {
    return this.isEnabled && !isExcluded(this.#store.blocks.pathBytes(slot));
  }
}
