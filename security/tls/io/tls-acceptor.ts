import { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { createSecureContext, createServer, type Server, type TLSSocket } from 'node:tls';
import { ConnectionQuota, type ConnectionQuotaLimits } from '../../../lib/connection-quota.ts';
import { MAY_USE_INTERNALS } from '../../../lib/io/node-internals.ts';
import { toPem } from '../pem.ts';
import { SINGLE_HANDSHAKE } from '../single-handshake.ts';
import { tlsReason } from '../tls-reason.ts';
import type { TlsContext } from '../tls-settings.ts';
import { notTrusted, PeerVerifier } from './peer-verifier.ts';

/** How connections to a port are secured. All values can be passed to another thread. */
export type AcceptedTls = {
  readonly context: TlsContext;
  /** Whether a client must show a certificate, is asked for one, or is not asked. */
  readonly clientAuth: 'need' | 'want' | 'none';
  /** Whether clients can also use the port without TLS. */
  readonly acceptsPlainText: boolean;
  /** Time in which a client must complete the handshake, in ms. */
  readonly handshakeTimeoutMs: number;
  /** Handshakes of this acceptor above which the oldest is ended. Default `HANDSHAKE_QUOTA`. */
  readonly handshakeQuota?: ConnectionQuotaLimits;
  /** Replaces `perAddress` of that quota by a value that can change: one float64, shared. */
  readonly handshakesPerAddress?: Float64Array;
  /**
   * Handshakes at one time, above which new clients are disconnected, unless another address has at
   * least two handshakes more and makes room; absent: no limit.
   */
  readonly maxHandshakes?: number;
  /** Memory for their number, which several acceptors can share: an int32. */
  readonly handshakeCount?: SharedArrayBuffer;
};

export type TlsAcceptorEvents = {
  /**
   * Called with a connection that can be used. One with TLS closes when the other side ends, unless
   * `allowHalfOpen` is set.
   */
  readonly onSocket: (socket: Socket) => void;
  /** Called when a connection was closed because it could not be secured, or by a revocation. */
  readonly onFailed: (client: string, reason: string) => void;
  /** Called when a connection was closed because of `maxHandshakes` or `handshakeQuota`. */
  readonly onExceeded?: () => void;
  /** Called when a client has begun its handshake, for which this thread computes a signature. */
  readonly onHello?: () => void;
  /** Returns why a client with this trusted certificate is rejected; null if it is accepted. */
  readonly reject?: (
    socket: TLSSocket,
    certificate: X509Certificate,
    chain: { readonly hasIntermediates: boolean },
  ) => Promise<string | null>;
};

/** Limits for ports with few clients. */
export const HANDSHAKE_QUOTA: ConnectionQuotaLimits = { perAddress: 100, total: 200 };

/** First byte of a TLS connection: the record type of a handshake. */
const HANDSHAKE_RECORD = 0x16;

/** What `openssl x509 -addtrust clientAuth` appends to a certificate, in DER. */
const TRUSTED_FOR_CLIENTS = Buffer.from('300c300a06082b06010505070302', 'hex');

/** Key under which a socket retains the certificate that was verified. */
const VERIFIED = Symbol('verified certificate');

/** Secures connections that a server has accepted. */
export class TlsAcceptor {
  readonly #tls: AcceptedTls;
  readonly #events: TlsAcceptorEvents;
  readonly #server: Server;
  readonly #handshakeCount: Int32Array;
  /** Connections that were not passed on yet. */
  readonly #quota: ConnectionQuota<Socket>;
  /** The same by `endpointsOf`, because Node.js does not say which one a TLSSocket wraps. */
  readonly #byEndpoints = new Map<string, Socket>();
  readonly #verifier: PeerVerifier;

  /** @param verifier shared with others that have the same context */
  constructor(tls: AcceptedTls, events: TlsAcceptorEvents, verifier?: PeerVerifier) {
    this.#verifier = verifier ?? new PeerVerifier(tls.context);
    this.#tls = tls;
    this.#events = events;
    const { perAddress, total } = tls.handshakeQuota ?? HANDSHAKE_QUOTA;
    this.#quota = new ConnectionQuota({
      get perAddress() {
        return tls.handshakesPerAddress?.[0] ?? perAddress;
      },
      total,
    });
    this.#handshakeCount = new Int32Array(tls.handshakeCount ?? new SharedArrayBuffer(4));
    // This server does not listen. It only creates the sockets for TLS.
    this.#server = createServer({
      requestCert: tls.clientAuth !== 'none',
      // Certificates are checked below, where the reason for a rejection is known.
      rejectUnauthorized: false,
      handshakeTimeout: tls.handshakeTimeoutMs,
    });
    this.update(tls.context);
    this.#server.on('secureConnection', (socket) => void this.#onSecured(socket));
    // Each connection that the server receives causes one of these two events.
    this.#server.on('tlsClientError', (error, socket) => {
      this.#endHandshake();
      this.#fail(socket, reasonOf(error));
    });
  }

  /** Uses other keys and certificates for new connections, and other revocation lists for all. */
  update(context: TlsContext): void {
    this.#verifier.update(context);
    useContext(this.#server, context);
  }

  /** Secures a new connection. */
  accept(socket: Socket): void {
    if (!this.#admit(socket)) return;
    // A `close` event follows each error.
    socket.on('error', ignore);
    const stop = (): void => {
      clearTimeout(timer);
      socket.off('close', onClose);
      socket.off('end', onEnd);
      socket.off('data', onFirst);
    };
    // The socket can stay half-open otherwise, for servers that reply after the end of the input.
    const onEnd = (): void => {
      socket.destroy();
    };
    const onClose = (): void => {
      stop();
      this.#endHandshake();
    };
    const onFirst = (chunk: Buffer): void => {
      stop();
      this.#identify(socket, chunk);
    };
    const timer = setTimeout(() => {
      onClose();
      this.#fail(socket, 'it has sent nothing');
    }, this.#tls.handshakeTimeoutMs);
    socket.on('close', onClose);
    socket.on('end', onEnd);
    socket.on('data', onFirst);
  }

  /** Counts a new connection. At a limit, closes another one, or this one and returns false. */
  #admit(socket: Socket): boolean {
    const address = socket.remoteAddress ?? '';
    const others = Atomics.add(this.#handshakeCount, 0, 1);
    if (others >= (this.#tls.maxHandshakes ?? Number.POSITIVE_INFINITY)) {
      const displaced = this.#quota.oldestOfAddressAbove(this.#quota.countOf(address) + 1);
      if (displaced === undefined) this.#endHandshake();
      this.#closeExceeding(displaced ?? socket);
      if (displaced === undefined) return false;
    }
    const displaced = this.#quota.add(socket, address);
    if (displaced !== undefined) this.#closeExceeding(displaced);
    const endpoints = endpointsOf(socket);
    this.#byEndpoints.set(endpoints, socket);
    socket.once('close', () => {
      this.#quota.delete(socket);
      if (this.#byEndpoints.get(endpoints) === socket) this.#byEndpoints.delete(endpoints);
    });
    return true;
  }

  #closeExceeding(socket: Socket): void {
    this.#quota.delete(socket);
    this.#events.onExceeded?.();
    socket.destroy();
  }

  /** Passes on a connection that can be used, which then no longer makes room for others. */
  #passOn(socket: Socket): void {
    const endpoints = endpointsOf(socket);
    this.#quota.delete(this.#byEndpoints.get(endpoints) ?? socket);
    this.#byEndpoints.delete(endpoints);
    this.#events.onSocket(socket);
  }

  /** The first byte of a client shows whether it uses TLS. */
  #identify(socket: Socket, first: Buffer): void {
    socket.pause();
    socket.unshift(first);
    if (first[0] === HANDSHAKE_RECORD) {
      // A client that leaves during the handshake would otherwise be noticed only by the timeout.
      socket.allowHalfOpen = false;
      this.#events.onHello?.();
      this.#server.emit('connection', socket);
      return;
    }
    this.#endHandshake();
    if (this.#tls.acceptsPlainText) {
      this.#passOn(socket);
      socket.resume();
    } else {
      this.#fail(socket, 'it does not use TLS');
    }
  }

  async #onSecured(socket: TLSSocket): Promise<void> {
    this.#endHandshake();
    socket.on('error', ignore);
    const reason = await this.#whyRejected(socket);
    if (socket.destroyed) return;
    if (reason !== null) {
      this.#fail(socket, reason);
      return;
    }
    this.#passOn(socket);
  }

  async #whyRejected(socket: TLSSocket): Promise<string | null> {
    const { clientAuth } = this.#tls;
    if (clientAuth === 'none') return null;
    const verdict = this.#verifier.verify(socket, 'client');
    if (verdict.kind === 'anonymous') return clientAuth === 'need' ? 'it has no certificate' : null;
    if (verdict.kind === 'untrusted') return notTrusted(verdict.distrust);
    const { x509 } = verdict.path[0]!;
    const revoked = await this.#verifier.whyRevoked(socket, verdict.path, (distrust) =>
      this.#fail(socket, notTrusted(distrust)),
    );
    if (revoked !== null) return notTrusted(revoked);
    Object.assign(socket, { [VERIFIED]: x509.raw });
    const chain = { hasIntermediates: verdict.path.length > 2 };
    return (await this.#events.reject?.(socket, x509, chain)) ?? null;
  }

  #endHandshake(): void {
    Atomics.sub(this.#handshakeCount, 0, 1);
  }

  #fail(socket: Socket, reason: string): void {
    // On a socket for both families, an IPv4 client has the address ::ffff:1.2.3.4.
    const address = (socket.remoteAddress ?? 'unknown').replace(/^::ffff:(?=\d+\.)/, '');
    this.#events.onFailed(`${address}:${socket.remotePort ?? 0}`, reason);
    socket.destroy();
  }
}

