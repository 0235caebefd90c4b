import type { Int64 } from 'jute-ts';
import type { CommittedLog } from '../../../election/zab/committed-log.ts';
import { Fifo } from '../../../lib/fifo.ts';
import type { Log } from '../../../lib/log.ts';
import { compareInt64 } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { dataEndOf, dataOfPacket, PACKET_HEAD_BYTES } from '../../../protocol/quorum-packet.ts';
import { type Zxid, zxidToString } from '../../../protocol/zxid.ts';
import type { Database } from '../../../storage/database.ts';
import type { TxnResult } from '../../../storage/tree/txn-result.ts';
import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import { typeOfTxn } from '../../../storage/txn/txn-codec.ts';
import { TxnScanner } from '../../../storage/txn/txn-scanner.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { ReplicaPorts } from './replica-ports.ts';

/** The role of a learner, which replies to the requests of committed transactions. */
export interface CommitListener {
  /** Called after `txn` was applied with `result`. */
  onCommitted(txn: EncodedTxn, result: TxnResult): void;
}

/** Follows every transaction, also while the server has no leader. */
export interface ApplyListener {
  /** Called while the database still lacks `txn`. */
  onApplying(txn: EncodedTxn): void;
  onApplied(txn: EncodedTxn, result: TxnResult): void;
}

/**
 * The database of a running server, whatever its role is, and the transactions in the log that are
 * not in the database yet, because they are not known to be committed.
 */
export class LiveDatabase {
  /** The last committed transactions, for learners that were disconnected for a short time. */
  readonly window: CommittedLog;
  /**
   * Whether everything in the database is known to be committed. A member applies its whole log at
   * the start, and a new leader applies everything that it has received. The next leader may
   * truncate some of that, for which older snapshots, checkpoints and logs are needed.
   */
  isCommitted: boolean;
  /** Receives the zxids of committed writes. */
  commitRecorder: { advance(zxid: Zxid): void } | null = null;
  /** Called for each transaction after which the tree lacks the digest of its leader. */
  onDigestMismatch: ((zxid: Zxid) => void) | null = null;
  readonly #ports: Pick<ReplicaPorts, 'metrics' | 'log'>;
  /** Transactions in the log that are not known to be committed, oldest first. */
  readonly #uncommitted = new Fifo<UncommittedTxn>();
  readonly #scanner: TxnScanner = new TxnScanner();
  #database: Database;
  #listener: ApplyListener | null = null;

  constructor(
    start: { readonly database: Database; readonly isCommitted: boolean },
    window: CommittedLog,
    ports: ReplicaPorts,
  ) {
    this.#database = start.database;
    this.isCommitted = start.isCommitted;
    this.window = window;
    this.#ports = ports;
  }

  get database(): Database {
    return this.#database;
  }

  /** There is one listener. */
  subscribe(listener: ApplyListener): void {
    this.#listener = listener;
  }

