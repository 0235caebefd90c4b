import {
  type ACL,
  CreateMode,
  type Data,
  ErrorCode,
  int64ToHex,
  isZkError,
  type MultiOp,
  type NodeStat,
  type OkapiClient,
  type RequestOptions,
  WatcherType,
} from '../index.ts';
import { ensurePath, nullIf, removeWatch } from './requests.ts';
import { isRecoverable } from './sessions.ts';
import { onAbort, sleep, Wakeup } from './waiting.ts';

/** Delay before the next attempt after a lost connection, and after the server's refusal. */
const BACKOFF_MS = 50;
const REFUSAL_BACKOFF_MS = 1000;

/** Errors of a write that show that the znode has changed since it was read. */
const CONFLICTS: readonly number[] = [ErrorCode.NONODE, ErrorCode.NODEEXISTS, ErrorCode.BADVERSION];

/**
 * A predecessor's write in flight names the version of the replaced znode. If that is below this
 * number, the new znode begins above it; otherwise far below it.
 */
const LOW_VERSIONS = 16;

type Waiter = { readonly resolve: () => void; readonly reject: (error: unknown) => void };

/**
 * Whose znode is at the path. A `predecessor` was there before the keeper's first write. If a
 * `successor` were replaced, two live processes would never stop writing.
 */
export type Occupant = 'earlierSession' | 'predecessor' | 'successor';

export type PersistentNodeOptions<T> = {
  readonly path: string;
  readonly acl: readonly ACL[];
  /** Mode of the parent if it is missing; default PERSISTENT. */
  readonly parentMode?: CreateMode | undefined;
  readonly value: T;
  readonly encode: (value: T) => Data;
  /** Returns `replace`, or the reason to wait until the znode is gone. Throws to refuse a write. */
  readonly onOccupied: (stat: NodeStat, occupant: Occupant) => 'replace' | Error;
};

/** Keeps an ephemeral znode in existence, from the first `write` until `stop`. */
export class PersistentNode<T extends object> {
  readonly #client: OkapiClient;
  readonly #options: PersistentNodeOptions<T>;
  readonly #wakeup = new Wakeup();
  readonly #life = new AbortController();
  /** Ids of the client's sessions since the first write, in hexadecimal. */
  readonly #sessionIds = new Set<string>();
  readonly #waiters = new Set<Waiter>();
  #stopped: Promise<void> | null = null;
  #wanted: T;
  /** The last value whose write was confirmed; null before the first. */
  #written: T | null = null;
  /** Whether the znode may hold something else than `#written`, after a failed write. */
  #isUncertain = false;
  #error: unknown = null;

  constructor(client: OkapiClient, options: PersistentNodeOptions<T>) {
    this.#client = client;
    this.#options = options;
    this.#wanted = options.value;
  }

  get wanted(): T {
    return this.#wanted;
  }

  get written(): T | null {
    return this.#written;
  }

  /** Aborts after `stop`, with the client, or if the first write is refused. */
  get signal(): AbortSignal {
    return this.#life.signal;
  }

  /** Why the last attempt to write has failed; otherwise null. */
  get error(): unknown {
    return this.#error;
  }

  /** Resolves when the present session's znode has this value or a later one. */
  async write(value: T, signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted();
    this.#life.signal.throwIfAborted();
    this.#wanted = value;
    if (this.#stopped === null) {
      this.#stopped = this.#run();
      // `stop` reports a failed removal.
      this.#stopped.catch(() => undefined);
    }
    let waiter!: Waiter;
    const written = new Promise<void>((resolve, reject) => {
      waiter = { resolve, reject };
    });
    this.#waiters.add(waiter);
    this.#wakeup.notify();
    const stops = [signal, this.signal].map((it) => onAbort(it, () => waiter.reject(it?.reason)));
    try {
      await written;
    } finally {
      this.#waiters.delete(waiter);
      for (const stop of stops) stop();
    }
  }

  /** Resolves when the present session has the znode no more. */
  async stop(reason: Error): Promise<void> {
    this.#life.abort(reason);
    await this.#stopped;
  }

