import type { Int64 } from 'jute-ts';
import type { Database, DatabaseCut, DatabaseSink } from '../database.ts';
import { type CheckpointStore, CheckpointTable, type CheckpointTransaction } from '../ports.ts';
import type { DatabaseSession } from '../session-changes.ts';
import { OPEN_ACL_ID } from '../tree/acl.ts';
import type { NodeImage } from '../tree/node-image.ts';
import { encodeAcl, encodeMeta, encodeSession, type NodeRecordWriter } from './checkpoint-codec.ts';

/** State of the store that the next checkpoint needs. */
export type StoredCheckpoint = {
  /** Meta record; null if there is no checkpoint. */
  readonly meta: Buffer | null;
  /** ACL ids that have a record; some may be unused. */
  readonly aclIds: ReadonlySet<number>;
};

/** State of a store without a checkpoint. */
export const NOTHING_STORED: StoredCheckpoint = { meta: null, aclIds: new Set() };

/**
 * Unused ACL records are removed when there are more of them than used ones, and more than this
 * number.
 */
const UNUSED_ACLS = 64;

/**
 * A checkpoint in progress: a cut of the database, and the transaction of the store that receives
 * it. The records of changed nodes and sessions, new ACL lists and the meta record become durable
 * together.
 */
export class CheckpointWriter implements DatabaseSink {
  readonly cut: DatabaseCut;
  /** Number of nodes written and removed, and the bytes of all records. */
  nodeCount: number = 0;
  removedCount: number = 0;
  byteCount: number = 0;
  readonly #transaction: CheckpointTransaction;
  readonly #meta: Buffer;
  readonly #records: NodeRecordWriter;
  readonly #aclIds: Set<number>;

  /** Starts the checkpoint; the cut is the current state of the database. */
  constructor(
    database: Database,
    store: CheckpointStore,
    stored: StoredCheckpoint,
    options: { readonly digestEnabled: boolean; readonly records: NodeRecordWriter },
  ) {
    this.#records = options.records;
    this.#transaction = store.begin(stored.meta);
    this.#aclIds = new Set(stored.aclIds);
    this.#removeUnusedAcls(database);
    this.cut = database.beginCut(this);
    const { zxid, digest, sessionCount } = this.cut.facts;
    const { lastNodeId, nodeCount } = this.cut;
    // A start would take another digest than that in the log for another history.
    const kept = options.digestEnabled && !database.differsFromLog ? digest : null;
    const meta = { zxid, lastNodeId, nodeCount, sessionCount, digest: kept };
    const time = database.lastTxnTime;
    this.#meta = encodeMeta(time === null ? meta : { ...meta, time });
  }

  /** Bytes that are queued for the disk. */
  get queuedBytes(): number {
    return this.#transaction.queuedBytes;
  }

  /** Processes up to `count` nodes; returns true when the store has received all. */
  step(count: number): boolean {
    return this.cut.step(count);
  }

  /**
   * Makes the checkpoint durable. Rejects if this fails; then nothing has changed, and the next
   * checkpoint contains everything.
   */
  async commit(): Promise<StoredCheckpoint> {
    try {
      await this.#transaction.commit(this.#meta);
    } catch (error) {
      this.cut.cancel();
      throw error;
    }
    this.cut.keep();
    return { meta: this.#meta, aclIds: this.#aclIds };
  }

  /** Discards the checkpoint. */
  async abort(): Promise<void> {
    this.cut.cancel();
    await this.#transaction.abort();
  }

  // --- DatabaseSink ---

  node(image: NodeImage): void {
    const { aclKey, nodeId } = image;
    if (aclKey !== OPEN_ACL_ID && !this.#aclIds.has(aclKey)) {
      this.#aclIds.add(aclKey);
      const record = encodeAcl(aclKey, image.acl);
      this.#put(CheckpointTable.ACLS, { hi: 0, lo: aclKey }, record);
    }
    const bytes = this.#records.encode(image);
    this.nodeCount++;
    this.byteCount += bytes;
    const hi = Math.floor(nodeId / 0x1_0000_0000);
    this.#transaction.put(CheckpointTable.NODES, hi, nodeId | 0, this.#records.buffer, 0, bytes);
  }

  removed(nodeId: number): void {
    this.removedCount++;
    const hi = Math.floor(nodeId / 0x1_0000_0000);
    this.#transaction.remove(CheckpointTable.NODES, hi, nodeId | 0);
  }

  session({ id, timeoutMs }: DatabaseSession): void {
    this.#put(CheckpointTable.SESSIONS, id, encodeSession(id, timeoutMs));
  }

  sessionRemoved(id: Int64): void {
    this.#transaction.remove(CheckpointTable.SESSIONS, id.hi, id.lo);
  }

  #put(table: CheckpointTable, key: Int64, record: Buffer): void {
    this.byteCount += record.length;
    this.#transaction.put(table, key.hi, key.lo, record, 0, record.length);
  }

  /** An id that is unused at the cut is in no node of it, and is never assigned again. */
  #removeUnusedAcls(database: Database): void {
    const { tree } = database;
    if (this.#aclIds.size <= 2 * tree.aclCount + UNUSED_ACLS) return;
    for (const id of this.#aclIds) {
      if (tree.hasAcl(id)) continue;
      this.#aclIds.delete(id);
      this.#transaction.remove(CheckpointTable.ACLS, 0, id);
    }
  }
}
