import { type Check, expecting, omissible, optionsOf } from '../../argument-checks.ts';
import { ErrorCode, type OkapiClient } from '../../index.ts';
import { DATA } from '../../request-checks.ts';
import { ACL_OPTION, CLIENT, FLAG, PATH, WAIT_OPTIONS } from '../recipe-checks.ts';
import { childPath, nullIf, repeat } from '../requests.ts';
import { awaitCleanup, type WaitOptions, Wakeup } from '../waiting.ts';
import { WatchSet } from '../watching.ts';
import { type Candidacy, contend } from './candidacy.ts';
import type { Grant, Held } from './held.ts';
import { type Contender, readContenders } from './line.ts';
import { LockPath } from './lock-path.ts';
import { LOCKABLES } from './lockable.ts';
import { type LockedWork, runLocked } from './run.ts';
import { type ContenderOptions, WaitQueue } from './wait-queue.ts';

export type SemaphoreOptions = Pick<ContenderOptions, 'data' | 'acl' | 'container'>;

/** With more permits, a count of the holders is cheaper than their list, despite its round trip. */
const MAX_LISTED_PERMITS = 32;

const PERMITS: Check = expecting(
  'a whole number of 1 or more',
  (value) => Number.isSafeInteger(value) && Number(value) >= 1,
);
const OPTIONS: Check = optionsOf({
  data: omissible(DATA),
  acl: ACL_OPTION,
  container: FLAG,
  lockDelayMs: expecting('absent: a semaphore has no lock-delay', (value) => value === undefined),
});

/**
 * A lock for a limited number of holders, with the znodes of Curator's InterProcessSemaphoreV2. The
 * holders are the first children of `leases`. Waiters line up for the lock `locks`, and only its
 * holder watches the leases, so that a release wakes one waiter.
 */
export class Semaphore {
  readonly path: string;
  readonly permits: number;
  readonly #client: OkapiClient;
  readonly #options: SemaphoreOptions;
  readonly #lockPath: LockPath;
  readonly #gate: WaitQueue;

  /** @param permits number of holders; all users of `path` must give the same */
  constructor(client: OkapiClient, path: string, permits: number, options: SemaphoreOptions = {}) {
    CLIENT(client, 'Semaphore: client');
    PATH(path, 'Semaphore: path');
    PERMITS(permits, 'Semaphore: permits');
    OPTIONS(options, 'Semaphore: options');
    this.path = path;
    this.permits = permits;
    this.#client = client;
    this.#options = { data: options.data, acl: options.acl };
    this.#lockPath = new LockPath(client, path, options);
    this.#gate = new WaitQueue(client, childPath(path, 'locks'), this.#options, {
      name: 'Semaphore',
      markers: { curator: '-lock-' },
      gateOf: this.#lockPath,
    });
    LOCKABLES.set(this, {
      client,
      path,
      kind: 'permit',
      acquire: (wait) => this.#acquire(wait),
      tryAcquire: (wait) => this.#contend({ waits: false }, wait.signal),
    });
  }

  /** Calls `work` while it holds a permit, by the rules of {@link Lock.run}. */
  run<T>(work: LockedWork<T>, options: WaitOptions = {}): Promise<T> {
    return runLocked({ client: this.#client, acquire: (it) => this.#acquire(it) }, work, options);
  }

  /** Waits for a permit, across lost connections. Rejects when the client has ended. */
  acquire(options: WaitOptions = {}): Promise<Held> {
    return this.#acquire(options);
  }

  async #acquire(options: WaitOptions): Promise<Grant> {
    WAIT_OPTIONS(options, 'acquire: options');
    const gate = await this.#gate.acquire(options);
    try {
      const held = await this.#contend({ waits: true }, options.signal);
      if (held === null) throw new Error('a contender that waits must not give up');
      // Not awaited, so that the permit cannot be lost before the caller has it.
      gate.release().catch(() => {});
      return held;
    } catch (error) {
      await awaitCleanup(this.#client, gate.release());
      throw error;
    }
  }

  /** Takes a permit if one is free, and otherwise resolves with null. It waits for a connection. */
  async tryAcquire(options: WaitOptions = {}): Promise<Held | null> {
    WAIT_OPTIONS(options, 'tryAcquire: options');
    return await this.#contend({ waits: false }, options.signal);
  }

  /** Resolves with the holders, the oldest first. */
  async holders(options: WaitOptions = {}): Promise<readonly Contender[]> {
    WAIT_OPTIONS(options, 'holders: options');
    const path = childPath(this.path, 'leases');
    const { signal } = options;
    return await readContenders(this.#client, path, { limit: this.permits, signal });
  }

  #contend(
    { waits }: { readonly waits: boolean },
    signal: AbortSignal | undefined,
  ): Promise<Grant | null> {
    const { data, acl } = this.#options;
    const path = childPath(this.path, 'leases');
    const rules = {
      path,
      marker: '-lease-',
      data,
      acl,
      lockPath: this.#lockPath,
      isExclusive: false,
      countsFirst: this.permits > MAX_LISTED_PERMITS,
    };
    const awaitTurn = (it: Candidacy): Promise<boolean> =>
      waits ? this.#awaitPermit(it) : this.#hasPermit(it);
    return contend(this.#client, { ...rules, waits, awaitTurn }, signal);
  }

  /** The order of the leases alone limits the holders, so it does no harm to lose the gate. */
  async #hasPermit(candidacy: Candidacy): Promise<boolean> {
    const { client, local, rules, signal } = candidacy;
    if (local.isCrowded || rules.countsFirst === true) {
      // The count includes the own znode, whose watch would have reported a deletion before.
      const stat = await repeat(client, () => client.exists(rules.path), signal);
      await candidacy.watching;
      if (stat !== null && stat.numChildren <= this.permits) return true;
    }
    return (await candidacy.look()).place < this.permits;
  }

  async #awaitPermit(candidacy: Candidacy): Promise<boolean> {
    const { client, signal, rules } = candidacy;
    if (await this.#hasPermit(candidacy)) return true;
    const wakeup = new Wakeup();
    const watches = new WatchSet(client, wakeup.notify);
    try {
      for (;;) {
        await repeat(
          client,
          () => nullIf(ErrorCode.NONODE, watches.getChildren(rules.path)),
          signal,
        );
        if (await this.#hasPermit(candidacy)) return true;
        await wakeup.wait(signal);
        if (await this.#hasPermit(candidacy)) return true;
      }
    } finally {
      void watches.remove();
    }
  }
}
