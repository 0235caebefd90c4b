import assert from 'node:assert';
import { ConfigError } from '../../../config/config-error.ts';
import type { ClientTls, Config } from '../../../config/config-type.ts';
import { UNKNOWN_PORT } from '../../../config/myid.ts';
import { possibleClientTls } from '../../../config/secure-port.ts';
import type { ClientAddress } from '../../../election/membership/server-line.ts';
import { addressesOf, setBackgroundTimer } from '../../../lib/io/listening-sockets.ts';
import { type ListenAddress, ListeningSet } from '../../../lib/listening-set.ts';
import type { Log } from '../../../lib/log.ts';
import { openTls } from '../../../security/tls/io/open-tls.ts';
import { HANDSHAKE_QUOTA } from '../../../security/tls/io/tls-acceptor.ts';
import type { TlsContext } from '../../../security/tls/tls-settings.ts';
import type { TlsFamilies } from '../../ops/prometheus/tls-families.ts';
import type { ClientPortKind } from '../../replica/role/member-host.ts';
import { StartError } from '../../start-error.ts';
import type { ClientListener, SocketOwner } from './client-listener.ts';
import type { ListenerTls, SocketListenerOptions } from './socket-listener.ts';

/** Ports that clients can connect to; null if there is no such port. */
export type OpenPorts = { readonly port: number | null; readonly securePort: number | null };

type Reports = { readonly log: Log; readonly families: TlsFamilies };

/** Listens for clients, in plain text and with TLS, at addresses that a reconfig can change. */
export class ClientPorts {
  readonly #config: Config;
  readonly #reports: Reports;
  #listeners: Readonly<Record<ClientPortKind, MovableListener>> | null = null;
  #tls: ListenerTls | null = null;
  #endWatch: () => void = () => {};
  /** Settles when the last move has ended. */
  #moved: Promise<unknown> = Promise.resolve();

