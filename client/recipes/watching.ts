/** Loops that read with watches, and wait for a change. */
import {
  type NodeData,
  type NodeStat,
  type OkapiClient,
  WatcherType,
  type WatchListener,
} from '../index.ts';
import { removeWatch, repeat } from './requests.ts';
import { Wakeup } from './waiting.ts';

/** The one-shot watches of one listener, removable while their requests are in flight. */
export class WatchSet {
  readonly #client: OkapiClient;
  readonly #watch: WatchListener;
  readonly #type: WatcherType;
  /** The last request for each path. Replies arrive in order. */
  readonly #requests = new Map<string, Promise<unknown>>();
  #isRemoved = false;

  constructor(client: OkapiClient, watch: WatchListener, type: WatcherType = WatcherType.Any) {
    this.#client = client;
    this.#watch = watch;
    this.#type = type;
  }

  exists(path: string): Promise<NodeStat | null> {
    return this.track(path, this.#client.exists(path, { watch: this.#watch }));
  }

  getData(path: string): Promise<NodeData> {
    return this.track(path, this.#client.getData(path, { watch: this.#watch }));
  }

  getChildren(path: string): Promise<readonly string[]> {
    return this.track(path, this.#client.getChildren(path, { watch: this.#watch }));
  }

  /** Adds and returns a request that sets a watch of the listener on `path`. */
  track<T>(path: string, request: Promise<T>): Promise<T> {
    this.#requests.set(path, request);
    if (this.#isRemoved) void this.remove();
    return request;
  }

  /** Removes the watches that have not fired, and those of later requests. Never rejects. */
  async remove(): Promise<void> {
    this.#isRemoved = true;
    const removals = [...this.#requests].map(([path, request]) => {
      const remove = (): Promise<void> => removeWatch(this.#client, path, this.#watch, this.#type);
      return request.then(remove, remove);
    });
    this.#requests.clear();
    await Promise.all(removals);
  }
}

/** The watches of one wait in one session. `close` must follow. */
export class Watching {
  readonly #client: OkapiClient;
  readonly #signal: AbortSignal | undefined;
  readonly #session: AbortSignal;
  readonly #wakeup = new Wakeup();
  readonly #watches: WatchSet;

  constructor(client: OkapiClient, type: WatcherType, signal: AbortSignal | undefined) {
    this.#client = client;
    this.#signal = signal;
    this.#session = client.sessionSignal;
    this.#watches = new WatchSet(client, this.#wakeup.notify, type);
  }

  /** Repeats `request`, which sets a watch on `path` with its options, until it is answered. */
  read<T>(
    path: string,
    request: (options: { watch: WatchListener; signal: AbortSignal }) => Promise<T>,
  ): Promise<T> {
    const options = { watch: this.#wakeup.notify, signal: this.#session };
    return repeat(this.#client, () => this.#watches.track(path, request(options)), this.#signal);
  }

  /** Resolves when a watch has fired, or after `limitMs`. Rejects when the session ends. */
  changed(limitMs?: number): Promise<void> {
    if (limitMs !== undefined) {
      return this.#wakeup.waitAtMost(this.#client, limitMs, this.#signal, this.#session);
    }
    return this.#wakeup.wait(this.#signal, this.#session);
  }

  /** Removes the watches in the background, also those of requests in flight. */
  close(): void {
    void this.#watches.remove();
  }
}
