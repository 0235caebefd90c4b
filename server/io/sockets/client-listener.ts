import type { Duplex } from 'node:stream';
import type { Log } from '../../../lib/log.ts';
import type { TlsContext } from '../../../security/tls/tls-settings.ts';
import type { Transport, TransportHandler } from '../../ports.ts';
import type {
  SocketListener,
  SocketListenerEvents,
  SocketListenerOptions,
} from './socket-listener.ts';

/** Accepts client connections. */
export interface ClientListener {
  /** Resolves with the port when clients can connect. Rejects if an address cannot be opened. */
  listen(): Promise<number>;
  /** Uses other keys and certificates for new connections. */
  updateTls(context: TlsContext): void;
  /** Stops accepting connections. */
  close(): void;
}

/** Accepts the clients of one port, at each address that it opens. */
export type PortAcceptor = Pick<SocketListener, 'open' | 'updateTls'>;

/** The threads that have the sockets of clients: the main thread, or the socket threads. */
export interface SocketOwner {
  createAcceptor(options: SocketListenerOptions): PortAcceptor;
  /** Resolves when the server has received what the clients have sent until now. */
  whenRead(): Promise<void>;
  /** Resolves when the last replies were sent, as far as the clients have received them. */
  end(): Promise<void>;
}

export type ClientListenerParts = {
  readonly log: Log;
  /** Returns the handler for a connection, or undefined if the connection was rejected. */
  readonly accept: (transport: Transport) => TransportHandler | undefined;
  /** Takes the connections that speak HTTP; null if they are treated as the others. */
  readonly onHttp: ((stream: Duplex, firstBytes: Buffer) => void) | null;
  /** `jute.maxbuffer`. Socket threads leave longer requests to the main thread. */
  readonly maxRequestBytes: number;
} & Pick<SocketListenerEvents, 'onHandshakeFailed' | 'onHandshakeExceeded'>;
