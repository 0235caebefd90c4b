import type { MonotonicClock } from '../lib/clock.ts';
import type { Endpoint } from './connect-string.ts';

/** Clock and timers of the client. */
export interface Clock extends MonotonicClock {
  /** Calls `fn` soon, after the promise continuations that are due now. */
  defer(fn: () => void): void;
  /** Time in ms since 1970, for timestamps in records. A simulated clock can omit it. */
  wallMs?(): number;
}

/** Opens connections to servers. */
export interface Dialer {
  /** Starts to connect. No event is reported from within this call. */
  dial(endpoint: Endpoint, events: ConnectionEvents): Connection;
}

/**
 * Events of a connection: `onOpen` at most once, then chunks in order, and `onClosed` once as the
 * last.
 */
export interface ConnectionEvents {
  onOpen(): void;
  /** The receiver owns the chunk. */
  onData(chunk: Buffer): void;
  /** The server rejects the user for whom the connection was opened. */
  onRejected(reason: string): void;
  /** The connection could not be opened, failed, or was closed by the server. */
  onClosed(reason: string): void;
}

export interface Connection {
  /** Sends bytes after those sent before. The caller must not change them afterwards. */
  send(bytes: Buffer): void;
  /** Closes the connection; no more events follow. */
  close(): void;
}

/** Everything that the client needs from its environment. */
export type ClientPorts = {
  readonly clock: Clock;
  readonly dialer: Dialer;
  /**
   * Resolves with the addresses of a host name, or with null; never rejects. If it is absent, each
   * name is one server.
   */
  readonly lookUp?: ((host: string) => Promise<readonly string[] | null>) | undefined;
  /** Returns a random number, uniform in [0, 1). */
  readonly random: () => number;
};
