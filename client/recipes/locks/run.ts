/** Runs a function while a lock is held. */
import { FUNCTION } from '../../argument-checks.ts';
import type { MultiOp, OkapiClient } from '../../index.ts';
import { anySignal } from '../checked-signal.ts';
import { WAIT_OPTIONS } from '../recipe-checks.ts';
import { abortable, awaitCleanup, type WaitOptions } from '../waiting.ts';
import { FINISH, type Grant } from './held.ts';
import type { Lockable } from './lockable.ts';

/** What `run` passes to its function. */
export type Holding = {
  /**
   * Aborts when the lock is lost, when the signal given to `run` aborts, and after the function.
   */
  readonly signal: AbortSignal;
  /** The fencing token: greater than that of every earlier holder that this one excludes. */
  readonly token: number;
  /** An operation that makes a multi fail with NONODE unless this holder still has the lock. */
  readonly fence: MultiOp;
  /** Path of the holder's znode. Another process gets `fence` from it with `fenceOf`. */
  readonly sequencer: string;
};

/** The function that `run` calls while it holds the lock. */
export type LockedWork<T, H = Holding> = (holding: H) => T | PromiseLike<T>;

/** Checks the arguments of a method `run`. */
export function checkRun(work: unknown, options: WaitOptions): void {
  FUNCTION(work, 'run: work');
  WAIT_OPTIONS(options, 'run: options');
}

/** Returns a signal that aborts with that of the lock, or with the caller's. */
export function signalOfWork(
  grant: Pick<Grant, 'signal'>,
  callerSignal: AbortSignal | undefined,
): AbortSignal {
  return callerSignal === undefined ? grant.signal : anySignal([grant.signal, callerSignal]);
}

export function toHolding(grant: Grant, signal: AbortSignal): Holding {
  return { signal, token: grant.fencingToken, fence: grant.fence, sequencer: grant.sequencer };
}

/** The method `run` of a single lock or permit. */
export async function runLocked<T>(
  lock: Pick<Lockable, 'client' | 'acquire'>,
  work: LockedWork<T>,
  options: WaitOptions,
): Promise<T> {
  checkRun(work, options);
  const grant = await lock.acquire(options);
  return await runAndRelease(lock.client, grant, options.signal, (signal) =>
    work(toHolding(grant, signal)),
  );
}

/**
 * Calls `work`, and releases the lock when it has settled. Rejects with the error of `work`, or
 * else with a LockLostError if the lock was lost before the release.
 */
export async function runAndRelease<T>(
  client: OkapiClient,
  grant: Pick<Grant, 'signal' | typeof FINISH>,
  callerSignal: AbortSignal | undefined,
  work: LockedWork<T, AbortSignal>,
): Promise<T> {
  let result: T;
  try {
    const signal = signalOfWork(grant, callerSignal);
    signal.throwIfAborted();
    result = await work(signal);
    grant.signal.throwIfAborted();
  } catch (error) {
    await awaitCleanup(client, grant[FINISH]());
    throw error;
  }
  const release = grant[FINISH]();
  // A caller that has aborted does not wait for a lost connection.
  const patience = abortable(release, callerSignal).catch(() => awaitCleanup(client, release));
  await Promise.race([release, patience]);
  return result;
}