  /** Whether there has ever been a znode, or a transaction in the log can create one. */
  get hasZnodes(): boolean {
    if (this.#database.hasZnodes) return true;
    for (const { packet } of this.#uncommitted) {
      if (isWrite(typeOfTxn(dataOfPacket(packet)))) return true;
    }
    return false;
  }

  /** Adds a logged transaction, which `commit` applies. */
  add(txn: UncommittedTxn): void {
    this.#uncommitted.push(txn);
  }

  /**
   * Adds the proposals that this server has not committed when it no longer leads, oldest first.
   * They are in the log; the next leader commits or truncates them.
   */
  addUncommitted(proposals: Iterable<UncommittedTxn>): void {
    for (const { zxid, packet } of proposals) this.#uncommitted.push({ zxid, packet });
  }

  /** Commits the received transactions up to `zxid`; null commits all of them. */
  commit(zxid: Zxid | null, listener?: CommitListener): void {
    const uncommitted = this.#uncommitted;
    if (zxid === null && uncommitted.count > 0) this.isCommitted = false;
    while (
      uncommitted.first &&
      (zxid === null || compareInt64(uncommitted.first.zxid, zxid) <= 0)
    ) {
      const { packet } = uncommitted.shift()!;
      const txn = this.#scanner.scan(packet, PACKET_HEAD_BYTES, dataEndOf(packet));
      const result = this.apply(txn, packet);
      listener?.onCommitted(txn, result);
    }
  }

  /**
   * Applies a committed transaction. Every transaction enters the database of a running server
   * here, whatever its role is.
   *
   * @param packet encoded PROPOSAL, for the window; empty on a server that never has learners
   */
  apply(txn: EncodedTxn, packet: Buffer): TxnResult {
    this.#listener?.onApplying(txn);
    const { digest } = txn;
    const { ttlTotals } = this.#database.tree;
    const { added, deleted } = ttlTotals;
    const result = this.#database.apply(txn);
    this.#ports.metrics.ttl_node_created_count.add(ttlTotals.added - added);
    this.#ports.metrics.ttl_node_deleted_count.add(ttlTotals.deleted - deleted);
    if (packet.length > 0) this.window.add({ zxid: txn.header.zxid, packet });
    if (digest !== null && this.#database.tree.digestEnabled) {
      const differs = checkDigest(this.#database, txn, digest, this.#ports);
      if (differs) this.onDigestMismatch?.(txn.header.zxid);
    }
    if (this.isCommitted && isWrite(txn.type)) this.#advanceMark(txn.header.zxid);
    this.#listener?.onApplied(txn, result);
    return result;
  }

  /** Records that a quorum has everything in the database. */
  markCommitted(): void {
    this.isCommitted = true;
    this.#advanceMark(this.#database.lastTxnZxid);
  }

  /** The start of an epoch is no txn, and a history without znodes may be discarded. */
  #advanceMark(zxid: Zxid): void {
    if (this.commitRecorder === null || zxid.lo === 0) return;
    if (this.#database.hasZnodes) this.commitRecorder.advance(zxid);
  }

  /**
   * Marks the database as consistent, because everything that is committed is applied. If a
   * leader's snapshot contained parts of later transactions, these are complete now.
   */
  markConsistent(): void {
    this.#database.isConsistent = true;
  }

  // -- truncation and replacement -----------------------------------------------------------------

  /** Whether the database, which `forgetAbove` does not change, has transactions after `zxid`. */
  isAfter(zxid: Zxid): boolean {
    return compareInt64(this.#database.lastTxnZxid, zxid) > 0;
  }

  /** Forgets the transactions after `zxid` that are not applied, and those in the window. */
  forgetAbove(zxid: Zxid): void {
    const uncommitted = this.#uncommitted;
    while (uncommitted.last && compareInt64(uncommitted.last.zxid, zxid) > 0) uncommitted.pop();
    this.window.removeAbove(zxid);
  }

  /** Forgets all transactions that are not applied. */
  forgetUncommitted(): void {
    this.#uncommitted.clear();
  }

  replace(database: Database): void {
    this.#database = database;
  }
}

/**
 * Compares the digest of the tree after a transaction with that of the leader. Once they are equal,
 * the database is consistent. Returns whether there is a mismatch.
 */
function checkDigest(
  database: Database,
  { header, type }: EncodedTxn,
  digest: Int64,
  { metrics, log }: { readonly metrics: ServerMetrics; readonly log: Log },
): boolean {
  if (database.tree.hasDigest(digest)) {
    database.isConsistent = true;
    database.differsFromLog = false;
    return false;
  }
  // After a leader's snapshot, the database can contain parts of later transactions.
  if (!database.isConsistent) return false;
  database.differsFromLog = true;
  if (metrics.digest_mismatches_count.value === 0) {
    log.error(
      { zxid: zxidToString(header.zxid), type },
      'the digest of the tree differs from that of the leader: one of the servers has applied a txn differently; further differences are only counted',
    );
  }
  metrics.digest_mismatches_count.add(1);
  return true;
}

/** A transaction in the log that is not known to be committed. */
type UncommittedTxn = {
  readonly zxid: Zxid;
  /** Encoded PROPOSAL. */
  readonly packet: Buffer;
};

/** Returns whether a type of txn is neither that of a session nor that of a failed request. */
function isWrite(type: number): boolean {
  return type !== OpCode.createSession && type !== OpCode.closeSession && type !== OpCode.error;
}
