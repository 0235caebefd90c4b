import { type Int64, JuteError } from 'jute-ts';
import type { Log } from '../../lib/log.ts';
import { compareInt64, equalInt64 } from '../../protocol/int64.ts';
import { zxidToString } from '../../protocol/zxid.ts';
import type { Database } from '../database.ts';
import { TxnError } from '../log/log-replay.ts';
import type { EncodedTxn } from '../txn/encoded-txn.ts';
import { UnsupportedTxnError } from '../txn/txn-codec.ts';
import { TxnScanner } from '../txn/txn-scanner.ts';

/**
 * From which transaction on the tree must have the digests in the log:
 *
 * - 'at once': from the first one. The state that the replay begins with is consistent.
 * - 'zxid': from this one, after which the tree must have this digest. The state may contain parts
 *   of transactions up to it.
 * - 'next txn': from the one after this zxid, at which the tree lacks the digest of the snapshot.
 *   Apache's server records a digest after it has applied a transaction, so a snapshot can contain
 *   parts of one more. The difference counts unless that transaction removes it.
 * - 'first match': from the first one whose digest matches. It is unknown up to which zxid the
 *   state may contain parts of later transactions.
 */
export type DigestExpectation =
  | { readonly from: 'at once' | 'first match' }
  | { readonly from: 'next txn'; readonly zxid: Int64 }
  | { readonly from: 'zxid'; readonly zxid: Int64; readonly digest: Int64 };

/** Applies logged transactions to a database and compares the digests. */
export class DatabaseReplayer {
  /**
   * Number of transactions after which the tree's digest differed from the one in the log or
   * snapshot.
   */
  mismatchCount = 0;
  /** The last digest in the log; null if there was none. A failed write has none. */
  loggedDigest: Int64 | null = null;
  readonly #database: Database;
  readonly #log: Log;
  #expectation: DigestExpectation;
  /** Number of digests that differed before the first match. */
  #unmatchedCount = 0;
  /** See `requireNextDigest`. */
  #refusal: (() => Error | null) | null = null;
  readonly #scanner: TxnScanner = new TxnScanner();

  constructor(database: Database, expectation: DigestExpectation, log: Log) {
    this.#database = database;
    this.#expectation = expectation;
    this.#log = log;
    database.isConsistent = expectation.from === 'at once';
  }

  /**
   * Applies a transaction of the log.
   *
   * @throws TxnError; the error of `requireNextDigest`
   */
  apply(bytes: Buffer): void {
    const txn = this.#scan(bytes);
    const { tree } = this.#database;
    this.#database.apply(txn);
    if (!tree.digestEnabled) return;
    const { zxid } = txn.header;
    const logged = txn.digest;
    if (logged !== null) this.loggedDigest = logged;
    if (this.#refusal !== null && logged !== null) {
      const error = tree.hasDigest(logged) ? null : this.#refusal();
      if (error !== null) throw error;
      this.#refusal = null;
    }
    if (this.#isWaiting(zxid, logged)) return;
    if (logged === null) return;
    this.#database.differsFromLog = false;
    if (!equalInt64(logged, tree.digest)) this.#onMismatch(zxid, txn.type);
  }

  /**
   * Makes `apply` throw the result of `refusal`, unless that is null, if the next digest in the log
   * differs. Has no effect if the digest can differ for another reason.
   */
  requireNextDigest(refusal: () => Error | null): void {
    if (this.mismatchCount > 0 || this.#expectation.from === 'next txn') return;
    const { isConsistent, hasZnodes, differsFromLog } = this.#database;
    if (differsFromLog) return;
    // The snapshot of an empty tree has no digest, but no parts of later transactions either.
    if (isConsistent || !hasZnodes) this.#refusal = refusal;
  }

  /** Ends the replay after the last transaction of the log. */
  end(): void {
    if (this.#expectation.from === 'next txn') this.#onMismatch(this.#expectation.zxid, null);
    if (this.#expectation.from === 'first match' && this.#unmatchedCount > 0) {
      this.#onMismatch(this.#database.lastProcessedZxid, null);
    }
    // The log has completed the transactions of which the snapshot contained parts.
    this.#database.isConsistent = true;
  }

  /** Returns whether the tree may still contain parts of later transactions. */
  #isWaiting(zxid: Int64, logged: Int64 | null): boolean {
    const expectation = this.#expectation;
    const { digest } = this.#database.tree;
    switch (expectation.from) {
      case 'at once':
        return false;
      case 'zxid': {
        const order = compareInt64(zxid, expectation.zxid);
        if (order < 0) return true;
        const differs = order === 0 && !equalInt64(expectation.digest, digest);
        // A tree that has the digest of the log is not ahead: that of the snapshot is wrong.
        if (differs && (logged === null || !equalInt64(logged, digest))) {
          this.#expectation = { from: 'next txn', zxid };
          return true;
        }
        if (differs) this.#onMismatch(zxid, null);
        this.#markConsistent();
        return false;
      }
      case 'next txn':
        if (logged === null || !equalInt64(logged, digest))
          this.#onMismatch(expectation.zxid, null);
        this.#markConsistent();
        return false;
      case 'first match':
        if (logged === null) return true;
        if (!equalInt64(logged, digest)) {
          this.#unmatchedCount++;
          return true;
        }
        this.#markConsistent();
        return false;
    }
  }

  #markConsistent(): void {
    this.#expectation = { from: 'at once' };
    this.#database.isConsistent = true;
  }

  #onMismatch(zxid: Int64, type: number | null): void {
    this.#database.differsFromLog = true;
    if (this.mismatchCount++ > 0) return;
    this.#log.error(
      { zxid: zxidToString(zxid), ...(type === null ? {} : { type }) },
      'the digest of the tree differs from that in the log: this server has applied a txn differently; further differences are only counted',
    );
  }

  #scan(bytes: Buffer): EncodedTxn {
    try {
      return this.#scanner.scan(bytes);
    } catch (error) {
      if (!(error instanceof JuteError || error instanceof UnsupportedTxnError)) throw error;
      throw new TxnError(error.message, { cause: error });
    }
  }
}
