import { lookup as lookUp } from 'node:dns';
import {
  connect,
  createServer,
  isIP,
  type LookupFunction,
  type Server,
  type Socket,
} from 'node:net';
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
  Network,
  PeerEndpoint,
} from '../ports.ts';
import { TcpLink } from './tcp-link.ts';
import type { TlsPeers } from './tls-peers.ts';

/**
 * Time limit for one address of a host name if there are more, in ms. The last address can use all
 * remaining time.
 */
const NEXT_ADDRESS_MS = 500;

/** Limits of each port for servers. The total is the number of learners that a server accepts. */
const PORT_QUOTA: ConnectionQuotaLimits = { perAddress: 200, total: 1000 };

/** IP address of a host. `family` is 4 or 6. */
export type HostAddress = { readonly address: string; readonly family: number };

/** Resolves the addresses of a host. `done` is called once, after this call. */
export type Resolve = (
  host: string,
  done: (error: Error | null, found: readonly HostAddress[]) => void,
) => void;

export type TcpNetworkOptions = {
  /** Defaults to the resolver of the operating system. */
  readonly resolve?: Resolve;
  /** Null, the default: the servers use plain text. */
  readonly tls?: TlsPeers | null;
};

/** TCP connections between servers, with or without TLS. */
export class TcpNetwork implements Network {
  readonly #names: NameLookup;
  readonly #tls: TlsPeers | null;

  constructor({ resolve = resolveBySystem, tls = null }: TcpNetworkOptions = {}) {
    this.#names = new NameLookup(resolve);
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
    const socket = tls === null ? connect(options, onOpen) : tls.connect(options, onOpen);
    const link = new TcpLink(socket, events);
    // The timeouts of Node.js start only after name resolution.
    const timer = setTimeout(
      () => socket.destroy(new Error(`no connection within ${timeoutMs} ms`)),
      timeoutMs,
    );
    socket.once('close', () => clearTimeout(timer));
    return link;
  }

  addressesOf(host: string): Promise<readonly string[]> {
    return this.#names.addressesOf(host);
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
  const receiver: { events: ReturnType<ListenerEvents['onLink']> | undefined } = {
    events: undefined,
  };
  const link = new TcpLink(socket, {
    onOpen: () => {},
    onData: (chunk) => receiver.events?.onData(chunk),
    onDrain: () => receiver.events?.onDrain?.(),
    onClosed: (reason) => receiver.events?.onClosed(reason),
  });
  link.open();
  receiver.events = events.onLink(link, remote);
}

/**
 * Resolves host names, each time anew. A look-up by the operating system occupies a thread of
 * libuv's pool until the resolver gives up, even if the dial times out earlier. libuv uses at most
 * half of its threads for look-ups. To keep one name from occupying all of these, concurrent
 * look-ups of the same name share one result.
 */
class NameLookup {
  readonly #resolve: Resolve;
  readonly #running = new Map<string, Promise<readonly HostAddress[]>>();

  constructor(resolve: Resolve) {
    this.#resolve = resolve;
  }

  readonly lookup: LookupFunction = (host, options, callback) => {
    this.#find(host).then(
      (all) => {
        const found = all.filter(({ family }) => !options.family || family === options.family);
        const [first] = found;
        if (first === undefined) callback(new Error(`${host} has no usable address`), '', 0);
        else if (options.all === true) callback(null, [...found]);
        else callback(null, first.address, first.family);
      },
      (error: Error) => callback(error, '', 0),
    );
  };

  /** Returns all addresses of a host name. For an IP address, returns the address itself. */
  async addressesOf(host: string): Promise<readonly string[]> {
    return isIP(host) === 0 ? (await this.#find(host)).map(({ address }) => address) : [host];
  }

  #find(host: string): Promise<readonly HostAddress[]> {
    const running = this.#running.get(host);
    if (running !== undefined) return running;
    const started = new Promise<readonly HostAddress[]>((resolve, reject) => {
      this.#resolve(host, (error, found) => {
        this.#running.delete(host);
        if (error === null) resolve(found);
        else reject(error);
      });
    });
    this.#running.set(host, started);
    return started;
  }
}

/** getaddrinfo is used because it also reads /etc/hosts. */
function resolveBySystem(host: string, done: Parameters<Resolve>[1]): void {
  lookUp(host, { all: true }, (error, found) => done(error, error === null ? found : []));
}
