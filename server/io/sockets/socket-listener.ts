import { createServer, type Socket } from 'node:net';
import { openServer } from '../../../lib/io/listening-sockets.ts';
import type { OpenSocket } from '../../../lib/listening-set.ts';
import type { Log } from '../../../lib/log.ts';
import { whyAddressRejected } from '../../../security/tls/io/certificate-hosts.ts';
import { type AcceptedTls, TlsAcceptor } from '../../../security/tls/io/tls-acceptor.ts';
import type { TlsContext } from '../../../security/tls/tls-settings.ts';

export type SocketListenerOptions = {
  /** Largest number of connections that wait to be accepted; null for the default of 4096. */
  readonly backlog: number | null;
  readonly keepAlive: boolean;
  /** Whether other listeners of this user may use the same port, so that they share the clients. */
  readonly sharesPort?: boolean;
  /** Null if clients use plain text only. */
  readonly tls: ListenerTls | null;
};

export type ListenerTls = AcceptedTls & {
  /** As in TlsConfig. */
  readonly checksAddresses: boolean;
  readonly looksUpNames: boolean;
};

export type SocketListenerEvents = {
  /** Called when a connection was accepted, before a handshake of TLS. */
  readonly onAccepted: () => void;
  /** Called when a client has connected. */
  readonly onSocket: (socket: Socket) => void;
  /** Called when a client has begun a handshake of TLS. */
  readonly onHello?: () => void;
  /** Called when a client was rejected because of TLS. */
  readonly onHandshakeFailed: (client: string, reason: string) => void;
  /** Called when a client was rejected because there are too many handshakes. */
  readonly onHandshakeExceeded: () => void;
};

/** Interval between two log messages about the same failure. */
const REPEAT_MS = 60_000;
/** Input at which a paused socket is no longer read. From Node.js 22 on, the default is 64 KiB. */
const PAUSED_INPUT_BYTES = 16 << 10;

/** Accepts client connections over TCP, on the thread that creates it. */
export class SocketListener {
  readonly #options: SocketListenerOptions;
  readonly #log: Pick<Log, 'error'>;
  readonly #onSocket: (socket: Socket) => void;
  readonly #acceptor: TlsAcceptor | null;
  #failedMs: number = Number.NEGATIVE_INFINITY;

  constructor(
    options: SocketListenerOptions,
    log: Pick<Log, 'error'>,
    { onAccepted, onSocket, onHello, onHandshakeFailed, onHandshakeExceeded }: SocketListenerEvents,
  ) {
    const { tls } = options;
    this.#options = options;
    this.#log = log;
    const acceptor =
      tls === null
        ? null
        : new TlsAcceptor(tls, {
            onSocket: (socket) => {
              // During the handshake it is not, so that clients that leave are noticed.
              socket.allowHalfOpen = true;
              onSocket(socket);
            },
            onHello: () => onHello?.(),
            onFailed: onHandshakeFailed,
            onExceeded: onHandshakeExceeded,
            reject: (socket, certificate) => whyAddressRejected(socket, certificate, tls),
          });
    this.#acceptor = acceptor;
    this.#onSocket = (socket) => {
      // The client has reset the connection in the backlog. It can get no reply, and no limit of an
      // address could apply to it.
      if (socket.remoteAddress === undefined) {
        socket.destroy();
        return;
      }
      onAccepted();
      if (acceptor === null) onSocket(socket);
      else acceptor.accept(socket);
    };
  }

  /** Uses other keys and certificates for new connections. */
  updateTls(context: TlsContext): void {
    this.#acceptor?.update(context);
  }

  /** Listens at an address; null: all interfaces. Rejects with the system's error. */
  open(address: string | null, port: number): Promise<OpenSocket> {
    const { keepAlive, backlog, sharesPort } = this.#options;
    const server = createServer(
      { noDelay: true, keepAlive, allowHalfOpen: true, highWaterMark: PAUSED_INPUT_BYTES },
      this.#onSocket,
    );
    server.on('error', (error) => {
      if (server.listening) this.#onNotAccepted(error);
    });
    return openServer(server, {
      port,
      ...(address === null ? {} : { host: address }),
      // With the default of Node.js, the system would silently drop connections when many clients
      // reconnect at once.
      backlog: backlog ?? 4096,
      ...(sharesPort === true ? { reusePort: true } : {}),
    });
  }

  /**
   * Logs that a connection could not be accepted, because there are too few files or too little
   * memory. The connection stays in the queue, and is tried again and again.
   */
  #onNotAccepted(error: Error): void {
    const nowMs = performance.now();
    if (nowMs - this.#failedMs < REPEAT_MS) return;
    this.#failedMs = nowMs;
    this.#log.error({ error: error.message }, 'cannot accept client connections');
  }
}
