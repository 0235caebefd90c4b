import { TextSet } from '../../../lib/text-map.ts';
import { expecting, FUNCTION, omissible, optionsOf } from '../../argument-checks.ts';
import { ErrorCode, type OkapiClient, type SessionState, type WatchListener } from '../../index.ts';
import { CLIENT, PATH, WAIT_OPTIONS } from '../recipe-checks.ts';
import { nullIf, removeRecursiveWatch } from '../requests.ts';
import { isRecoverable, repeatAcrossSessions } from '../sessions.ts';
import { abortable, awaitCleanup, sleep, type WaitOptions, Wakeup } from '../waiting.ts';
import { CachedTree } from './cached-tree.ts';
import { EventBacklog } from './event-backlog.ts';
import { EventFeed } from './event-feed.ts';
import type { CachedNode, TreeChange, TreeEvent } from './tree-event.ts';
import { TreeReader } from './tree-reader.ts';

export type TreeCacheOptions = {
  /** Number of levels below the root that are cached: 0 for the root alone. Default: all. */
  readonly maxDepth?: number | undefined;
  /**
   * Returns whether to cache a descendant of the root; false also omits all nodes below it. The
   * result for a path must not change.
   */
  readonly filter?: ((path: string) => boolean) | undefined;
};

const CACHE_OPTIONS = optionsOf(
  {
    maxDepth: omissible(
      expecting(
        'a whole number of 0 or more',
        (value) => typeof value === 'number' && value >= 0 && Math.floor(value) === value,
      ),
    ),
    filter: omissible(FUNCTION),
  },
  new Map([
    ['depth', 'maxDepth'],
    ['selector', 'filter'],
  ]),
);

/** Delay before the cache reads again after a failure. */
const BACKOFF_MS = 50;

/**
 * A copy of a znode and its descendants in memory, which follows the tree.
 *
 * One recursive watch marks the paths that have changed, and one loop reads them in rounds. A node
 * that changes many times during a round is read once in the next. The watch reports nothing about
 * the time without a connection, so the first round on each connection compares the whole tree.
 */
export class TreeCache implements AsyncIterable<TreeEvent> {
  readonly path: string;
  readonly #client: OkapiClient;
  readonly #tree: CachedTree;
  readonly #reader: TreeReader;
  readonly #feed: EventFeed<TreeEvent>;
  readonly #wakeup = new Wakeup();
  /** Aborts when the cache has stopped; the reason is the error of all later waits. */
  readonly #life = new AbortController();
  /** Paths with an event since the start of the last round, in the order of their last events. */
  #changedPaths = new TextSet();
  /** Whether events may have been missed since the start of the last comparison. */
  #needsComparison = true;
  #wantsRefresh = false;
  #isStale = true;
  /** Called after the next round that is completed. */
  readonly #roundWaiters = new Set<() => void>();
  /** The first fill; null before `start`. */
  #filled: Promise<void> | null = null;
  /** Resolves when the loop has ended and the watch is removed. */
  #stopped: Promise<void> = Promise.resolve();

