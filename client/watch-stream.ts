import { Fifo } from '../lib/fifo.ts';
import { ErrorCode } from '../protocol/error-code.ts';
import { INT64_MINUS_ONE } from '../protocol/int64.ts';
import { validatePath } from '../protocol/path.ts';
import { AbortError } from './abort-error.ts';
import { withCallerStack } from './caller-stack.ts';
import type { SessionState } from './session/session-events.ts';
import type { SignalWaiters } from './signal-waiters.ts';
import type { WatchEvent, WatchListener } from './watch.ts';
import { isZkError, ZkError } from './zk-error.ts';
import { type Zxid, zxidOf } from './zxid.ts';

/** Marks a place where events may be missing. A read after it shows all that they would tell. */
export type EventsMissed = {
  readonly type: 'EventsMissed';
  /** The watched path. */
  readonly path: string;
  /** Always −1. */
  readonly zxid: Zxid;
  /**
   * - `start`: the first event, with the option `initial`;
   * - `reconnect`: the connection was lost;
   * - `newSession`: the session has expired, and the client has opened a new one;
   * - `overflow`: the buffer was full, and events were dropped.
   */
  readonly reason: 'start' | 'reconnect' | 'newSession' | 'overflow';
};

export type WatchStreamEvent = WatchEvent | EventsMissed;

export type WatchStreamOptions = {
  /** Whether to watch all descendants, too; then without NodeChildrenChanged. Default false. */
  readonly recursive?: boolean | undefined;
  /** Whether to begin with an `EventsMissed`, for a loop that reads at each event. */
  readonly initial?: boolean | undefined;
  /** Limit of events that wait for the loop; further ones are dropped. Default 10 000. */
  readonly maxBufferedCount?: number | undefined;
  /** Removes the watch, and ends the loop with an AbortError. */
  readonly signal?: AbortSignal | undefined;
};

/** What a stream needs of its client. */
export type WatchStreamPorts = {
  readonly client: {
    readonly state: SessionState;
    readonly hasEnded: boolean;
    onState(listener: (state: SessionState) => void): () => void;
    whenConnected(options: { readonly signal: AbortSignal }): Promise<void>;
  };
  readonly aborts: Pick<SignalWaiters<() => void>, 'add' | 'delete'>;
  /** Sets the persistent watch, in one attempt. */
  readonly add: (listener: WatchListener) => Promise<void>;
  /** Removes the watch; from the client even if it rejects. */
  readonly remove: (listener: WatchListener) => Promise<void>;
};

const DEFAULT_MAX_BUFFERED_COUNT = 10_000;

/**
 * The events of a persistent watch, for one `for await`. The watch is requested at once, so each
 * change is visible to a later read of the same client, or is reported by an event or a mark.
 *
 * The loop ends when the client is closed, and after a PersistentWatchRemoved. It throws a ZkError
 * when the client's last session has ended otherwise. Leaving the loop removes the watch.
 */
export class WatchStream {
  readonly #path: string;
  readonly #ports: WatchStreamPorts;
  readonly #signal: AbortSignal | null;
  readonly #maxBufferedCount: number;
  readonly #events = new Fifo<WatchStreamEvent>();
  /** Aborts when no more events are accepted. */
  readonly #ended = new AbortController();
  /** Resolves when the watch is set, or never will be. */
  readonly #subscribed: Promise<void>;
  #isSubscribed = false;
  /** The mark that is due when the watch is in force again. */
  #gap: EventsMissed['reason'] | null;
  /** Thrown after the buffered events, once. */
  #error: unknown = null;
  /** Resolves when the watch is removed, or there is no connection over which to wait for that. */
  #removed: Promise<void> = Promise.resolve();
  /** Calls of `next` that wait. */
  readonly #waiters: (() => void)[] = [];
  readonly #stopStates: () => void;

