/**
 * Interfaces between the election layer and its environment. `io/` contains the real
 * implementations, and the simulator its own. One test suite checks both
 * (`test/unit/election/network-conformance.ts`).
 */
import type { MonotonicClock } from '../lib/clock.ts';
import type { Log } from '../lib/log.ts';

/** Time of a monotonic clock, in ms. Its zero has no meaning. */
export type Millis = number;

export type Clock = MonotonicClock;

/**
 * Log of a state machine: fixed messages, with the facts as fields. It is written to the server's
 * log and to the narratives of tests. State machines write to no other log.
 */
export type Trace = Pick<Log, 'debug' | 'info' | 'warn'>;

/** Address of a peer: a host name, or an IP address without brackets, and a port. */
export type PeerEndpoint = { readonly host: string; readonly port: number };

/**
 * Address on which a server listens for peers. Null as host means all interfaces, IPv4 and IPv6.
 */
export type ListenEndpoint = { readonly host: string | null; readonly port: number };

/** Why a host name has no address: DNS is slow or fails, or says that there is no such name. */
export type NameFailure = 'unanswered' | 'unknown';

/** TCP connections between servers. */
export interface Network {
  /**
   * Starts to connect. The host name is resolved each time, and a name that cannot be resolved does
   * not delay others. No event occurs within this call.
   *
   * @param timeoutMs time limit, including name resolution
   */
  dial(endpoint: PeerEndpoint, timeoutMs: number, events: LinkEvents): Link;

  /** Resolves with the IP addresses of a host. Rejects if it is unknown; has no time limit. */
  addressesOf(host: string): Promise<readonly string[]>;

  /** Returns how the last look-up of a host has failed, if it has. Only for messages. */
  nameFailureOf?(host: string): NameFailure | undefined;

  /** Starts to listen. No event occurs within this call. */
  listen(endpoints: readonly ListenEndpoint[], events: ListenerEvents): Listener;

  /** Tells a network that checks certificates which hosts the members have now. */
  setMemberHosts?(hosts: readonly string[]): void;
}

/** A connection. */
export interface Link {
  /**
   * Sends bytes, which the caller must not change afterwards. `done` is called when the network has
   * taken them.
   */
  write(bytes: Buffer, done?: () => void): void;
  /** Sends the writes of this turn now, if the link collects them until its end. */
  flush?(): void;
  /** Number of written bytes that the network has not taken. */
  readonly unsentBytes: number;
  /**
   * Stops and resumes the delivery of received data. Some may still be delivered after `pause`. The
   * other side notices it as backpressure.
   */
  pause(): void;
  resume(): void;
  /** Closes the connection after all written data is sent. No event follows. */
  end(): void;
  /** Closes the connection immediately. No event follows. */
  destroy(): void;
}

/**
 * Events of a connection: `onOpen` if it was dialled, then received data in order, then `onClosed`
 * once.
 */
export interface LinkEvents {
  onOpen(): void;
  /** Received data. The receiver owns the chunk. */
  onData(chunk: Buffer): void;
  /**
   * The network has taken all written data after a backlog (`unsentBytes` above 1 MiB, or less).
   */
  onDrain?(): void;
  /** The connection could not be opened, has failed, or was closed by the other side. */
  onClosed(reason: string): void;
}

export interface ListenerEvents {
  /** The port is open. */
  onListening(port: number): void;
  /**
   * A peer has connected from the address `remote`. Returns the receiver of the connection's
   * events.
   */
  onLink(link: Link, remote: string): Omit<LinkEvents, 'onOpen'>;
  /** Listening has failed or ended. No event follows. */
  onFailed(reason: string): void;
}

export interface Listener {
  /** Stops listening. Accepted connections stay open. No event follows. */
  close(): void;
}
