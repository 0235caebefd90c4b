import assert from 'node:assert';
import type { Timer } from '../../lib/clock.ts';
import type { Clock } from './ports.ts';
import type { OpenConnection, ServerConnection } from './server-connection.ts';

/**
 * Time without the reply to a probe after which a second connection is opened. After an
 * interruption of the network, TCP may wait for seconds before it retransmits.
 */
const HANGING_MS = 500;

/** Time after which an unanswered SYN of that connection is repeated. The kernel waits for 1 s. */
const REDIAL_MS = 150;

/** A request to one server. */
export type ServerRequest<T> = (
  connection: ServerConnection,
  onResult: (result: T) => void,
) => void;

export type RequestEvents<T> = {
  /** The server is alive, and has received what was sent before the request. */
  readonly onProbed: () => void;
  /** Called once; with `unknown` if the connection was lost or replaced. */
  readonly onResult: (result: T | { readonly kind: 'unknown' }) => void;
};

/**
 * The session with one server of the ensemble. It distinguishes a slow server from a silent one by
 * a probe before each request. A connection that waits for a reply is never closed for a late one:
 * a standby connection replaces it only if the server answers the standby first. An expired session
 * is replaced, too: only watches depend on it.
 */
export class ServerSession {
  readonly #open: OpenConnection;
  readonly #clock: Clock;
  readonly #onConnected: () => void;
  #active: ServerConnection;
  #standby: ServerConnection | null = null;
  /** Opens the standby connection; null while no probe is timed. */
  #hangingTimer: Timer | null = null;
  /** Round-trip time of the last probe on an idle connection. */
  #roundTripMs = 0;
  /** For each request in flight, the function that ends it as `unknown`. */
  readonly #inFlight = new Set<() => void>();
  readonly #watches = new Set<() => void>();
  #isClosed = false;

  /** @param onConnected called each time that the server can receive requests again */
  constructor(open: OpenConnection, clock: Clock, onConnected: () => void) {
    this.#open = open;
    this.#clock = clock;
    this.#onConnected = onConnected;
    this.#active = this.#connect();
  }

  get isConnected(): boolean {
    return !this.#isClosed && this.#active.isConnected;
  }

  get serverId(): number | undefined {
    return this.#active.serverId;
  }

  /** Sends a probe and a request. Requires `isConnected`, so that no request waits in a queue. */
  send<T>(request: ServerRequest<T>, { onProbed, onResult }: RequestEvents<T>): void {
    assert(this.isConnected, 'a request is sent only to a connected server');
    this.#probe(onProbed);
    const abort = (): void => end({ kind: 'unknown' });
    const end: typeof onResult = (result) => {
      if (this.#inFlight.delete(abort)) onResult(result);
    };
    this.#inFlight.add(abort);
    request(this.#active, end);
  }

  /**
   * Registers a watch. `fire` calls `onChanged` once; so does the loss of the connection, after
   * which the watch may miss an event. `cancel` is for a watch that the server has not set.
   */
  watch(onChanged: () => void): { readonly fire: () => void; readonly cancel: () => void } {
    const fire = (): void => {
      if (this.#watches.delete(fire)) onChanged();
    };
    this.#watches.add(fire);
    return { fire, cancel: () => this.#watches.delete(fire) };
  }

  close(onClosed: () => void): void {
    this.#isClosed = true;
    this.#endHanging();
    this.#active.close(onClosed);
  }

  /** Closes the session while the agent goes on: its requests and watches move to other servers. */
  retire(): void {
    this.close(() => {});
    this.#abort();
  }

  #probe(onProbed: () => void): void {
    const connection = this.#active;
    const sentMs = this.#clock.monotonicMs();
    // Behind a slow write, the reply to a probe is late although the connection works.
    const isTimed = this.#inFlight.size === 0;
    if (isTimed) {
      const delayMs = Math.max(HANGING_MS, 2 * this.#roundTripMs);
      this.#hangingTimer ??= this.#clock.setTimer(delayMs, () => this.#dialStandby());
    }
    connection.probe((isAnswered) => {
      if (!isAnswered || connection !== this.#active) return;
      // Grows by steps, so that one stall does not delay the next standby connection.
      const limitMs = Math.max(HANGING_MS / 4, 2 * this.#roundTripMs);
      if (isTimed) this.#roundTripMs = Math.min(this.#clock.monotonicMs() - sentMs, limitMs);
      this.#endHanging();
      onProbed();
    });
  }

  #dialStandby(): void {
    if (this.#standby === null || this.#standby.isDialing) {
      this.#standby?.close(() => {});
      this.#standby = this.#connect();
    }
    const delayMs = Math.max(REDIAL_MS, 2 * this.#roundTripMs);
    this.#hangingTimer = this.#clock.setTimer(delayMs, () => this.#dialStandby());
  }

  #endHanging(): void {
    this.#hangingTimer?.cancel();
    this.#hangingTimer = null;
    const standby = this.#standby;
    this.#standby = null;
    standby?.close(() => {});
  }

  #connect(): ServerConnection {
    const connection: ServerConnection = this.#open((state) => {
      if (this.#isClosed) return;
      if (connection === this.#standby && state === 'connected') this.#promote(connection);
      else if (connection !== this.#active) return;
      if (state === 'connected') {
        this.#endHanging();
        this.#onConnected();
        return;
      }
      // The client reconnects by itself.
      this.#hangingTimer?.cancel();
      this.#hangingTimer = null;
      if (state === 'expired') this.#active = this.#connect();
      this.#abort();
    });
    return connection;
  }

  #promote(standby: ServerConnection): void {
    const hanging = this.#active;
    this.#active = standby;
    this.#standby = null;
    hanging.close(() => {});
    this.#abort();
  }

  /** Ends the requests and watches of a connection that is lost. */
  #abort(): void {
    for (const end of [...this.#inFlight, ...this.#watches]) end();
  }
}
