import type { OkapiClient } from '../../index.ts';
import { WAIT_OPTIONS } from '../recipe-checks.ts';
import type { WaitOptions } from '../waiting.ts';
import type { Held } from './held.ts';
import { type Contender, readContenders } from './line.ts';
import { LOCKABLES } from './lockable.ts';
import { type LockedWork, runLocked } from './run.ts';
import { type ContenderOptions, WaitQueue } from './wait-queue.ts';

export type LockOptions = ContenderOptions & {
  /**
   * Whose names the znodes have. Default `curator`, which kazoo recognizes with
   * `extra_lock_patterns`. This recipe recognizes the contenders of both in any case.
   */
  readonly compatibleWith?: 'curator' | 'kazoo' | undefined;
};

const MARKERS = { curator: '-lock-', kazoo: '__lock__' };

/**
 * A lock that one holder has at a time, in the order of arrival. It is not reentrant: two
 * acquisitions exclude each other, also through one object.
 */
export class Lock {
  readonly path: string;
  readonly #client: OkapiClient;
  readonly #line: WaitQueue;

  /** @param path parent of the contenders' znodes; it is created if necessary */
  constructor(client: OkapiClient, path: string, options: LockOptions = {}) {
    this.#line = new WaitQueue(client, path, options, { name: 'Lock', markers: MARKERS });
    this.#client = client;
    this.path = path;
    LOCKABLES.set(this, this.#line);
  }

  /**
   * Waits for the lock, calls `work`, and releases the lock when `work` has settled, never earlier.
   * Settles like `work`. The option `signal` ends the wait, and later aborts the signal of `work`.
   *
   * @throws LockLostError if `work` has succeeded, but the lock was lost meanwhile
   */
  run<T>(work: LockedWork<T>, options: WaitOptions = {}): Promise<T> {
    return runLocked(this.#line, work, options);
  }

  /** Waits for the lock, across lost connections. Rejects when the client has ended. */
  acquire(options: WaitOptions = {}): Promise<Held> {
    return this.#line.acquire(options);
  }

  /** Takes the lock if it is free, and otherwise resolves with null. It waits for a connection. */
  tryAcquire(options: WaitOptions = {}): Promise<Held | null> {
    return this.#line.tryAcquire(options);
  }

  /** Resolves with the first contender, which holds the lock or waits for a lock-delay; or null. */
  async holder(options: WaitOptions = {}): Promise<Contender | null> {
    WAIT_OPTIONS(options, 'holder: options');
    const { signal } = options;
    return (await readContenders(this.#client, this.path, { limit: 1, signal }))[0] ?? null;
  }

  /** Resolves with the holder and the waiters, in the order in which they get the lock. */
  async contenders(options: WaitOptions = {}): Promise<readonly Contender[]> {
    WAIT_OPTIONS(options, 'contenders: options');
    return await readContenders(this.#client, this.path, { signal: options.signal });
  }
}
