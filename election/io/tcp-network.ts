import { connect, createServer, isIP, type Server, type Socket } from 'node:net';
import { ConnectionQuota, type ConnectionQuotaLimits } from '../../lib/connection-quota.ts';
import { openServer, setBackgroundTimer } from '../../lib/io/listening-sockets.ts';
import { ListeningSet } from '../../lib/listening-set.ts';
import { formatEndpoint } from '../../protocol/election-handshake.ts';
import type {
  Link,
  LinkEvents,
  ListenEndpoint,
  Listener,
  ListenerEvents,
  NameFailure,
  Network,
  PeerEndpoint,
  Trace,
} from '../ports.ts';
import { PeerNames, type Resolve } from './peer-names.ts';
import { TcpLink } from './tcp-link.ts';
import type { TlsPeers } from './tls-peers.ts';

/**
 * Time limit for one address of a host name if there are more, in ms. The last address can use all
 * remaining time.
 */
const NEXT_ADDRESS_MS = 500;

/** As many as Node.js reads at once into memory of its own. */
const READ_BYTES = 64 << 10;

/** Limits of each port for servers. The total is the number of learners that a server accepts. */
const PORT_QUOTA: ConnectionQuotaLimits = { perAddress: 200, total: 1000 };

export type TcpNetworkOptions = {
  /** Defaults to the resolver of the operating system. */
  readonly resolve?: Resolve;
  /** Null, the default: the servers use plain text. */
  readonly tls?: TlsPeers | null;
  /** Receives the failures of DNS. */
  readonly log?: Trace;
};

/** TCP connections between servers, with or without TLS. */
export class TcpNetwork implements Network {
  readonly #names: PeerNames;
  readonly #tls: TlsPeers | null;
  readonly #readBuffer = Buffer.allocUnsafeSlow(READ_BYTES);

  constructor({ resolve, tls = null, log }: TcpNetworkOptions = {}) {
    this.#names = new PeerNames(resolve, log);
    tls?.resolveBy((host) => this.#names.addressesOf(host));
    this.#tls = tls;
  }

  setMemberHosts(hosts: readonly string[]): void {
    this.#tls?.setMemberHosts(hosts);
  }

  dial(endpoint: PeerEndpoint, timeoutMs: number, events: LinkEvents): Link {
    const tls = this.#tls?.dialsTls === true ? this.#tls : null;
    const options = {
      ...endpoint,
      noDelay: true,
      lookup: this.#names.lookup,
      // A host name may have several addresses, and some may be unreachable from this server.
      autoSelectFamily: true,
      autoSelectFamilyAttemptTimeout: NEXT_ADDRESS_MS,
    };
    const onOpen = (): void => {
      clearTimeout(timer);
      link.open();
    };
    // Input skips the stream. Node.js has no such option for accepted sockets, and with TLS the
    // stream must hold it back until the peer is verified.
    const buffer = this.#readBuffer;
    const onread = { buffer, callback: (length: number): boolean => link.onRead(buffer, length) };
    const socket =
      tls === null ? connect({ ...options, onread }, onOpen) : tls.connect(options, onOpen);
    const link: TcpLink = new TcpLink(socket, events);
    let awaited = isIP(endpoint.host) === 0 ? 'answer from DNS' : 'connection';
    socket.once('lookup', () => {
      awaited = 'connection';
    });
    // The timeouts of Node.js start only after name resolution.
    const timer = setTimeout(
      () => socket.destroy(new Error(`no ${awaited} within ${timeoutMs} ms`)),
      timeoutMs,
    );
    socket.once('close', () => clearTimeout(timer));
    return link;
  }

  addressesOf(host: string): Promise<readonly string[]> {
    return this.#names.addressesOf(host);
  }

  nameFailureOf(host: string): NameFailure | undefined {
    return this.#names.failureOf(host);
  }

  listen(endpoints: readonly ListenEndpoint[], events: ListenerEvents): Listener {
    const set = new ListeningSet(
      endpoints,
      {
        resolve: (host) => this.#names.addressesOf(host),
        open: (address, port) =>
          openServer(
            createPeerServer(events, this.#tls),
            address === null ? { port } : { port, host: address },
          ),
        setTimer: setBackgroundTimer,
      },
      {
        onListening: (port) => events.onListening(port),
        onFailed: (error) => events.onFailed(error.message),
      },
    );
    set.start();
    return set;
  }
}

function createPeerServer(events: ListenerEvents, tls: TlsPeers | null): Server {
  const accept = (socket: Socket): void => {
    // A connection can be ready after the listener is closed, which then reports no connection.
    if (server.listening) acceptLink(socket, events);
    else socket.destroy();
  };
  const server = createServer({ noDelay: true }, withinQuota(tls?.acceptor(accept) ?? accept));
  return server;
}

/**
 * Returns a function that passes the connections of one port to `accept`. At a limit, a connection
 * to which this server has sent nothing makes room. If there is none, the new one is closed, so
 * that a connection with a member never is.
 */
function withinQuota(accept: (socket: Socket) => void): (socket: Socket) => void {
  const quota = new ConnectionQuota<Socket>(PORT_QUOTA);
  const isUnanswered = (socket: Socket): boolean => !socket.bytesWritten;
  return (socket) => {
    const address = socket.remoteAddress ?? '';
    const candidates = quota.candidatesFor(address);
    if (candidates.length > 0 && !candidates.some(isUnanswered)) {
      socket.destroy();
      return;
    }
    const displaced = quota.add(socket, address, isUnanswered);
    socket.once('close', () => quota.delete(socket));
    if (displaced === undefined) {
      accept(socket);
      return;
    }
    // A `close` event follows each error.
    socket.on('error', () => {});
    // A leader has a limit of its own, and counts the other connection until it is closed.
    displaced.once('close', () => {
      if (!socket.destroyed) accept(socket);
    });
    displaced.destroy();
  };
}

function acceptLink(socket: Socket, events: ListenerEvents): void {
  // Events occur only after this call, when the receiver is set.
  const remote = formatEndpoint({
    host: socket.remoteAddress ?? 'unknown',
    port: socket.remotePort ?? 0,
  });
  let receiver: Omit<LinkEvents, 'onOpen'> | undefined;
  const link = new TcpLink(socket, {
    onOpen: () => {},
    onData: (chunk) => receiver?.onData(chunk),
    onDrain: () => receiver?.onDrain?.(),
    onClosed: (reason) => receiver?.onClosed(reason),
  });
  link.open();
  receiver = events.onLink(link, remote);
}
