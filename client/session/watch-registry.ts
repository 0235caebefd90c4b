import { TextMap, TextSet } from '../../lib/text-map.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { WatcherType } from '../../protocol/watch-event.ts';
import type { WatchRegistration } from '../request.ts';
import type { WatchEventType, WatchKind, WatchListener } from '../watch.ts';
import type { SessionRequest } from './session-events.ts';

/** The paths of all watches by kind, as a SetWatches2 request contains them. */
export type WatchedPaths = { readonly [kind in WatchKind]: readonly string[] };

/** Listeners that were removed, with the event that reports it. */
export type RemovedWatches = {
  readonly type: WatchEventType;
  readonly listeners: readonly WatchListener[];
};

type Listeners = TextMap<Set<WatchListener>>;

type WatchRequest = Pick<SessionRequest, 'watch' | 'removal'>;

/** The requests for one path that have no outcome yet, in order. */
type Expected = {
  readonly requests: Set<WatchRequest>;
  /** Number of listeners that they can remove; a removal of all counts as `ALL_LISTENERS`. */
  removableCount: number;
};

/** More listeners than a path can have. */
const ALL_LISTENERS = 2 ** 32;

/**
 * Listeners by kind and path (the server's paths, without chroot). The server keeps one bit for
 * each kind and path, and forgets it with the connection; this registry survives reconnects.
 */