  async #run(): Promise<void> {
    const { signal } = this.#life;
    this.#noteSession();
    const stopListening = this.#client.onState(() => {
      this.#noteSession();
      this.#wakeup.notify();
    });
    try {
      for (;;) {
        await this.#wakeup.wait(signal);
        await this.#attempt();
      }
    } catch (error) {
      this.#life.abort(error);
    }
    try {
      await this.#remove();
    } finally {
      stopListening();
    }
  }

  /** Writes the znode if necessary, and completes the waiters or schedules the next attempt. */
  async #attempt(): Promise<void> {
    const waiters = [...this.#waiters];
    try {
      await this.#client.whenConnected({ signal: this.#life.signal });
      this.#error = await this.#write(this.#wanted);
      if (this.#error !== null) return;
      for (const waiter of waiters) {
        this.#waiters.delete(waiter);
        waiter.resolve();
      }
    } catch (error) {
      const recovers = isRecoverable(this.#client, error);
      if (!recovers) {
        if (this.#client.hasEnded || this.#written === null) throw error;
        this.#life.signal.throwIfAborted();
        // Later updates build on the refused one, so they fail with it.
        this.#wanted = this.#written;
        this.#error = error;
        for (const waiter of this.#waiters) waiter.reject(error);
        this.#waiters.clear();
      }
      const delayMs = recovers ? BACKOFF_MS : REFUSAL_BACKOFF_MS;
      await this.#wakeup.waitAtMost(this.#client, delayMs, this.#life.signal);
      this.#wakeup.notify();
    }
  }

  /** Resolves with null, or with the reason to wait for the next event of the watch. */
  async #write(value: T): Promise<Error | null> {
    const client = this.#client;
    const { path, acl, parentMode, encode, onOccupied } = this.#options;
    const { signal } = this.#life;
    const data = encode(value);
    const how = { acl, mode: CreateMode.EPHEMERAL };
    for (;;) {
      const once = onceInSession(client);
      if (this.#isUncertain) await client.confirmSession();
      const stat = await client.exists(path, { watch: this.#wakeup.notify });
      signal.throwIfAborted();
      const owner = stat === null ? null : this.#ownerOf(stat);
      if (owner === 'thisSession' && value === this.#written && !this.#isUncertain) return null;
      if (stat !== null && owner !== null && owner !== 'thisSession') {
        const decision = onOccupied(stat, owner);
        if (decision !== 'replace') return decision;
      }
      this.#isUncertain = true;
      try {
        if (stat === null) await client.create(path, data, { ...how, ...once });
        else if (owner === 'thisSession') await client.setData(path, data, stat.version, once);
        else {
          // In one transaction, so that no reader misses the znode.
          const remove: MultiOp = { kind: 'delete', path, version: stat.version };
          const replace = ([first = data, ...later]: readonly Data[]) =>
            client.multi(
              [
                remove,
                { kind: 'create', path, data: first, ...how },
                ...later.map((it): MultiOp => ({ kind: 'setData', path, data: it })),
              ],
              once,
            );
          const stepCount = stat.version >>> 0 < LOW_VERSIONS ? stat.version + 1 : 0;
          const raised = replace([...Array<Data>(stepCount).fill(''), data]);
          // The ACL can forbid changes.
          if ((await nullIf(ErrorCode.NOAUTH, raised)) === null) await replace([data]);
        }
        this.#written = value;
        this.#isUncertain = false;
        return null;
      } catch (error) {
        if (!isZkError(error) || !CONFLICTS.includes(error.code)) throw error;
        if (stat === null && error.code === ErrorCode.NONODE) {
          await ensurePath(client, path.slice(0, path.lastIndexOf('/')) || '/', {
            acl,
            mode: parentMode,
            signal,
          });
        }
      }
    }
  }

  async #remove(): Promise<void> {
    const client = this.#client;
    const { path } = this.#options;
    await removeWatch(client, path, this.#wakeup.notify, WatcherType.Data);
    while (!client.hasEnded && (this.#written !== null || this.#isUncertain)) {
      try {
        const once = onceInSession(client);
        if (this.#isUncertain) await client.confirmSession();
        const stat = await client.exists(path);
        if (stat === null || !this.#mayDelete(stat)) return;
        this.#isUncertain = true;
        await nullIf(ErrorCode.NONODE, client.delete(path, stat.version, once));
        return;
      } catch (error) {
        if (client.hasEnded) return;
        if (!isRecoverable(client, error) && !isZkError(error, ErrorCode.BADVERSION)) throw error;
        await sleep(client, BACKOFF_MS);
      }
    }
  }

  #mayDelete(stat: NodeStat): boolean {
    const owner = this.#ownerOf(stat);
    if (owner !== 'earlierSession') return owner === 'thisSession';
    return this.#options.onOccupied(stat, owner) === 'replace';
  }

  #ownerOf(stat: NodeStat): 'thisSession' | Occupant {
    const owner = int64ToHex(stat.ephemeralOwner);
    if (owner === this.#noteSession()) return 'thisSession';
    if (this.#sessionIds.has(owner)) return 'earlierSession';
    return this.#written === null ? 'predecessor' : 'successor';
  }

  /** Records and returns the id of the client's session; null if it has none. */
  #noteSession(): string | null {
    const { session } = this.#client;
    if (session === null) return null;
    const id = int64ToHex(session.id);
    this.#sessionIds.add(id);
    return id;
  }
}

/** Options of a write that follows from a read: later, it could hit another process's znode. */
function onceInSession(client: OkapiClient): RequestOptions {
  return { signal: client.sessionSignal, retry: false };
}
