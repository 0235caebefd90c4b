import { type Check, expecting, omissible, optionsOf, wholeNumber } from '../../argument-checks.ts';
import {
  type ACL,
  CreateMode,
  type Data,
  type MultiOp,
  type NodeStat,
  type OkapiClient,
} from '../../index.ts';
import { DATA } from '../../request-checks.ts';
import { createdChildCount } from '../lifetime.ts';
import { RememberedPerPath } from '../per-path.ts';
import { ACL_OPTION, CLIENT, PATH, WAIT_OPTIONS } from '../recipe-checks.ts';
import { childPath, ensurePath, isClosed, isSessionOver, repeat } from '../requests.ts';
import { acrossSessions, repeatAcrossSessions } from '../sessions.ts';
import { uniqueName } from '../unique-node.ts';
import { abortable, RaceBackoff, type WaitOptions } from '../waiting.ts';
import { writeOnce } from '../write-once.ts';
import { claimItem, type QueueItem } from './queue-item.ts';
import {
  DELAY_OPTION,
  delayedEntryName,
  delayOps,
  entryPrefix,
  layoutOf,
  type QueueLayout,
} from './queue-layout.ts';
import { QueueView } from './queue-view.ts';

export type QueueOptions = {
  /** Number of items, whether free or not, at which `put` is refused. Default 40 000. */
  readonly maxLength?: number | undefined;
  /** ACL of the znodes that are created. Default: the client's `defaultAcl`. */
  readonly acl?: readonly ACL[] | undefined;
};

export type PutOptions = WaitOptions & {
  /** From 0 to 999; lower numbers are taken first, as in kazoo. Default 100. */
  readonly priority?: number | undefined;
  /** Time before which no consumer gets the item, by the clock of the leader. Default 0. */
  readonly delayMs?: number | undefined;
};

/**
 * The items that one client has given back. Each is passed over once for each other item that was
 * free then, whatever the priorities, so that an item which always fails blocks no other.
 */
export class ReleasedItems {
  /** The value of `#takeCount` at which each has its old position again; null before a `pick`. */
  readonly #returns = new Map<string, number | null>();
  #takeCount = 0;

  onReleased(name: string): void {
    this.#returns.set(name, null);
  }

  onTaken(name: string): void {
    this.#returns.delete(name);
    this.#takeCount++;
  }

