import type { Int64 } from 'jute-ts';
import type { ACL } from '../protocol/generated/data.ts';
import { compareInt64, equalInt64, INT64_ZERO, int64Key } from '../protocol/int64.ts';
import { OpCode } from '../protocol/op-code.ts';
import { type DatabaseSession, SessionChanges, type SessionSink } from './session-changes.ts';
import { DataTree, type DataTreeOptions } from './tree/data-tree.ts';
import type { CutSink, TreeCut } from './tree/tree-cut.ts';
import type { TxnResult } from './tree/txn-result.ts';
import type { EncodedTxn } from './txn/encoded-txn.ts';

/** The tree digest after a transaction. */
export type ZxidDigest = { readonly zxid: Int64; readonly digest: Int64 };

/** Receives the content of a cut of the database. Must not throw. */
export interface DatabaseSink extends Required<CutSink>, SessionSink {}

/** Facts about a cut that are known from the beginning. */
export type CutFacts = {
  /** zxid of the last transaction in it. */
  readonly zxid: Int64;
  /** The tree digest. */
  readonly digest: Int64;
  readonly sessionCount: number;
};

/** Number of nodes in a new database, as `nodeCount` counts them. */
export const BUILT_IN_COUNT = 5;
/**
 * Every 128th digest is kept, by zxid, so that all servers keep the same ones; and the maximum
 * number of digests.
 */
const DIGEST_LOG_INTERVAL = 128;
const DIGEST_LOG_LIMIT = 1024;

/** The state that results from transactions: the tree, the sessions, and the last zxid applied. */
export class Database {
  readonly tree: DataTree;
  /** The global sessions, by int64Key of their id. */
  readonly sessions: Map<string, DatabaseSession> = new Map();
  /**
   * zxid of the last transaction applied, or the start of an epoch that began after it; see
   * `beginEpoch`.
   */
  lastProcessedZxid: Int64 = INT64_ZERO;
  /**
   * Whether the tree is exactly that of `lastProcessedZxid`. It is not while a log is replayed over
   * a snapshot that was taken while the tree changed, because parts of the tree can be ahead. Its
   * digests are then invalid and not kept.
   */
  isConsistent = true;
  /**
   * Whether the tree lacks the last digest in the log, as after a bug in either server. The next
   * digest then says nothing about the files from which this state is loaded again.
   */
  differsFromLog = false;
  /**
   * The start of the epoch to which `lastProcessedZxid` was set, and its value before; null if it
   * is the zxid of a transaction.
   */
  #epochStart: { readonly zxid: Int64; readonly lastTxnZxid: Int64 } | null = null;
  #lastHeader: EncodedTxn['header'] | null = null;
  readonly #digestLog: ZxidDigest[] = [];
  readonly #sessionChanges: SessionChanges = new SessionChanges(this.sessions);

  /**
   * @param content 'none' for a database that is filled from a checkpoint; see `DataTree.loader`.
   */
  constructor(options: DataTreeOptions, content: 'built-ins' | 'none' = 'built-ins') {
    this.tree = new DataTree(options, content);
  }

  /** Digests of past transactions, the oldest first, for the four-letter word `hash`. */
  get digestLog(): readonly ZxidDigest[] {
    return this.#digestLog;
  }

  /**
   * Whether there has ever been a znode in addition to the initial ones, or an initial one was
   * changed.
   */
  get hasZnodes(): boolean {
    const { tree } = this;
    if (tree.nodeCount > BUILT_IN_COUNT) return true;
    const root = tree.find('/');
    if (root < 0) return true;
    return !equalInt64(tree.pzxid(root), INT64_ZERO) || !equalInt64(tree.mzxid(root), INT64_ZERO);
  }

  /**
   * zxid of the last transaction applied. States on disk are named after it, because no log
   * contains the start of an epoch, so it would be impossible to check that the logs continue from
   * there.
   */
  get lastTxnZxid(): Int64 {
    const { lastProcessedZxid } = this;
    const start = this.#epochStart;
    const isStart = start !== null && equalInt64(lastProcessedZxid, start.zxid);
    return isStart ? start.lastTxnZxid : lastProcessedZxid;
  }

  /** Time of the transaction of `lastTxnZxid`; null if this object has not applied it. */
  get lastTxnTime(): Int64 | null {
    const header = this.#lastHeader;
    return header !== null && equalInt64(header.zxid, this.lastTxnZxid) ? header.time : null;
  }

  /**
   * Records that the server is leading or following in the epoch that begins with `zxid`. From now
   * on, clients receive no earlier zxid.
   */
  beginEpoch(zxid: Int64): void {
    if (compareInt64(this.lastProcessedZxid, zxid) >= 0) return;
    this.#epochStart = { zxid, lastTxnZxid: this.lastTxnZxid };
    this.lastProcessedZxid = zxid;
  }

