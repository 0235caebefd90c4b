import type { Int64 } from 'jute-ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { compareInt64, INT64_MINUS_ONE } from '../../../protocol/int64.ts';
import { MalformedRequestError } from '../../../protocol/malformed-request-error.ts';
import { AddWatchMode, EventType, WatcherType } from '../../../protocol/watch-event.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import type { TreeObserver } from '../../../storage/tree/tree-observer.ts';
import { WatchMode, WatchTable, type WatchTableOptions } from './watch-table.ts';

/** Owner of watches: a client connection. Its watches are removed with it. */
export interface Watcher {
  /**
   * Reports an event, before any reply that could show the change. `acl` is that of the node: a
   * client without read permission must not learn of it (CVE-2024-23944). Null for events that
   * reply to setWatches, which has checked the permission.
   */
  onWatchEvent(type: EventType, path: string, zxid: Int64, acl: readonly ACL[] | null): void;
}

/** Number of notified watchers, by type of event. */
export interface WatchMetrics {
  onTriggered(type: EventType, watcherCount: number): void;
}

/** A list of paths as received from a client. */
type Paths = readonly (string | null)[] | null;

/** Content of setWatches and setWatches2 after a reconnect. */
export type WatchesToSet = {
  readonly relativeZxid: Int64;
  readonly dataWatches: Paths;
  readonly existWatches: Paths;
  readonly childWatches: Paths;
  readonly persistentWatches: Paths;
  readonly persistentRecursiveWatches: Paths;
};

/**
 * All watches of a server. It observes the tree: while a transaction is applied, each change is
 * reported to its watchers, in the order of Apache's server.
 */
export class WatchManager implements TreeObserver {
  readonly data: WatchTable<Watcher>;
  readonly children: WatchTable<Watcher>;
  readonly #metrics: WatchMetrics;

  constructor(metrics: WatchMetrics, options: WatchTableOptions = {}) {
    this.data = new WatchTable(options);
    this.children = new WatchTable(options);
    this.#metrics = metrics;
  }

  get isIdle(): boolean {
    return this.data.watchCount === 0 && this.children.watchCount === 0;
  }

  /** Number of data and child watches, as in the metric `watch_count`. */
  get watchCount(): number {
    return this.data.watchCount + this.children.watchCount;
  }

  /** Returns who watches the data or the children of a path, also by a recursive watch above it. */
  watchersOf(path: string): Set<Watcher> {
    return new Set([
      ...(this.data.watchersOf(path) ?? []),
      ...(this.children.watchersOf(path) ?? []),
    ]);
  }

  nodeCreated(
    path: string,
    parentPath: string,
    zxid: Int64,
    acl: readonly ACL[],
    parentAcl: readonly ACL[],
  ): void {
    this.#tell(this.data.trigger(path), undefined, EventType.NodeCreated, path, zxid, acl);
    this.#notifyParent(parentPath, zxid, parentAcl);
  }

  nodeDeleted(
    path: string,
    parentPath: string,
    zxid: Int64,
    acl: readonly ACL[],
    parentAcl: readonly ACL[],
  ): void {
    const told = this.data.trigger(path);
    this.#tell(told, undefined, EventType.NodeDeleted, path, zxid, acl);
    this.#tell(this.children.trigger(path), told, EventType.NodeDeleted, path, zxid, acl);
    this.#notifyParent(parentPath, zxid, parentAcl);
  }

  nodeDataChanged(path: string, zxid: Int64, acl: readonly ACL[]): void {
    this.#tell(this.data.trigger(path), undefined, EventType.NodeDataChanged, path, zxid, acl);
  }

  /** Executes addWatch. The node need not exist, and the ACL is checked when an event occurs. */
  addWatch(path: string, watcher: Watcher, mode: number): void {
    if (mode === AddWatchMode.PERSISTENT_RECURSIVE) {
      this.data.add(path, watcher, WatchMode.PERSISTENT_RECURSIVE);
    } else {
      this.data.add(path, watcher, WatchMode.PERSISTENT);
      this.children.add(path, watcher, WatchMode.PERSISTENT);
    }
  }

