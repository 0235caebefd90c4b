import { STRING } from '../../argument-checks.ts';
import type { MultiOp } from '../../index.ts';
import type { WaitOptions } from '../waiting.ts';
import { looksSequential } from './line.ts';

/** A lock, a permit of a semaphore or a leadership, from its acquisition to its end. */
export interface Held {
  /**
   * Aborts at the release, or with a {@link LockLostError}: in a process that runs, before its
   * session can expire. After a pause, `aborted` and `throwIfAborted()` notice the loss at once.
   * Only `fencingToken` and `fence` protect against a pause between that check and a write.
   */
  readonly signal: AbortSignal;
  /** Greater than the token of every earlier holder that this one excludes. A safe integer. */
  readonly fencingToken: number;
  /** An operation that makes a multi fail with NONODE unless this holder still has the lock. */
  readonly fence: MultiOp;
  /** Path of the holder's znode. Another process gets `fence` from it with {@link fenceOf}. */
  readonly sequencer: string;
  /**
   * Aborts `signal`, and resolves when the znode is deleted or the session has ended. Can be called
   * again, and after a loss. An abort ends the wait, but not the release.
   */
  release(options?: WaitOptions): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** Key of a method that only the recipes call. */
export const FINISH: unique symbol = Symbol('finish');

/** A held lock as the recipes see it. */
export interface Grant extends Held {
  /**
   * Releases, and rejects with a {@link LockLostError} if that shows the lock to be lost already.
   */
  [FINISH](): Promise<void>;
}

/**
 * Why a lock was lost:
 * - `unconfirmed`: the ensemble has not confirmed the session in time, so it may expire;
 * - `sessionEnded`: the session has expired, or the client was closed;
 * - `deleted`: another client has deleted the holder's znode.
 */
export type LossCause = 'unconfirmed' | 'sessionEnded' | 'deleted';

/** Completes "the lock is lost". */
export const LOSS_EXPLANATIONS: Readonly<Record<LossCause, string>> = {
  unconfirmed: 'the ensemble has not confirmed the session in time',
  sessionEnded: 'the session has ended',
  deleted: "the holder's znode was deleted",
};

/** The reason of `held.signal` if the lock was not released, but lost. */
export class LockLostError extends Error {
  override readonly name: string = 'LockLostError';
  /** Path of the lock. */
  readonly path: string;
  readonly reason: LossCause;

  constructor(path: string, reason: LossCause) {
    super(`lock ${path} is lost: ${LOSS_EXPLANATIONS[reason]}; stop the work that it protects`);
    this.path = path;
    this.reason = reason;
  }
}

/**
 * Returns an operation that makes a multi fail with NONODE unless the holder with this sequencer
 * still has its lock. The client must have the holder's chroot.
 */
export function fenceOf(sequencer: string): MultiOp {
  STRING(sequencer, 'fenceOf: sequencer');
  if (!sequencer.startsWith('/') || !looksSequential(sequencer)) {
    throw new TypeError('fenceOf: sequencer must be the `sequencer` of a held lock');
  }
  return { kind: 'check', path: sequencer };
}