  /**
   * Adds a persisted session while the database is being loaded. The next cut of changes contains
   * it.
   */
  loadSession(session: DatabaseSession): void {
    const key = int64Key(session.id);
    this.#sessionChanges.beforeChange(key);
    this.sessions.set(key, session);
  }

  /** Applies a transaction completely, and then counts it as processed. */
  apply(txn: EncodedTxn): TxnResult {
    const { clientId, zxid } = txn.header;
    if (txn.type === OpCode.createSession) {
      const key = int64Key(clientId);
      this.#sessionChanges.beforeChange(key);
      this.sessions.set(key, { id: clientId, timeoutMs: txn.op.value });
    } else if (txn.type === OpCode.closeSession) {
      const key = int64Key(clientId);
      this.#sessionChanges.beforeClose(key);
      this.sessions.delete(key);
    }
    const result = this.tree.apply(txn);
    if (compareInt64(zxid, this.lastProcessedZxid) > 0) {
      this.lastProcessedZxid = zxid;
      this.#lastHeader = txn.header;
    }
    if (this.isConsistent && zxid.lo % DIGEST_LOG_INTERVAL === 0) this.#logDigest(zxid);
    return result;
  }

  /**
   * Begins a cut of the nodes and sessions that have changed since the last cut that was kept.
   * There is one at a time.
   */
  beginCut(sink: DatabaseSink): DatabaseCut {
    const { tree, sessions } = this;
    return new DatabaseCut(tree.beginCut('changed', sink), this.#sessionChanges, sink, {
      zxid: this.lastTxnZxid,
      digest: tree.digest,
      sessionCount: sessions.size,
    });
  }

  /** Makes the next cut of changes contain all nodes and sessions. None may be running. */
  forgetKeptCuts(): void {
    this.tree.forgetKeptCuts();
    for (const key of this.sessions.keys()) this.#sessionChanges.beforeChange(key);
  }

  /** Begins a cut of the whole database, for a snapshot. There may be several. */
  beginFullCut(sink: CutSink): FullCut {
    const { tree, sessions } = this;
    return {
      facts: {
        zxid: this.lastTxnZxid,
        digest: tree.digest,
        sessionCount: sessions.size,
      },
      sessions: [...sessions.values()],
      acls: tree.aclTable(),
      tree: tree.beginCut('all', sink),
    };
  }

  /**
   * Returns the sessions that own ephemerals but do not exist. They can occur in a tree that was
   * read while it changed, and in one in which TTL nodes were taken for ephemerals. The leader
   * closes them with transactions.
   *
   * deviates: Apache's server removes their ephemerals after loading the tree
   * (ZooKeeperServer.loadData), without a transaction, and takes a snapshot. A state without these
   * nodes would not be the state of its zxid: the digests in the log, older snapshots and the other
   * servers include them. A node that a client creates there later would be lost in a replay.
   */
  deadSessions(): Int64[] {
    const dead: Int64[] = [];
    for (const { session, paths } of this.tree.ephemeralOwners()) {
      if (paths.length > 0 && !this.sessions.has(int64Key(session))) dead.push(session);
    }
    return dead;
  }

  #logDigest(zxid: Int64): void {
    this.#digestLog.push({ zxid, digest: this.tree.digest });
    if (this.#digestLog.length > DIGEST_LOG_LIMIT) this.#digestLog.shift();
  }
}

/**
 * The whole database at a zxid. The small parts are copied; the nodes are emitted while the
 * database continues to change.
 */
export type FullCut = {
  readonly facts: CutFacts;
  readonly sessions: readonly DatabaseSession[];
  /** The ACL lists in use, with the keys by which nodes refer to them. Without the open one. */
  readonly acls: readonly { readonly key: number; readonly acl: readonly ACL[] }[];
  readonly tree: TreeCut;
};

/**
 * The changes of a database up to a zxid, emitted while the database continues to change; see
 * TreeCut.
 */
export class DatabaseCut {
  readonly facts: CutFacts;
  readonly nodeCount: number;
  readonly lastNodeId: number;
  readonly #tree: TreeCut;
  readonly #sessions: SessionChanges;

  constructor(tree: TreeCut, sessions: SessionChanges, sink: SessionSink, facts: CutFacts) {
    this.facts = facts;
    this.nodeCount = tree.nodeCount;
    this.lastNodeId = tree.lastNodeId;
    this.#tree = tree;
    this.#sessions = sessions;
    sessions.begin(sink);
  }

  /**
   * Emits the changes among up to `count` sessions or nodes. Returns true when everything was
   * emitted.
   */
  step(count: number): boolean {
    return this.#sessions.step(count) && this.#tree.step(count);
  }

  /** Ends a complete cut and keeps it: the next cut contains only later changes. */
  keep(): void {
    this.#sessions.keep();
    this.#tree.keep();
  }

  /** Cancels a cut, complete or not: the next cut contains its changes again. */
  cancel(): void {
    this.#sessions.cancel();
    this.#tree.cancel();
  }
}
