import type { Link, ListenEndpoint, Listener, Network, PeerEndpoint } from '../ports.ts';

/** A connection on the quorum port, as a stream of bytes. */
export interface QuorumLink {
  /** Whether the caller should wait for `onDrain` before it sends more. */
  readonly isFull: boolean;
  /** Sends bytes, which must not be changed afterwards. Has no effect on a closed connection. */
  send(bytes: Buffer): void;
  /** As in Link. */
  flush?(): void;
  /**
   * Stops and resumes the delivery of received bytes. Some may still be delivered after `pause`.
   */
  pause(): void;
  resume(): void;
  /** Closes immediately. Unsent bytes are lost. */
  close(): void;
}

/** Receives the events of a QuorumLink. */
export interface QuorumLinkHandler {
  /** Received bytes, which are not changed afterwards. */
  onBytes(chunk: Buffer): void;
  /** The connection accepts more bytes. */
  onDrain(): void;
  /** The connection was closed, but not by `close`. Called once; no event follows. */
  onClosed(why: string): void;
}

/**
 * Number of unsent bytes above which `isFull` is true. The buffers of the operating system are full
 * before that.
 */
const HIGH_WATER_BYTES = 1 << 20;

/**
 * Connects to a quorum port.
 *
 * @param accept takes the open connection and returns the receiver of its events
 * @param onFailed called if the connection cannot be opened
 * @returns a function that cancels the attempt, and has no effect once the connection is open
 */
export function dialQuorum(
  network: Network,
  { endpoint, timeoutMs }: { readonly endpoint: PeerEndpoint; readonly timeoutMs: number },
  accept: (link: QuorumLink) => QuorumLinkHandler,
  onFailed: (reason: string) => void,
): () => void {
  let handler: QuorumLinkHandler | null = null;
  let isOpen = false;
  const link = network.dial(endpoint, timeoutMs, {
    onOpen: () => {
      isOpen = true;
      handler = accept(new LinkStream(link));
    },
    onData: (chunk) => handler?.onBytes(chunk),
    onDrain: () => handler?.onDrain(),
    onClosed: (reason) => (handler === null ? onFailed(reason) : handler.onClosed(reason)),
  });
  return () => {
    if (!isOpen) link.destroy();
  };
}

/**
 * Accepts connections on a quorum port.
 *
 * @param events `accept` takes a connection from the address `remote`, and returns the receiver of
 *   its events; undefined to reject the connection
 */
export function listenQuorum(
  network: Network,
  endpoints: readonly ListenEndpoint[],
  events: {
    accept(link: QuorumLink, remote: string): QuorumLinkHandler | undefined;
    onListening(port: number): void;
    onFailed(reason: string): void;
  },
): Listener {
  return network.listen(endpoints, {
    onListening: (port) => events.onListening(port),
    onFailed: (reason) => events.onFailed(reason),
    onLink: (link, remote) => {
      const handler = events.accept(new LinkStream(link), remote);
      if (handler === undefined) link.destroy();
      return {
        onData: (chunk) => handler?.onBytes(chunk),
        onDrain: () => handler?.onDrain(),
        onClosed: (reason) => handler?.onClosed(reason),
      };
    },
  });
}

class LinkStream implements QuorumLink {
  readonly #link: Link;
  #isClosed = false;

  constructor(link: Link) {
    this.#link = link;
  }

  get isFull(): boolean {
    return this.#link.unsentBytes > HIGH_WATER_BYTES;
  }

  send(bytes: Buffer): void {
    if (!this.#isClosed) this.#link.write(bytes);
  }

  flush(): void {
    if (!this.#isClosed) this.#link.flush?.();
  }

  pause(): void {
    this.#link.pause();
  }

  resume(): void {
    this.#link.resume();
  }

  close(): void {
    this.#isClosed = true;
    this.#link.destroy();
  }
}