  constructor(path: string, options: WatchStreamOptions, ports: WatchStreamPorts) {
    this.#path = path;
    this.#ports = ports;
    this.#signal = options.signal ?? null;
    this.#maxBufferedCount = options.maxBufferedCount ?? DEFAULT_MAX_BUFFERED_COUNT;
    this.#gap = options.initial === true ? 'start' : null;
    this.#stopStates = ports.client.onState((state) => this.#onState(state));
    const reason = validatePath(path);
    if (reason !== null) {
      this.#end(new ZkError({ code: ErrorCode.BADARGUMENTS, path, operation: 'watch', reason }));
    } else if (this.#signal?.aborted === true) this.#onAbort();
    else if (ports.client.hasEnded) this.#end(this.#sessionError());
    else if (this.#signal !== null) ports.aborts.add(this.#signal, this.#onAbort);
    this.#subscribed = this.#subscribe();
  }

  /**
   * Resolves when the server has the watch, or the stream was ended without an error. Only changes
   * by other clients need this; later requests of the same client are in order anyway.
   */
  async whenReady(): Promise<void> {
    const { signal } = this.#ended;
    if (!signal.aborted) {
      await new Promise<void>((resolve) => {
        const done = (): void => {
          signal.removeEventListener('abort', done);
          resolve();
        };
        signal.addEventListener('abort', done);
        void this.#subscribed.then(done);
      });
    }
    if (!this.#isSubscribed && this.#error !== null) throw withCallerStack(this.#error);
  }

  async next(): Promise<IteratorResult<WatchStreamEvent, undefined>> {
    for (;;) {
      const value = this.#events.shift();
      if (value !== undefined) return { done: false, value };
      if (this.#ended.signal.aborted) break;
      await new Promise<void>((resolve) => this.#waiters.push(resolve));
    }
    await this.#removed;
    const error = this.#error;
    this.#error = null;
    if (error !== null) throw withCallerStack(error);
    return { done: true, value: undefined };
  }

  /** Removes the watch and drops buffered events. It does not wait for a lost connection. */
  async return(): Promise<IteratorResult<WatchStreamEvent, undefined>> {
    this.#end(null);
    this.#events.clear();
    this.#error = null;
    await this.#removed;
    return { done: true, value: undefined };
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  /** Never rejects. */
  async #subscribe(): Promise<void> {
    const { client, add } = this.#ports;
    const { signal } = this.#ended;
    try {
      while (!signal.aborted && !this.#isSubscribed) {
        try {
          await add(this.#onEvent);
          this.#isSubscribed = true;
        } catch (error) {
          if (!isZkError(error) || !TRANSIENT_CODES.includes(error.code)) throw error;
          this.#gap ??= 'reconnect';
          await client.whenConnected({ signal });
          // A client that is being closed is still connected, and refuses requests.
          if (client.hasEnded) return;
        }
      }
      this.#markGap();
    } catch (error) {
      if (client.hasEnded) this.#endWithClient();
      else this.#end(error);
    }
  }

  readonly #onEvent: WatchListener = (event) => {
    if (event.type !== 'PersistentWatchRemoved') {
      this.#push(event);
      return;
    }
    if (!this.#ended.signal.aborted) this.#events.push(event);
    this.#end(null);
  };

  readonly #onAbort = (): void => {
    this.#events.clear();
    const facts = { operation: 'watch', path: this.#path, mayHaveBeenExecuted: false };
    this.#end(new AbortError({ ...facts, cause: this.#signal?.reason }));
  };

  #onState(state: SessionState): void {
    if (isConnected(state)) {
      // The client has sent its watches before any request that the loop can make.
      if (this.#isSubscribed) this.#markGap();
    } else if (state === 'disconnected') this.#gap ??= 'reconnect';
    else if (this.#ports.client.hasEnded) this.#endWithClient();
    else if (state === 'expired' && this.#gap !== 'start') this.#gap = 'newSession';
  }

  #markGap(): void {
    if (this.#gap !== null) this.#push(this.#mark(this.#gap));
    this.#gap = null;
  }

  #push(event: WatchStreamEvent): void {
    if (this.#ended.signal.aborted) return;
    const events = this.#events;
    if (events.count < this.#maxBufferedCount) events.push(event);
    else if (event.type === 'EventsMissed') {
      // One mark beyond the limit stands for all that is dropped until the loop gets it.
      if (events.last?.type !== 'EventsMissed') events.push(event);
      else if (event.reason === 'newSession') {
        events.pop();
        events.push(event);
      }
    } else if (events.last?.type !== 'EventsMissed') events.push(this.#mark('overflow'));
    this.#wake();
  }

  #mark(reason: EventsMissed['reason']): EventsMissed {
    return { type: 'EventsMissed', path: this.#path, zxid: zxidOf(INT64_MINUS_ONE), reason };
  }

  #wake(): void {
    for (const wake of this.#waiters.splice(0)) wake();
  }

  #endWithClient(): void {
    const { state } = this.#ports.client;
    this.#end(state === 'expired' || state === 'authFailed' ? this.#sessionError() : null);
  }

  #sessionError(): ZkError {
    const isRejected = this.#ports.client.state === 'authFailed';
    const code = isRejected ? ErrorCode.AUTHFAILED : ErrorCode.SESSIONEXPIRED;
    return new ZkError({ code, path: this.#path, operation: 'watch' });
  }

  /** @param error null for a normal end */
  #end(error: unknown): void {
    if (this.#ended.signal.aborted) return;
    this.#ended.abort();
    this.#error = error;
    this.#stopStates();
    if (this.#signal !== null) this.#ports.aborts.delete(this.#signal, this.#onAbort);
    this.#removed = this.#unsubscribe();
    this.#wake();
  }

  #unsubscribe(): Promise<void> {
    const { client, remove } = this.#ports;
    return new Promise((resolve) => {
      const done = (): void => {
        stop();
        resolve();
      };
      const stop = client.onState(done);
      const removal = async (): Promise<void> => {
        if (!this.#isSubscribed) await this.#subscribed;
        if (this.#isSubscribed) await remove(this.#onEvent);
      };
      // A failed removal leaves a watch without a listener, until the connection ends.
      removal().then(done, done);
      if (!isConnected(client.state)) done();
    });
  }
}

/** Errors of a request that the next connection or session can cure. */
const TRANSIENT_CODES: readonly number[] = [
  ErrorCode.CONNECTIONLOSS,
  ErrorCode.REQUESTTIMEOUT,
  ErrorCode.SESSIONEXPIRED,
];

function isConnected(state: SessionState): boolean {
  return state === 'connected' || state === 'connectedReadOnly';
}
