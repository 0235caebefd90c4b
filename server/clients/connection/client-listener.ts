import type { Config } from '../../../config/config-type.ts';
import { argumentBytesOf, fourLetterWordOfCode } from '../../../config/four-letter-words.ts';
import { ConnectionQuota, type ConnectionQuotaLimits } from '../../../lib/connection-quota.ts';
import type { Clock, Transport, TransportHandler } from '../../ports.ts';
import type { ClientConnection } from './client-connection.ts';
import { ExcessConnection } from './excess-connection.ts';

export type ClientListenerOptions = {
  readonly limits: Pick<Config, 'maxCnxns' | 'maxClientCnxns'>;
  /** Largest number of connections within the limit on open files; null if there is no limit. */
  readonly maxOpenCnxns: number | null;
  readonly clock: Clock;
  /** Creates and registers the connection. */
  readonly open: (transport: Transport) => ClientConnection;
  /** Called when a connection was rejected. */
  readonly onRejected: (remoteAddress: string, reason: string) => void;
};

/** Connections that wait above a limit. They use files that are reserved for the server. */
const EXCESS: ConnectionQuotaLimits = { perAddress: 32, total: 48 };
/** Connections without a session that the server has closed, and the client has not. */
const CLOSING: ConnectionQuotaLimits = { perAddress: 100, total: 200 };
const UNLIMITED: ConnectionQuotaLimits = {
  perAddress: Number.POSITIVE_INFINITY,
  total: Number.POSITIVE_INFINITY,
};

/**
 * Accepts connections within the limits.
 *
 * deviates: Apache's server closes each connection above a limit at once, so that its probes fail
 * while it is full. Okapi answers four-letter words and HTTP requests there, and lets a client
 * replace a connection without a handshake of an address that has more connections.
 */
export class ClientListener {
  readonly #options: ClientListenerOptions;
  readonly #countByAddress = new Map<string, number>();
  #count = 0;
  readonly #withoutHandshake = new ConnectionQuota<ClientConnection>(UNLIMITED);
  readonly #excess = new ConnectionQuota<ExcessConnection>(EXCESS);
  readonly #closing = new ConnectionQuota<Transport>(CLOSING);

  constructor(options: ClientListenerOptions) {
    this.#options = options;
  }

  /** Returns the handler for a new connection. */
  accept(transport: Transport): TransportHandler {
    const address = transport.remoteAddress;
    const reason = this.#whyFull() ?? this.#whyAddressFull(address);
    if (reason === null) return this.#open(transport);
    const excess = new ExcessConnection(transport, {
      clock: this.#options.clock,
      admit: (code) =>
        isProbe(code) || this.#makeRoom(address) ? this.#open(transport) : undefined,
      onDecided: (isRejected) => {
        this.#excess.delete(excess);
        if (isRejected) this.#options.onRejected(address, reason);
      },
    });
    this.#excess.add(excess, address)?.reject();
    return excess;
  }

  /** The limits that clients alone have reached. Probes send no handshake, and give way to them. */
  get reachedLimits(): Record<'maxCnxns' | 'openFiles' | 'maxClientCnxns', boolean> {
    const { maxOpenCnxns, limits } = this.#options;
    const { maxCnxns, maxClientCnxns } = limits;
    const count = this.#count - this.#withoutHandshake.size;
    const isFull = ([address, all]: [string, number]): boolean =>
      all - this.#withoutHandshake.countOf(address) >= maxClientCnxns;
    return {
      maxCnxns: maxCnxns > 0 && count >= maxCnxns,
      openFiles: maxOpenCnxns !== null && count >= maxOpenCnxns,
      maxClientCnxns: maxClientCnxns > 0 && [...this.#countByAddress].some(isFull),
    };
  }

  /** Called when a client has sent its handshake. */
  onHandshake(connection: ClientConnection): void {
    this.#withoutHandshake.delete(connection);
  }

  /** Called when an accepted connection was closed. Its socket can remain for some seconds. */
  closed(connection: ClientConnection): void {
    const { transport } = connection;
    const address = transport.remoteAddress;
    this.#count -= 1;
    const left = (this.#countByAddress.get(address) ?? 1) - 1;
    if (left === 0) this.#countByAddress.delete(address);
    else this.#countByAddress.set(address, left);
    this.#withoutHandshake.delete(connection);
    if (connection.sessionSinceMs === null) this.#closing.add(transport, address)?.destroy();
  }

  /** Called after `closed`, when the client has closed its side, or the socket was handed over. */
  onReleased(connection: ClientConnection): void {
    this.#closing.delete(connection.transport);
  }

  #open(transport: Transport): ClientConnection {
    const address = transport.remoteAddress;
    this.#count += 1;
    this.#countByAddress.set(address, (this.#countByAddress.get(address) ?? 0) + 1);
    const connection = this.#options.open(transport);
    this.#withoutHandshake.add(connection, address);
    return connection;
  }

  /** Returns whether a client may connect, if necessary in place of another connection. */
  #makeRoom(address: string): boolean {
    if (this.#whyAddressFull(address) !== null) return false;
    const reason = this.#whyFull();
    if (reason === null) return true;
    const ownCount = this.#countByAddress.get(address) ?? 0;
    const displaced = this.#withoutHandshake.oldestOfAddressAbove(ownCount);
    if (displaced === undefined) return false;
    displaced.close({ reason, discardsOutput: true });
    this.#options.onRejected(displaced.transport.remoteAddress, reason);
    return true;
  }

  #whyFull(): string | null {
    const { maxOpenCnxns, limits } = this.#options;
    const { maxCnxns } = limits;
    if (maxCnxns > 0 && this.#count >= maxCnxns) {
      return `there are ${maxCnxns} connections already (maxCnxns)`;
    }
    if (maxOpenCnxns !== null && this.#count >= maxOpenCnxns) {
      return `there are ${maxOpenCnxns} connections already; the limit on open files permits no more (ulimit -n, LimitNOFILE=)`;
    }
    return null;
  }

  #whyAddressFull(address: string): string | null {
    const { maxClientCnxns } = this.#options.limits;
    return maxClientCnxns > 0 && (this.#countByAddress.get(address) ?? 0) >= maxClientCnxns
      ? `there are ${maxClientCnxns} connections from this address already (maxClientCnxns)`
      : null;
  }
}

/** Whether the first bytes are a four-letter word without an argument, which cannot wait. */
function isProbe(code: number): boolean {
  const word = fourLetterWordOfCode(code);
  return word !== undefined && argumentBytesOf(word) === 0;
}
