/** Waits that an AbortSignal ends. All reject with the signal's reason, and leave no listener. */
import type { OkapiClient } from '../index.ts';

/** Options of every method of a recipe that waits. */
export type WaitOptions = {
  /** Ends the wait: the method rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
};

/** A signal and its controller for a hot path: an AbortSignal costs as much as a request. */
export class LightSignal {
  aborted = false;
  reason: unknown;
  /** For {@link onAbort}. */
  readonly calls: Set<() => void> = new Set();
  #controller: AbortController | null = null;

  /** Returns an AbortSignal that aborts with this one; always the same. */
  toAbortSignal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.aborted) this.#controller.abort(this.reason);
    return this.#controller.signal;
  }

  throwIfAborted(): void {
    if (this.aborted) throw this.reason;
  }

  /** Must be called at most once. */
  abort(reason: unknown): void {
    this.aborted = true;
    this.reason = reason;
    for (const call of this.calls) call();
    this.#controller?.abort(reason);
  }
}

export type Signal = AbortSignal | LightSignal;

/** Settles like `promise`, unless `signal` aborts first. A later rejection counts as handled. */
export function abortable<T>(promise: Promise<T>, signal: Signal | undefined): Promise<T> {
  if (signal === undefined) return promise;
  return new Promise<T>((resolve, reject) => {
    const stop = onAbort(signal, () => reject(signal.reason));
    promise.then(
      (value) => {
        stop();
        resolve(value);
      },
      (error: unknown) => {
        stop();
        reject(error);
      },
    );
  });
}

/**
 * Calls `listener` when `signal` aborts, or at once if it has. Returns a function that stops this.
 * Node.js warns about more than ten listeners of a signal, so all callers share one.
 */
export function onAbort(signal: Signal | undefined, listener: () => void): () => void {
  if (signal === undefined) return () => {};
  if (signal.aborted) {
    listener();
    return () => {};
  }
  const call = (): void => listener();
  if (signal instanceof LightSignal) {
    signal.calls.add(call);
    return () => void signal.calls.delete(call);
  }
  const shared = ABORT_LISTENERS.get(signal) ?? new AbortListeners();
  if (shared.calls.size === 0) {
    ABORT_LISTENERS.set(signal, shared);
    signal.addEventListener('abort', shared);
  }
  shared.calls.add(call);
  return () => {
    if (shared.calls.delete(call) && shared.calls.size === 0) {
      signal.removeEventListener('abort', shared);
    }
  };
}

class AbortListeners {
  readonly calls = new Set<() => void>();

  handleEvent(): void {
    for (const call of this.calls) call();
  }
}

const ABORT_LISTENERS = new WeakMap<AbortSignal, AbortListeners>();

/** Resolves after `delayMs` of the client's clock. */
export function sleep(client: OkapiClient, delayMs: number, signal?: Signal): Promise<void> {
  return new Wakeup().waitAtMost(client, delayMs, signal);
}

/** Resolves after `delayMs`, or at the end of the session, so that no timer outlives the client. */
export async function rest(client: OkapiClient, delayMs: number, signal?: Signal): Promise<void> {
  const wakeup = new Wakeup();
  const stop = onAbort(client.sessionSignal, wakeup.notify);
  try {
    await wakeup.waitAtMost(client, delayMs, signal);
  } finally {
    stop();
  }
}

/**
 * Spreads out the attempts of clients that race for one write. Only one wins each round, so that
 * without pauses their requests would grow with the square of their number. A pause is a random
 * multiple of the last attempt's duration, up to the number of losses. If it grew faster, a few
 * clients that never pause would starve the oldest call.
 */
export class RaceBackoff {
  readonly #client: OkapiClient;
  /** Beginning of the current attempt. */
  #startMs: number;
  #lossCount = 0;

  constructor(client: OkapiClient) {
    this.#client = client;
    this.#startMs = client.clock.monotonicMs();
  }

  /** Resolves when the next attempt is due. */
  async onLost(signal: Signal | undefined): Promise<void> {
    const client = this.#client;
    if (++this.#lossCount > RACE.freeLossCount) {
      const attemptMs = client.clock.monotonicMs() - this.#startMs;
      const windowMs = Math.min(this.#lossCount * attemptMs, RACE.maxPauseMs);
      await rest(client, Math.ceil(client.random() * windowMs), signal);
    }
    this.#startMs = client.clock.monotonicMs();
  }
}

/** A few clients settle a race without a pause. */
const RACE = { freeLossCount: 2, maxPauseMs: 2000 } as const;

/** A notification for one waiter. It is not lost if it comes before the wait. */
export class Wakeup {
  #isNotified = false;
  #resolve: (() => void) | null = null;

  /** Ends the present or the next wait. Can be passed as the listener of a watch. */
  readonly notify = (): void => {
    this.#isNotified = true;
    this.#resolve?.();
  };

  /** Consumes a notification, and waits for it if necessary. */
  async wait(...signals: readonly (Signal | undefined)[]): Promise<void> {
    if (!this.#isNotified) {
      const stops: (() => void)[] = [];
      await new Promise<void>((resolve) => {
        this.#resolve = resolve;
        for (const signal of signals) stops.push(onAbort(signal, resolve));
      });
      this.#resolve = null;
      for (const stop of stops) stop();
    }
    for (const signal of signals) signal?.throwIfAborted();
    this.#isNotified = false;
  }

  /** Like `wait`, but also resolves after `limitMs` of the client's clock. */
  async waitAtMost(
    client: OkapiClient,
    limitMs: number,
    ...signals: readonly (Signal | undefined)[]
  ): Promise<void> {
    const timer = client.clock.setTimer(limitMs, this.notify);
    try {
      await this.wait(...signals);
    } finally {
      timer.cancel();
    }
  }
}

/**
 * Waits for the cleanup after a failure or an abort, so that the caller normally finds no znode
 * left. Without a reply in time, the cleanup continues in the background. Never rejects.
 */
export async function awaitCleanup(client: OkapiClient, cleanup: Promise<unknown>): Promise<void> {
  const wakeup = new Wakeup();
  cleanup.then(wakeup.notify, wakeup.notify);
  if (client.state !== 'connected') return;
  const timer = client.clock.setTimer(CLEANUP_WAIT_MS, wakeup.notify);
  await wakeup.wait();
  timer.cancel();
}

/** Long enough for a few round trips, and short enough for a caller that has aborted. */
const CLEANUP_WAIT_MS = 500;
