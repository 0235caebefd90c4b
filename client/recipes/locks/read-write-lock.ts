import type { OkapiClient } from '../../index.ts';
import { WAIT_OPTIONS } from '../recipe-checks.ts';
import type { WaitOptions } from '../waiting.ts';
import type { Held } from './held.ts';
import { type Contender, readContenders } from './line.ts';
import type { Lock, LockOptions } from './lock.ts';
import { LOCKABLES } from './lockable.ts';
import { runLocked } from './run.ts';
import { type Markers, WaitQueue } from './wait-queue.ts';

/** The readers' or the writers' side of a {@link ReadWriteLock}. */
export type LockSide = Pick<Lock, 'acquire' | 'tryAcquire'>;

/** A {@link LockSide} with `run`, which a program's own implementation need not have. */
export type RunnableLockSide = LockSide & Pick<Lock, 'run'>;

/**
 * A lock for any number of readers or one writer, in the order of arrival: a waiting writer blocks
 * later readers. A holder of one side that acquires the other side waits for itself.
 */
export class ReadWriteLock {
  readonly path: string;
  readonly read: RunnableLockSide;
  readonly write: RunnableLockSide;
  readonly #client: OkapiClient;

  /** @param path parent of the contenders' znodes; it is created if necessary */
  constructor(client: OkapiClient, path: string, options: LockOptions = {}) {
    const side = (markers: Markers): RunnableLockSide => {
      const line = new WaitQueue(client, path, options, { name: 'ReadWriteLock', markers });
      const methods: RunnableLockSide = {
        run: (work, wait = {}) => runLocked(line, work, wait),
        acquire: (wait: WaitOptions = {}): Promise<Held> => line.acquire(wait),
        tryAcquire: (wait: WaitOptions = {}): Promise<Held | null> => line.tryAcquire(wait),
      };
      LOCKABLES.set(methods, line);
      return methods;
    };
    this.read = side({ curator: '-__READ__', kazoo: '__rlock__' });
    this.write = side({ curator: '-__WRIT__', kazoo: '__lock__' });
    this.#client = client;
    this.path = path;
  }

  /** Resolves with the holders and the waiters, in the order in which they get the lock. */
  async contenders(options: WaitOptions = {}): Promise<readonly Contender[]> {
    WAIT_OPTIONS(options, 'contenders: options');
    return await readContenders(this.#client, this.path, { signal: options.signal });
  }
}
