import { type Check, expecting, omissible, optionsOf } from '../../argument-checks.ts';
import {
  type ACL,
  CreateMode,
  type Data,
  ErrorCode,
  isZkError,
  type MultiOp,
  type OkapiClient,
  OPEN_ACL_UNSAFE,
  WatcherType,
} from '../../index.ts';
import { DATA } from '../../request-checks.ts';
import { ACL_OPTION, CLIENT, PATH, WAIT_OPTIONS } from '../recipe-checks.ts';
import { childPath, ensurePath, isClosed, isSessionOver, nullIf, repeat } from '../requests.ts';
import { acrossSessions, repeatAcrossSessions } from '../sessions.ts';
import { Turns } from '../turns.ts';
import { awaitEarlierWrites } from '../unique-node.ts';
import { abortable, type WaitOptions } from '../waiting.ts';
import { Watching } from '../watching.ts';
import { writeOnce } from '../write-once.ts';
import { claimItem, type QueueItem } from './queue-item.ts';

export type QueueOptions = {
  /**
   * Number of items, claimed ones included, at which `put` is refused. Default 40 000. For more,
   * consumers need this option, too, and a client with `maxReplyBytes` of 27 bytes for each item.
   */
  readonly maxLength?: number | undefined;
  /** ACL of the znodes that are created. Default: everybody has all permissions. */
  readonly acl?: readonly ACL[] | undefined;
};

/** `put` has found `maxLength` items, and has added nothing. */
export class QueueFullError extends Error {
  override readonly name: string = 'QueueFullError';
}

const DEFAULT_MAX_LENGTH = 40_000;
/** Concurrent producers can exceed `maxLength`. 43 600 names of 24 bytes fit into a reply. */
const LISTED_PER_MAX_LENGTH = 1.09;
/** kazoo's name for an item of the default priority. */
const ENTRY_PREFIX = 'entry-100-';
/** Limit of the requests in flight that look for the first item that still exists. */
const MAX_PROBE_COUNT = 512;
const NEVER_ABORTED = new AbortController().signal;

const OPTIONS: Check = optionsOf({
  maxLength: omissible(
    expecting('a whole number of 1 or more', (it) => Number.isInteger(it) && (it as number) > 0),
  ),
  acl: ACL_OPTION,
});

/**
 * A first-in, first-out queue whose items stay until a consumer acknowledges them. It has the
 * layout of kazoo's `LockingQueue`: items are sequential znodes in `entries`, and claims are
 * ephemeral znodes of the same name in `taken`.
 */
export class Queue {
  readonly #client: OkapiClient;
  readonly #path: string;
  readonly #entries: string;
  readonly #taken: string;
  readonly #receipts: string;
  readonly #acl: readonly ACL[];
  readonly #maxLength: number;
  readonly #takes = new Turns();
  /** Sorted names of the last listing, without those that were found to be gone. */
  #listed = new Set<string>();
  /** The read of the length in flight. Concurrent puts share it, and so keep their order. */
  #counting: Promise<{ length: number }> | null = null;

  constructor(client: OkapiClient, path: string, options: QueueOptions = {}) {
    CLIENT(client, 'Queue: client');
    PATH(path, 'Queue: path');
    OPTIONS(options, 'Queue: options');
    this.#client = client;
    this.#path = path;
    this.#entries = childPath(path, 'entries');
    this.#taken = childPath(path, 'taken');
    this.#receipts = childPath(path, 'receipts');
    this.#acl = options.acl ?? OPEN_ACL_UNSAFE;
    this.#maxLength = options.maxLength ?? DEFAULT_MAX_LENGTH;
  }