  /**
   * Restores the watches of a client that reconnects, or reports at once what it missed since
   * `relativeZxid`. A client can name any path and zxid, so a node that it may not read counts as
   * unchanged (CVE-2026-59739). That a node is absent is no secret: every read tells it.
   */
  setWatches(
    tree: DataTree,
    watches: WatchesToSet,
    watcher: Watcher,
    mayRead: (node: number) => boolean,
  ): void {
    const isNew = (zxid: Int64): boolean => compareInt64(zxid, watches.relativeZxid) > 0;
    const missed = (type: EventType, path: string): void =>
      watcher.onWatchEvent(type, path, INT64_MINUS_ONE, null);

    for (const path of nodePathsOf(watches.dataWatches)) {
      const node = tree.find(path);
      if (node < 0) missed(EventType.NodeDeleted, path);
      else if (isNew(tree.mzxid(node)) && mayRead(node)) missed(EventType.NodeDataChanged, path);
      else this.data.add(path, watcher, WatchMode.STANDARD);
    }
    for (const path of nodePathsOf(watches.existWatches)) {
      const node = tree.find(path);
      if (node >= 0 && mayRead(node)) missed(EventType.NodeCreated, path);
      else this.data.add(path, watcher, WatchMode.STANDARD);
    }
    for (const path of nodePathsOf(watches.childWatches)) {
      const node = tree.find(path);
      if (node < 0) missed(EventType.NodeDeleted, path);
      else if (isNew(tree.pzxid(node)) && mayRead(node)) {
        missed(EventType.NodeChildrenChanged, path);
      } else this.children.add(path, watcher, WatchMode.STANDARD);
    }
    for (const path of watchedPathsOf(watches.persistentWatches)) {
      this.addWatch(path, watcher, AddWatchMode.PERSISTENT);
    }
    for (const path of watchedPathsOf(watches.persistentRecursiveWatches)) {
      this.addWatch(path, watcher, AddWatchMode.PERSISTENT_RECURSIVE);
    }
  }

  /** Whether `watcher` has a watch of this type on `path` (checkWatches). */
  contains(path: string, type: WatcherType, watcher: Watcher): boolean {
    switch (type) {
      case WatcherType.Children:
        return (this.children.modes(path, watcher) & WatchMode.STANDARD) !== 0;
      case WatcherType.Data:
        return (this.data.modes(path, watcher) & WatchMode.STANDARD) !== 0;
      case WatcherType.Persistent:
        return (this.data.modes(path, watcher) & WatchMode.PERSISTENT) !== 0;
      case WatcherType.PersistentRecursive:
        return (this.data.modes(path, watcher) & WatchMode.PERSISTENT_RECURSIVE) !== 0;
      case WatcherType.Any:
        return this.data.modes(path, watcher) !== 0 || this.children.modes(path, watcher) !== 0;
    }
  }

  /** Removes the watches of this type, and returns whether there was one (removeWatches). */
  remove(path: string, type: WatcherType, watcher: Watcher): boolean {
    switch (type) {
      case WatcherType.Children:
        return this.children.remove(path, watcher, WatchMode.STANDARD);
      case WatcherType.Data:
        return this.data.remove(path, watcher, WatchMode.STANDARD);
      case WatcherType.Persistent: {
        const fromChildren = this.children.remove(path, watcher, WatchMode.PERSISTENT);
        return this.data.remove(path, watcher, WatchMode.PERSISTENT) || fromChildren;
      }
      case WatcherType.PersistentRecursive:
        return this.data.remove(path, watcher, WatchMode.PERSISTENT_RECURSIVE);
      case WatcherType.Any: {
        const fromChildren = this.children.remove(path, watcher);
        return this.data.remove(path, watcher) || fromChildren;
      }
    }
  }

  /** Removes all watches of a watcher, and returns their number. */
  removeWatcher(watcher: Watcher): number {
    const before = this.watchCount;
    this.data.removeWatcher(watcher);
    this.children.removeWatcher(watcher);
    return before - this.watchCount;
  }

  #notifyParent(parentPath: string, zxid: Int64, acl: readonly ACL[]): void {
    // Recursive watches are in the data table only, so that they never receive NodeChildrenChanged.
    const watchers = this.children.trigger(parentPath);
    this.#tell(watchers, undefined, EventType.NodeChildrenChanged, parentPath, zxid, acl);
  }

  #tell(
    watchers: ReadonlySet<Watcher> | undefined,
    alreadyNotified: ReadonlySet<Watcher> | undefined,
    type: EventType,
    path: string,
    zxid: Int64,
    acl: readonly ACL[],
  ): void {
    if (watchers === undefined) return;
    for (const watcher of watchers) {
      if (alreadyNotified?.has(watcher) !== true) watcher.onWatchEvent(type, path, zxid, acl);
    }
    this.#metrics.onTriggered(type, watchers.size);
  }
}

/**
 * A null list or path makes the request malformed, but only when it is reached: as in Apache's
 * server, the watches before it are set.
 */
function* nodePathsOf(paths: Paths): Iterable<string> {
  for (const path of listOf(paths)) {
    if (path === null) throw new MalformedRequestError('the path of a node must not be null');
    yield path;
  }
}

function* watchedPathsOf(paths: Paths): Iterable<string> {
  for (const path of listOf(paths)) yield toWatchedPath(path);
}

function listOf(paths: Paths): readonly (string | null)[] {
  if (paths === null) throw new MalformedRequestError('a list of watches must not be null');
  return paths;
}

/** Where it looks up no node, Apache's server accepts a null path: no event ever occurs there. */
export function toWatchedPath(path: string | null): string {
  return path ?? 'null';
}