  /** Returns the item to take among the sorted names in `free`; undefined if there is none. */
  pick(free: readonly string[]): string | undefined {
    for (const [name, at] of this.#returns) {
      if (at === null) {
        this.#returns.set(name, this.#takeCount + free.length - (free.includes(name) ? 1 : 0));
      } else if (at <= this.#takeCount) this.#returns.delete(name);
    }
    let soonest: { readonly name: string; readonly at: number } | undefined;
    for (const name of free) {
      const at = this.#returns.get(name) ?? 0;
      if (at <= this.#takeCount) return name;
      if (soonest === undefined || at < soonest.at) soonest = { name, at };
    }
    return soonest?.name;
  }
}

/** `put` has found `maxLength` items, and has added nothing. */
export class QueueFullError extends Error {
  override readonly name: string = 'QueueFullError';
}

const DEFAULT_MAX_LENGTH = 40_000;
const DEFAULT_PRIORITY = 100;
const NEVER_ABORTED = new AbortController().signal;

const OPTIONS: Check = optionsOf({
  maxLength: omissible(
    expecting('a whole number of 1 or more', (it) => Number.isInteger(it) && (it as number) > 0),
  ),
  acl: ACL_OPTION,
});
const PUT_OPTIONS: Check = optionsOf(
  { priority: omissible(wholeNumber(0, 999)), delayMs: DELAY_OPTION },
  new Map([['delay', 'delayMs']]),
);

/** The number of items, and the sequence number of the next. */
type Count = { length: number; next: number };

const RELEASED = new RememberedPerPath<ReleasedItems>();

/**
 * A queue whose items stay until a consumer acknowledges them. They are taken by priority, and then
 * in the order of their puts. kazoo's `LockingQueue` can use the same path.
 */
export class Queue {
  readonly #client: OkapiClient;
  readonly #path: string;
  readonly #layout: QueueLayout;
  readonly #acl: readonly ACL[];
  readonly #maxLength: number;
  /** The read of the length in flight. Concurrent puts share it, and so keep their order. */
  #counting: Promise<Count> | null = null;
  /** Resolves when all puts so far are ready to write. One with a delay needs longer. */
  #ready: Promise<unknown> = Promise.resolve();

  constructor(client: OkapiClient, path: string, options: QueueOptions = {}) {
    CLIENT(client, 'Queue: client');
    PATH(path, 'Queue: path');
    OPTIONS(options, 'Queue: options');
    this.#client = client;
    this.#path = path;
    this.#layout = layoutOf(path);
    this.#acl = options.acl ?? client.defaultAcl;
    this.#maxLength = options.maxLength ?? DEFAULT_MAX_LENGTH;
  }

  /**
   * Adds an item: exactly once if it resolves, at most once if it rejects with an
   * OutcomeUnknownError, and not at all otherwise.
   *
   * @throws QueueFullError
   */
  async put(data: Data, options: PutOptions = {}): Promise<void> {
    DATA(data, 'put: data');
    WAIT_OPTIONS(options, 'put: options');
    PUT_OPTIONS(options, 'put: options');
    const { signal } = options;
    const [priority, delayMs] = [options.priority ?? DEFAULT_PRIORITY, options.delayMs ?? 0];
    const [client, layout, acl] = [this.#client, this.#layout, this.#acl];
    signal?.throwIfAborted();
    const operation = `put ${this.#path}`;
    // A copy, because it can be sent later. kazoo takes null for the end of its timeout.
    const copy = typeof data === 'string' ? data : Buffer.from(data ?? []);
    this.#counting ??= acrossSessions(this.#client, () => this.#preparePut()).finally(() => {
      this.#counting = null;
    });
    // Without a signal, the wait would take fewer steps, and overtake an earlier put with one.
    const count = await abortable(this.#counting, signal ?? NEVER_ABORTED);
    if (count.length >= this.#maxLength) {
      throw new QueueFullError(
        `${operation}: the queue has ${count.length} items, and maxLength is ${this.#maxLength}; wait for the consumers`,
      );
    }
    count.length++;
    const number = count.next++;
    const preparing = delayMs > 0 ? this.#prepareDelay(signal) : null;
    this.#ready = Promise.allSettled([this.#ready, preparing]).then(() => {});
    await abortable(this.#ready, signal ?? NEVER_ABORTED);
    const id = await preparing;
    const create = (name: string, mode: CreateMode): MultiOp => ({
      kind: 'create',
      path: childPath(layout.entries, name),
      data: copy,
      acl,
      mode,
    });
    let writes = [create(entryPrefix(priority), CreateMode.PERSISTENT_SEQUENTIAL)];
    if (id !== null) {
      const item = delayedEntryName({ priority, number, random: client.random() });
      writes = [
        ...delayOps(layout, { item, delayMs, id }, acl),
        create(item, CreateMode.PERSISTENT),
      ];
    }
    await writeOnce(client, writes, { operation, receiptParent: layout.receipts, acl, signal });
  }

  /** Claims the first item that is neither claimed nor delayed, and waits if there is none. */
  async take(options: WaitOptions = {}): Promise<QueueItem> {
    WAIT_OPTIONS(options, 'take: options');
    const { signal } = options;
    const { view, end } = QueueView.use(this.#client, this.#layout);
    try {
      // The consumer will probably want another item, but only after the reply to its `ack`.
      const take = (): Promise<QueueItem> => this.#take(view, end, signal);
      return await view.turns.run(signal, () => acrossSessions(this.#client, take));
    } catch (error) {
      end();
      throw error;
    }
  }

  /**
   * Takes one item after the other. The loop has to acknowledge each. If it ends by `break` or an
   * exception, its last item is given back, unless it was acknowledged. The loop ends when the
   * client is closed.
   */
  async *items(options: WaitOptions = {}): AsyncGenerator<QueueItem, void, undefined> {
    for (;;) {
      let item: QueueItem;
      try {
        item = await this.take(options);
      } catch (error) {
        if (isSessionOver(error) && isClosed(this.#client)) return;
        throw error;
      }
      let hasEnded = true;
      try {
        yield item;
        hasEnded = false;
      } finally {
        if (hasEnded) await item.release();
      }
    }
  }

  [Symbol.asyncIterator](): AsyncGenerator<QueueItem, void, undefined> {
    return this.items();
  }

  /** Resolves with the number of items, claimed and delayed ones included. */
  async length(options: WaitOptions = {}): Promise<number> {
    WAIT_OPTIONS(options, 'length: options');
    const client = this.#client;
    const attempt = async (): Promise<number> => {
      await client.confirmSession();
      return (await client.exists(this.#layout.entries))?.numChildren ?? 0;
    };
    return await repeatAcrossSessions(client, attempt, options.signal);
  }

  async #preparePut(): Promise<Count> {
    const { entries, receipts } = this.#layout;
    const [stat] = await Promise.all([this.#statOrCreate(entries), this.#statOrCreate(receipts)]);
    return { length: stat?.numChildren ?? 0, next: stat === null ? 0 : createdChildCount(stat) };
  }

  /** Resolves with the id of a new delay. */
  async #prepareDelay(signal: AbortSignal | undefined): Promise<string> {
    const { taken, delays } = this.#layout;
    await acrossSessions(this.#client, () =>
      Promise.all([taken, delays].map((path) => this.#statOrCreate(path, signal))),
    );
    return await uniqueName(this.#client, signal);
  }

  /** Resolves with null if the znode was missing. */
  async #statOrCreate(path: string, signal?: AbortSignal): Promise<NodeStat | null> {
    const client = this.#client;
    const stat = await repeat(client, () => client.exists(path), signal);
    if (stat === null) await ensurePath(client, path, { acl: this.#acl, signal });
    return stat;
  }

  async #take(
    view: QueueView,
    onEnded: () => void,
    signal: AbortSignal | undefined,
  ): Promise<QueueItem> {
    const [client, layout, acl] = [this.#client, this.#layout, this.#acl];
    const released = RELEASED.get(client, this.#path, () => new ReleasedItems());
    let backoff: RaceBackoff | null = null;
    for (;;) {
      await view.refresh(acl, signal);
      const name = released.pick(view.free);
      if (name === undefined) {
        backoff = null;
        await view.changed(signal);
        continue;
      }
      backoff ??= new RaceBackoff(client);
      const { eventCount } = view;
      const onReleased = (): void => released.onReleased(name);
      const result = await claimItem(client, { name, layout, acl, signal, onReleased, onEnded });
      if (result !== null) {
        released.onTaken(name);
        return result;
      }
      // The event of the change that was faster precedes the reply, unless an ACL hides it.
      if (view.eventCount === eventCount) view.invalidate();
      await backoff.onLost(signal);
    }
  }
}
