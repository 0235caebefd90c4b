import { FUNCTION } from '../../argument-checks.ts';
import type { OkapiClient } from '../../index.ts';
import { EventFeed } from '../cache/event-feed.ts';
import type { TreeCache } from '../cache/tree-cache.ts';
import type { TreeEvent } from '../cache/tree-event.ts';
import { WAIT_OPTIONS } from '../recipe-checks.ts';
import { positionOf } from '../sorted-names.ts';
import type { WaitOptions } from '../waiting.ts';
import { decodeRecord, type ServiceInstance } from './service-record.ts';

type Instances<Payload> = readonly ServiceInstance<Payload>[];

/** The instances of one service in memory, from `ServiceRegistry.watch`. */
export class ServiceWatch<Payload = unknown> implements AsyncIterable<Instances<Payload>> {
  readonly #cache: TreeCache;
  readonly #feed: EventFeed<Instances<Payload>>;
  /** The sorted paths of the instances, and the instances in the same order. */
  readonly #paths: string[] = [];
  readonly #sorted: ServiceInstance<Payload>[] = [];
  /** Derived from `#sorted`; null after a change. */
  #lists: { readonly all: Instances<Payload>; readonly enabled: Instances<Payload> } | null = null;
  #isEmitDue = false;
  #pickCount: number;

  /** Only for ServiceRegistry, which starts the cache afterwards. */
  constructor(client: OkapiClient, cache: TreeCache) {
    this.#cache = cache;
    this.#feed = new EventFeed(client);
    // Processes that pick only once must not all pick the same instance.
    this.#pickCount = Math.floor(client.random() * 2 ** 30);
    cache.onChange((event) => this.#onEvent(event));
    cache.signal.addEventListener('abort', () => this.#feed.endWith(cache.signal.reason));
  }

  /** All instances with a valid record, in the order of their znodes' names. */
  get instances(): Instances<Payload> {
    return this.#currentLists().all;
  }

  /** Whether `instances` may be outdated; see {@link TreeCache.stale}. */
  get stale(): boolean {
    return this.#cache.stale;
  }

  /** Aborts when the watch has stopped: after `close`, or with its client. */
  get signal(): AbortSignal {
    return this.#cache.signal;
  }

  /** Returns the enabled instances in turn (round robin); undefined if there is none. */
  pick(): ServiceInstance<Payload> | undefined {
    const { enabled } = this.#currentLists();
    this.#pickCount += 1;
    return enabled[this.#pickCount % enabled.length];
  }

  /** Calls `listener` with `instances` after each change. Returns a function that stops this. */
  onChange(listener: (instances: Instances<Payload>) => void): () => void {
    FUNCTION(listener, 'ServiceWatch.onChange: listener');
    return this.#feed.listen(listener);
  }

  /** Yields the present instances, and then the latest after each change. */
  changes(options: WaitOptions = {}): AsyncIterableIterator<Instances<Payload>> {
    WAIT_OPTIONS(options, 'ServiceWatch.changes: options');
    let latest: Instances<Payload> | undefined = this.instances;
    const backlog = {
      add: (instances: Instances<Payload>): void => {
        latest = instances;
      },
      take: (): Instances<Payload> | undefined => {
        const taken = latest;
        latest = undefined;
        return taken;
      },
    };
    return this.#feed.iterate(backlog, options.signal);
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<Instances<Payload>> {
    return this.changes();
  }

  /** Resolves when `instances` shows all writes that were completed before this call. */
  async sync(options: WaitOptions = {}): Promise<void> {
    await this.#cache.sync(options);
  }

  /** Stops the watch. The last instances remain readable. */
  async close(): Promise<void> {
    this.#feed.end({});
    await this.#cache.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #onEvent({ type, path, node }: TreeEvent): void {
    if (type === 'synced') this.#emit();
    if (path === this.#cache.path) return;
    const instance = decodeRecord<Payload>(node?.data ?? null);
    const at = positionOf(this.#paths, path);
    const oldCount = this.#paths[at] === path ? 1 : 0;
    if (instance === null && oldCount === 0) return;
    this.#paths.splice(at, oldCount, ...(instance === null ? [] : [path]));
    this.#sorted.splice(at, oldCount, ...(instance === null ? [] : [instance]));
    this.#lists = null;
    if (this.#isEmitDue) return;
    // The events of one reply become one list, so a replaced record is never seen as missing.
    this.#isEmitDue = true;
    if (!this.stale) void Promise.resolve().then(() => this.#emit());
  }

  #emit(): void {
    if (!this.#isEmitDue) return;
    this.#isEmitDue = false;
    if (this.#feed.hasListeners) this.#feed.emit([this.instances]);
  }

  #currentLists(): { readonly all: Instances<Payload>; readonly enabled: Instances<Payload> } {
    if (this.#lists === null) {
      const enabled = this.#sorted.filter((it) => it.enabled);
      this.#lists = { all: Object.freeze(this.#sorted.slice()), enabled };
    }
    return this.#lists;
  }
}