/** Lets a server secure new connections with a context. */
export function useContext(server: Server, context: TlsContext): void {
  const options = {
    ...context,
    // Suites with DHE need this.
    dhparam: 'auto',
    honorCipherOrder: true,
    secureOptions: SINGLE_HANDSHAKE,
    sessionIdContext: 'okapi',
  };
  // `setSecureContext` ignores `allowPartialTrustChain`.
  if (MAY_USE_INTERNALS) {
    server.setSecureContext(context);
    // This patch is not in server/io/tuning/, because election/ needs it too. The test of
    // renegotiation in tls-acceptor.test.ts fails if Node.js ignores it.
    Object.assign(server, { _sharedCreds: createSecureContext(options) });
  } else {
    const ca =
      context.allowPartialTrustChain === true ? context.ca?.map(toTrustAnchor) : context.ca;
    server.setSecureContext({ ...options, ca });
  }
}

/** Lets the chain of a client end at a certificate in PEM, even if another authority issued it. */
function toTrustAnchor(pem: string): string {
  const certificate = new X509Certificate(pem);
  if (certificate.checkIssued(certificate)) return pem;
  const trusted = toPem(Buffer.concat([certificate.raw, TRUSTED_FOR_CLIENTS]));
  return trusted.replaceAll(' CERTIFICATE-', ' TRUSTED CERTIFICATE-');
}

/** Returns the certificate that a {@link TlsAcceptor} has verified, in DER, or null. */
export function certificateOf(socket: Socket): Buffer | null {
  return (socket as { readonly [VERIFIED]?: Buffer })[VERIFIED] ?? null;
}

function endpointsOf({ remoteAddress, remotePort, localAddress, localPort }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress} ${localPort}`;
}

function reasonOf(error: Error): string {
  const isReset = (error as NodeJS.ErrnoException).code === 'ECONNRESET';
  return isReset ? 'it has closed the connection' : tlsReason(error);
}

function ignore(): void {}
