import { compareInt64 } from '../../../../protocol/int64.ts';
import { EventType } from '../../../../protocol/watch-event.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import { Violation } from '../../checkers/violation.ts';
import { describeOperation, isRefused, showsState } from '../client-operation.ts';
import type { Answer, SentRequest, SimClient, WatchKey, WatchKind } from '../sim-client.ts';
import type { Proposals } from './proposals.ts';
import type { PathChange, ReferenceTree } from './reference-tree.ts';

/** A watch that is set and has not fired, according to its client. */
type Pending = WatchKey & {
  /**
   * Number of transactions in the state that the client has seen. Later changes trigger the watch.
   */
  readonly sinceCount: number;
};

type ClientWatches = {
  readonly pending: Map<string, Pending>;
  /**
   * Whether the client has reconnected and waits for the reply to setWatches. Events for missed
   * changes arrive before that.
   */
  isCatchingUp: boolean;
  /** Deleted paths with both kinds of watch, for each of which setWatches sends an event. */
  readonly toldOnce: Set<string>;
  /** Number of transactions that the next read must include, because an event has reported them. */
  reportedCount: number;
};

/** Changes that trigger each kind of watch. */
const FIRED_BY: Readonly<Record<WatchKind, readonly PathChange['kind'][]>> = {
  data: ['data', 'deleted'],
  exist: ['created'],
  child: ['children', 'deleted'],
};

/** Kinds of watches that receive each event, and the change that it reports. */
const TOLD_BY: Readonly<
  Record<number, { readonly kinds: readonly WatchKind[]; readonly change: PathChange['kind'] }>
> = {
  [EventType.NodeCreated]: { kinds: ['data', 'exist'], change: 'created' },
  [EventType.NodeDeleted]: { kinds: ['data', 'exist', 'child'], change: 'deleted' },
  [EventType.NodeDataChanged]: { kinds: ['data', 'exist'], change: 'data' },
  [EventType.NodeChildrenChanged]: { kinds: ['child'], change: 'children' },
};

/**
 * Checks that watches are not lost, and that events arrive in order with the data. A client
 * receives the event of a change once, before any reply that shows the change, even if it has moved
 * to another server. Replies after the event include the change.
 */
export class Watches {
  readonly #proposals: Proposals;
  readonly #tree: ReferenceTree;
  readonly #clients = new WeakMap<SimClient, ClientWatches>();
  eventCount = 0;

  constructor(proposals: Proposals, tree: ReferenceTree) {
    this.#proposals = proposals;
    this.#tree = tree;
  }

  onSession(client: SimClient, { isNew }: { readonly isNew: boolean }): void {
    const watches = this.#of(client);
    if (isNew) watches.pending.clear();
    watches.isCatchingUp = watches.pending.size > 0;
  }

  onExpired(client: SimClient): void {
    this.#of(client).pending.clear();
  }

  onAnswer(client: SimClient, request: SentRequest, { zxid, err }: Answer): void {
    const { operation } = request;
    if (isRefused(operation, err)) return;
    const watches = this.#of(client);
    const count = this.#proposals.countAt(zxid);
    if (showsState(operation) && count < watches.reportedCount) {
      throw new Violation(
        'WatchesAreNotAhead',
        `${describeOperation(operation)} shows an earlier state`,
      );
    }
    if (!watches.isCatchingUp) {
      for (const pending of watches.pending.values()) this.#checkNotMissed(pending, count);
    }
    for (const watch of request.watches) {
      watches.pending.set(`${watch.kind} ${watch.path}`, { ...watch, sinceCount: count });
    }
  }

  onEvent(
    client: SimClient,
    { type, path }: { readonly type: number; readonly path: string },
  ): void {
    const told = TOLD_BY[type];
    if (told === undefined) throw new Violation('Watches', `there is no event ${type}`);
    const watches = this.#of(client);
    const fired = told.kinds
      .map((kind) => watches.pending.get(`${kind} ${path}`))
      .filter((pending) => pending !== undefined);
    const [first] = fired;
    if (first === undefined) {
      if (type === EventType.NodeDeleted && watches.toldOnce.delete(path)) return;
      throw new Violation('Watches', `event ${type} of ${path}, which was not watched`);
    }
    this.eventCount += 1;
    for (const { kind } of fired) watches.pending.delete(`${kind} ${path}`);
    const change = this.#tree
      .changesOf(path)
      .find(({ kind, count }) => count > first.sinceCount && kind === told.change);
    // After a reconnect, the server compares the present state with the last seen one. Its events
    // need not match single changes (docs/guarantees.md#watches).
    if (watches.isCatchingUp) {
      if (type === EventType.NodeDeleted && fired.length > 1) watches.toldOnce.add(path);
      return;
    }
    if (change === undefined) {
      throw new Violation('WatchesAreNotAhead', `event ${type} of ${path}, where nothing was`);
    }
    watches.reportedCount = Math.max(watches.reportedCount, change.count);
  }

  /** Records that a server has set all watches again in the state `zxid`. */
  onWatchesSet(client: SimClient, zxid: Zxid): void {
    const watches = this.#of(client);
    watches.isCatchingUp = false;
    watches.toldOnce.clear();
    const count = this.#proposals.countAt(zxid);
    const seen = client.lastZxid;
    for (const [key, pending] of watches.pending) {
      const node = this.#tree.nodeAt(pending.path, count);
      const isDue =
        pending.kind === 'exist'
          ? node !== null
          : node === null ||
            compareInt64(pending.kind === 'data' ? node.mzxid : node.pzxid, seen) > 0;
      if (isDue) throw new Violation('WatchesAreNotLost', `${key}, after a new connection`);
      watches.pending.set(key, { ...pending, sinceCount: Math.max(count, pending.sinceCount) });
    }
  }

  #checkNotMissed({ kind, path, sinceCount }: Pending, count: number): void {
    const changes = this.#tree.changesOf(path);
    for (let i = changes.length - 1; i >= 0; i--) {
      const change = changes[i]!;
      if (change.count <= sinceCount) return;
      if (change.count <= count && FIRED_BY[kind].includes(change.kind)) {
        const { zxid } = this.#proposals.committed[change.count - 1]!;
        throw new Violation(
          'WatchesAreNotLost',
          `the ${kind} watch of ${path} did not fire for ${change.kind} at ${zxid.hi}:${zxid.lo}`,
        );
      }
    }
  }

  #of(client: SimClient): ClientWatches {
    let watches = this.#clients.get(client);
    if (watches === undefined) {
      watches = { pending: new Map(), isCatchingUp: false, toldOnce: new Set(), reportedCount: 0 };
      this.#clients.set(client, watches);
    }
    return watches;
  }
}
