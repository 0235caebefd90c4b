import type { ClientTls, Config } from '../../../config/config-type.ts';
import { UNKNOWN_PORT } from '../../../config/myid.ts';
import { openTls } from '../../../lib/io/open-tls.ts';
import { HANDSHAKE_QUOTA } from '../../../lib/io/tls-acceptor.ts';
import type { Log } from '../../../lib/log.ts';
import type { TlsContext } from '../../../lib/tls/tls-settings.ts';
import type { TlsFamilies } from '../../metrics/tls-families.ts';
import type { ClientAddress } from '../../role/member-host.ts';
import { StartError } from '../../start-error.ts';
import type { ClientListener, SocketOwner } from './client-listener.ts';
import { MovableListener } from './movable-listener.ts';
import { openClientListener } from './open-client-listener.ts';
import type { ListenerTls } from './socket-listener.ts';

/** Ports that clients can connect to; null if there is no such port. */
export type OpenPorts = { readonly port: number | null; readonly securePort: number | null };

/** Listens for clients: in plain text at an address that can change, and with TLS. */
export class ClientPorts {
  readonly #plain: MovableListener | null;
  readonly #secure: ClientListener | null;
  #tls: ListenerTls | null;
  #endWatch: () => void = () => {};

  /**
   * Reads the files of TLS.
   *
   * @throws StartError if they cannot be used
   */
  static async create(
    config: Config,
    owner: SocketOwner,
    { log, families }: { readonly log: Log; readonly families: TlsFamilies },
  ): Promise<ClientPorts> {
    const { clientTls } = config;
    if (clientTls === null) return new ClientPorts(config, null, owner);
    let ports: ClientPorts | null = null;
    const { context, endWatch } = await openTls(clientTls, {
      onChange: (changed) => {
        ports?.updateTls(changed);
        families.set('client', changed);
        log.info({}, 'using the new certificates for new connections of clients');
      },
      onProblem: (reason) => log.error({ reason }, 'cannot use the new certificates for clients'),
    }).catch((error: Error) => {
      throw new StartError(`cannot use TLS for clients: ${error.message}`);
    });
    families.set('client', context);
    ports = new ClientPorts(config, listenerTls(clientTls, context, config.maxClientCnxns), owner);
    ports.#endWatch = endWatch;
    return ports;
  }

  private constructor(config: Config, tls: ListenerTls | null, owner: SocketOwner) {
    this.#tls = tls;
    const { clientPort, clientPortAddress, secureClient, clientTls } = config;
    const isOnClientPort = clientTls?.isOnClientPort === true;
    const openPlain = (address: ClientAddress): ClientListener => {
      const both =
        isOnClientPort && this.#tls !== null ? { ...this.#tls, acceptsPlainText: true } : null;
      return openClientListener(config, { ...address, tls: both }, owner);
    };
    this.#plain =
      clientPort === UNKNOWN_PORT
        ? null
        : new MovableListener({ host: clientPortAddress, port: clientPort }, openPlain);
    this.#secure =
      secureClient === null
        ? null
        : openClientListener(
            config,
            { host: secureClient.address, port: secureClient.port, tls },
            owner,
          );
  }

  /** Number of clients whose TLS handshake is not complete. */
  get handshakeCount(): number {
    const count = this.#tls?.handshakeCount;
    return count === undefined ? 0 : Atomics.load(new Int32Array(count), 0);
  }

  /** Resolves when clients can connect. Rejects if an address cannot be opened. */
  async listen(): Promise<OpenPorts> {
    const port = (await this.#plain?.listen()) ?? null;
    const securePort = (await this.#secure?.listen()) ?? null;
    return { port, securePort };
  }

  /** See {@link MovableListener.move}. Resolves with null if there is no port for plain text. */
  async move(address: ClientAddress): Promise<number | null> {
    return (await this.#plain?.move(address)) ?? null;
  }

  /** Stops accepting connections. */
  close(): void {
    this.#endWatch();
    this.#plain?.close();
    this.#secure?.close();
  }

  /** Uses other keys and certificates for new connections. */
  updateTls(context: TlsContext): void {
    if (this.#tls !== null) this.#tls = { ...this.#tls, context };
    this.#plain?.updateTls(context);
    this.#secure?.updateTls(context);
  }
}

function listenerTls(tls: ClientTls, context: TlsContext, maxClientCnxns: number): ListenerTls {
  const { clientAuth, checksAddresses, looksUpNames, handshakeTimeoutMs, maxHandshakes } = tls;
  return {
    context,
    clientAuth,
    checksAddresses,
    looksUpNames,
    handshakeTimeoutMs,
    acceptsPlainText: false,
    // Thousands of clients can connect at once, and probes share the port with them.
    handshakeQuota: {
      perAddress:
        maxClientCnxns === 0
          ? Number.POSITIVE_INFINITY
          : Math.max(maxClientCnxns, HANDSHAKE_QUOTA.perAddress),
      total: Number.POSITIVE_INFINITY,
    },
    // All ports and threads count together.
    handshakeCount: new SharedArrayBuffer(4),
    ...(maxHandshakes === null ? {} : { maxHandshakes }),
  };
}