  /**
   * Appends an item: exactly once if it resolves, at most once if it rejects with an
   * OutcomeUnknownError, and not at all otherwise.
   *
   * @throws QueueFullError
   */
  async put(data: Data, options: WaitOptions = {}): Promise<void> {
    DATA(data, 'put: data');
    WAIT_OPTIONS(options, 'put: options');
    const { signal } = options;
    signal?.throwIfAborted();
    const operation = `put ${this.#path}`;
    const create: MultiOp = {
      kind: 'create',
      path: childPath(this.#entries, ENTRY_PREFIX),
      // A copy, because it can be sent later. kazoo takes null for the end of its timeout.
      data: typeof data === 'string' ? data : Buffer.from(data ?? []),
      acl: this.#acl,
      mode: CreateMode.PERSISTENT_SEQUENTIAL,
    };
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
    const receiptParent = this.#receipts;
    await writeOnce(this.#client, [create], { operation, receiptParent, acl: this.#acl, signal });
  }

  /** Claims the first item that no consumer has claimed, and waits for one if there is none. */
  async take(options: WaitOptions = {}): Promise<QueueItem> {
    WAIT_OPTIONS(options, 'take: options');
    const { signal } = options;
    return await this.#takes.run(signal, () =>
      acrossSessions(this.#client, () => this.#take(signal)),
    );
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

  /** Resolves with the number of items, claimed ones included. */
  async length(options: WaitOptions = {}): Promise<number> {
    WAIT_OPTIONS(options, 'length: options');
    const client = this.#client;
    const attempt = async (): Promise<number> => {
      await awaitEarlierWrites(client);
      return (await client.exists(this.#entries))?.numChildren ?? 0;
    };
    return await repeatAcrossSessions(client, attempt, options.signal);
  }

  async #preparePut(): Promise<{ length: number }> {
    const [length] = await Promise.all([
      this.#countChildren(this.#entries, undefined),
      this.#countChildren(this.#receipts, undefined),
    ]);
    return { length };
  }

  /** Creates the znode if it is missing. It is no container, so that numbers never repeat. */
  async #countChildren(path: string, signal: AbortSignal | undefined): Promise<number> {
    const client = this.#client;
    const stat = await repeat(client, () => client.exists(path), signal);
    if (stat !== null) return stat.numChildren;
    await ensurePath(client, path, { acl: this.#acl, mode: CreateMode.PERSISTENT, signal });
    return 0;
  }

  async #take(signal: AbortSignal | undefined): Promise<QueueItem> {
    const client = this.#client;
    if (this.#listed.size > 0) {
      const read = repeat(client, () => client.getChildren(this.#taken), signal);
      const taken = await nullIf(ErrorCode.NONODE, read);
      const item = taken && (await this.#claimFirst(new Set(taken), signal));
      if (item !== null) return item;
    }
    const watching = new Watching(client, WatcherType.Children, signal);
    const list = (path: string): Promise<readonly string[]> =>
      watching.read(path, (watch) => client.getChildren(path, watch));
    try {
      for (;;) {
        await this.#prepareListing(signal);
        try {
          const [names, taken] = await Promise.all([list(this.#entries), list(this.#taken)]);
          this.#listed = new Set([...names].sort());
          const item = await this.#claimFirst(new Set(taken), signal);
          if (item !== null) return item;
          // Each failed claim was caused by a change after the listing, which fires a watch.
          await watching.changed();
        } catch (error) {
          if (!isZkError(error, ErrorCode.NONODE)) throw error;
        }
      }
    } finally {
      watching.close();
    }
  }

  /** A reply that is too long would close the connection, again and again. */
  async #prepareListing(signal: AbortSignal | undefined): Promise<void> {
    const [length] = await Promise.all([
      this.#countChildren(this.#entries, signal),
      this.#countChildren(this.#taken, signal),
    ]);
    if (length <= Math.max(this.#maxLength, DEFAULT_MAX_LENGTH) * LISTED_PER_MAX_LENGTH) return;
    throw new RangeError(
      `take ${this.#path}: ${length} items are too many to list; raise the queue's maxLength, and the client's maxReplyBytes to 27 bytes for each item`,
    );
  }

  /** Claims the first listed item that is free; null if there is none. */
  async #claimFirst(
    taken: ReadonlySet<string>,
    signal: AbortSignal | undefined,
  ): Promise<QueueItem | null> {
    for (const name of this.#listed) {
      if (taken.has(name)) continue;
      const result = await claimItem(this.#client, {
        name,
        entry: childPath(this.#entries, name),
        claim: childPath(this.#taken, name),
        acl: this.#acl,
        signal,
        onAcknowledged: () => this.#listed.delete(name),
      });
      if (result === 'gone') await this.#dropConsumed(signal);
      else if (result !== 'taken') return result;
    }
    return null;
  }

  /** Drops the first listed items as far as other consumers have removed them. */
  async #dropConsumed(signal: AbortSignal | undefined): Promise<void> {
    const client = this.#client;
    for (let count = 8; this.#listed.size > 0; count = Math.min(2 * count, MAX_PROBE_COUNT)) {
      const names: string[] = [];
      for (const name of this.#listed) if (names.push(name) === count) break;
      const probe = () =>
        Promise.all(names.map((it) => client.exists(childPath(this.#entries, it))));
      const stats = await repeat(client, probe, signal);
      for (const [index, name] of names.entries()) {
        if (stats[index] === null) this.#listed.delete(name);
      }
      if (stats.at(-1) !== null) return;
    }
  }
}
