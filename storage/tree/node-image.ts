import type { ACL, StatPersisted } from '../../protocol/generated/data.ts';
import type { AclCache } from './acl.ts';
import { StatOffset } from './memory/stat-layout.ts';
import type { ZnodeStore } from './memory/znode-store.ts';
import { ZnodeField } from './memory/znode-table.ts';
import { type SnapshotNode, STAT_PERSISTED_BYTES } from './node-record.ts';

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

  constructor(store: ZnodeStore, acls: AclCache) {
    this.#store = store;
    this.#acls = acls;
  }

  /** Sets the fields to those of a node. */
  show(slot: number): void {
    const store = this.#store;
    this.#slot = slot;
    this.nodeId = store.nodeId(slot);
    store.blocks.showPersisted(slot, this);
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
