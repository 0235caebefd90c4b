import type { MultiOp, OkapiClient } from '../../index.ts';
import { anySignal } from '../checked-signal.ts';
import { CLIENT, PATH, WAIT_OPTIONS } from '../recipe-checks.ts';
import { abortable, awaitCleanup, onAbort, type WaitOptions } from '../waiting.ts';
import { FINISH, type Grant } from './held.ts';
import { Lock } from './lock.ts';
import { LOCKABLES, type Lockable } from './lockable.ts';
import type { LockSide } from './read-write-lock.ts';
import { checkRun, type LockedWork, runAndRelease } from './run.ts';

/** What `MultiLock.run` passes to its function. The arrays have the order of the given locks. */
export type MultiHolding = {
  /** Aborts when any of the locks is lost, and otherwise like the signal of a single lock. */
  readonly signal: AbortSignal;
  /** The fencing tokens. Each counts only for the resource of its own lock. */
  readonly tokens: readonly number[];
  /** Operations that make a multi fail with NONODE unless this holder still has the locks. */
  readonly fences: readonly MultiOp[];
  readonly sequencers: readonly string[];
};

/** All locks of a MultiLock. If one is lost, the others are held until the release. */
export interface MultiHeld extends MultiHolding {
  /** Releases all locks, as `Held.release` does. */
  release(options?: WaitOptions): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

type MultiGrant = MultiHeld & Pick<Grant, typeof FINISH>;

/**
 * Several locks, of which a caller gets all or none. Every process takes them in the order of their
 * paths, so MultiLocks cannot deadlock each other.
 */
export class MultiLock {
  readonly #client: OkapiClient;
  /** As given, with duplicates. */
  readonly #keys: readonly string[];
  /** In the order of acquisition. */
  readonly #parts: readonly Lockable[];

  /**
   * @param locks paths, Locks, sides of ReadWriteLocks or Semaphores, all of `client`. Of several
   *   with one path, only the first exclusive one is taken, or else the first.
   */
  constructor(
    client: OkapiClient,
    locks: readonly (string | LockSide)[],
    ...surplus: readonly never[]
  ) {
    CLIENT(client, 'MultiLock: client');
    if (!Array.isArray(locks) || locks.length === 0) {
      throw new TypeError('MultiLock: locks must be an array of one or more paths or locks');
    }
    if (surplus.length > 0) {
      throw new TypeError(
        'MultiLock: it has no options; pass new Lock(client, path, options) in place of a path',
      );
    }
    const given = Array.from(locks, (it, at) => toPart(client, it, `MultiLock: locks[${at}]`));
    const parts = new Map<string, Lockable>();
    for (const part of given) {
      const known = parts.get(keyOf(part));
      if (known !== undefined && part.kind === 'permit') {
        throw new TypeError(
          `MultiLock: two permits of ${part.path} can deadlock; give the semaphore once`,
        );
      }
      if (known === undefined || (known.kind === 'reader' && part.kind === 'exclusive')) {
        parts.set(keyOf(part), part);
      }
    }
    this.#client = client;
    this.#keys = given.map(keyOf);
    // A common prefix does not change the order of code units, so it is the same in every chroot.
    this.#parts = [...parts.values()].sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
  }

  /** Calls `work` while it holds all locks, by the rules of {@link Lock.run}. */
  async run<T>(work: LockedWork<T, MultiHolding>, options: WaitOptions = {}): Promise<T> {
    checkRun(work, options);
    const grant = await this.#acquire(options.signal);
    const { tokens, fences, sequencers } = grant;
    return await runAndRelease(this.#client, grant, options.signal, (signal) =>
      work({ signal, tokens, fences, sequencers }),
    );
  }

  /** Waits for all locks. If one is lost while it waits for another, it begins again. */
  async acquire(options: WaitOptions = {}): Promise<MultiHeld> {
    WAIT_OPTIONS(options, 'acquire: options');
    return await this.#acquire(options.signal);
  }

  /** Takes the locks if all are free, and otherwise resolves with null. */
  async tryAcquire(options: WaitOptions = {}): Promise<MultiHeld | null> {
    WAIT_OPTIONS(options, 'tryAcquire: options');
    return await this.#take('tryAcquire', options.signal);
  }

  async #acquire(signal: AbortSignal | undefined): Promise<MultiGrant> {
    const grant = await this.#take('acquire', signal);
    if (grant === null) throw new Error('a contender that waits must not give up');
    return grant;
  }

  async #take(
    method: 'acquire' | 'tryAcquire',
    callerSignal: AbortSignal | undefined,
  ): Promise<MultiGrant | null> {
    for (;;) {
      const grants = new Map<string, Grant>();
      const attempt = new AbortController();
      const stops = [onAbort(callerSignal, () => attempt.abort())];
      let all: MultiGrant | null = null;
      try {
        for (const part of this.#parts) {
          const grant = await part[method]({ signal: attempt.signal });
          if (grant === null) return null;
          grants.set(keyOf(part), grant);
          stops.push(onAbort(grant.signal, () => attempt.abort()));
        }
        attempt.signal.throwIfAborted();
        all = combine(this.#keys.flatMap((key) => grants.get(key) ?? []));
        return all;
      } catch (error) {
        callerSignal?.throwIfAborted();
        // To take only the lost lock again, while later ones are held, would break the order.
        if (!attempt.signal.aborted) throw error;
      } finally {
        for (const stop of stops) stop();
        if (all === null) {
          await awaitCleanup(
            this.#client,
            settleAll([...grants.values()].map((it) => it.release())),
          );
        }
      }
    }
  }
}

/** Sorts like the path. A semaphore is independent of a lock with its path, and follows it. */
function keyOf({ path, kind }: Lockable): string {
  return kind === 'permit' ? `${path}\0` : path;
}

function toPart(client: OkapiClient, lock: string | LockSide, name: string): Lockable {
  if (typeof lock === 'string') PATH(lock, name);
  const part = LOCKABLES.get(typeof lock === 'string' ? new Lock(client, lock) : lock);
  if (part === undefined) {
    throw new TypeError(
      `${name} must be a path, a Lock, a Semaphore, or \`read\` or \`write\` of a ReadWriteLock`,
    );
  }
  if (part.client !== client) throw new TypeError(`${name} must have the client of the MultiLock`);
  return part;
}

function combine(grants: readonly Grant[]): MultiGrant {
  const release = async (options: WaitOptions = {}): Promise<void> => {
    WAIT_OPTIONS(options, 'release: options');
    await abortable(settleAll(grants.map((it) => it.release())), options.signal);
  };
  return {
    signal: anySignal(grants.map((it) => it.signal)),
    tokens: grants.map((it) => it.fencingToken),
    fences: grants.map((it) => it.fence),
    sequencers: grants.map((it) => it.sequencer),
    release,
    [Symbol.asyncDispose]: () => release(),
    [FINISH]: () => settleAll(grants.map((it) => it[FINISH]())),
  };
}

/** Reports the first failure only when all have settled. */
async function settleAll(releases: readonly Promise<void>[]): Promise<void> {
  await Promise.allSettled(releases);
  await Promise.all(releases);
}
