// biome-ignore-all lint/complexity/noArguments: a rest parameter would change the public types

import { setMaxListeners } from 'node:events';
import type { AccessReport } from '../protocol/access-report.ts';
import { CreateMode } from '../protocol/create-mode.ts';
import { ErrorCode } from '../protocol/error-code.ts';
import { FEATURES_PATH, type Features, featuresFromAcl } from '../protocol/features.ts';
import type { ACL, ClientInfo } from '../protocol/generated/data.ts';
import { INT64_MINUS_ONE, INT64_ZERO } from '../protocol/int64.ts';
import { KEEPER_PATH } from '../protocol/keeper.ts';
import type { NodeLifetime } from '../protocol/lifetimes.ts';
import { CONFIG_PATH } from '../protocol/path.ts';
import { AddWatchMode, WatcherType } from '../protocol/watch-event.ts';
import { AbortError } from './abort-error.ts';
import {
  checkNoCallback,
  FUNCTION,
  INT32,
  NOT_NEGATIVE,
  STRING,
  STRING_OR_BYTES,
} from './argument-checks.ts';
import { withCallerStack } from './caller-stack.ts';
import { Chroot } from './chroot.ts';
import { type ClientOptions, resolveOptions } from './client-options.ts';
import type { Endpoint, Servers } from './connect-string.ts';
import { createWithParents, type ParentOptions } from './create-parents.ts';
import { addCredentials } from './credentials.ts';
import { bytesOf, type Data } from './data.ts';
import { deleteRecursive } from './delete-recursive.ts';
import { EmptyWrite } from './empty-write.ts';
import { Listeners } from './listeners.ts';
import {
  MultiError,
  type MultiOp,
  type MultiReadOp,
  type MultiReadResult,
  type MultiResult,
  multi,
  multiRead,
} from './multi.ts';
import type { NodeStat } from './node-stat.ts';
import * as operations from './operations.ts';
import type { ClientPorts, Clock } from './ports.ts';
import type { Request, RequestOptions, WatchRegistration } from './request.ts';
import {
  ACL_LIST,
  ADD_WATCH_OPTIONS,
  CREATE_OPTIONS,
  DATA,
  MULTI_OPS,
  MULTI_READ_OPS,
  PATHS,
  RECONFIG_CHANGE,
  REMOVE_WATCHES_OPTIONS,
  REQUEST_OPTIONS,
  SET_ACL_OPTIONS,
  WATCH_OPTIONS,
  WATCH_STREAM_OPTIONS,
  WATCHER_TYPE,
} from './request-checks.ts';
import { searchQuorum } from './session/quorum-search.ts';
import { type Delivery, SessionDriver } from './session/session-driver.ts';
import type {
  RequestProgress,
  SessionIdentity,
  SessionOptions,
  SessionState,
} from './session/session-events.ts';
import { SignalWaiters } from './signal-waiters.ts';
import { Transaction } from './transaction.ts';
import type { WatchKind, WatchListener } from './watch.ts';
import { WatchStream, type WatchStreamOptions } from './watch-stream.ts';
import { isZkError, ZkError } from './zk-error.ts';
import { toZxid, type Zxid, type ZxidLike, zxidOf } from './zxid.ts';

/** Called with every change of the state; `reason` is null if there is nothing to explain. */
export type StateListener = (state: SessionState, reason: string | null) => void;

/**
 * Called with every failed attempt to connect. `isPresent` tells whether a server accepted the
 * connection, but not the session: it may be starting, or have no leader yet.
 */
export type FailureListener = (reason: string, isPresent: boolean) => void;

export type CreateOptions = RequestOptions & {
  /** Default PERSISTENT. */
  readonly mode?: CreateMode;
  /** Default: the client's `defaultAcl`. */
  readonly acl?: readonly ACL[];
  /**
   * Time to live for the TTL modes: the server deletes the node after this time without children
   * and without changes.
   */
  readonly ttlMs?: number;
  /** Whether to create missing parents, or how. Default false. */
  readonly parents?: boolean | ParentOptions | undefined;
};

export type WatchOptions = RequestOptions & { readonly watch?: WatchListener };

/** A request with the functions that settle its promise. */
type Call = Request<unknown> & {
  readonly signal: AbortSignal | null;
  readonly retry: boolean | null;
  progress: RequestProgress;
  retryCount: number;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: Error) => void;
};

/**
 * A session with a ZooKeeper ensemble. Requests return promises, which settle in the order of the
 * requests and reject with ZkError, or with a TypeError for a wrong argument, before anything is
 * sent. `connect` (io/connect.ts) creates a client; this class uses no socket.
 */