  constructor(client: OkapiClient, path: string, options: TreeCacheOptions = {}) {
    CLIENT(client, 'TreeCache: client');
    PATH(path, 'TreeCache: path');
    CACHE_OPTIONS(options, 'TreeCache: options');
    this.path = path;
    this.#client = client;
    this.#tree = new CachedTree(path);
    this.#feed = new EventFeed(client);
    this.#reader = new TreeReader(client, this.#tree, {
      maxDepth: options.maxDepth ?? Number.POSITIVE_INFINITY,
      filter: options.filter ?? null,
      update: (apply) => this.#update(apply),
    });
  }

  /**
   * Starts the cache, and resolves with it when it is filled. The root need not exist. An abort
   * before that closes the cache.
   *
   * @throws ZkError NOAUTH if the client may not read the root
   */
  async start(options: WaitOptions = {}): Promise<this> {
    WAIT_OPTIONS(options, 'TreeCache.start: options');
    options.signal?.throwIfAborted();
    this.#life.signal.throwIfAborted();
    if (this.#filled === null) {
      this.#filled = this.#nextRound(undefined);
      this.#stopped = this.#run();
    }
    try {
      await abortable(this.#filled, options.signal);
    } catch (error) {
      await this.close();
      throw error;
    }
    return this;
  }

  /**
   * Whether the cache may have missed changes: until it is filled, from the loss of a connection
   * until it has compared itself with the tree, on a read-only server, and after it has stopped.
   */
  get stale(): boolean {
    return this.#isStale;
  }

  /** Aborts when the cache has stopped: after `close`, with its client, or after an error. */
  get signal(): AbortSignal {
    return this.#life.signal;
  }

  /** Number of cached nodes, including the root. */
  get size(): number {
    return this.#tree.size;
  }

  /** Returns the node with this full path; undefined if it is not cached. */
  get(path: string): CachedNode | undefined {
    PATH(path, 'TreeCache.get: path');
    this.#checkStarted('get');
    return this.#tree.get(path);
  }

  /** Returns the sorted names of the cached children of a node, by default of the root. */
  children(path: string = this.path): string[] {
    PATH(path, 'TreeCache.children: path');
    this.#checkStarted('children');
    return this.#tree.children(path);
  }

  /** Returns all cached nodes, each before its children. */
  nodes(): CachedNode[] {
    this.#checkStarted('nodes');
    return this.#tree.nodes();
  }

  /**
   * Calls `listener` with each event from now on; before `start`, that includes a `created` for
   * each node. Returns a function that stops this.
   */
  onChange(listener: (event: TreeEvent) => void): () => void {
    FUNCTION(listener, 'TreeCache.onChange: listener');
    return this.#feed.listen(listener);
  }

  /**
   * Returns the events from now on. While the loop is busy, the events of a node are merged. The
   * loop ends when the cache or its client is closed, and throws any other reason for a stop.
   */
  changes(options: WaitOptions = {}): AsyncIterableIterator<TreeEvent> {
    WAIT_OPTIONS(options, 'TreeCache.changes: options');
    return this.#feed.iterate(new EventBacklog(), options.signal);
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<TreeEvent> {
    return this.changes();
  }

  /** Resolves when the cache shows all writes that were completed before this call. */
  async sync(options: WaitOptions = {}): Promise<void> {
    WAIT_OPTIONS(options, 'TreeCache.sync: options');
    this.#checkRunning('sync');
    const { signal } = options;
    const client = this.#client;
    // The events of these writes arrive before the reply.
    const sync = (): Promise<void> => abortable(client.sync(this.path, { signal }), this.signal);
    await repeatAcrossSessions(client, sync, signal);
    await this.#nextRound(signal);
  }

  /** Compares the whole cache with the tree. Servers send no event for the change of an ACL. */
  async refresh(options: WaitOptions = {}): Promise<void> {
    WAIT_OPTIONS(options, 'TreeCache.refresh: options');
    this.#checkRunning('refresh');
    options.signal?.throwIfAborted();
    this.#wantsRefresh = true;
    await this.#nextRound(options.signal);
  }

  /** Stops the cache and removes its watch. The last content remains readable. */
  async close(): Promise<void> {
    this.#feed.end({});
    this.#isStale = true;
    this.#life.abort(new Error(`TreeCache ${this.path}: it is closed; create a new one`));
    await awaitCleanup(this.#client, this.#stopped);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  // --- the loop

  async #run(): Promise<void> {
    const client = this.#client;
    const { signal } = this.#life;
    const stopListening = client.onState((state) => this.#onState(state));
    let watching: Promise<void> = Promise.resolve();
    try {
      for (;;) {
        const waiters = [...this.#roundWaiters];
        const paths = this.#changedPaths;
        this.#changedPaths = new TextSet();
        try {
          if (this.#needsComparison || this.#wantsRefresh) {
            this.#wantsRefresh = false;
            await client.whenConnected({ signal });
            this.#needsComparison = false;
            watching = client.addWatch(this.path, this.#onEvent, { recursive: true });
            await abortable(watching, signal);
            await nullIf(ErrorCode.NOTREADONLY, client.sync(this.path, { signal }));
            await this.#reader.readAll(signal);
          } else await this.#reader.readChanged(paths.keys(), signal);
        } catch (error) {
          if (!isRecoverable(client, error)) throw error;
          this.#invalidate();
          await sleep(client, BACKOFF_MS, signal);
        }
        signal.throwIfAborted();
        if (this.#needsComparison) continue;
        if (client.state === 'connected') this.#setStale(false);
        for (const waiter of waiters) waiter();
        await this.#wakeup.wait(signal);
      }
    } catch (error) {
      this.#stop(error);
    }
    stopListening();
    await watching.catch(() => undefined);
    await removeRecursiveWatch(client, this.path, this.#onEvent);
  }

  #stop(error: unknown): void {
    this.#setStale(true);
    this.#life.abort(error);
    this.#feed.endWith(error);
  }

  readonly #onEvent: WatchListener = ({ type, path }) => {
    if (this.#life.signal.aborted) return;
    if (type === 'PersistentWatchRemoved') this.#invalidate();
    else {
      // A parent that was deleted and created again is then read before its new children.
      this.#changedPaths.delete(path);
      this.#changedPaths.add(path);
      this.#wakeup.notify();
    }
  };

  #onState(state: SessionState): void {
    if (state !== 'connected' && state !== 'connectedReadOnly') this.#invalidate();
  }

  #invalidate(): void {
    this.#needsComparison = true;
    this.#wakeup.notify();
    this.#setStale(true);
  }

  #setStale(isStale: boolean): void {
    if (this.#isStale === isStale) return;
    this.#isStale = isStale;
    const type = isStale ? 'stale' : 'synced';
    this.#feed.emit([{ type, path: this.path, node: null, previous: null }]);
  }

  /** Listeners run after a whole reply is stored. Without listeners, no event is built. */
  #update(apply: () => void): void {
    const changes: TreeChange[] = [];
    this.#tree.changes = this.#feed.hasListeners ? changes : null;
    try {
      apply();
    } finally {
      this.#tree.changes = null;
      this.#feed.emit(changes);
    }
  }

  /** Resolves after a round that starts after this call. */
  async #nextRound(signal: AbortSignal | undefined): Promise<void> {
    const round = new Wakeup();
    this.#roundWaiters.add(round.notify);
    this.#wakeup.notify();
    try {
      await round.wait(signal, this.#life.signal);
    } finally {
      this.#roundWaiters.delete(round.notify);
    }
  }

  #checkRunning(method: string): void {
    this.#life.signal.throwIfAborted();
    this.#checkStarted(method);
  }

  /** Without this check, a forgotten `start` would look like an empty tree. */
  #checkStarted(method: string): void {
    if (this.#filled !== null) return;
    throw new Error(`TreeCache.${method}: the cache is not started; call start first`);
  }
}