export class WatchRegistry {
  readonly #byKind: { readonly [kind in WatchKind]: Listeners } = {
    data: new TextMap(),
    exist: new TextMap(),
    child: new TextMap(),
    persistent: new TextMap(),
    recursive: new TextMap(),
  };

  readonly #expected = new TextMap<Expected>();

  /** Notes a request until `settle`, if it sets or removes a watch. */
  expect(request: WatchRequest): void {
    const path = (request.watch ?? request.removal)?.path;
    if (path === undefined) return;
    const expected = this.#expected.get(path) ?? { requests: new Set(), removableCount: 0 };
    this.#expected.set(path, expected);
    expected.requests.add(request);
    expected.removableCount += removableCountOf(request);
  }

  /** Forgets a request that was answered, has failed or was aborted. */
  settle(request: WatchRequest): void {
    const path = (request.watch ?? request.removal)?.path;
    if (path === undefined) return;
    const expected = this.#expected.get(path);
    if (expected?.requests.delete(request) !== true) return;
    expected.removableCount -= removableCountOf(request);
    if (expected.requests.size === 0) this.#expected.delete(path);
  }

  /** Adds the watch that the server has set with a reply; `err` is the error code of the reply. */
  register({ kind, kindIfMissing, path, listener }: WatchRegistration, err: number): void {
    if (err === ErrorCode.OK) this.add(kind, path, listener);
    else if (err === ErrorCode.NONODE && kindIfMissing !== null) {
      this.add(kindIfMissing, path, listener);
    }
  }

  add(kind: WatchKind, path: string, listener: WatchListener): void {
    const listeners = this.#byKind[kind];
    const known = listeners.get(path);
    if (known === undefined) listeners.set(path, new Set([listener]));
    else known.add(listener);
  }

  /**
   * Returns the listeners of an event, each once. One-shot watches that it triggers are removed, as
   * on the server.
   */
  take(type: WatchEventType, path: string): readonly WatchListener[] {
    const told = new Set<WatchListener>();
    for (const kind of ONE_SHOT_KINDS[type]) {
      for (const listener of this.#byKind[kind].get(path) ?? []) told.add(listener);
      this.#byKind[kind].delete(path);
    }
    for (const listener of this.#byKind.persistent.get(path) ?? []) told.add(listener);
    // A recursive watch never reports NodeChildrenChanged. The server still sends one if this
    // client also has a one-shot child watch on a descendant, so it is filtered here.
    if (type !== 'NodeChildrenChanged' && this.#byKind.recursive.size > 0) {
      for (const ancestor of selfAndAncestors(path)) {
        for (const listener of this.#byKind.recursive.get(ancestor) ?? []) told.add(listener);
      }
    }
    return [...told];
  }

  /**
   * Returns whether `path` has a watch that matches `type` of a removeWatches request; only of this
   * listener if one is given.
   */
  has(type: WatcherType, path: string, listener?: WatchListener): boolean {
    return REMOVED_KINDS[type].some((kind) => {
      const listeners = this.#byKind[kind].get(path);
      return listeners !== undefined && (listener === undefined || listeners.has(listener));
    });
  }

  /**
   * Returns whether another listener than `listener` has a watch that matches `type`, once the
   * expected requests are executed. A removal is executed after them: if it ignored them, it would
   * take the server's watch from a listener that is being added, or leave it to none.
   */
  hasOthers(type: WatcherType, path: string, listener: WatchListener): boolean {
    const { requests = [], removableCount = 0 } = this.#expected.get(path) ?? {};
    const kinds = REMOVED_KINDS[type];
    // Of many listeners that leave at once, only the last has to look at the others.
    const staysUsed = (kind: WatchKind): boolean =>
      (this.#byKind[kind].get(path)?.size ?? 0) > removableCount + 1;
    if (kinds.some(staysUsed)) return true;
    return kinds.some((kind) => {
      const listeners = new Set(this.#byKind[kind].get(path));
      for (const { watch, removal } of requests) {
        if (watch?.kind === kind) listeners.add(watch.listener);
        // Only a local removal is certain: any other can fail, and its listener then stays.
        if (removal?.local !== true) continue;
        if (!REMOVED_KINDS[removal.type].includes(kind)) continue;
        if (removal.listener === null) listeners.clear();
        else listeners.delete(removal.listener);
      }
      listeners.delete(listener);
      return listeners.size > 0;
    });
  }

  /**
   * Removes the watches that match `type`, all or those of one listener, and returns their
   * listeners.
   */
  remove(type: WatcherType, path: string, listener?: WatchListener): readonly RemovedWatches[] {
    const removed = new Map<WatchEventType, Set<WatchListener>>();
    for (const kind of REMOVED_KINDS[type]) {
      const listeners = this.#byKind[kind].get(path);
      if (listeners === undefined) continue;
      const gone = listener === undefined ? [...listeners] : [listener];
      const told = removed.get(REMOVED_EVENT[kind]) ?? new Set();
      removed.set(REMOVED_EVENT[kind], told);
      for (const one of gone) {
        if (listeners.delete(one)) told.add(one);
      }
      if (listeners.size === 0) this.#byKind[kind].delete(path);
    }
    return [...removed]
      .filter(([, told]) => told.size > 0)
      .map(([event, told]) => ({ type: event, listeners: [...told] }));
  }

  /** Removes all one-shot watches, and returns their listeners by path. */
  removeOneShot(): readonly (RemovedWatches & { readonly path: string })[] {
    const { data, exist, child } = this.#byKind;
    return [...new TextSet([...data.keys(), ...exist.keys(), ...child.keys()]).keys()].flatMap(
      (path) =>
        [WatcherType.Data, WatcherType.Children]
          .flatMap((type) => this.remove(type, path))
          .map((removed) => ({ ...removed, path })),
    );
  }

  paths(): WatchedPaths {
    return {
      data: [...this.#byKind.data.keys()],
      exist: [...this.#byKind.exist.keys()],
      child: [...this.#byKind.child.keys()],
      persistent: [...this.#byKind.persistent.keys()],
      recursive: [...this.#byKind.recursive.keys()],
    };
  }

  clear(): void {
    for (const listeners of Object.values(this.#byKind)) listeners.clear();
  }
}

function removableCountOf({ removal }: WatchRequest): number {
  if (removal?.local !== true) return 0;
  return removal.listener === null ? ALL_LISTENERS : 1;
}

/** Kinds of one-shot watches that an event triggers. */
const ONE_SHOT_KINDS: { readonly [type in WatchEventType]: readonly WatchKind[] } = {
  NodeCreated: ['data', 'exist'],
  NodeDataChanged: ['data', 'exist'],
  NodeChildrenChanged: ['child'],
  NodeDeleted: ['data', 'exist', 'child'],
  DataWatchRemoved: [],
  ChildWatchRemoved: [],
  PersistentWatchRemoved: [],
};

const REMOVED_KINDS: { readonly [type in WatcherType]: readonly WatchKind[] } = {
  [WatcherType.Children]: ['child'],
  [WatcherType.Data]: ['data', 'exist'],
  [WatcherType.Any]: ['data', 'exist', 'child', 'persistent', 'recursive'],
  [WatcherType.Persistent]: ['persistent'],
  [WatcherType.PersistentRecursive]: ['recursive'],
};

const REMOVED_EVENT: { readonly [kind in WatchKind]: WatchEventType } = {
  data: 'DataWatchRemoved',
  exist: 'DataWatchRemoved',
  child: 'ChildWatchRemoved',
  persistent: 'PersistentWatchRemoved',
  recursive: 'PersistentWatchRemoved',
};

/** Yields a path and its ancestors: for `/a/b`, `/a/b`, `/a` and `/`. */
function selfAndAncestors(path: string): readonly string[] {
  const found = [path];
  for (let end = path.lastIndexOf('/'); end > 0; end = path.lastIndexOf('/', end - 1)) {
    found.push(path.slice(0, end));
  }
  if (path !== '/') found.push('/');
  return found;
}
