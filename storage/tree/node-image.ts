import { copyFromShared, copyWords } from '../../lib/copy-bytes.ts';
import type { ACL, StatPersisted } from '../../protocol/generated/data.ts';
import { setLong } from '../txn/long-view.ts';
import type { AclCache } from './acl.ts';
import { STAT_BYTES, StatOffset } from './memory/stat-layout.ts';
import type { ZnodeStore } from './memory/znode-store.ts';
import { ZnodeField } from './memory/znode-table.ts';
import { PersistedOffset, type SnapshotNode, STAT_PERSISTED_BYTES } from './node-record.ts';

const LENGTH_BYTES = 4;

/**
 * A znode as it is stored on disk, which a cut passes to its sink. The same object is used for all
 * nodes of a cut, and path and data are views of the tree, so they are valid until the sink
 * returns.
 */
export class NodeImage implements SnapshotNode {
  readonly #store: ZnodeStore;
  readonly #acls: AclCache;
  #slot = -1;
  /** Identifies the node permanently; larger than the id of its parent. */
  nodeId: number = 0;
  /**
   * OPEN_ACL_ID, or a positive number that identifies the ACL list as long as the list is in use.
   */
  aclKey: number = 0;
  bytes: Buffer = EMPTY;
  view: DataView = NO_VIEW;
  pathAt: number = 0;
  pathBytes: number = 0;
  dataAt: number = 0;
  dataBytes: number = 0;
  readonly stat: DataView = new DataView(new ArrayBuffer(STAT_PERSISTED_BYTES));
  readonly statAt: number = 0;
  /** The Stat that clients see. */
  readonly #shown: DataView = new DataView(new ArrayBuffer(STAT_BYTES));
  readonly #statBytes: Buffer = Buffer.from(this.stat.buffer);

  constructor(store: ZnodeStore, acls: AclCache) {
    this.#store = store;
    this.#acls = acls;
  }

  /** Sets the fields to those of a node. */
  show(slot: number): void {
    const store = this.#store;
    this.#slot = slot;
    this.nodeId = store.nodeId(slot);
    this.aclKey = store.get(slot, ZnodeField.ACL);
    this.bytes = store.blocks.buffer(slot);
    this.view = store.blocks.view(slot);
    this.pathAt = store.blocks.pathAt(slot);
    this.pathBytes = store.get(slot, ZnodeField.PATH_BYTES);
    this.dataAt = this.pathAt + this.pathBytes + LENGTH_BYTES;
    this.dataBytes = this.view.getInt32(this.dataAt - LENGTH_BYTES);
    this.#showStat();
  }

  get acl(): readonly ACL[] {
    return this.#acls.list(this.aclKey);
  }

  /** CRC-32 of path and data; 0 if digests are disabled or do not include the node. */
  get contentCrc(): number {
    return this.#store.get(this.#slot, ZnodeField.CONTENT_CRC);
  }

  /** The node digest as an int32; 0 if `contentCrc` is 0. */
  get digest(): number {
    return this.#store.get(this.#slot, ZnodeField.DIGEST);
  }

  /** Writes data:buffer, which is 4 bytes and the data. Returns its end. */
  copyData(target: Buffer, at: number): number {
    const end = this.dataAt + Math.max(this.dataBytes, 0);
    copyFromShared(this.bytes.subarray(this.dataAt - LENGTH_BYTES, end), target, at);
    return at + LENGTH_BYTES + end - this.dataAt;
  }

  /** Writes the StatPersisted, 60 bytes. Returns its end. */
  copyStat(target: Buffer, at: number): number {
    this.#statBytes.copy(target, at);
    return at + STAT_PERSISTED_BYTES;
  }

  #showStat(): void {
    const { stat } = this;
    const shown = this.#shown;
    const { blocks } = this.#store;
    blocks.copyStat(this.#slot, shown);
    // The fields from czxid to version have the same layout in Stat and StatPersisted.
    copyWords(shown, 0, stat, 0, StatOffset.CVERSION);
    stat.setInt32(PersistedOffset.CVERSION, this.#store.get(this.#slot, ZnodeField.CVERSION));
    stat.setInt32(PersistedOffset.AVERSION, shown.getInt32(StatOffset.AVERSION));
    setLong(stat, PersistedOffset.EPHEMERAL_OWNER, blocks.owner(this.#slot));
    copyWords(shown, StatOffset.PZXID, stat, PersistedOffset.PZXID, 8);
  }
}

/**
 * Returns the Stat of a node as it is persisted: with the raw owner, and with the cversion that
 * counts only creates.
 */
export function statPersisted(store: ZnodeStore, slot: number): StatPersisted {
  const { blocks } = store;
  return {
    czxid: blocks.statLong(slot, StatOffset.CZXID),
    mzxid: blocks.statLong(slot, StatOffset.MZXID),
    ctime: blocks.statLong(slot, StatOffset.CTIME),
    mtime: blocks.statLong(slot, StatOffset.MTIME),
    version: blocks.statInt(slot, StatOffset.VERSION),
    cversion: store.get(slot, ZnodeField.CVERSION),
    aversion: blocks.statInt(slot, StatOffset.AVERSION),
    ephemeralOwner: blocks.owner(slot),
    pzxid: blocks.statLong(slot, StatOffset.PZXID),
  };
}

const EMPTY: Buffer = Buffer.alloc(0);
const NO_VIEW: DataView = new DataView(EMPTY.buffer, EMPTY.byteOffset, 0);
