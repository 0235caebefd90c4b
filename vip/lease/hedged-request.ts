import assert from 'node:assert';
import type { Timer } from '../../lib/clock.ts';
import type { Clock } from './ports.ts';
import type { ServerRequest, ServerSession } from './server-session.ts';

/** Time after which a request is also sent to the next server. */
export const NEXT_SERVER_MS = 60;

/** Pause before a server gets a request again that has failed there. */
const RETRY_SERVER_MS = 150;

type Result = { readonly kind: string };
type Unknown = { readonly kind: 'unknown' };
/** Time that a server has needed for a request, and for the probe before it. */
type Timing = { readonly latencyMs: number; readonly roundTripMs: number };

export type HedgedOptions<T extends Result> = {
  /** Returns the servers, the preferred one first. */
  readonly servers: () => readonly ServerSession[];
  readonly request: (server: ServerSession) => ServerRequest<T>;
  /** Time after which the request ends as `unknown`. */
  readonly limitMs: number;
  /** Replaces NEXT_SERVER_MS for a server that has answered its probe. */
  readonly patienceMs: number;
  /** Called with the first reply, and the time that its server has needed. */
  readonly onFirstReply: (server: ServerSession, latencyMs: number) => void;
  readonly onResult: (result: T | Unknown) => void;
};

/**
 * One request to the ensemble. It goes to one server after the other until one replies. A server
 * never has two copies in flight: TCP delivers the first, and each copy of a write costs the
 * ensemble a flush of its disks, also a copy that fails.
 */
export class HedgedRequest<T extends Result> {
  readonly #options: HedgedOptions<T>;
  readonly #clock: Clock;
  readonly #inFlight = new Set<ServerSession>();
  /** Servers on which the request has failed, and which do not get it again yet. */
  readonly #failed = new Map<ServerSession, Timer>();
  readonly #limit: Timer;
  /** Runs while the next copy, or the report of a conflict, waits; otherwise null. */
  #delay: Timer | null = null;
  #result: T | null = null;
  #isComplete = false;

  constructor(options: HedgedOptions<T>, clock: Clock) {
    this.#options = options;
    this.#clock = clock;
    this.#limit = clock.setTimer(options.limitMs, () => this.#complete());
  }

  /** Sends the next copy, if it is due and a server can take it. */
  advance(): void {
    if (this.#isComplete || this.#result !== null || this.#delay !== null) return;
    const { servers, request, patienceMs } = this.#options;
    const server = servers().find(
      (it) => it.isConnected && !this.#inFlight.has(it) && !this.#failed.has(it),
    );
    if (server === undefined) return;
    const sentMs = this.#clock.monotonicMs();
    const delay = this.#setDelay(NEXT_SERVER_MS, () => this.advance());
    let roundTripMs = 0;
    this.#inFlight.add(server);
    server.send(request(server), {
      onProbed: () => {
        roundTripMs = this.#clock.monotonicMs() - sentMs;
        if (this.#delay !== delay || patienceMs <= NEXT_SERVER_MS) return;
        const leftMs = Math.max(0, sentMs + patienceMs - this.#clock.monotonicMs());
        this.#setDelay(leftMs, () => this.advance());
      },
      onResult: (result) => {
        const latencyMs = this.#clock.monotonicMs() - sentMs;
        this.#onReply(server, result, { latencyMs, roundTripMs });
      },
    });
  }

  /** Receives the news that a server has a new connection. */
  onConnected(server: ServerSession): void {
    this.#failed.get(server)?.cancel();
    this.#failed.delete(server);
    this.advance();
  }

  #onReply(server: ServerSession, result: T | Unknown, { latencyMs, roundTripMs }: Timing): void {
    assert(this.#inFlight.delete(server), 'a reply belongs to a copy in flight');
    if (this.#isComplete) return;
    if (isUnknown(result)) {
      this.#onFailure(server);
      return;
    }
    const isFirst = this.#result === null;
    if (isFirst) this.#options.onFirstReply(server, latencyMs);
    this.#result = result;
    if (result.kind !== 'conflict' || this.#inFlight.size === 0) this.#complete();
    // Another copy may be what has changed the node, and its reply may still come.
    else if (isFirst) this.#setDelay(NEXT_SERVER_MS + roundTripMs, () => this.#complete());
  }

  #onFailure(server: ServerSession): void {
    if (this.#result !== null) {
      if (this.#inFlight.size === 0) this.#complete();
      return;
    }
    const retry = this.#clock.setTimer(RETRY_SERVER_MS, () => this.onConnected(server));
    this.#failed.set(server, retry);
    this.#delay?.cancel();
    this.#delay = null;
    this.advance();
  }

  #setDelay(delayMs: number, then: () => void): Timer {
    this.#delay?.cancel();
    this.#delay = this.#clock.setTimer(delayMs, () => {
      this.#delay = null;
      then();
    });
    return this.#delay;
  }

  #complete(): void {
    assert(!this.#isComplete, 'a request has one result');
    this.#isComplete = true;
    for (const timer of [this.#limit, this.#delay, ...this.#failed.values()]) timer?.cancel();
    this.#delay = null;
    this.#options.onResult(this.#result ?? { kind: 'unknown' });
  }
}

function isUnknown(result: Result): result is Unknown {
  return result.kind === 'unknown';
}
