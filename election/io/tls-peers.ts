import type { Socket, TcpNetConnectOpts } from 'node:net';
import { connect, createSecureContext, type SecureContext, TLSSocket } from 'node:tls';
import { LogRateLimiter } from '../../lib/log-rate-limiter.ts';
import { formatEndpoint } from '../../protocol/election-handshake.ts';
import { type NameRules, whyOtherServer } from '../../security/tls/certificate-names.ts';
import { SYSTEM_NAMES, whyAddressRejected } from '../../security/tls/io/certificate-hosts.ts';
import { notTrusted, PeerVerifier } from '../../security/tls/io/peer-verifier.ts';
import { type AcceptedTls, TlsAcceptor } from '../../security/tls/io/tls-acceptor.ts';
import { SINGLE_HANDSHAKE } from '../../security/tls/single-handshake.ts';
import { tlsReason } from '../../security/tls/tls-reason.ts';
import { type TlsContext, toClientContext } from '../../security/tls/tls-settings.ts';
import type { Trace } from '../ports.ts';
import { remedyFor } from '../tls-remedy.ts';

/** How the servers of an ensemble use TLS among themselves. */
export type PeerTlsOptions = AcceptedTls &
  NameRules & {
    /** Whether this server uses TLS when it connects to a peer. */
    readonly dialsTls: boolean;
    /** Whether the certificate of a dialled peer must contain its host name or address. */
    readonly checksNames: boolean;
    /** Whether that of an accepted peer must contain its address, or a name for it. */
    readonly checksAddresses: boolean;
  };

/** Interval between two equal log messages about the same peer. */
const SAME_MESSAGE_MS = 60_000;

/** Secures connections between the servers of an ensemble. */
export class TlsPeers {
  #options: PeerTlsOptions;
  readonly #log: Trace;
  readonly #repeats: LogRateLimiter = new LogRateLimiter({ intervalMs: SAME_MESSAGE_MS });
  readonly #verifier: PeerVerifier;
  #names = SYSTEM_NAMES;
  #context: TlsContext;
  #dialContext: SecureContext;

  constructor(options: PeerTlsOptions, log: Trace) {
    this.#options = options;
    this.#log = log;
    this.#context = options.context;
    this.#dialContext = dialContextOf(options.context);
    this.#verifier = new PeerVerifier(options.context);
  }

  /** Whether this server uses TLS when it connects to a peer. */
  get dialsTls(): boolean {
    return this.#options.dialsTls;
  }

  /** Uses other keys and certificates for new connections, and other revocation lists for all. */
  update(context: TlsContext): void {
    this.#dialContext = dialContextOf(context);
    this.#verifier.update(context);
    this.#context = context;
  }

  /** Uses the look-ups of the network, which reports their failures. */
  resolveBy(addressesOf: (host: string) => Promise<readonly string[]>): void {
    this.#names = { ...SYSTEM_NAMES, resolve: (host) => addressesOf(host).catch(() => []) };
  }

  /** Uses the hosts of other members for new connections. */
  setMemberHosts(memberHosts: readonly string[]): void {
    this.#options = { ...this.#options, memberHosts };
  }

  /** Connects to a peer. `onSecured` is called when the connection can be used. */
  connect(
    options: TcpNetConnectOpts & { readonly host: string },
    onSecured: () => void,
  ): TLSSocket {
    const peer = formatEndpoint(options);
    let isConnected = false;
    const socket = connect({
      ...options,
      secureContext: this.#dialContext,
      // The certificate is checked below, where the reason for a rejection is known.
      rejectUnauthorized: false,
      checkServerIdentity: () => undefined,
    });
    socket.once('connect', () => {
      isConnected = true;
      // `connect` of TLS ignores this option.
      socket.setNoDelay(options.noDelay);
    });
    socket.once('secureConnect', async () => {
      // Nothing is read from a peer before it is accepted.
      socket.pause();
      const reason = await this.#whyRejected(socket, options.host, peer);
      if (socket.destroyed) return;
      if (reason !== null) {
        socket.destroy(new Error(reason));
        return;
      }
      isConnected = false;
      socket.resume();
      onSecured();
    });
    socket.on('error', (error: NodeJS.ErrnoException) => {
      // With TLS 1.3, a peer rejects the certificate of this server after the handshake.
      if (isConnected || error.code?.startsWith('ERR_SSL') === true) {
        this.#report(peer, tlsReason(error));
      }
    });
    return socket;
  }

  async #whyRejected(socket: TLSSocket, host: string, peer: string): Promise<string | null> {
    const verdict = this.#verifier.verify(socket, 'server');
    if (verdict.kind === 'anonymous') return 'it has no certificate';
    if (verdict.kind === 'untrusted') return notTrusted(verdict.distrust);
    const revoked = await this.#verifier.whyRevoked(socket, verdict.path, (distrust) => {
      this.#report(peer, notTrusted(distrust));
      socket.destroy(new Error(notTrusted(distrust)));
    });
    if (revoked !== null) return notTrusted(revoked);
    if (!this.#options.checksNames) return null;
    const server = { host, address: socket.remoteAddress ?? host };
    return whyOtherServer(verdict.path[0]!.x509, server, this.#options, this.#names);
  }

  /**
   * Returns a function that secures an accepted connection, and passes it on when it can be used.
   */
  acceptor(onSocket: (socket: Socket) => void): (socket: Socket) => void {
    let context = this.#context;
    const acceptor = new TlsAcceptor(
      { ...this.#options, context },
      {
        onSocket: (socket) => {
          if (!(socket instanceof TLSSocket)) this.#reportPlainText(socket.remoteAddress ?? '');
          onSocket(socket);
        },
        onFailed: (peer, reason) => this.#report(peer, reason),
        reject: (socket, certificate, { hasIntermediates }) => {
          // The name of an issuer counts only if the operator has put it into the trust store.
          const rules = { ...this.#options, ...(hasIntermediates && { acceptsOwnIssuer: false }) };
          return whyAddressRejected(socket, certificate, rules, this.#names);
        },
      },
      this.#verifier,
    );
    return (socket) => {
      if (context !== this.#context) {
        context = this.#context;
        acceptor.update(context);
      }
      acceptor.accept(socket);
    };
  }

  /** During a change to TLS, this shows which servers still have to be restarted. */
  #reportPlainText(peer: string): void {
    if (this.#repeats.passes(peer, performance.now())) {
      this.#log.info({ peer }, 'a server has connected without TLS, as portUnification permits');
    }
  }

  #report(peer: string, reason: string): void {
    const remedy = remedyFor(reason);
    // The port of a peer that connects is different each time.
    const key = `${peer.replace(/:\d+$/, '')} ${reason}`;
    if (remedy === null) this.#log.debug({ peer, reason }, 'no TLS connection with a peer');
    else if (this.#repeats.passes(key, performance.now())) {
      this.#log.warn({ peer, reason }, `no TLS connection with a peer: ${remedy}`);
    }
  }
}

function dialContextOf(context: TlsContext): SecureContext {
  return createSecureContext({ ...toClientContext(context), secureOptions: SINGLE_HANDSHAKE });
}