export class OkapiClient {
  readonly #driver: SessionDriver<Call>;
  readonly #chroot: Chroot;
  readonly #defaultAcl: readonly ACL[];
  readonly #maxFrameBytes: number;
  readonly #maxPendingCount: number;
  readonly #stateListeners: Listeners<Parameters<StateListener>>;
  readonly #watchListeners: Listeners<Parameters<WatchListener>>;
  readonly #failureListeners: Listeners<Parameters<FailureListener>>;
  readonly #newSessionListeners: Listeners<[]>;
  readonly #ports: ClientPorts;
  /** Requests and other waits with a signal. */
  readonly #aborts = new SignalWaiters<Call | (() => void)>((waiter) => {
    if (typeof waiter === 'function') waiter();
    else this.#driver.step({ kind: 'abort', request: waiter });
  });
  /** Source of `sessionSignal`; null until that is used. */
  #sessionEnd: AbortController | null = null;
  #isClosing = false;
  /** Whether the next connection is the first of a session that replaces an expired one. */
  #isReopening = false;
  #lastFailure: string | null = null;
  readonly #emptyWrite: EmptyWrite;

  /**
   * `start` must follow.
   *
   * @throws ConnectStringError
   */
  constructor(options: ClientOptions<Servers>, ports: ClientPorts) {
    const { session, chroot, maxFrameBytes, defaultAcl } = resolveOptions(options);
    this.#defaultAcl = defaultAcl;
    this.#ports = ports;
    this.#chroot = new Chroot(chroot);
    this.#emptyWrite = new EmptyWrite(this.#chroot);
    this.#maxFrameBytes = maxFrameBytes;
    this.#maxPendingCount = session.maxPendingCount;
    this.#stateListeners = new Listeners(ports.clock);
    this.#watchListeners = new Listeners(ports.clock);
    this.#newSessionListeners = new Listeners(ports.clock);
    this.#failureListeners = new Listeners(ports.clock);
    this.#driver = new SessionDriver<Call>(session, ports, (delivery) =>
      this.#onDelivery(delivery),
    );
    if (session.readOnly) this.#leaveReadOnlyServers(session);
    // A rejection ends the session, whose state and requests report it.
    addCredentials(this, options.auth).catch(() => {});
  }

  /** Starts to connect. Requests can be made before; they wait. */
  start(): void {
    this.#driver.step({ kind: 'start' });
  }

  get state(): SessionState {
    return this.#driver.session.state;
  }

  /**
   * Identity with which another client can resume this session; null before the first connection.
   * The password is a secret.
   */
  get session(): SessionIdentity | null {
    const { identity } = this.#driver.session;
    if (identity === null) return null;
    return { ...identity, id: zxidOf(identity.id), lastZxidSeen: zxidOf(identity.lastZxidSeen) };
  }

  /**
   * Signal of the present session. It aborts when the client learns that the session has ended, and
   * at the start of `close`; its reason is a ZkError with SESSIONEXPIRED or AUTHFAILED. The servers
   * may have ended the session earlier. As `signal` of a request, it ties the request to this
   * session.
   */
  get sessionSignal(): AbortSignal {
    if (this.#sessionEnd === null) {
      this.#sessionEnd = new AbortController();
      // Any number of recipes listen to it.
      setMaxListeners(0, this.#sessionEnd.signal);
    }
    if (this.#isClosing || isFinal(this.state)) this.#abortSession();
    return this.#sessionEnd.signal;
  }

  /** Whether the client accepts no more requests: it is closed, or its last session has ended. */
  get hasEnded(): boolean {
    return this.#isClosing || (isFinal(this.state) && !this.#driver.session.awaitsReopen);
  }

  /** ACL of the znodes that are created without one. */
  get defaultAcl(): readonly ACL[] {
    return this.#defaultAcl;
  }

  /** Monotonic time and timers of this client, which a simulation can replace. */
  get clock(): Clock {
    return this.#ports.clock;
  }

  /** Source of random numbers, uniform in [0, 1), which a simulation can replace. */
  get random(): () => number {
    return this.#ports.random;
  }

  /** Granted session timeout in ms. */
  get sessionTimeoutMs(): number {
    return this.#driver.session.timeoutMs;
  }

  /**
   * Returns a time of `clock` at or after which the present server has heard of the session: when a
   * message was sent whose reply arrived at least `ageMs` ago, or else the handshake. The leases of
   * locks count from it. −Infinity before the first connection.
   */
  lastContactMs(ageMs: number = 0): number {
    checkNoCallback(arguments, 1, 'lastContactMs');
    NOT_NEGATIVE(ageMs, 'lastContactMs: ageMs');
    return this.#driver.session.contacts.lastSentMs(this.#ports.clock.monotonicMs() - ageMs);
  }

  /**
   * For the leases of recipes: sets the time of `clock` before which a server must have replied, or
   * removes it. Until then the client leaves a silent server early enough to reach another one.
   */
  setReplyDeadline(deadlineMs: number | null): void {
    checkNoCallback(arguments, 1, 'setReplyDeadline');
    if (deadlineMs !== null) NOT_NEGATIVE(deadlineMs, 'setReplyDeadline: deadlineMs');
    this.#driver.step({ kind: 'hurry', deadlineMs });
  }

  /** Number of attempts to connect in which every known address of the servers is tried. */
  get roundLength(): number {
    return this.#driver.session.roundLength;
  }

  /** zxid of the latest state that this client has seen. */
  get lastZxidSeen(): Zxid {
    return zxidOf(this.#driver.session.identity?.lastZxidSeen ?? INT64_ZERO);
  }

  /** The server in use, or the one that is being tried. */
  get endpoint(): Endpoint | null {
    return this.#driver.session.endpoint;
  }

  /**
   * Reason of the last failed attempt to connect, or of the last lost connection; null if there was
   * none.
   */
  get lastFailure(): string | null {
    return this.#lastFailure;
  }

  /**
   * Calls `listener` with every change of the state from now on. Returns a function that stops
   * this.
   */
  onState(listener: StateListener): () => void {
    FUNCTION(listener, 'onState: listener');
    return this.#stateListeners.add(listener);
  }

  /**
   * Calls `listener` when a new session is connected in place of an expired one (`reopenSession`):
   * the time to create ephemeral nodes again. Returns a function that stops this.
   */
  onNewSession(listener: () => void): () => void {
    FUNCTION(listener, 'onNewSession: listener');
    return this.#newSessionListeners.add(listener);
  }

  /** Calls `listener` when an attempt to connect has failed. Returns a function that stops this. */
  onConnectFailure(listener: FailureListener): () => void {
    FUNCTION(listener, 'onConnectFailure: listener');
    return this.#failureListeners.add(listener);
  }

  /**
   * Calls `listener` with every watch event of this client, before the watch's own listener.
   * Returns a function that stops this.
   */
  onWatch(listener: WatchListener): () => void {
    FUNCTION(listener, 'onWatch: listener');
    return this.#watchListeners.add(listener);
  }

  /**
   * Resolves when the client is connected. Rejects with SESSIONEXPIRED or AUTHFAILED if it cannot
   * connect any more.
   */
  async whenConnected(options?: { readonly signal?: AbortSignal | undefined }): Promise<void> {
    checkNoCallback(arguments, 0, 'whenConnected');
    REQUEST_OPTIONS(options, 'whenConnected: options');
    const signal = options?.signal ?? null;
    try {
      await new Promise<void>((resolve, reject) => {
        const check = (state: SessionState): void => {
          if (signal?.aborted === true) {
            reject(abortError({ operation: 'connect', path: null }, signal, false));
          } else if (state === 'connected' || state === 'connectedReadOnly') resolve();
          else if (isFinal(state) && this.hasEnded) reject(this.#endError('connect'));
          else return;
          stop();
          if (signal !== null) this.#aborts.delete(signal, onAbort);
        };
        const onAbort = (): void => check(this.state);
        const stop = this.onState(check);
        if (signal?.aborted === false) this.#aborts.add(signal, onAbort);
        check(this.state);
      });
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  // --- nodes

  /** Creates a node and resolves with its path, including the number of a sequential node. */
  async create(path: string, data: Data = null, options?: CreateOptions): Promise<string> {
    checkNoCallback(arguments, 3, 'create');
    STRING(path, 'create: path');
    DATA(data, 'create: data');
    CREATE_OPTIONS(options, 'create: options');
    const facts = createFacts(data, options, this.#defaultAcl);
    try {
      return this.#chroot.toClient(await this.#create(operations.create, path, facts, options));
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /** Creates a node and resolves with its path and Stat. */
  async createWithStat(
    path: string,
    data: Data = null,
    options?: CreateOptions,
  ): Promise<operations.CreatedNode> {
    checkNoCallback(arguments, 3, 'createWithStat');
    STRING(path, 'createWithStat: path');
    DATA(data, 'createWithStat: data');
    CREATE_OPTIONS(options, 'createWithStat: options');
    const facts = createFacts(data, options, this.#defaultAcl);
    try {
      const node = await this.#create(operations.createWithStat, path, facts, options);
      return { path: this.#chroot.toClient(node.path), stat: node.stat };
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /** Deletes a node without children, if its version is `version` or that is −1. */
  async delete(path: string, version: number = -1, options?: RequestOptions): Promise<void> {
    checkNoCallback(arguments, 2, 'delete');
    REQUEST_OPTIONS(options, 'delete: options');
    STRING(path, 'delete: path');
    INT32(version, 'delete: version');
    try {
      await this.#call(operations.deleteNode(this.#path(path), version), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /**
   * Deletes a node with all its descendants, also those that are created meanwhile; resolves if it
   * does not exist. It is not atomic: after a failure, a part is deleted, and it can be repeated.
   * Rejects with BADARGUMENTS for `/` and the server's own nodes.
   */
  async deleteRecursive(path: string, options?: RequestOptions): Promise<void> {
    checkNoCallback(arguments, 1, 'deleteRecursive');
    STRING(path, 'deleteRecursive: path');
    REQUEST_OPTIONS(options, 'deleteRecursive: options');
    const each = { signal: options?.signal, retry: options?.retry };
    try {
      await deleteRecursive(this.#path(path), this.#maxPendingCount, {
        delete: (at) => this.#call(operations.deleteNode(this.#path(at), -1), each),
        getChildren: (at) => this.#call(operations.getChildren(this.#path(at), null), each),
      });
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /**
   * Resolves with the node's Stat, or null if it does not exist. A watch is set in both cases, and
   * reports the creation in the latter.
   */
  async exists(path: string, options?: WatchOptions): Promise<NodeStat | null> {
    checkNoCallback(arguments, 2, 'exists');
    STRING(path, 'exists: path');
    WATCH_OPTIONS(options, 'exists: options');
    const watch = this.#watch(path, options?.watch, 'data', 'exist');
    try {
      return await this.#call(operations.exists(this.#path(path), watch), options);
    } catch (error) {
      if (isZkError(error, ErrorCode.NONODE)) return null;
      throw withCallerStack(error);
    }
  }

  async getData(path: string, options?: WatchOptions): Promise<operations.NodeData> {
    checkNoCallback(arguments, 2, 'getData');
    STRING(path, 'getData: path');
    WATCH_OPTIONS(options, 'getData: options');
    const watch = this.#watch(path, options?.watch, 'data');
    try {
      return await this.#call(operations.getData(this.#path(path), watch), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /** Replaces a node's data, if its version is `version` or that is −1. */
  async setData(
    path: string,
    data: Data,
    version: number = -1,
    options?: RequestOptions,
  ): Promise<NodeStat> {
    checkNoCallback(arguments, 3, 'setData');
    REQUEST_OPTIONS(options, 'setData: options');
    STRING(path, 'setData: path');
    DATA(data, 'setData: data');
    INT32(version, 'setData: version');
    try {
      return await this.#call(
        operations.setData(this.#path(path), { data: bytesOf(data), version }),
        options,
      );
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /** Resolves with the ACL. Without the permission ADMIN, the hashes of digest ids are masked. */
  async getACL(path: string, options?: RequestOptions): Promise<operations.NodeAcl> {
    checkNoCallback(arguments, 1, 'getACL');
    REQUEST_OPTIONS(options, 'getACL: options');
    STRING(path, 'getACL: path');
    try {
      return await this.#call(operations.getACL(this.#path(path)), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /**
   * Replaces a node's ACL, if its aversion is `version` or that is −1. The new aversion is at least
   * `minAversion`, which needs the feature `canRaise`.
   */
  async setACL(
    path: string,
    acl: readonly ACL[],
    version: number = -1,
    options?: RequestOptions & { readonly minAversion?: number | undefined },
  ): Promise<NodeStat> {
    checkNoCallback(arguments, 3, 'setACL');
    SET_ACL_OPTIONS(options, 'setACL: options');
    STRING(path, 'setACL: path');
    ACL_LIST(acl, 'setACL: acl');
    INT32(version, 'setACL: version');
    const minAversion = options?.minAversion ?? 0;
    const encode = minAversion === 0 ? operations.setACL : operations.raisingSetACL;
    try {
      return await this.#call(encode(this.#path(path), { acl, version, minAversion }), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /** Resolves with the names (not paths) of the children, in no order. */
  async getChildren(path: string, options?: WatchOptions): Promise<readonly string[]> {
    checkNoCallback(arguments, 2, 'getChildren');
    STRING(path, 'getChildren: path');
    WATCH_OPTIONS(options, 'getChildren: options');
    const watch = this.#watch(path, options?.watch, 'child');
    try {
      return await this.#call(operations.getChildren(this.#path(path), watch), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  async getChildrenWithStat(
    path: string,
    options?: WatchOptions,
  ): Promise<operations.NodeChildren> {
    checkNoCallback(arguments, 2, 'getChildrenWithStat');
    STRING(path, 'getChildrenWithStat: path');
    WATCH_OPTIONS(options, 'getChildrenWithStat: options');
    const watch = this.#watch(path, options?.watch, 'child');
    try {
      return await this.#call(operations.getChildrenWithStat(this.#path(path), watch), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /** Resolves when the server has applied everything that was committed before. */
  async sync(path: string, options?: RequestOptions): Promise<void> {
    checkNoCallback(arguments, 1, 'sync');
    REQUEST_OPTIONS(options, 'sync: options');
    STRING(path, 'sync: path');
    try {
      await this.#call(operations.sync(this.#path(path)), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /**
   * Resolves with the paths of this session's ephemeral nodes that begin with `prefix` (compared by
   * characters, not by names).
   */
  async getEphemerals(prefix: string = '/', options?: RequestOptions): Promise<readonly string[]> {
    checkNoCallback(arguments, 1, 'getEphemerals');
    REQUEST_OPTIONS(options, 'getEphemerals: options');
    STRING(prefix, 'getEphemerals: prefix');
    try {
      const paths = await this.#call(operations.getEphemerals(this.#path(prefix)), options);
      return paths.map((path) => this.#chroot.toClient(path));
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /** Resolves with the number of descendants of a node. */
  async getAllChildrenNumber(path: string, options?: RequestOptions): Promise<number> {
    checkNoCallback(arguments, 1, 'getAllChildrenNumber');
    REQUEST_OPTIONS(options, 'getAllChildrenNumber: options');
    STRING(path, 'getAllChildrenNumber: path');
    try {
      return await this.#call(operations.getAllChildrenNumber(this.#path(path)), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /**
   * Resolves with the kind of each node; null if it is missing or lacks the permission READ. Needs
   * the feature `hasLifetimes`. A long list takes several requests.
   */
  async getLifetimes(
    paths: readonly string[],
    options?: RequestOptions,
  ): Promise<readonly (NodeLifetime | null)[]> {
    checkNoCallback(arguments, 1, 'getLifetimes');
    REQUEST_OPTIONS(options, 'getLifetimes: options');
    PATHS(paths, 'getLifetimes: paths');
    try {
      const batches = [...operations.lifetimeBatches(paths.map((path) => this.#path(path).server))];
      const replies = batches.map((batch) => this.#call(operations.getLifetimes(batch), options));
      return (await Promise.all(replies)).flat();
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  // --- several at once

  /** Executes all `ops` or none. Rejects with a MultiError that names the operation that failed. */
  async multi(ops: readonly MultiOp[], options?: RequestOptions): Promise<readonly MultiResult[]> {
    checkNoCallback(arguments, 1, 'multi');
    REQUEST_OPTIONS(options, 'multi: options');
    MULTI_OPS(ops, 'multi: ops');
    for (const op of ops) this.#path(op.path);
    try {
      const results = await this.#call(multi(ops, this.#chroot, this.#defaultAcl), options);
      if (results instanceof MultiError) throw results;
      return results;
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /**
   * Commits a transaction that changes nothing. That proves that the session was alive, and that
   * the leader had a quorum. Afterwards, reads show every write of this session that will ever be
   * executed. `sync` is not enough for that: Apache's leader answers its own clients without
   * waiting for proposals in flight, and a deposed leader answers, too.
   */
  async confirmSession(options?: RequestOptions): Promise<void> {
    checkNoCallback(arguments, 0, 'confirmSession');
    REQUEST_OPTIONS(options, 'confirmSession: options');
    try {
      await this.#emptyWrite.commit((request) => this.#call(request, options));
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /**
   * Builds a multi step by step: `client.transaction().check('/a', 3).setData('/b',
   * data).commit()`.
   */
  transaction(): Transaction {
    return new Transaction((ops, options) => this.multi(ops, options));
  }

  /**
   * Reads several nodes in one request, at one state of the tree. Each read succeeds or fails
   * separately. Rejects with BADARGUMENTS above the server's `multiRead.maxOps` (1000 reads) or
   * `multiRead.maxResponseBytes` (64 MiB).
   */
  async multiRead(
    ops: readonly MultiReadOp[],
    options?: RequestOptions,
  ): Promise<readonly MultiReadResult[]> {
    checkNoCallback(arguments, 1, 'multiRead');
    REQUEST_OPTIONS(options, 'multiRead: options');
    MULTI_READ_OPS(ops, 'multiRead: ops');
    for (const op of ops) this.#path(op.path);
    try {
      return await this.#call(multiRead(ops, this.#chroot), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  // --- watches

  /**
   * Watches a node until `removeWatches`, across events and reconnects: the node and its children,
   * or with `recursive` the node and all descendants (then without NodeChildrenChanged). The node
   * need not exist.
   */
  async addWatch(
    path: string,
    listener: WatchListener,
    options: RequestOptions & { readonly recursive?: boolean } = {},
  ): Promise<void> {
    checkNoCallback(arguments, 3, 'addWatch');
    STRING(path, 'addWatch: path');
    FUNCTION(listener, 'addWatch: listener');
    ADD_WATCH_OPTIONS(options, 'addWatch: options');
    const recursive = options?.recursive === true;
    const watch = this.#watch(path, listener, recursive ? 'recursive' : 'persistent')!;
    const mode = recursive ? AddWatchMode.PERSISTENT_RECURSIVE : AddWatchMode.PERSISTENT;
    try {
      await this.#call(operations.addWatch(this.#path(path), { mode, watch }), options);
    } catch (error) {
      if (error instanceof AbortError && error.mayHaveBeenExecuted) {
        this.#removeUnused(path, recursive);
      }
      throw withCallerStack(error);
    }
  }

  /**
   * Returns the events of a persistent watch for `for await`, with an `EventsMissed` wherever some
   * may be missing. The watch is requested at once; leaving the loop removes it.
   */
  watch(path: string, options: WatchStreamOptions = {}): WatchStream {
    STRING(path, 'watch: path');
    WATCH_STREAM_OPTIONS(options, 'watch: options');
    if (typeof arguments[2] === 'function') {
      throw new TypeError('watch: there is no callback argument; use for await, or addWatch');
    }
    const recursive = options?.recursive === true;
    const type = recursive ? WatcherType.PersistentRecursive : WatcherType.Persistent;
    return new WatchStream(path, options ?? {}, {
      client: this,
      aborts: this.#aborts,
      add: (listener) => this.addWatch(path, listener, { recursive, retry: false }),
      remove: (listener) => this.removeWatches(path, type, { listener, local: true, retry: false }),
    });
  }

  /**
   * Removes this client's watches of a type on a node: all, or those of one listener. Removed
   * listeners receive a last `…WatchRemoved` event. Rejects with NOWATCHER if there is none. With
   * `local` the watches are removed even if the server cannot be reached.
   */
  async removeWatches(
    path: string,
    type: WatcherType = WatcherType.Any,
    options: RequestOptions & { readonly listener?: WatchListener; readonly local?: boolean } = {},
  ): Promise<void> {
    checkNoCallback(arguments, 3, 'removeWatches');
    STRING(path, 'removeWatches: path');
    WATCHER_TYPE(type, 'removeWatches: type');
    REMOVE_WATCHES_OPTIONS(options, 'removeWatches: options');
    const listener = options?.listener ?? undefined;
    const to = this.#path(path);
    const { watches } = this.#driver.session;
    if (!watches.has(type, to.server, listener)) {
      throw new ZkError({ code: ErrorCode.NOWATCHER, path, operation: 'removeWatches' });
    }
    const removal = {
      path: to.server,
      type,
      listener: listener ?? null,
      local: options?.local === true,
    };
    const stillUsed = listener !== undefined && watches.hasOthers(type, to.server, listener);
    try {
      await this.#call(operations.removeWatches(to, { removal, stillUsed }), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /**
   * Resolves if the server has a watch of this type for this connection; otherwise rejects with
   * NOWATCHER.
   */
  async checkWatches(path: string, type: WatcherType, options?: RequestOptions): Promise<void> {
    checkNoCallback(arguments, 2, 'checkWatches');
    REQUEST_OPTIONS(options, 'checkWatches: options');
    STRING(path, 'checkWatches: path');
    WATCHER_TYPE(type, 'checkWatches: type');
    try {
      await this.#call(operations.checkWatches(this.#path(path), type), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  // --- identity and ensemble

  /**
   * Authenticates this session, now and after every reconnect; identities accumulate. Resolves when
   * a server has accepted it. A rejection ends the session (`authFailed`).
   */
  async addAuth(scheme: string, credentials: string | Uint8Array): Promise<void> {
    checkNoCallback(arguments, 2, 'addAuth');
    STRING(scheme, 'addAuth: scheme');
    // Schemes such as x509 need no credentials.
    const given = credentials === null && scheme !== 'digest' ? '' : credentials;
    STRING_OR_BYTES(given, 'addAuth: credentials');
    const bytes = typeof given === 'string' ? Buffer.from(given) : given;
    try {
      await this.#submit('addAuth', operations.auth(scheme, bytes));
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /** Resolves with the identities that the server has for this connection. */
  async whoAmI(options?: RequestOptions): Promise<readonly ClientInfo[]> {
    checkNoCallback(arguments, 0, 'whoAmI');
    REQUEST_OPTIONS(options, 'whoAmI: options');
    try {
      return await this.#call(operations.whoAmI(), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /**
   * Resolves with the operations of Okapi that can be used now. Every server can be asked. After a
   * change of the server or of its leader, they can fail with UNIMPLEMENTED, and have no effect.
   */
  async getFeatures(options?: RequestOptions): Promise<Features> {
    checkNoCallback(arguments, 0, 'getFeatures');
    REQUEST_OPTIONS(options, 'getFeatures: options');
    const request = operations.getACL({ client: FEATURES_PATH, server: FEATURES_PATH });
    try {
      const named = { ...request, operation: 'getFeatures', path: null };
      return featuresFromAcl((await this.#call(named, options)).acl);
    } catch (error) {
      const refusals = [ErrorCode.NONODE, ErrorCode.BADARGUMENTS, ErrorCode.NOAUTH];
      if (refusals.some((code) => isZkError(error, code))) return featuresFromAcl([]);
      throw withCallerStack(error);
    }
  }

  /**
   * Resolves with whether the server is ClickHouse Keeper, whose Stat counts differently, and which
   * ends the session at a request that it lacks, such as whoAmI. Every server can be asked.
   */
  async isClickHouseKeeper(options?: RequestOptions): Promise<boolean> {
    checkNoCallback(arguments, 0, 'isClickHouseKeeper');
    REQUEST_OPTIONS(options, 'isClickHouseKeeper: options');
    const request = operations.getACL({ client: KEEPER_PATH, server: KEEPER_PATH });
    try {
      const named = { ...request, operation: 'isClickHouseKeeper', path: null };
      // Other servers can have this znode, but never an empty ACL.
      return (await this.#call(named, options)).acl.length === 0;
    } catch (error) {
      if (isZkError(error, ErrorCode.NONODE) || isZkError(error, ErrorCode.NOAUTH)) return false;
      throw withCallerStack(error);
    }
  }

  /**
   * Resolves with what this connection may do with a znode, and why. Only Okapi has this operation:
   * other servers reply UNIMPLEMENTED and close the connection.
   */
  async explainAccess(path: string, options?: RequestOptions): Promise<AccessReport> {
    checkNoCallback(arguments, 1, 'explainAccess');
    REQUEST_OPTIONS(options, 'explainAccess: options');
    STRING(path, 'explainAccess: path');
    try {
      return await this.#call(operations.explainAccess(this.#path(path)), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /**
   * Resolves with a secret for the header `Okapi-Ticket`, which gives HTTP requests to `endpoint`
   * the identities of this connection while it lasts; null if the server answers no HTTP requests.
   * Only Okapi has this operation: other servers reply UNIMPLEMENTED and close the connection.
   */
  async httpTicket(options?: RequestOptions): Promise<string | null> {
    checkNoCallback(arguments, 0, 'httpTicket');
    REQUEST_OPTIONS(options, 'httpTicket: options');
    try {
      return await this.#call(operations.httpTicket(), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /**
   * Resolves with the ensemble's configuration, which is the data of /zookeeper/config for every
   * chroot.
   */
  async getConfig(options?: WatchOptions): Promise<operations.NodeData> {
    checkNoCallback(arguments, 1, 'getConfig');
    WATCH_OPTIONS(options, 'getConfig: options');
    const to = { client: CONFIG_PATH, server: CONFIG_PATH };
    const listener = options?.watch ?? null;
    const watch: WatchRegistration | null =
      listener === null ? null : { path: CONFIG_PATH, listener, kind: 'data', kindIfMissing: null };
    try {
      return await this.#call(operations.getData(to, watch), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /** Changes the members of the ensemble, and resolves with the new configuration. */
  async reconfig(
    change: {
      readonly joining?: string;
      readonly leaving?: string;
      readonly newMembers?: string;
      readonly fromConfig?: ZxidLike;
    },
    options?: RequestOptions,
  ): Promise<operations.NodeData> {
    checkNoCallback(arguments, 1, 'reconfig');
    REQUEST_OPTIONS(options, 'reconfig: options');
    RECONFIG_CHANGE(change, 'reconfig: change');
    const facts = {
      joining: change.joining ?? null,
      leaving: change.leaving ?? null,
      newMembers: change.newMembers ?? null,
      fromConfig: toZxid(change.fromConfig ?? INT64_MINUS_ONE),
    };
    try {
      return await this.#call(operations.reconfig(facts), options);
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /**
   * Closes the session and deletes its ephemeral nodes at once. Without a connection the server
   * deletes them when the session expires. Resolves when the client is closed; later requests fail
   * with SESSIONEXPIRED. When `signal` aborts, it drops the connection and resolves at once.
   */
  async close(options?: { readonly signal?: AbortSignal | undefined }): Promise<void> {
    checkNoCallback(arguments, 0, 'close');
    REQUEST_OPTIONS(options, 'close: options');
    const closed = new Promise<void>((resolve) => {
      if (isFinal(this.state)) return resolve();
      const stop = this.onState((state) => {
        if (!isFinal(state)) return;
        stop();
        resolve();
      });
    });
    this.#isClosing = true;
    this.#abortSession();
    this.#driver.step({ kind: 'close' });
    const signal = options?.signal ?? null;
    const abandon = (): void => this.#driver.step({ kind: 'abandon' });
    if (signal?.aborted === true) abandon();
    else if (signal !== null) this.#aborts.add(signal, abandon);
    await closed;
    if (signal !== null) this.#aborts.delete(signal, abandon);
  }

  /** Closes the client at the end of the block of `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  // --- implementation

  #create<T>(
    encode: (path: operations.RequestPath, facts: operations.CreateFacts) => Request<T>,
    path: string,
    facts: operations.CreateFacts,
    options: CreateOptions | undefined,
  ): Promise<T> {
    const to = this.#path(path);
    const parents = options?.parents ?? false;
    if (parents === false) return this.#call(encode(to, facts), options);
    const node = { path: to, facts, parents, encode };
    return createWithParents(node, this.#chroot, this.#call.bind(this), options);
  }

  /** Removes a persistent watch from the server, in the background, if it has no listener. */
  #removeUnused(path: string, recursive: boolean): void {
    const type = recursive ? WatcherType.PersistentRecursive : WatcherType.Persistent;
    const to = this.#path(path);
    const listener = (): void => {};
    const { watches } = this.#driver.session;
    if (watches.hasOthers(type, to.server, listener)) return;
    const removal = { path: to.server, type, listener, local: true };
    const request = operations.removeWatches(to, { removal, stillUsed: false });
    this.#call(request, { retry: false }).catch(() => {});
  }

  #leaveReadOnlyServers(options: SessionOptions): void {
    const move = (endpoint: Endpoint): void => this.#driver.step({ kind: 'quorumFound', endpoint });
    let endSearch: (() => void) | null = null;
    this.onState((state) => {
      endSearch?.();
      endSearch = state === 'connectedReadOnly' ? searchQuorum(options, this.#ports, move) : null;
    });
  }

  #abortSession(): void {
    if (this.#sessionEnd?.signal.aborted === false) {
      this.#sessionEnd.abort(this.#endError('session'));
    }
  }

  #call<T>(request: Request<T>, options: RequestOptions | undefined): Promise<T> {
    return this.#submit('request', request, options);
  }

  #submit<T>(
    kind: 'request' | 'addAuth',
    request: Request<T>,
    options?: RequestOptions,
  ): Promise<T> {
    const { operation, path } = request;
    const signal = options?.signal ?? null;
    if (signal?.aborted === true) {
      const error = abortError(request, signal, false);
      if (!this.#driver.session.awaitsReopen) return Promise.reject(error);
      // A loop that tries again with `sessionSignal` must leave the new session a turn to start.
      return new Promise((_resolve, reject) => this.clock.defer(() => reject(error)));
    }
    if (request.frame.length - 4 > this.#maxFrameBytes) {
      // The server would close the connection, which would look like a network failure.
      const code = ErrorCode.MARSHALLINGERROR;
      const reason = `the request has ${request.frame.length - 4} bytes, and the limit is ${this.#maxFrameBytes}; shorten or split the data`;
      const cause = new RangeError(reason);
      return Promise.reject(
        Object.assign(new ZkError({ code, path, operation, reason }), { cause }),
      );
    }
    return new Promise<T>((resolve, reject) => {
      // Named fields, because a spread with further fields is many times slower.
      const { frame, decode, watch, removal } = request;
      const settle = resolve as (value: unknown) => void;
      const call: Call = {
        operation,
        path,
        frame,
        decode,
        watch,
        removal,
        signal,
        retry: options?.retry ?? null,
        progress: 'unsent',
        retryCount: 0,
        resolve: settle,
        reject,
      };
      if (signal !== null) this.#aborts.add(signal, call);
      this.#driver.step({ kind, request: call });
    });
  }

  #onState(state: SessionState, reason: string | null): void {
    if (isFinal(state)) this.#abortSession();
    // The code that reacts to the failed requests and to the signal has run in the old session.
    // From here on, the program knows of the expiry, and its requests are for the new one.
    if (state === 'expired' && this.#driver.session.awaitsReopen) {
      this.#sessionEnd = null;
      this.#isReopening = true;
      this.#driver.step({ kind: 'reopen' });
    }
    this.#lastFailure = reason ?? this.#lastFailure;
    this.#stateListeners.call([state, reason]);
    // A read-only server cannot create ephemeral nodes.
    if (state === 'connected' && this.#isReopening && !this.#isClosing) {
      this.#isReopening = false;
      this.#newSessionListeners.call([]);
    }
  }

  /** Returns the error of a session that has ended, or is being closed. */
  #endError(operation: string): ZkError {
    const code = this.state === 'authFailed' ? ErrorCode.AUTHFAILED : ErrorCode.SESSIONEXPIRED;
    return new ZkError({ code, path: null, operation, ...this.#endReason });
  }

  get #endReason(): { readonly reason?: string } {
    const reason = this.#driver.session.refusedLogin;
    return reason === null ? {} : { reason };
  }

  #forget(call: Call): void {
    if (call.signal !== null) this.#aborts.delete(call.signal, call);
  }

  #onDelivery(delivery: Delivery<Call>): void {
    switch (delivery.kind) {
      case 'answered':
        this.#forget(delivery.request);
        if (delivery.request.retryCount > 0 && delivery.value instanceof MultiError) {
          Object.assign(delivery.value, { mayHaveBeenExecuted: true });
        }
        delivery.request.resolve(delivery.value);
        break;
      case 'aborted': {
        const { request, wasSent } = delivery;
        request.reject(abortError(request, request.signal, wasSent));
        break;
      }
      case 'failed': {
        if (isFinal(this.state)) this.#abortSession();
        this.#forget(delivery.request);
        const { operation, path } = delivery.request;
        const { code, mayHaveBeenExecuted, cause, reason } = delivery;
        const why = reason === undefined ? this.#endReason : { reason };
        const facts = { code, path, operation, mayHaveBeenExecuted, ...why };
        if (cause === undefined) delivery.request.reject(new ZkError(facts));
        else {
          const reason = `the connection was lost: ${cause.message}`;
          delivery.request.reject(Object.assign(new ZkError({ ...facts, reason }), { cause }));
        }
        break;
      }
      case 'watch': {
        const path = this.#chroot.toClient(delivery.event.path);
        const { type, zxid } = delivery.event;
        this.#watchListeners.call([{ type, path, zxid: zxidOf(zxid) }], delivery.listeners);
        break;
      }
      case 'expiring':
        this.#abortSession();
        break;
      case 'state':
        this.#onState(delivery.state, delivery.reason);
        break;
      case 'attemptFailed':
        this.#lastFailure = delivery.reason;
        this.#failureListeners.call([delivery.reason, delivery.isPresent]);
        break;
    }
  }

  /**
   * @throws ZkError BADARGUMENTS for a path without a slash: with a chroot it would leave the
   *   chroot
   */
  #path(path: string): operations.RequestPath {
    if (!path.startsWith('/')) {
      const operation = "a path must begin with '/':";
      throw new ZkError({ code: ErrorCode.BADARGUMENTS, path, operation });
    }
    return { client: path, server: this.#chroot.toServer(path) };
  }

  #watch(
    path: string,
    listener: WatchListener | null | undefined,
    kind: WatchKind,
    kindIfMissing: WatchKind | null = null,
  ): WatchRegistration | null {
    if (listener === undefined || listener === null) return null;
    return { path: this.#chroot.toServer(path), listener, kind, kindIfMissing };
  }
}

/** Whether this state ends a session. */
export function isFinal(state: SessionState): boolean {
  return state === 'closed' || state === 'expired' || state === 'authFailed';
}

/** Returns the error of an aborted request. The end of a session keeps its code. */
function abortError(
  { operation, path }: Pick<Call, 'operation' | 'path'>,
  signal: AbortSignal | null,
  mayHaveBeenExecuted: boolean,
): Error {
  const cause: unknown = signal?.reason;
  if (
    isZkError(cause) &&
    (cause.code === ErrorCode.SESSIONEXPIRED || cause.code === ErrorCode.AUTHFAILED)
  ) {
    return new ZkError({ code: cause.code, path, operation, mayHaveBeenExecuted });
  }
  return new AbortError({ operation, path, mayHaveBeenExecuted, cause });
}

function createFacts(
  data: Data,
  options: CreateOptions | undefined,
  defaultAcl: readonly ACL[],
): operations.CreateFacts {
  return {
    data: bytesOf(data),
    acl: options?.acl ?? defaultAcl,
    mode: options?.mode ?? CreateMode.PERSISTENT,
    ttlMs: options?.ttlMs ?? 0,
  };
}
