import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createNetServer, type Server as NetServer, type Socket } from 'node:net';
import { type Duplex, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { TLSSocket } from 'node:tls';
import type { AdminTls, HttpAddress } from '../../../config/config-type.ts';
import type { KeyName } from '../../../config/keys/keys.ts';
import { ConnectionQuota, type ConnectionQuotaLimits } from '../../../lib/connection-quota.ts';
import { openServer } from '../../../lib/io/listening-sockets.ts';
import type { Log } from '../../../lib/log.ts';
import { openTls } from '../../../security/tls/io/open-tls.ts';
import { certificateOf, TlsAcceptor } from '../../../security/tls/io/tls-acceptor.ts';
import type { TlsContext } from '../../../security/tls/tls-settings.ts';
import { API_PREFIX } from '../../../subtree/api/api-query.ts';
import { toHostAddress } from '../../clients/connection/remote-address.ts';
import { limitedLog } from '../../limited-log.ts';
import type { HttpListenerKind } from '../../ops/admin/access.ts';
import type { HttpReply, HttpRequest } from '../../ops/http/http-message.ts';
import { StartError } from '../../start-error.ts';
import { SystemClock } from '../system-clock.ts';
import { ConnectionStream } from '../threads/connection-stream.ts';

export type HttpPortOptions = {
  readonly answer: (request: HttpRequest, kind: HttpListenerKind) => Promise<HttpReply>;
  /**
   * Resolves when the socket threads have reported what their clients have done until now; null if
   * there are no such threads.
   */
  readonly whenReported?: () => Promise<void> | null;
  /** Time after which an idle connection is closed. */
  readonly idleTimeoutMs: number;
  /** Called with each connection without TLS to a port that accepts TLS, too. */
  readonly onInsecureAdmin: () => void;
  /** Called with the context of HTTPS, and with each later one. */
  readonly onTlsContext?: (context: TlsContext) => void;
  readonly log: Log;
};

/** Limits for all ports together. Probes and scrapers need a few connections. */
const CONNECTIONS: ConnectionQuotaLimits = { perAddress: 100, total: 200 };
/** Number of requests without a complete reply above which their connection is closed. */
const MAX_PENDING_REQUESTS = 100;
/** Longest request line and headers together; a longer head gets the status 431. */
const MAX_HEAD_BYTES = 16 * 1024;
/** Time in which the headers of the first request on a connection must arrive. */
const HEADERS_TIMEOUT_MS = 10_000;

/** A request whose reply is not complete. */
export type RunningRequest = {
  readonly request: HttpRequest;
  readonly kind: HttpListenerKind;
  /** Cuts its connection, so that no client takes the reply for complete. */
  readonly end: () => void;
};

type Connection = {
  /** Closes the connection unless its first request arrives. */
  readonly deadline: NodeJS.Timeout;
  /** Number of requests without a complete reply. */
  pendingCount: number;
};

/**
 * Speaks HTTP on connections that the client port hands over, and on ports of its own. Requests of
 * both go to `answer`. A new connection is never rejected: at a limit, another one is closed.
 */
export class HttpPort {
  readonly #options: HttpPortOptions;
  readonly #servers = new Map<HttpListenerKind, Server>();
  readonly #secured: SecureHttp[] = [];
  readonly #connections = new Map<Duplex, Connection>();
  readonly #quota = new ConnectionQuota<Duplex>(CONNECTIONS);
  readonly #running = new Set<RunningRequest>();

  constructor(options: HttpPortOptions) {
    this.#options = options;
  }

  get running(): readonly RunningRequest[] {
    return [...this.#running];
  }

  /** Handles a connection to the client port, whose first bytes were read already. */
  take(socket: Duplex, firstBytes: Buffer): void {
    socket.pause();
    socket.unshift(firstBytes);
    const isSecure =
      socket instanceof ConnectionStream ? socket.isSecure : socket instanceof TLSSocket;
    this.#server(isSecure ? 'secureClient' : 'client').emit('connection', socket);
    socket.resume();
  }

  /**
   * Listens on a port that the configuration asks for. As in Apache ZooKeeper, the server works
   * without it if the port is unavailable. Returns the port; null if it is unavailable.
   */
  async listen(
    kind: HttpListenerKind,
    { host, port }: HttpAddress,
    { key, tls }: { readonly key: KeyName; readonly tls: AdminTls | null },
  ): Promise<number | null> {
    const { log } = this.#options;
    const listener = await this.#listener(kind, tls);
    try {
      const address = host === null ? {} : { host };
      const open = await openServer(listener, { ...address, port });
      log.info({ port: open.port }, `serving ${tls === null ? 'HTTP' : 'HTTPS'} requests (${key})`);
      return open.port;
    } catch (error) {
      const { message } = error as Error;
      const remedy = `choose another ${key}`;
      log.error({ error: message }, `cannot listen on ${key}=${port}: ${remedy}`);
      return null;
    }
  }

  /** Closes the ports and all connections. */
  close(): void {
    for (const { endWatch } of this.#secured) endWatch();
    for (const port of [...this.#servers.values(), ...this.#secured.map((it) => it.port)]) {
      if (port.listening) port.close();
    }
    for (const socket of this.#connections.keys()) socket.destroy();
  }

  /**
   * Returns what accepts the connections of a port.
   *
   * @throws StartError if the files of TLS cannot be used
   */
  async #listener(kind: HttpListenerKind, tls: AdminTls | null): Promise<NetServer> {
    const server = this.#server(kind);
    if (tls === null) return server;
    try {
      const secured = await secureHttp(server, tls, this.#options);
      this.#secured.push(secured);
      return secured.port;
    } catch (error) {
      throw new StartError(`cannot use TLS for the AdminServer: ${(error as Error).message}`);
    }
  }

  #server(kind: HttpListenerKind): Server {
    const known = this.#servers.get(kind);
    if (known !== undefined) return known;
    const { idleTimeoutMs } = this.#options;
    // The flags of Node.js must not change how requests are parsed before authorization.
    const parser = { maxHeaderSize: MAX_HEAD_BYTES, insecureHTTPParser: false };
    const server = createServer(
      { ...parser, keepAliveTimeout: idleTimeoutMs },
      (message, response) => {
        this.#onRequest(message, response, kind);
      },
    );
    // A restore can take longer than any limit for a whole request.
    server.requestTimeout = 0;
    server.timeout = Math.max(idleTimeoutMs, HEADERS_TIMEOUT_MS);
    server.on('connection', (socket: Socket) => this.#onConnection(socket));
    this.#servers.set(kind, server);
    return server;
  }

  #onConnection(socket: Socket | ConnectionStream): void {
    socket.on('error', () => {});
    // Node.js checks the time for headers only on connections that its server has accepted itself.
    const deadline = setTimeout(() => socket.destroy(), HEADERS_TIMEOUT_MS);
    deadline.unref();
    this.#connections.set(socket, { deadline, pendingCount: 0 });
    const isIdle = (other: Duplex): boolean => this.#connections.get(other)?.pendingCount === 0;
    this.#quota.add(socket, toHostAddress(socket.remoteAddress ?? ''), isIdle)?.destroy();
    socket.once('close', () => {
      clearTimeout(deadline);
      this.#connections.delete(socket);
      this.#quota.delete(socket);
    });
  }

  #onRequest(message: IncomingMessage, response: ServerResponse, kind: HttpListenerKind): void {
    const { socket } = message;
    const connection = this.#connections.get(socket);
    if (connection === undefined || connection.pendingCount >= MAX_PENDING_REQUESTS) {
      socket.destroy();
      return;
    }
    clearTimeout(connection.deadline);
    this.#quota.touch(socket);
    connection.pendingCount += 1;
    const closed = new AbortController();
    response.once('close', () => {
      connection.pendingCount -= 1;
      closed.abort();
    });
    const reply = (): Promise<void> => this.#reply(message, response, kind, closed.signal);
    // Node.js reports all pipelined requests at once, and gives each response the socket after the
    // previous one is sent. Other clients are served in between.
    if (response.socket === null) response.once('socket', () => void nextTurn().then(reply));
    else void reply();
  }

  async #reply(
    message: IncomingMessage,
    response: ServerResponse,
    kind: HttpListenerKind,
    signal: AbortSignal,
  ): Promise<void> {
    const { socket } = message;
    // Writing or loading a large snapshot takes longer than a connection may be idle.
    const timeoutMs = socket.timeout ?? 0;
    socket.setTimeout(0);
    // Statistics include each read that a client has seen answered.
    const reported = message.method === 'GET' ? this.#options.whenReported?.() : null;
    const request = requestOf(message, signal);
    const running = { request, kind, end: () => void socket.destroy() };
    if (!signal.aborted) this.#running.add(running);
    signal.addEventListener('abort', () => this.#running.delete(running));
    const answer = (): Promise<HttpReply> => this.#options.answer(request, kind);
    const answered = reported
      ? reported.then(() => (socket.destroyed ? null : answer()))
      : answer();
    // A scrape waits for files, but only briefly. Other routes must notice that a client has left.
    const delay = request.path === '/metrics' ? answered : reported;
    if (delay) await pauseUntil(socket, delay);
    const reply = await answered;
    if (reply === null) return;
    socket.setTimeout(timeoutMs);
    const { status, headers, body } = reply;
    const bytes = typeof body === 'string' ? Buffer.from(body) : body;
    const length =
      bytes instanceof Uint8Array && status !== 304 ? { 'content-length': bytes.length } : {};
    response.writeHead(status, { 'x-content-type-options': 'nosniff', ...length, ...headers });
    if (message.method === 'HEAD') response.end();
    else if (bytes instanceof Uint8Array) response.end(bytes);
    else {
      try {
        await pipeline(Readable.from(bytes), response);
      } catch (error) {
        // The client sees a reply that ends too early.
        const { message: text, code } = error as NodeJS.ErrnoException;
        // That is how a console ends a stream of events or a search.
        if (code === 'ERR_STREAM_PREMATURE_CLOSE' && message.url?.startsWith(API_PREFIX)) return;
        this.#options.log.warn({ path: message.url, error: text }, 'HTTP reply interrupted');
        response.destroy();
      }
    }
  }
}

/**
 * Does not read from a socket until the turn after `event`. Node.js discards the reply to a client
 * that has closed its side, as `nc -N` does after the request.
 */
async function pauseUntil(socket: Duplex, event: Promise<unknown>): Promise<void> {
  // The parser resumes the socket at the end of the request.
  await Promise.resolve();
  socket.pause();
  await event;
  setImmediate(() => socket.resume());
}

function requestOf(message: IncomingMessage, signal: AbortSignal): HttpRequest {
  const socket: Socket | ConnectionStream = message.socket;
  const [path = '/', ...rest] = (message.url ?? '/').split('?');
  const headers: Record<string, string | undefined> = {};
  for (const [name, value] of Object.entries(message.headers)) headers[name] = String(value);
  return {
    method: message.method === 'HEAD' ? 'GET' : (message.method ?? 'GET'),
    path,
    query: new URLSearchParams(rest.join('?')),
    headers,
    remoteAddress: toHostAddress(socket.remoteAddress ?? ''),
    certificate: socket instanceof ConnectionStream ? socket.certificate : certificateOf(socket),
    body: message,
    signal,
  };
}

/** A port whose connections are secured before a server for HTTP gets them. */
type SecureHttp = {
  /** Does not listen yet. */
  readonly port: NetServer;
  /** Ends the watch of the files. */
  readonly endWatch: () => void;
};

/**
 * Reads the files of TLS, and creates a port for HTTPS.
 *
 * @throws KeyStoreError, CipherSuiteError
 */
async function secureHttp(
  server: Server,
  tls: AdminTls,
  options: HttpPortOptions,
): Promise<SecureHttp> {
  const { log, onInsecureAdmin, onTlsContext } = options;
  // Log for what clients can cause.
  const clientLog = limitedLog(log, new SystemClock());
  let acceptor: TlsAcceptor | null = null;
  const { context, endWatch } = await openTls(tls, {
    onChange: (changed) => {
      acceptor?.update(changed);
      onTlsContext?.(changed);
      log.info({}, 'using the new certificates for new HTTPS connections');
    },
    onProblem: (reason) => log.error({ reason }, 'cannot use the new certificates for HTTPS'),
  });
  onTlsContext?.(context);
  acceptor = new TlsAcceptor(
    {
      context,
      clientAuth: tls.clientAuth,
      acceptsPlainText: tls.acceptsPlainText,
      handshakeTimeoutMs: HEADERS_TIMEOUT_MS,
    },
    {
      onSocket: (socket) => {
        if (!(socket instanceof TLSSocket)) onInsecureAdmin();
        // A client can close its side and still receive the reply.
        socket.allowHalfOpen = true;
        server.emit('connection', socket);
      },
      onFailed: (client, reason) =>
        clientLog.info({ client, reason }, 'TLS handshake failed (HTTPS)'),
    },
  );
  const accept = acceptor.accept.bind(acceptor);
  return { port: createNetServer({ noDelay: true, allowHalfOpen: true }, accept), endWatch };
}