  /**
   * Reads the files of TLS.
   *
   * @throws StartError if they cannot be used
   */
  static async create(config: Config, owner: SocketOwner, reports: Reports): Promise<ClientPorts> {
    const { clientPort, clientPortAddress, secureClient, clientTls } = config;
    const ports = new ClientPorts(config, reports);
    if (clientTls !== null) await ports.#openTls();
    const plain =
      clientPort === UNKNOWN_PORT ? null : { host: clientPortAddress, port: clientPort };
    const secure = secureClient && { host: secureClient.address, port: secureClient.port };
    ports.#listeners = {
      plain: new MovableListener(plain, (address) => {
        const tls = clientTls?.isOnClientPort ? { ...ports.#tls!, acceptsPlainText: true } : null;
        return openClientListener(config, { ...address, tls }, owner);
      }),
      secure: new MovableListener(secure, (address) => {
        assert(ports.#tls !== null, 'the TLS port opens only with certificates');
        return openClientListener(config, { ...address, tls: ports.#tls }, owner);
      }),
    };
    return ports;
  }

  private constructor(config: Config, reports: Reports) {
    this.#config = config;
    this.#reports = reports;
  }

  async #openTls(): Promise<void> {
    const { log, families } = this.#reports;
    const clientTls = possibleClientTls(this.#config);
    if (clientTls === null) {
      const { message } = new ConfigError(this.#config.standby?.problems ?? []);
      throw new StartError(`cannot use TLS for clients: ${message}; then restart this server`);
    }
    const { context, endWatch } = await openTls(clientTls, {
      onChange: (changed) => {
        this.updateTls(changed);
        families.set('client', changed);
        log.info({}, 'using the new certificates for new connections of clients');
      },
      onProblem: (reason) => log.error({ reason }, 'cannot use the new certificates for clients'),
    }).catch((error: Error) => {
      throw new StartError(`cannot use TLS for clients: ${error.message}`);
    });
    families.set('client', context);
    this.#tls = listenerTls(clientTls, context);
    this.#endWatch = endWatch;
    this.applyLimits();
  }

  /** Passes `maxClientCnxns` to the TLS acceptors of all threads. */
  applyLimits(): void {
    const { maxClientCnxns } = this.#config;
    // Thousands of clients can connect at once, and probes share the port with them.
    this.#tls?.handshakesPerAddress?.fill(
      Math.max(maxClientCnxns || Number.POSITIVE_INFINITY, HANDSHAKE_QUOTA.perAddress),
    );
  }

  /** Number of clients whose TLS handshake is not complete. */
  get handshakeCount(): number {
    const count = this.#tls?.handshakeCount;
    return count === undefined ? 0 : Atomics.load(new Int32Array(count), 0);
  }

  /** The addresses at which the server listens now. */
  get open(): readonly ClientAddress[] {
    return Object.values(this.#listeners ?? {}).flatMap((it) => it.open ?? []);
  }

  /** Resolves when clients can connect. Rejects if an address cannot be opened. */
  async listen(): Promise<OpenPorts> {
    const port = (await this.#listeners?.plain.listen()) ?? null;
    const securePort = (await this.#listeners?.secure.listen()) ?? null;
    return { port, securePort };
  }

  /** See {@link MovableListener.move}. Moves take effect in their order. */
  move(kind: ClientPortKind, address: ClientAddress | null): Promise<number | null> {
    const move = async (): Promise<number | null> => {
      if (kind === 'secure' && address !== null && this.#tls === null) await this.#openTls();
      return this.#listeners![kind].move(address);
    };
    const moved = this.#moved.then(move, move);
    this.#moved = moved;
    return moved;
  }

  /** Stops accepting connections. */
  close(): void {
    this.#endWatch();
    this.#listeners?.plain.close();
    this.#listeners?.secure.close();
  }

  /** Uses other keys and certificates for new connections. */
  updateTls(context: TlsContext): void {
    if (this.#tls !== null) this.#tls = { ...this.#tls, context };
    this.#listeners?.plain.updateTls(context);
    this.#listeners?.secure.updateTls(context);
  }
}

function listenerTls(tls: ClientTls, context: TlsContext): ListenerTls {
  const { clientAuth, checksAddresses, looksUpNames, handshakeTimeoutMs, maxHandshakes } = tls;
  return {
    context,
    clientAuth,
    checksAddresses,
    looksUpNames,
    handshakeTimeoutMs,
    acceptsPlainText: false,
    handshakeQuota: { ...HANDSHAKE_QUOTA, total: Number.POSITIVE_INFINITY },
    handshakesPerAddress: new Float64Array(new SharedArrayBuffer(8)),
    // All ports and threads count together.
    handshakeCount: new SharedArrayBuffer(4),
    ...(maxHandshakes === null ? {} : { maxHandshakes }),
  };
}

/** Accepts client connections at an address that can change while the server runs; null is none. */
export class MovableListener {
  readonly #open: (address: ClientAddress) => ClientListener;
  #address: ClientAddress | null;
  #current: ClientListener | null;
  /** Listeners of earlier addresses, whose clients stay connected. */
  readonly #former: ClientListener[] = [];
  #isClosed = false;
  #port: number | null = null;

  /** @param open creates the listener of an address */
  constructor(address: ClientAddress | null, open: (address: ClientAddress) => ClientListener) {
    this.#open = open;
    this.#address = address;
    this.#current = address && open(address);
  }

  /** The address at which it listens now, with the port that the system may have chosen. */
  get open(): ClientAddress | null {
    if (this.#isClosed || this.#address === null || this.#port === null) return null;
    return { host: this.#address.host, port: this.#port };
  }

  async listen(): Promise<number | null> {
    this.#port = null;
    this.#port = (await this.#current?.listen()) ?? null;
    return this.#port;
  }

  /**
   * Listens at another address instead, and resolves with its port. If that is impossible, listens
   * at the former address again, and rejects. Resolves with null after `close`. The previous
   * move must have ended, so that the former address is one that has worked.
   */
  async move(address: ClientAddress | null): Promise<number | null> {
    const before = this.#address;
    try {
      return await this.#replace(address);
    } catch (error) {
      await this.#replace(before);
      throw error;
    }
  }

  updateTls(context: TlsContext): void {
    // A revocation also concerns the clients that have connected at a former address.
    for (const listener of [this.#current, ...this.#former]) listener?.updateTls(context);
  }

  async #replace(address: ClientAddress | null): Promise<number | null> {
    if (this.#isClosed) return null;
    this.#current?.close();
    if (this.#current !== null) this.#former.push(this.#current);
    this.#address = address;
    this.#current = address && this.#open(address);
    return this.listen();
  }

  close(): void {
    this.#isClosed = true;
    this.#current?.close();
  }
}

/** Creates the listener of one port, for every address of the host. Port 0 means any port. */
function openClientListener(
  config: Config,
  { host, port, tls }: ListenAddress & Pick<SocketListenerOptions, 'tls'>,
  owner: SocketOwner,
): ClientListener {
  const { listenBacklog: backlog, tcpKeepAlive: keepAlive } = config;
  const acceptor = owner.createAcceptor({ tls, backlog, keepAlive });
  let set: ListeningSet | null = null;
  return {
    listen: () =>
      new Promise((onListening, onFailed) => {
        set = new ListeningSet(
          [{ host, port }],
          {
            resolve: addressesOf,
            open: (address, asked) => acceptor.open(address, asked),
            setTimer: setBackgroundTimer,
          },
          { onListening, onFailed },
        );
        set.start();
      }),
    updateTls: (context) => acceptor.updateTls(context),
    close: () => set?.close(),
  };
}
